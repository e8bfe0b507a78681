"""Reads the owner references between the targets of one parent.

If a target that must stay has an ownerReference to a target that is pruned, the garbage collector could delete both. Here, an
*owner* in `Owners` is the object that such a reference names. The class `Owner` is the parent, as everywhere.
"""

from collections.abc import Iterable, Mapping, Set
from contextlib import suppress

from copyhold.apis.meta import PARENT_PREFIX, Key, Ref
from copyhold.apis.problems import Forbidden, Gone, Problem
from copyhold.apis.record import Record
from copyhold.manager.common.pacing import gathered, paced
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.manager.reconcile.plan.contents import recorded_in
from copyhold.manager.reconcile.read.actors import actor_for
from copyhold.manager.reconcile.read.objects import list_objects, read_metadata
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.policy.plan.decision import Owner, Verb
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.containers import NAMESPACE
from copyhold.policy.prune.dependents import Owners, dependents_by_owner, must_stay, owners_of, references_in
from copyhold.policy.prune.evidence import References

FEW_TARGETS = 20
"""Up to this number of targets are read by name."""


async def read_references(reader: ClusterReader, plan: Plan, records: Mapping[Key, Record]) -> dict[Key, References]:
    """The references through which each removal could make the garbage collector delete a target that must stay."""
    decisions = {decision.key: decision for decision in plan.decisions}
    deleted = [removal.key for removal in plan.removals if removal.verb == Verb.REMOVE]
    candidates = _possible_dependents(records, deleted)
    staying = {record.key async for record in paced(candidates) if must_stay(record, decisions.get(record.key))}
    staying.update(removal.key for removal in plan.removals if removal.verb == Verb.ORPHAN)
    owners, unread = await _read_owners(reader, plan.owner, records, staying)
    return references_in(plan, records, staying, owners, unread.keys())


async def staying_dependents(reader: ClusterReader, owner: Owner, records: Mapping[Key, Record], key: Key) -> set[Key]:
    """The targets that must stay, and would be deleted with this one. Raises the problems of reading."""
    candidates = _possible_dependents(records, [key])
    staying = {record.key for record in candidates if record.key != key and must_stay(record, None)}
    owners, unread = await _read_owners(reader, owner, records, staying)
    if unread:
        raise unread[min(unread)]
    return dependents_by_owner(staying, owners).get(key, set())


def _possible_dependents(records: Mapping[Key, Record], owners: Iterable[Key]) -> list[Record]:
    """The records of the targets that these objects could own. A namespaced object owns only objects in its namespace."""
    namespaces = {key.namespace for key in owners}
    if "" in namespaces:  # one of them is cluster-scoped
        return list(records.values())
    return [record for _, record in recorded_in(records, {Key(*NAMESPACE, "", name) for name in namespaces})]


async def _read_owners(
    reader: ClusterReader, owner: Owner, records: Mapping[Key, Record], keys: Set[Key]
) -> tuple[Owners, dict[Key, Problem]]:
    """The owners of these targets and of their owners, and the problems of reading."""
    actor = actor_for(owner)
    owners: dict[Key, set[Key]] = {}
    unread = {}

    async def read(record: Record) -> None:
        owners[record.key] = set()
        try:
            with suppress(Forbidden, Gone):  # a deleted target, or one that the ServiceAccount may not read, has no known owner
                if found := await read_metadata(reader, resource_of(record), record.key, actor):
                    owners[record.key] = owners_of(found, records)
        except Problem as problem:
            unread[record.key] = problem

    async def list_kinds_of(targets: list[Record]) -> None:
        for resource in set(map(resource_of, targets)):
            with suppress(Problem):  # they are read by name then
                async for item in list_objects(reader, resource, "", f"{PARENT_PREFIX}{owner.parent}", actor, metadata=True):
                    owners[Ref.of(item).key] = owners_of(item, records)

    # Each round reads the owners that the previous one has found, until no new target appears.
    while missing := [records[key] for key in keys if key in records and key not in owners]:
        if len(missing) > FEW_TARGETS:  # one list is cheaper than many gets
            await list_kinds_of(missing)
        await gathered(read(record) for record in missing if record.key not in owners)
        keys = set[Key]().union(*owners.values())
    return owners, unread
