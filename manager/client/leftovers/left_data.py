"""Finds the unconfirmed data of deleted parents, and deletes it with the user's permissions."""

from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import field, replace

from copyhold.apis.kind import Parent
from copyhold.apis.meta import LEFT_BEHIND, Key, Ref
from copyhold.apis.problems import Gone, Problem
from copyhold.apis.values import value_class
from copyhold.manager.client.leftovers.search import Search, search_readable
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.reconcile.plan.contents import live_contents
from copyhold.policy.prune.containers import is_container
from copyhold.policy.prune.left_data import LeftObject, deletion_order, kept_containers, left_object


@value_class
class LeftData:
    """The objects that the user can list. `failures` has the lists that did not cover the requested namespaces."""

    objects: Sequence[LeftObject] = ()
    failures: Sequence[tuple[str, Problem]] = ()
    namespace: str = ""  # the only one that was searched
    kept: Mapping[Key, Sequence[Key]] = field(default_factory=dict)  # see `kept_containers`; they are not among `objects`

    def of(self, parent: Parent) -> LeftData:
        """The part that the parents with this name have left."""
        return replace(self, objects=[each for each in self.objects if each.parent.ref.key == parent.ref.key])


async def find_left_data(cluster: ApiCluster, namespace: str, home: str) -> LeftData:
    """Search one namespace, or all. A user who may not list a kind in all namespaces still gets its objects in `home`."""
    return left_data_in(await search_readable(cluster, LEFT_BEHIND, namespace, home), namespace)


def left_data_in(found: Search, namespace: str) -> LeftData:
    """The unconfirmed data among the results of a search."""
    labelled = (manifest for _, manifest in found.objects if LEFT_BEHIND in manifest["metadata"]["labels"])
    objects = {each.key: each for manifest in labelled if (each := left_object(manifest))}
    return LeftData(deletion_order(objects.values()), found.failures, namespace)


async def deletable(cluster: ApiCluster, left: LeftData) -> LeftData:
    """The data without the Namespaces and CRDs that must stay for their contents. Raises Unavailable."""
    containers = {each.key for each in left.objects if is_container(each.key)}
    kept = kept_containers(left.objects, await live_contents(cluster, containers, None)) if containers else {}
    return replace(left, objects=[each for each in left.objects if each.key not in kept], kept=kept)


async def delete_left(cluster: ApiCluster, objects: Iterable[LeftObject]) -> list[tuple[Key, Problem]]:
    """Delete the objects, and return the failures. The deletion fails if a parent has taken the object back meanwhile."""
    failures = []
    for each in objects:
        ref, metadata = Ref.of(each.manifest), each.manifest["metadata"]
        try:
            with suppress(Gone):  # another client was faster
                resource = await cluster.resource(ref.api_version, ref.kind)
                version = metadata["resourceVersion"]
                await cluster.delete(resource, ref.namespace, ref.name, uid=metadata["uid"], resource_version=version)
        except Problem as problem:
            failures.append((each.key, problem))
    return failures
