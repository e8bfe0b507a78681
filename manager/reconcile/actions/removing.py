"""The actions that prune a target: delete, release and orphan."""

import asyncio
from contextlib import suppress
from dataclasses import replace
from weakref import WeakValueDictionary

import orjson

from apis.meta import ORPHANED, Key, Manifest
from apis.problems import Blocked, Invalid, Stale, TooLarge
from apis.reasons import Reason
from manager.reconcile.actions.outcome import ExecuteOptions, Outcome
from manager.reconcile.actions.restoring import restore
from manager.reconcile.applying.ssa import (
    actor_for,
    check_unchanged,
    let_loose,
    patch,
    proof_for,
    read,
    read_unchanged_metadata,
    reclaim,
    resource_for,
    try_read,
    version_for,
)
from manager.reconcile.planning.live import read_metadata
from policy.plan.decide import Decision, Owner
from policy.plan.hooks import hooks_of
from policy.plan.ownership.peers import Proof
from policy.plan.ownership.returning import may_return, orphan_digest
from policy.plan.records import settle
from policy.plan.rules import after_delete
from policy.plan.writing.overrides import before_end, may_insist, removals_before_end
from policy.plan.writing.write_options import has_merged, member
from policy.removal.left_behind import release_command
from policy.removal.leftovers import UNKNOWN_FIELDS
from policy.ssa.added_fields import removal_patch
from policy.ssa.entries import entries_of, pinned, replacing
from policy.ssa.hand_over import before_release
from policy.ssa.merge_lists import leave
from policy.ssa.ownership import Holding, Live, field_manager, observe, orphan_patch, pointer, without_owner
from policy.ssa.payload import identity_only

REQUIRED_FIELDS = "the applied fields stay, because the object would be invalid without them: edit or delete it by hand"

_ENDING = WeakValueDictionary[tuple[int, Key], asyncio.Lock]()
"""By client and object. Permits that insist are not bound to a version, so two would undo each other's patches."""


