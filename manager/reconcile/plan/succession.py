"""Adds to an item what the inventories of its other parents prove: a handover, an eviction, or who has created it."""

from collections.abc import Iterable

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.policy.plan.decision import Item
from copyhold.policy.plan.ownership.precedence import may_be_evicted
from copyhold.policy.plan.ownership.selected_names import creators_to_check, with_creator
from copyhold.policy.plan.peers import Proof
from copyhold.policy.ssa.ownership import Holding


async def with_transfer(plan_ctx: PlanContext, parent: Parent, item: Item) -> Item:
    """Mark an object that other parents keep until this one has inherited their fields."""
    if item.desired is None or not item.managed_by:
        return item
    holders = await transferring(plan_ctx, parent, item.key, item.managed_by)
    return item.with_proof(Proof.TRANSFERS, *(hold for hold in item.managed_by if hold.manager in holders))


async def transferring(plan_ctx: PlanContext, next_owner: Parent, key: Key, holdings: Iterable[Holding]) -> tuple[str, ...]:
    """The holders whose inventories transfer an object to this parent."""
    holders = []
    for hold in holdings:
        other = plan_ctx.parent_of(hold.parent)
        if other is None or plan_ctx.records_of is None:
            continue
        if next_owner.uid not in other.status.get("heirs", ()):
            continue
        record = (await plan_ctx.records_of(other)).get(key)
        if record is not None and record.change is not None and next_owner.uid in record.change.next_parents:
            holders.append(hold.manager)
    return tuple(holders)


async def with_eviction(plan_ctx: PlanContext, parent: Parent, item: Item) -> Item:
    """Note whether the platform has taken a target over. A user can forge its metadata, so that parent's record must agree."""
    if not may_be_evicted(item, parent):
        return item
    for hold in item.protected_by:
        other = plan_ctx.parent_of(hold.parent)
        if other is not None and not other.is_local and await plan_ctx.created_by(hold.parent, item.key):
            return item.with_proof(Proof.EVICTED, hold)
    return item


async def with_creators(plan_ctx: PlanContext, parent: Parent, item: Item) -> Item:
    """Note the parents that do not share the object. A user can forge managedFields, so their records must agree."""
    for hold in creators_to_check(item, parent):
        other = plan_ctx.parent_of(hold.parent)
        if other is None or plan_ctx.records_of is None or other.kind.sharing_group != parent.kind.sharing_group:
            continue
        record = (await plan_ctx.records_of(other)).get(item.key)
        if record is not None and (record.pending or (record.created if hold.mark == "created" else record.uid)):
            item = with_creator(item, parent, hold, other, record)
    return item
