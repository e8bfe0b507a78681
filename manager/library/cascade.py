"""Recognises `kubectl delete --cascade=orphan`, although Kubernetes removes the owner's finalizer `orphan` within moments.

| Evidence | Is available |
| --- | --- |
| the finalizer, on the stored owner or on the caller's copy | if the caller passes the first event of the deletion |
| the finalizer on an earlier version of the owner | for about five minutes, if the caller may list the owners |
| the garbage collector has removed the references to the owner | if a target was applied with such a reference |

The last two can also show that the deletion was an ordinary one. If nothing shows either, the targets with data are orphaned.
"""

from collections.abc import Mapping
from typing import NamedTuple
from urllib.parse import urlencode

from copyhold.apis.intent import Deletion
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Blocked, Expired, Gone, Invalid
from copyhold.apis.record import Record
from copyhold.manager.common.pacing import gathered
from copyhold.manager.kube.addressing import collection_path
from copyhold.manager.kube.interfaces import Actor
from copyhold.manager.library.cluster import OwnerCluster
from copyhold.manager.reconcile.read.objects import read_metadata
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.policy.kube.contents import has_data
from copyhold.policy.kube.deep_json import decode_json, limit_depth
from copyhold.policy.plan.deletion import ORPHANING
from copyhold.policy.ssa.references import has_lost_reference, refers_to
from copyhold.policy.wording.lists import some

VERSIONS = 32
"""How many earlier versions of a deleted owner are read at most."""


class Orphans(NamedTuple):
    """The records that change to `deletion: Orphan`. There is a warning if they stay only because the evidence is missing."""

    records: dict[Key, Record]
    warnings: tuple[str, ...] = ()


async def orphaned(cluster: OwnerCluster, parent: Parent, records: Mapping[Key, Record], *, seen: bool) -> Orphans:
    """The targets that the deletion of an owner keeps. Temporary targets are still pruned. Only reads, and raises Unavailable.

    `seen` is True if the caller's copy of the owner has the finalizer.
    """
    removable = [one for one in records.values() if one.policy.deletion is Deletion.REMOVE and not one.policy.until]
    if not parent.deleting or not removable:
        return Orphans({})
    in_history = seen or await _had_finalizer(cluster, parent)
    in_references = in_history or await _is_unlinked(cluster, parent, records)
    if in_references:
        return Orphans({record.key: record.orphaning() for record in removable})
    data = {record.key: record.orphaning() for record in removable if has_data(record)}
    if not data or False in (in_history, in_references):
        return Orphans({})
    cause = f"it is not known whether {parent} was deleted with --cascade=orphan"
    return Orphans(
        data, (f"{cause}, so these targets with data stay: {some(sorted(map(str, data)))}: delete those that you do not need",)
    )


async def _had_finalizer(cluster: OwnerCluster, parent: Parent) -> bool | None:
    """Search the owner's earlier versions for the finalizer. None if they do not reach back to the deletion.

    A list at the revision before a version returns the previous one.
    """
    path = collection_path(await cluster.resource(parent.kind.api_version, parent.kind.kind), parent.namespace)
    for _ in range(VERSIONS):
        if ORPHANING in parent.finalizers or not parent.deleting or not parent.resource_version.isdecimal():
            break
        before = {"resourceVersion": int(parent.resource_version) - 1, "resourceVersionMatch": "Exact"}
        try:
            listing = await cluster.get_raw(f"{path}?{urlencode(before | {'fieldSelector': f'metadata.name={parent.name}'})}")
        except Blocked, Expired, Gone, Invalid:  # the caller may not list, or the API server no longer has that revision
            break
        if not (items := decode_json(listing).get("items")):
            break
        parent = Parent(parent.kind, limit_depth(items[0]))
    return (ORPHANING in parent.finalizers or None) if parent.deleting else False


async def _is_unlinked(cluster: OwnerCluster, parent: Parent, records: Mapping[Key, Record]) -> bool | None:
    """Whether the garbage collector has removed the references to the owner. None if no target has or has lost one."""
    actor = Actor(identity, parent.uid) if (identity := parent.intent().identity) else None

    async def read(record: Record) -> tuple[Record, Manifest | None]:
        try:
            return record, await read_metadata(cluster, resource_of(record), record.key, actor)
        except Blocked, Gone, Invalid:  # pruning reads the target again, and reports the problem
            return record, None

    targets = [(record, found) for record, found in await gathered(read(one) for one in records.values() if one.uid) if found]
    if any(refers_to(found, parent.uid) for _, found in targets):
        return False
    return any(has_lost_reference(found, parent.manager, record) for record, found in targets) or None
