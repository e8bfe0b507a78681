"""Releases the fields of a permit at its end. No other client may delay that, or keep what the permit has added."""

import asyncio
from contextlib import suppress
from dataclasses import replace
from weakref import WeakValueDictionary

from apis.meta import Key
from apis.problems import Blocked, Invalid, TooLarge
from apis.reasons import Reason
from manager.permits.targets.restoring import rejected_end, restore
from manager.reconcile.actions.outcome import ExecuteOptions, Outcome
from manager.reconcile.actions.removing import apply_nothing, prepare_release, read_for_release, remove
from manager.reconcile.applying.ssa import (
    actor_for,
    check_unchanged,
    patch,
    read,
    reclaim,
    resource_for,
    try_read,
)
from manager.reconcile.planning.live import read_metadata
from policy.permits.overrides import before_end, may_insist, removals_before_end
from policy.permits.revocation.leftovers import UNKNOWN_FIELDS
from policy.plan.decide import Decision, Owner
from policy.plan.ownership.peers import Proof
from policy.removal.left_behind import release_command
from policy.ssa.added_fields import removal_patch
from policy.ssa.entries import pinned
from policy.ssa.ownership import Live, observe

_ENDING = WeakValueDictionary[tuple[int, Key], asyncio.Lock]()
"""By client and object. Permits that insist are not bound to a version, so two would undo each other's patches."""


async def release(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Restore the earlier values, release the permit's fields, and keep the object."""
    async with _ENDING.setdefault((id(options.cluster), decision.key), asyncio.Lock()):
        try:
            return await _release(options, owner, decision)
        except TooLarge:  # a user has filled the object, so the end must not need any space
            return await _remove_added_fields(options, owner, replace(decision, insists=True))


async def _release(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    if decision.reason == Reason.RESTORED:
        return await _remove_added_fields(options, owner, decision)
    decision = await reclaim(options.cluster, owner, decision) or decision
    had_entry = _has_entry(decision, owner)
    decision = await restore(options.cluster, owner, decision)
    if decision.insists:
        decision = await _remove_shared_fields(options, owner, decision)
    found = await read_for_release(options, owner, decision)
    decision = await prepare_release(options, owner, decision, found, before_end(decision.item, owner, found))
    if had_entry and not _has_entry(decision, owner):
        raise TooLarge(Reason.INVALID, f"{decision.key}: the API server has dropped its managedFields to store it")

    try:
        return await apply_nothing(options, owner, decision)
    except Invalid as problem:
        # The other permit has not applied the content, so there is no access to continue.
        if decision.item.proving(Proof.SUCCESSOR):
            return await remove(options, owner, decision)
        if isinstance(problem, TooLarge):
            raise
        raise rejected_end(decision, problem) from None  # the server's message may quote the content


def _has_entry(decision: Decision, owner: Owner) -> bool:
    live = decision.item.live
    return live is not None and live.held_by(owner.manager) is not None


async def _remove_added_fields(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Release a permit's target without its managedFields entry. One patch removes the fields and the labels together."""
    found = await read(options.cluster, owner, decision)
    check_unchanged(decision, found)
    unresolved = Blocked(Reason.UNRESOLVED, f"{UNKNOWN_FIELDS} with: {release_command(decision.key)}")
    operations = removal_patch(before_end(decision.item, owner, found), owner.parent)
    if operations is None:
        raise unresolved

    try:
        await patch(options.cluster, owner, decision, operations)
    except Invalid:
        raise unresolved from None  # the server's message may quote the content
    return Outcome(decision, None, wrote=True)


async def _remove_shared_fields(options: ExecuteOptions, owner: Owner, decision: Decision) -> Decision:
    found = await try_read(options.cluster, owner, decision, required=False)
    operations = pinned(found, removals_before_end(decision.item, owner, found)) if found else []
    with suppress(Invalid):  # the release reports the fields that the object needs
        return await patch(options.cluster, owner, decision, operations) or decision
    return decision


async def insisting(options: ExecuteOptions, owner: Owner, decision: Decision) -> Decision | None:
    """The removal of a permit's target for a second attempt, if only clients have changed the object since the plan.

    A client that writes all the time would otherwise prolong the permit.
    """
    planned = decision.item.live
    if planned is None or not may_insist(decision):
        return None
    found = await read_metadata(options.cluster, resource_for(decision), decision.key, actor_for(owner))
    live = None if found is None else observe(found)
    if live is None or live.uid != planned.uid or _holders(live) != _holders(planned):
        return None
    return replace(decision, item=replace(decision.item, live=live), insists=True)


def _holders(live: Live) -> set[str]:
    return {hold.manager for hold in live.holdings}
