"""Adds to an item what the inventories of its other parents prove: a handover, an eviction, or who has created it.

A user can forge the labels and the managedFields of an object, so they alone prove nothing about another parent. Each function
takes what the object says, checks it against that parent's inventory, and adds a `Proof` to the item.
"""

from collections.abc import Iterable

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.record import Record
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
    holders = await transferring_holders(plan_ctx, parent, item.key, item.managed_by)
    return item.with_proof(Proof.TRANSFERS, *(hold for hold in item.managed_by if hold.manager in holders))


async def transferring_holders(
    plan_ctx: PlanContext, next_owner: Parent, key: Key, holdings: Iterable[Holding]
) -> tuple[str, ...]:
    """The holders whose inventories transfer an object to this parent."""
    holders = []
    for hold in holdings:
        other = plan_ctx.parent_of(hold.parent)
        if other is None or plan_ctx.records_of is None:
            continue
        if next_owner.uid not in other.status.get("heirs", ()):  # the parents to which it transfers any target
            continue
        record = (await plan_ctx.records_of(other)).get(key)
        change = record.change if record is not None else None
        if change is not None and next_owner.uid in change.next_parents:
            holders.append(hold.manager)
    return tuple(holders)


async def with_eviction(plan_ctx: PlanContext, parent: Parent, item: Item) -> Item:
    """Add the proof that a parent of the platform has taken the target from this parent, and protects it."""
    if not may_be_evicted(item, parent):
        return item
    for hold in item.protected_by:
        other = plan_ctx.parent_of(hold.parent)
        is_of_platform = other is not None and not other.is_local
        if is_of_platform and await plan_ctx.created_by(hold.parent, item.key):
            return item.with_proof(Proof.EVICTED, hold)
    return item


async def with_creators(plan_ctx: PlanContext, parent: Parent, item: Item) -> Item:
    """Add the proofs of the parents that had the object first, and may not share it with this one."""
    for hold in creators_to_check(item, parent):
        other = plan_ctx.parent_of(hold.parent)
        if other is None or plan_ctx.records_of is None:
            continue
        if other.kind.sharing_group != parent.kind.sharing_group:
            continue
        record = (await plan_ctx.records_of(other)).get(item.key)
        if record is not None and _confirms(record, hold):
            item = with_creator(item, parent, hold, other, record)
    return item


def _confirms(record: Record, hold: Holding) -> bool:
    """Whether a parent's record agrees with its label on the object, which says "created" or "adopted"."""
    if record.pending:  # the result of its write is not recorded yet
        return True
    if hold.mark == "created":
        return record.created
    return bool(record.uid)
