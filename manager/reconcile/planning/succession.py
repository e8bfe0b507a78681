"""Plugs into the stage "observe": detects that a target is handed over from one parent or permit to another."""

from collections.abc import Iterable
from dataclasses import replace
from datetime import datetime

from apis.intent import Deletion
from apis.kind import Parent
from apis.meta import Key
from manager.reconcile.planning.plan_context import PlanContext
from policy.kube.contents import has_data, is_binding
from policy.plan.decide import Item
from policy.plan.ownership.peers import Proof
from policy.plan.ownership.precedence import may_be_evicted
from policy.plan.ownership.succession import extends, in_one_chain, keeps_data, succeeds
from policy.ssa.ownership import Holding


async def with_succession(plan_ctx: PlanContext, parent: Parent, item: Item, now: datetime) -> Item:
    """The item, with any handover to or from another parent of its object."""
    if not parent.traits.temporary:
        return await _with_offer(plan_ctx, parent, item)
    if item.desired:
        return await _with_rival(plan_ctx, parent, _with_continuation(plan_ctx, parent, item))
    return await with_successor(plan_ctx, parent, item, now)


async def _with_offer(plan_ctx: PlanContext, parent: Parent, item: Item) -> Item:
    """Mark an object that other parents keep until this one has inherited their fields."""
    if item.desired is None or not item.managed_by:
        return item
    holders = await offering(plan_ctx, parent, item.key, item.managed_by)
    return item.with_proof(Proof.OFFERS, *(hold for hold in item.managed_by if hold.manager in holders))


async def offering(plan_ctx: PlanContext, heir: Parent, key: Key, holdings: Iterable[Holding]) -> tuple[str, ...]:
    """The holders whose inventories offer an object to this parent."""
    holders = []
    for hold in holdings:
        other = plan_ctx.parent_of(hold.parent)
        if other is None or plan_ctx.records_of is None:
            continue
        if heir.uid not in other.status.get("heirs", ()):
            continue
        record = (await plan_ctx.records_of(other)).get(key)
        if record is not None and record.change is not None and heir.uid in record.change.heirs:
            holders.append(hold.manager)
    return tuple(holders)


def _with_continuation(plan_ctx: PlanContext, parent: Parent, item: Item) -> Item:
    """Let a follow-up permit share the targets of its predecessor even if their condition is false, or they would be deleted."""
    if item.condition is not False or item.desired is None or item.desired.policy.deletion == Deletion.ORPHAN:
        return item
    if item.live is None or item.live.held_by(parent.manager) is not None:
        return item
    others = (plan_ctx.parent_of(hold.parent) for hold in item.managed_by)
    return replace(item, condition=any(other is not None and extends(parent, other) for other in others))


async def _with_rival(plan_ctx: PlanContext, permit: Parent, item: Item) -> Item:
    """Note an unrelated permit that has created the object. A user can forge managedFields, so its record must agree."""
    if item.live is None or item.live.held_by(permit.manager) is not None:
        return item
    rival = None
    for hold in item.managed_by:
        other = plan_ctx.parent_of(hold.parent)
        if other is None or not other.traits.temporary or hold.mark != "created" or hold in item.lower:
            continue
        if not await plan_ctx.created_by(hold.parent, item.key):
            continue
        if in_one_chain(permit, other):
            return item
        rival = replace(hold, title=str(other) if other.namespace == permit.namespace else "a permit in another namespace")
    if rival is None:
        return item
    peers = (replace(peer, holding=rival) if peer.holding == rival else peer for peer in item.peers)  # with its title
    return replace(item, peers=tuple(peers)).with_proof(Proof.RIVAL, rival)


async def with_successor(plan_ctx: PlanContext, permit: Parent, item: Item, now: datetime) -> Item:
    """Note whether another permit continues a target. A user can forge managedFields, so that permit's record must agree.

    Two permits that end together may each see the other as Active. A release is pinned to the resourceVersion, so the second
    release fails, and its permit deletes the target.
    """
    for hold in item.managed_by:
        other = plan_ctx.parent_of(hold.parent)
        if other is None:
            continue
        continues = succeeds(other, permit, now) or (has_data(item.record) and keeps_data(other, permit, now))
        if continues and await plan_ctx.created_by(hold.parent, item.key):
            return item.with_proof(Proof.SUCCESSOR, hold)
    return await _with_adoption(plan_ctx, item) if permit.is_local and not is_binding(item.key) else item


async def _with_adoption(plan_ctx: PlanContext, item: Item) -> Item:
    """Note whether the platform protects the target of a local permit. An exception does not keep its target.

    The caller excludes bindings. One that needs the permit's `roleRef` cannot be released, so its access would never end.
    """
    for hold in item.managed_by:
        other = plan_ctx.parent_of(hold.parent)
        if other is None or other.is_local or other.traits.temporary or not hold.protects or plan_ctx.records_of is None:
            continue
        if item.key in await plan_ctx.records_of(other):
            return item.with_proof(Proof.ADOPTED, hold)
    return item


async def with_eviction(plan_ctx: PlanContext, parent: Parent, item: Item) -> Item:
    """Note whether the platform has taken a target over. A user can forge its metadata, so that parent's record must agree."""
    for hold in item.protected_by if may_be_evicted(item, parent) else ():
        other = plan_ctx.parent_of(hold.parent)
        if other is not None and not other.is_local and await plan_ctx.created_by(hold.parent, item.key):
            return item.with_proof(Proof.EVICTED, hold)
    return item
