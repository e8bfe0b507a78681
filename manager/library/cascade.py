"""Recognises `kubectl delete --cascade=orphan`, although Kubernetes removes the owner's finalizer `orphan` within moments."""

from collections.abc import Mapping

from apis.kind import Parent
from apis.meta import Key, Manifest
from apis.problems import Blocked, Gone, Invalid
from apis.record import Record
from manager.kube.interfaces import Actor, Cluster
from manager.pacing import gathered
from manager.reconcile.live import read_metadata, resource_of
from policy.plan.deletion import ORPHANING
from policy.ssa.references import has_lost_reference, refers_to

_seen: set[str] = set()
"""The UIDs of the owners that a caller has passed with that finalizer. A call can fail before it has saved this."""


def remember(uid: str) -> None:
    """Note that a caller's copy of the owner shows an orphaning deletion."""
    _seen.add(uid)


def forget(uid: str) -> None:
    """The owner is finalized."""
    _seen.discard(uid)


async def orphaned(cluster: Cluster, parent: Parent, records: Mapping[Key, Record]) -> dict[Key, Record]:
    """The records that change to `deletion: Orphan`. Temporary targets end even so. Only reads, and raises Unavailable."""
    if not parent.deleting or not (changed := {key: one.orphaning() for key, one in records.items() if not one.policy.until}):
        return {}
    if parent.uid in _seen or ORPHANING in parent.finalizers or await _is_unlinked(cluster, parent, records):
        return {key: record for key, record in changed.items() if record != records[key]}
    return {}


async def _is_unlinked(cluster: Cluster, parent: Parent, records: Mapping[Key, Record]) -> bool:
    """Whether the garbage collector has removed the references to the owner: one is lost, and none is left."""
    actor = Actor(identity, parent.uid) if (identity := parent.intent().identity) else None

    async def read(record: Record) -> tuple[Record, Manifest | None]:
        try:
            return record, await read_metadata(cluster, resource_of(record), record.key, actor)
        except (Blocked, Gone, Invalid):  # pruning reads the target again, and reports the problem
            return record, None

    targets = [(record, found) for record, found in await gathered(read(one) for one in records.values() if one.uid) if found]
    lost = any(has_lost_reference(found, parent.manager, record) for record, found in targets)
    return lost and not any(refers_to(found, parent.uid) for _, found in targets)
