"""Releases the fields of a permit at its end. No other client may delay that, or keep what the permit has added."""

import asyncio
from dataclasses import replace
from weakref import WeakValueDictionary

from copyhold.apis.meta import Key
from copyhold.apis.problems import Blocked, Invalid, Rejected, TooLarge
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.read.actors import actor_for
from copyhold.manager.reconcile.read.objects import read_metadata
from copyhold.manager.reconcile.read.resources import resource_for
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.write.options import ExecuteOptions
from copyhold.manager.reconcile.write.removal_actions import apply_nothing, prepare_release, read_for_release, remove
from copyhold.manager.reconcile.write.ssa import check_unchanged, patch, read, repair_ownership, try_read
from copyhold.policy.kube.contents import has_data
from copyhold.policy.permits.end.leftovers import UNKNOWN_FIELDS
from copyhold.policy.permits.exceptions.end import ended, removal_patch, with_earlier_owners
from copyhold.policy.permits.exceptions.record import can_record
from copyhold.policy.plan.decision import Decision, Owner, Verb
from copyhold.policy.plan.peers import Proof
from copyhold.policy.prune.cleanup import release_command
from copyhold.policy.ssa.entries import pinned
from copyhold.policy.ssa.field_values import differences
from copyhold.policy.ssa.ownership import Live, observe
from copyhold.policy.wording.lists import some

_ENDING = WeakValueDictionary[tuple[int, Key], asyncio.Lock]()
"""By client and object. Permits that insist are not bound to a version, so two would undo each other's patches."""


async def release(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Restore the earlier values, release the permit's fields, and keep the object."""
    async with _ENDING.setdefault((id(options.cluster), decision.key), asyncio.Lock()):
        try:
            return await _release(options, owner, decision)
        except TooLarge:  # a user has filled the object, so the end must not need any space
            return await _remove_added_fields(options, owner, replace(decision, pins_only_uid=True))


async def _release(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    if decision.reason == Reason.RESTORED:
        return await _remove_added_fields(options, owner, decision)
    decision = await repair_ownership(options.cluster, owner, decision) or decision
    had_entry = _has_entry(decision, owner)
    try:
        decision = await _restore_values(options, owner, decision)
        found = await read_for_release(options, owner, decision)
        decision = await prepare_release(options, owner, decision, found, with_earlier_owners(decision.item, owner, found))
        if had_entry and not _has_entry(decision, owner):
            raise TooLarge(Reason.INVALID, f"{decision.key}: the API server has dropped its managedFields to store it")
        return await apply_nothing(options, owner, decision)
    except Invalid as problem:
        # The other permit has not applied the content, so there is no access to continue.
        if decision.item.proving(Proof.SUCCESSOR):
            return await remove(options, owner, decision)
        if isinstance(problem, TooLarge):
            raise
        raise _rejected_end(decision, problem) from None  # the server's message may quote the content


async def _restore_values(options: ExecuteOptions, owner: Owner, decision: Decision) -> Decision:
    mine = decision.item.live.held_by(owner.manager) if decision.item.live else None
    found = await try_read(
        options.cluster, owner, decision, required=can_record(decision.key) and bool(mine and mine.exception_record)
    )
    if found is None:
        return decision
    check_unchanged(decision, found)
    operations = pinned(found, differences(found, ended(decision.item, owner, found)))
    return await patch(options.cluster, owner, decision, operations) or decision


def _rejected_end(decision: Decision, problem: Invalid) -> Blocked:
    """The problem of an object that is invalid without the permit's values. The permit keeps them, and reports that."""
    fields = f" because of {some(sorted(problem.fields))}" if isinstance(problem, Rejected) and problem.fields else ""
    by_hand = f"run `{release_command(decision.key)} --force`, and then edit or recreate the object"
    message = f"the API server rejects the earlier values{fields}: undo the change that needs the permit's values, or {by_hand}"
    return Blocked(Reason.UNRESOLVED, message)


def _has_entry(decision: Decision, owner: Owner) -> bool:
    live = decision.item.live
    return live is not None and live.held_by(owner.manager) is not None


async def _remove_added_fields(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Release a permit's target without its managedFields entry. One patch removes the fields and the labels together."""
    found = await read(options.cluster, owner, decision)
    check_unchanged(decision, found)
    unresolved = Blocked(Reason.UNRESOLVED, f"{UNKNOWN_FIELDS} with: {release_command(decision.key)}")
    operations = removal_patch(decision.item, owner, found)
    if operations is None:
        raise unresolved

    try:
        await patch(options.cluster, owner, decision, operations)
    except Invalid:
        raise unresolved from None  # the server's message may quote the content
    return Outcome(decision, None, wrote=True)


async def insisting(options: ExecuteOptions, owner: Owner, decision: Decision) -> Decision | None:
    """The removal of a permit's target for a second attempt, if only clients have changed the object since the plan.

    A client that writes all the time would otherwise prolong the permit.
    """
    planned = decision.item.live
    if planned is None or not _may_insist(decision):
        return None
    found = await read_metadata(options.cluster, resource_for(decision), decision.key, actor_for(owner))
    live = None if found is None else observe(found)
    if live is None or live.uid != planned.uid or _holders(live) != _holders(planned):
        return None
    return replace(decision, item=replace(decision.item, live=live), pins_only_uid=True)


def _may_insist(decision: Decision) -> bool:
    """Whether the end of a permit may ignore other clients' writes. Data would be at risk."""
    if decision.pins_only_uid or decision.reason == Reason.RESTORED:
        return False
    return decision.verb == Verb.RELEASE or (decision.verb == Verb.REMOVE and not has_data(decision.item.record))


def _holders(live: Live) -> set[str]:
    return {hold.manager for hold in live.holdings}
