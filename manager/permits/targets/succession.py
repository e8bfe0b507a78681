"""Detects that a permit shares a target with another permit, or leaves it to the platform."""

from dataclasses import replace
from datetime import datetime

from copyhold.apis.intent import Deletion
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Blocked, Unavailable
from copyhold.manager.permits.snapshot import secrets
from copyhold.manager.permits.snapshot.layout import targets_of
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.policy.kube.contents import has_data, is_binding
from copyhold.policy.permits.activation.succession import (
    continues_exception,
    extends,
    in_one_chain,
    is_starting_follow_up,
    keeps_data,
    may_share,
    renders_equally,
    succeeds,
)
from copyhold.policy.permits.exceptions.record import can_record
from copyhold.policy.permits.request.extension import data_keys
from copyhold.policy.plan.decision import Item
from copyhold.policy.plan.peers import Proof
from copyhold.policy.ssa.masking import is_secret
from copyhold.policy.ssa.ownership import Holding
from copyhold.policy.ssa.payload import Desired


async def with_succession(plan_ctx: PlanContext, permit: Parent, item: Item, now: datetime) -> Item:
    """The item, with any handover to or from another parent of its object."""
    if item.desired:
        return await _with_rival(plan_ctx, permit, _with_continuation(plan_ctx, permit, item), item.desired)
    return await _with_successor(plan_ctx, permit, item, now)


def _with_continuation(plan_ctx: PlanContext, parent: Parent, item: Item) -> Item:
    """Let a follow-up permit share the targets of its predecessor even if their condition is false, or they would be deleted."""
    if item.condition is not False or item.desired is None or item.desired.policy.deletion == Deletion.ORPHAN:
        return item
    if item.live is None or item.live.held_by(parent.manager) is not None:
        return item
    others = (plan_ctx.parent_of(hold.parent) for hold in item.managed_by)
    return replace(item, condition=any(other is not None and extends(parent, other) for other in others))


async def _with_rival(plan_ctx: PlanContext, permit: Parent, item: Item, desired: Desired) -> Item:
    """Note an unrelated permit that has created the object, and does not share it with this one."""
    if item.live is None or item.live.held_by(permit.manager) is not None:
        return item
    creators = await _creating_permits(plan_ctx, item)
    unrelated = [(hold, other) for hold, other in creators if not in_one_chain(permit, other)]
    if not unrelated:
        return item
    for _, other in creators:
        # A follow-up that changes nothing affects no other permit, so it continues whatever its predecessor shares.
        if in_one_chain(permit, other) and await _renders_equally(plan_ctx, other, desired):
            return item

    for hold, other in unrelated:
        if not item.live.terminating and may_share(other, permit, desired) and await _renders_equally(plan_ctx, other, desired):
            continue
        rival = replace(hold, title=str(other) if other.namespace == permit.namespace else "a permit in another namespace")
        peers = (replace(peer, holding=rival) if peer.holding == rival else peer for peer in item.peers)  # with its title
        return replace(item, peers=tuple(peers)).with_proof(Proof.RIVAL, rival)
    return item


async def _creating_permits(plan_ctx: PlanContext, item: Item) -> list[tuple[Holding, Parent]]:
    """The permits that have created or joined the object. A user can forge managedFields, so their records must agree."""
    found = []
    for hold in item.managed_by:
        other = plan_ctx.parent_of(hold.parent)
        if other is None or not other.traits.temporary or hold.mark != "created" or hold in item.lower:
            continue
        if await plan_ctx.created_by(hold.parent, item.key):
            found.append((hold, other))
    return found


async def _renders_equally(plan_ctx: PlanContext, other: Parent, desired: Desired) -> bool:
    """The digests of a Secret in two statuses differ even for equal values, so this compares the stored values."""
    if not other.status.get("request"):
        return False
    if not is_secret(desired.manifest):
        return renders_equally(desired, targets_of(other.status["request"]))
    try:
        return renders_equally(desired, await secrets.read(plan_ctx.reader, plan_ctx.accounts.manager_namespace, other.object))
    except Blocked:  # the other permit reports that its values are lost
        return False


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
    if follow_up := _awaited_follow_up(plan_ctx, permit, item, now):
        return replace(item, known=False, condition=Unavailable(f"it waits for the follow-up {follow_up.name}"))
    return await _with_adoption(plan_ctx, item) if permit.is_local and not is_binding(item.key) else item


def _awaited_follow_up(plan_ctx: PlanContext, permit: Parent, item: Item, now: datetime) -> Parent | None:
    """A late follow-up that needs the target: for its data, or for the record of the fields that clients have changed."""
    if item.live is None or permit.deleting:
        return None
    mine = item.live.held_by(permit.manager)
    is_data, is_exception = has_data(item.record), mine is not None and mine.exception_record and can_record(item.key)
    for other in plan_ctx.permits_in(permit.namespace) if is_data or is_exception else ():
        if is_starting_follow_up(other, permit, now) and (
            (is_data and item.key in data_keys(other.status)) or (is_exception and continues_exception(other, item.key, now))
        ):
            return other
    return None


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
