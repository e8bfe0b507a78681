"""Finds the objects of other parents that must stay in some Namespaces and CRDs: in inventories, and among the live objects.

Deleting a Namespace or a CRD deletes all objects in it, so both are *containers*. Before a parent prunes one, it looks for
contents that must stay, such as another parent's PersistentVolumeClaim with `deletion: Orphan`. It asks the inventories of the
other parents, and lists the live objects for those that no inventory has.
"""

from collections.abc import Iterable, Mapping, Set
from contextlib import suppress
from datetime import datetime

from copyhold.apis.kind import Parent
from copyhold.apis.meta import MANAGED, ORPHANED, Key, Manifest, Ref
from copyhold.apis.problems import Forbidden, Gone
from copyhold.apis.record import Record
from copyhold.manager.common.pacing import gathered, paced
from copyhold.manager.kube.interfaces import Actor, ClusterReader, Resource
from copyhold.manager.reconcile.plan.orphan_groups import match_orphans
from copyhold.manager.reconcile.plan.peers import Peers
from copyhold.manager.reconcile.read.objects import list_objects
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.policy.kube.contents import CRD
from copyhold.policy.prune.confirm_settings import ConfirmSettings
from copyhold.policy.prune.containers import (
    NAMESPACE,
    Content,
    Stay,
    containers_of,
    is_installed_for,
    is_searched,
    why_other_stays,
    why_unrecorded_stays,
)
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.ssa.ownership import observe
from copyhold.policy.tenancy import labels_of

FEW_NAMESPACES = 4
"""Up to this number of namespaces are listed one by one."""


def _is_namespace(key: Key) -> bool:
    return key[:2] == NAMESPACE


def recorded_in(records: Mapping[Key, Record], containers: Set[Key]) -> list[tuple[Key, Record]]:
    """The records of the targets in these containers, each with its container."""
    candidates: Iterable[Record] = records.values()
    if isinstance(records, RecordIndex) and all(map(_is_namespace, containers)):
        units = records.units_in({key.name for key in containers})  # the index saves a pass over all records
        candidates = (records[key] for key in records.of(units))

    inside: list[tuple[Key, Record]] = []
    for record in candidates:
        for container in containers_of(record.key, record.resource):
            if container in containers:
                inside.append((container, record))  # noqa: PERF401 - a generator for each record would be slower
    return inside


async def live_contents(reader: ClusterReader, containers: Set[Key], actor: Actor | None) -> list[tuple[Key, Manifest]]:
    """The metadata of the managed and the orphaned objects, each with its container. Raises Unavailable."""
    namespaces = sorted(key.name for key in containers if _is_namespace(key))
    # Each query is a namespace and a label selector. A selector cannot say "or", so each label needs its own query.
    everywhere = [("", MANAGED), ("", ORPHANED)]
    in_namespaces = [(name, "") for name in namespaces] if len(namespaces) <= FEW_NAMESPACES else everywhere
    found: list[tuple[Key, Manifest]] = []

    async def search(resource: Resource, namespace: str, labels: str) -> None:
        with suppress(Forbidden, Gone):  # a cluster has many kinds that Copyhold may not read
            async for item in list_objects(reader, resource, namespace, labels, actor, metadata=True):
                if labels_of(item).keys() & {MANAGED, ORPHANED}:
                    found.extend((key, item) for key in containers_of(Ref.of(item).key, resource.plural) if key in containers)

    reader.doubt()  # the cached discovery may lack a new kind
    for resource in await reader.served():
        crd = Key(*CRD, "", f"{resource.plural}.{resource.group}")
        if crd in containers:
            await gathered(search(resource, *query) for query in everywhere)
        elif _is_searched_in_namespaces(resource):
            await gathered(search(resource, *query) for query in in_namespaces)
    return found


def _is_searched_in_namespaces(resource: Resource) -> bool:
    """Whether the objects of a kind are deleted with their Namespace, can be listed, and may be worth keeping."""
    is_deleted_with_namespace = resource.namespaced and {"list", "delete"} <= resource.verbs
    return is_deleted_with_namespace and is_searched(Key(resource.group, resource.kind, "", ""))


class OtherContents:
    """Searches for the contents of one parent's containers. Call `recorded`, and then `unrecorded`.

    The methods raise the problems of reading.
    """

    def __init__(self, plan_ctx: PlanContext, parent: Parent, actor: Actor | None, now: datetime) -> None:
        self._plan_ctx = plan_ctx
        self._parent = parent
        self._actor = actor
        self._now = now
        self._checked_parents = {parent.uid}
        self._recorded: dict[Key, set[str]] = {}  # the parents whose record of a target has been checked

    async def recorded(self, containers: Set[Key]) -> list[Content]:
        """The contents according to the parents whose scope reaches the containers."""
        if not self._parent.traits.in_controller:
            return []
        namespaces = {key.name for key in containers if _is_namespace(key)}
        if not all(map(_is_namespace, containers)):  # a CRD concerns cluster-scoped targets, and those in every namespace
            namespaces.update(("", *self._plan_ctx.tenancy.namespaces))
        others = await Peers(self._plan_ctx, self._parent, self._now).reaching(namespaces)
        return await self._of_parents(others, containers)

    async def unrecorded(self, containers: Set[Key]) -> list[Content]:
        """The further contents that the live objects show."""
        found = await live_contents(self._plan_ctx.reader, containers, self._actor)

        # The live objects may name parents whose inventories have not been checked yet.
        parent_uids = set[str]()
        async for _, item in paced(found):
            parent_uids.update(hold.parent for hold in observe(item).holdings)
        others = filter(None, map(self._plan_ctx.parent_of, parent_uids - self._checked_parents))
        contents = await self._of_parents(others, containers)

        async for container, item in paced(found):
            key = Ref.of(item).key
            checked_parents = {self._parent.uid, *self._recorded.get(key, ())}
            if stay := why_unrecorded_stays(key, item, container, checked_parents):
                contents.append(Content(container, stay, str(key)))
        return contents

    async def _of_parents(self, others: Iterable[Parent], containers: Set[Key]) -> list[Content]:
        """The contents that must stay according to the inventories of these parents."""
        plan_ctx = self._plan_ctx
        contents = []
        for other in others:
            self._checked_parents.add(other.uid)
            records = await plan_ctx.records_of(other) if plan_ctx.records_of else {}

            # An instance needs the CRDs of its chart, even if another parent has created them.
            installed = (key for key in containers if is_installed_for(other, records.get(key)))
            contents += [Content(key, Stay.ORPHAN, f"the CRDs of the chart of {other}") for key in installed]

            inside = recorded_in(records, containers)
            if not inside:
                continue

            # The other parent may not have recorded a change to `deletion: Orphan` yet. `orphans` has the records that this
            # change concerns, and `unmatched` has the targets for which that is unclear.
            orphans, unmatched = await match_orphans(plan_ctx, other, {record.key: record for _, record in inside}, self._now)
            settings = ConfirmSettings(other)
            for container, record in inside:
                self._recorded.setdefault(record.key, set()).add(other.uid)
                is_guarded = record.key in unmatched or bool(settings.why_needs_confirmation(record, self._now))
                if stay := why_other_stays(orphans.get(record.key, record), other, container, is_guarded=is_guarded):
                    contents.append(Content(container, stay, f"{record.key} of {other}"))
        return contents
