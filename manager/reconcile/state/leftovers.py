"""Deletes the TargetRecords that deleted parents have left behind."""

from collections.abc import Collection

from copyhold.apis.intent import Family
from copyhold.apis.kind import Kind, find
from copyhold.apis.meta import GROUP, Manifest
from copyhold.apis.problems import Blocked, Stale
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.reconcile.state.target_records import API_VERSION, KIND, RECORD_OF, drop_shard


async def sweep(cluster: Cluster, living: Collection[str]) -> int:
    """Delete the TargetRecords of deleted parents, and return their number.

    A parent whose UID is not in `living` is read first. If that fails, its TargetRecords stay and the problem is raised last.
    """
    resource = await cluster.resource(API_VERSION, KIND)
    listing = await cluster.list(resource, labels=RECORD_OF, metadata=True)

    dropped = 0
    last_problem: Exception | None = None
    for item in listing.items:
        if item["metadata"]["labels"][RECORD_OF] in living:
            continue
        try:
            dropped += await _sweep_one(cluster, resource, item["metadata"]["name"])
        except (Blocked, Stale) as problem:
            last_problem = problem

    if last_problem is not None:
        raise last_problem
    return dropped


def is_of_library(parent: Manifest) -> bool:
    """Whether the `parent` of a TargetRecord is an owner of the Python library. Only the library deletes such a TargetRecord."""
    return parent["group"] != GROUP and find(parent["group"], parent["kind"]) is None


async def _sweep_one(cluster: Cluster, resource: Resource, name: str) -> bool:
    """Delete a TargetRecord if its parent no longer exists, and return whether it did."""
    live = await cluster.get(resource, "", name)
    if live is None:
        return False
    parent = live["parent"]
    if is_of_library(parent):
        return False

    kind = find(parent["group"], parent["kind"])
    if kind is None:
        raise Blocked(
            Reason.KIND_UNKNOWN,
            f"TargetRecord {name} belongs to a {parent['kind']}.{parent['group']}, which Copyhold does not know",
        )

    if await _exists(cluster, kind, parent):
        return False
    await drop_shard(cluster, resource, live["metadata"])
    return True


async def _exists(cluster: Cluster, kind: Kind, parent: Manifest) -> bool:
    """Whether the parent of a TargetRecord exists. Removing a CRD of Template Operator has deleted its objects too."""
    try:
        resource = await cluster.any_version(kind.group, kind.kind)
    except Blocked as problem:
        if problem.reason is Reason.KIND_UNKNOWN and kind.family is not Family.NATIVE:
            return False
        raise
    found = await cluster.get(resource, parent.get("namespace", ""), parent["name"], metadata=True)
    return found is not None and found["metadata"]["uid"] == parent["uid"]
