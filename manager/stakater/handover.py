"""Hands an API group over to Stakater's Template Operator: removes what would block it, and leaves the targets unchanged.

This deletes the webhooks, which fail closed, and the group's policies: Template Operator must write the status. It also
removes Copyhold's own finalizer from instances; the finalizers that Template Operator knows stay. Copyhold's labels, annotations
and inventory stay too. They affect only Copyhold, and let it recognise its targets if it serves the group again. Any running
Copyhold controller garbage-collects the inventory of instances that are deleted in the meantime.
"""

from collections.abc import Iterator

from copyhold.apis.intent import Family
from copyhold.apis.kind import parents
from copyhold.apis.meta import FINALIZER
from copyhold.apis.problems import Gone, Problem
from copyhold.manager.admission import guards
from copyhold.manager.admission.policies import API_VERSION, VALIDATING
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.stakater.cleanup import find_resource, let_go
from copyhold.manager.stakater.webhook_configurations import COLLECTED, collection_name, name_of


async def hand_over(cluster: Cluster, families: frozenset[Family]) -> list[tuple[str, Problem]]:
    """Hand these API groups over. Returns the instances whose finalizer could not be removed, each with its error.

    Raises if a webhook configuration or a policy cannot be deleted.
    """
    for family in sorted(families):
        for admission, name in _admission_objects(family):
            await _delete(cluster, admission, name)
    failures: list[tuple[str, Problem]] = []
    for kind in parents(families):
        resource = await find_resource(cluster, kind) if kind.finalizer == FINALIZER else None
        failures += await let_go(cluster, kind, resource) if resource is not None else []
    return failures


def _admission_objects(family: Family) -> Iterator[tuple[str, str]]:
    """The webhook configuration comes first, because it blocks writes to the kinds of the API group."""
    yield VALIDATING, name_of(family)
    if family in COLLECTED:
        yield VALIDATING, collection_name(family)
    for policy in guards.of_family(family):
        for manifest in reversed(policy.manifests()):
            yield manifest["kind"], manifest["metadata"]["name"]


async def _delete(cluster: Cluster, kind: str, name: str) -> None:
    resource = await cluster.resource(API_VERSION, kind)
    found = await cluster.get(resource, "", name, metadata=True)
    if found is None:
        return
    metadata = found["metadata"]
    try:
        await cluster.delete(resource, "", name, uid=metadata["uid"], resource_version="")
    except Gone:
        return
