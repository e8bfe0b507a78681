"""Garbage collection for deleted parents: deletes their TargetRecords, and removes their labels from targets."""

from collections.abc import AsyncIterator, Callable, Collection

from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, parents
from copyhold.apis.meta import ACCOUNT_PREFIX, Key
from copyhold.apis.problems import Blocked, Problem, Stale
from copyhold.apis.reasons import Reason
from copyhold.manager.common.logs import logger
from copyhold.manager.common.pacing import paced
from copyhold.manager.kube.interfaces import Actor, Cluster, Resource
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.manager.reconcile.state.leftovers import sweep as sweep_shards
from copyhold.policy.account import account_of
from copyhold.policy.plan.postponing.restore import was_restored
from copyhold.policy.ssa.origin import left_origin, origins
from copyhold.policy.ssa.orphaning import orphan_patch
from copyhold.policy.ssa.ownership import applied_by, may_exist
from copyhold.policy.ssa.permit_marks import permit_marks

MAX_DEAD_PARENTS = 100
"""The maximum number of deleted parents that one sweep removes from one object."""


async def sweep(cluster: Cluster, index: TargetIndex, living: Collection[str]) -> int:
    """Clean up after deleted parents, and return the number of changed objects. A restored target and
    unconfirmed data stay for their next parent.

    A parent that is not in `living` may just be new, so all parents are listed again before one counts as deleted.
    """
    cleared = await sweep_shards(cluster, living)
    suspects = [key async for key in _targets_of_unknown_parents(index, living)]
    if suspects:
        known = frozenset(living) | await list_parent_uids(cluster)
        for key in suspects:
            cleared += await _release(cluster, key, known.__contains__)
    return cleared


async def _targets_of_unknown_parents(index: TargetIndex, living: Collection[str]) -> AsyncIterator[Key]:
    for group, kind in list(index.kinds()):
        async for key in paced(list(index.keys(group, kind))):
            live = index.live(key)
            if live is not None and not all(may_exist(hold.manager, living.__contains__) for hold in live.holdings):
                yield key


async def list_parent_uids(cluster: Cluster) -> frozenset[str]:
    """List the UIDs of all parents. Raises the cluster's problems, so that a failed list deletes nothing."""
    found: set[str] = set()
    for kind in parents(EVERY):
        try:
            resource = await cluster.any_version(kind.group, kind.kind)
        except Blocked as problem:
            if problem.reason == Reason.KIND_UNKNOWN and kind.family is not Family.NATIVE:
                continue  # an API group without CRDs has no objects
            raise
        listing = await cluster.list(resource, metadata=True)
        found |= {item["metadata"]["uid"] for item in listing.items}
    return frozenset(found)


async def _release(cluster: Cluster, key: Key, exists: Callable[[str], bool]) -> bool:
    """Remove the labels and managedFields of deleted parents from one object, and log a failure."""
    try:
        resource = await cluster.any_version(key.group, key.kind)
        return await release(cluster, resource, key, exists)
    except Stale:
        return False  # it changed concurrently: the next sweep retries
    except Problem as problem:
        logger().warning(
            "objects of deleted parents not unlocked", target=str(key), reason=str(problem.reason), message=str(problem)
        )
        return False


async def release(cluster: Cluster, resource: Resource, key: Key, exists: Callable[[str], bool]) -> bool:
    """Patch the object once for each deleted parent, as that parent's ServiceAccount. Raises the cluster's problems."""
    done = False
    for _ in range(MAX_DEAD_PARENTS):
        found = await cluster.get(resource, key.namespace, key.name, metadata=True)
        if found is None or was_restored(found) or left_origin(key, origins(found["metadata"])):
            return done
        if not all(exists(permit.uid) for permit in permit_marks(key, found["metadata"])):
            return done  # without its labels, the target of a deleted permit would never be revoked

        dead = next((holder for holder in applied_by(found) if not may_exist(holder, exists)), None)
        if dead is None:
            return done

        parent = dead.rpartition("/")[2]
        annotations = found["metadata"].get("annotations") or {}
        account = account_of(annotations.get(f"{ACCOUNT_PREFIX}{parent}", ""))
        actor = Actor(account, parent) if account is not None else None
        operations = orphan_patch(found, dead, exists=exists)
        await cluster.json_patch(resource, key.namespace, key.name, operations, actor=actor)
        done = True
    return done
