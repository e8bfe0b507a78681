"""Finds the objects with Copyhold's labels in all kinds, for the commands that cannot rely on an inventory."""

from dataclasses import dataclass, field

from apis.meta import MANAGED, Manifest
from apis.problems import Gone, Problem
from manager.kube.interfaces import Cluster, Resource


@dataclass(frozen=True, slots=True)
class Search:
    """The metadata of the objects, and the lists that failed."""

    objects: list[tuple[Resource, Manifest]] = field(default_factory=list)
    failures: list[tuple[str, Problem]] = field(default_factory=list)


async def search(cluster: Cluster, labels: str = MANAGED, namespace: str = "") -> Search:
    """List every kind, in one namespace or in the whole cluster. A kind that fails does not hide the others."""
    found = Search()
    for resource in await cluster.served():
        if not {"list", "patch"} <= resource.verbs or (namespace and not resource.namespaced):
            continue
        try:
            listing = await cluster.list(resource, namespace, labels=labels, metadata=True)
        except Gone:
            continue  # its CRD was deleted a moment ago
        except Problem as problem:
            found.failures.append((f"listing {resource.plural}", problem))
        else:
            found.objects.extend((resource, manifest) for manifest in listing.items)
    return found