async def remove(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Delete the target, if it still has the version on which that was decided."""
    live = decision.item.live
    key = decision.key
    assert live is not None  # noqa: S101 - only existing objects are removed
    gone = not live.terminating and await options.cluster.delete(
        resource_for(decision),
        key.namespace,
        key.name,
        uid=live.uid,
        resource_version=version_for(decision),
        actor=actor_for(owner),
        proof=proof_for(owner),
    )
    if not gone and owner.finalizer:
        gone = await let_loose(options.cluster, owner, decision)
    if decision.reason == Reason.CLEANED_UP:
        return Outcome(decision, settle(decision, owner), wrote=True)
    if gone:
        return Outcome(decision, None, wrote=True)
    waiting = after_delete(decision.item, owner)
    return Outcome(decision, settle(waiting, owner), live=replace(live, terminating=True), wrote=True)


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


async def release(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Release the parent's fields, and keep the object."""
    if not owner.temporary:
        return await _release(options, owner, decision)
    async with _ENDING.setdefault((id(options.cluster), decision.key), asyncio.Lock()):
        try:
            return await _release(options, owner, decision)
        except TooLarge:  # a user has filled the object, so the end must not need any space
            return await _remove_added_fields(options, owner, replace(decision, insists=True))


async def _release(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    if decision.reason == Reason.RESTORED:
        return await _remove_added_fields(options, owner, decision)
    decision = await reclaim(options.cluster, owner, decision) or decision
    was_held = decision.item.live is not None and decision.item.live.held_by(owner.manager) is not None
    if owner.temporary:
        decision = await restore(options.cluster, owner, decision)
    if decision.insists:
        decision = await _remove_shared_fields(options, owner, decision)
    found = await try_read(options.cluster, owner, decision, required=has_merged(decision))
    found = found or await read_unchanged_metadata(options.cluster, owner, decision)
    check_unchanged(decision, found)
    if owner.temporary:
        safe = before_end(decision.item, owner, found)
    else:
        safe = before_release(found, owner.manager, await _heirs(options, decision))
    operations = replacing(found, entries_of(safe)) + leave(safe, member(decision, owner))
    if decision.labels_orphan:
        operations += _orphan_label(found)
    decision = await patch(options.cluster, owner, decision, pinned(found, operations)) or decision

    live = decision.item.live
    record = decision.item.record
    assert live is not None  # noqa: S101 - only existing objects are released
    assert record is not None  # noqa: S101 - and only recorded ones
    if owner.temporary and was_held and live.held_by(owner.manager) is None:
        raise TooLarge(Reason.INVALID, f"{decision.key}: the API server has dropped its managedFields to store it")
    body = identity_only(record.ref, live.uid, version_for(decision))
    try:
        applied = await options.cluster.apply(
            resource_for(decision),
            record.ref.namespace,
            record.ref.name,
            orjson.dumps(body),
            manager=field_manager(owner.manager),
            actor=actor_for(owner),
            proof=proof_for(owner),
        )
    except Invalid:
        # The other permit has not applied the content, so there is no access to continue.
        if decision.item.proving(Proof.SUCCESSOR):
            return await remove(options, owner, decision)
        outcome = await orphan(options, owner, decision)
        return replace(outcome, decision=replace(decision, reason=Reason.TARGETS_LEFT_BEHIND, message=REQUIRED_FIELDS))
    return Outcome(decision, None, live=observe(applied.object), wrote=True)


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
    if planned is None or not may_insist(decision, owner):
        return None
    found = await read_metadata(options.cluster, resource_for(decision), decision.key, actor_for(owner))
    live = None if found is None else observe(found)
    if live is None or live.uid != planned.uid or _holders(live) != _holders(planned):
        return None
    return replace(decision, item=replace(decision.item, live=live), insists=True)


def _holders(live: Live) -> set[str]:
    return {hold.manager for hold in live.holdings}


async def _heirs(options: ExecuteOptions, decision: Decision) -> list[Holding]:
    """The other parents that will delete the object. A user can forge managedFields, so their records must agree."""
    if options.created_by is None or decision.source.policy.until:  # temporary content must end
        return []
    creators = (hold for hold in decision.item.managed_by if hold.mark == "created")
    return [hold for hold in creators if await options.created_by(hold.parent, decision.key)]


async def orphan(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Remove only Copyhold's labels and annotations."""
    key = decision.key
    resource = resource_for(decision)
    found = await read_metadata(options.cluster, resource, key, actor_for(owner))
    if found is None:
        return Outcome(decision, None)
    whole = await try_read(options.cluster, owner, decision, required=False) if may_return(decision, owner) else None
    found = whole or found
    if decision.item.live is not None and observe(found).uid != decision.item.live.uid:
        raise Stale(f"{key} was replaced while it was being orphaned")

    former_owners = decision.former_owners | hooks_of(owner).former_owners(decision, owner, found)
    operations = orphan_patch(found, owner.manager, exists=options.exists)
    for reference in reversed(found["metadata"].get("ownerReferences") or ()):
        if reference["uid"] in former_owners:  # the garbage collector would delete the target with that owner
            operations += without_owner(found, reference["uid"])
    if decision.labels_orphan:
        operations += _orphan_label(found)
    if len(operations) > 1:
        found = await options.cluster.json_patch(
            resource, key.namespace, key.name, operations, actor=actor_for(owner), proof=proof_for(owner)
        )
    digest = orphan_digest(whole | {"metadata": found["metadata"]}) if whole else ""
    return Outcome(decision, None, live=observe(found), wrote=len(operations) > 1, orphan=digest)


def _orphan_label(found: Manifest) -> list[Manifest]:
    if found["metadata"].get("labels"):
        return [{"op": "add", "path": pointer(("metadata", "labels", ORPHANED)), "value": "true"}]
    return [{"op": "add", "path": "/metadata/labels", "value": {ORPHANED: "true"}}]
