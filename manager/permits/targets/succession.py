"""Plugs into the stage "observe": detects that a permit shares a target with another permit, or leaves it to the platform."""

from dataclasses import replace
from datetime import datetime

from apis.intent import Deletion
from apis.kind import Parent
from manager.reconcile.planning.plan_context import PlanContext
from policy.kube.contents import has_data, is_binding
from policy.permits.succession import extends, in_one_chain, keeps_data, succeeds
from policy.plan.decide import Item
from policy.plan.ownership.peers import Proof


async def with_succession(plan_ctx: PlanContext, permit: Parent, item: Item, now: datetime) -> Item:
    """The item, with any handover to or from another parent of its object."""
    if item.desired:
        return await _with_rival(plan_ctx, permit, _with_continuation(plan_ctx, permit, item))
    return await _with_successor(plan_ctx, permit, item, now)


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


async def _with_successor(plan_ctx: PlanContext, permit: Parent, item: Item, now: datetime) -> Item:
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
