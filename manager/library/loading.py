"""Loads the data that the controller would have in its cache: the owner's inventory, and the namespaces of its targets."""

import asyncio
from collections.abc import Iterable, Sequence
from dataclasses import replace
from datetime import UTC, datetime

from copyhold.apis.intent import Group
from copyhold.apis.kind import Parent
from copyhold.apis.meta import GROUP, Key, Manifest
from copyhold.apis.problems import Forbidden, Invalid, Problem
from copyhold.apis.record import Record
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.resources import NAMESPACES
from copyhold.manager.library.cluster import OwnerCluster
from copyhold.manager.library.scheduler import ConditionsOnly
from copyhold.manager.reconcile.plan.planner import propose
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.manager.reconcile.read.plan_context import PlanContext, PlanRequest
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.state.recover import recover
from copyhold.manager.render.coercion import Schemas
from copyhold.policy.account import Accounts
from copyhold.policy.owner_status import ITEMS
from copyhold.policy.prune.expiry import stated_keys
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.state.layout import INLINE, fits_inline
from copyhold.policy.state.records import first_record
from copyhold.policy.tenancy import Tenancy

LARGE = f"nothing is applied, because an inventory of more than {INLINE} targets needs TargetRecords"
NOT_INSTALLED = f"{LARGE}: install Copyhold's CRDs, or divide the targets between several owners"
NOT_PERMITTED = f"{LARGE}: grant the caller all verbs on targetrecords.{GROUP}, and update on records.{GROUP}"


async def load(
    cluster: OwnerCluster, schemas: Schemas, parent: Parent, groups: Sequence[Group]
) -> tuple[PlanContext, ParentState]:
    """Only reads. `groups` includes the ended ones. Raises Blocked if the inventory cannot be read, Stale and Unavailable."""
    inventory, intent = await Inventory.load(cluster, parent), parent.intent()
    stated = stated_keys(groups)
    namespaces = {key.namespace for key in (*inventory.records, *stated)} - {""}
    if parent.deleting and parent.namespace:
        namespaces.add(parent.namespace)
    # New targets are recorded before the old ones are pruned, and a few targets must not need TargetRecords for that.
    needs_records = is_large(stated) and is_large(stated_keys(intent.groups))
    inventory.any_count = not needs_records and "records" not in parent.status
    plan_ctx = context_of(cluster, schemas, parent, await _namespaces(cluster, namespaces))
    records = await _recover_records(cluster, plan_ctx, parent, groups) if is_lost(parent) else inventory.records
    cluster.claim_inventory(records, stated)
    return plan_ctx, ParentState(parent, inventory, RecordIndex(records))


def context_of(cluster: Cluster, schemas: Schemas, parent: Parent, namespaces: dict[str, Manifest]) -> PlanContext:
    """The planner's context for a call in which these namespaces exist."""
    intent = parent.intent()
    allowed = frozenset(filter(None, [intent.identity]))  # RBAC decides whom the caller may impersonate
    return PlanContext(
        reader=cluster,
        renderer=ConditionsOnly(),
        schemas=schemas,
        tenancy=Tenancy({}, namespaces),
        settings=ControllerSettings(Accounts(allowed=allowed)),
        index=TargetIndex(),
        exists=lambda _uid: True,
        created_by=_never,
        optimistic=False,
    )


async def stored_records(cluster: Cluster, parent: Parent) -> dict[Key, Record] | None:
    """The inventory, or None if it is missing or cannot be read."""
    try:
        return (await Inventory.load(cluster, parent)).records if ITEMS in parent.status else None
    except Problem:  # `load` reports it
        return None


def is_large(wanted: set[Key]) -> bool:
    """Whether these targets need TargetRecords."""
    return not fits_inline(len(wanted))


def is_lost(parent: Parent) -> bool:
    """Whether the owner has the finalizer and no inventory, as after a client has replaced the whole status."""
    return parent.kind.finalizer in parent.finalizers and ITEMS not in parent.status


async def _never(_uid: str, _key: Key) -> bool:
    return False


async def _namespaces(cluster: Cluster, names: Iterable[str]) -> dict[str, Manifest]:
    """The existing namespaces. A namespace that the caller may not read is assumed to exist."""

    async def read(name: str) -> Manifest | None:
        try:
            return await cluster.get(NAMESPACES, "", name, metadata=True)
        except Forbidden, Invalid:  # a request for a target reports the cause, if it matters
            return {"metadata": {"name": name}}

    return {each["metadata"]["name"]: each for each in await asyncio.gather(*map(read, names)) if each is not None}


async def _recover_records(cluster: Cluster, plan_ctx: PlanContext, parent: Parent, groups: Sequence[Group]) -> dict[Key, Record]:
    """Find the owner's targets by their labels and managedFields. The given targets are found even without the verb list."""
    found = await recover(cluster, parent)
    if parent.namespace:  # the caller may have only a Role
        found |= await recover(cluster, parent, [one for one in await cluster.served() if one.namespaced], parent.namespace)
    records = {key: replace(record, unit="") for key, record in found.items()}
    now, intent = datetime.now(UTC), parent.intent()
    places = {group.place for group in intent.groups}
    for planned in (*((group,) for group in groups if group.place not in places), intent.groups):
        for decision in (await propose(plan_ctx, parent, {}, PlanRequest(now), replace(intent, groups=planned))).plan.decisions:
            desired, live = decision.item.desired, decision.item.live
            if desired is not None and live is not None and (mine := live.held_by(parent.manager)) is not None:
                records[desired.key] = replace(first_record(desired), uid=live.uid, created=mine.mark == "created")
    return records
