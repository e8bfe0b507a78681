"""The actions that prune a target: delete, release and orphan.

- `remove` deletes the object
- `release` removes the parent's fields with an empty apply, and keeps the object
- `orphan` keeps the object and its content, and removes only Copyhold's labels and annotations
"""

from contextlib import suppress
from dataclasses import replace

import orjson

from copyhold.apis.meta import ORPHANED, Manifest
from copyhold.apis.problems import Invalid, Stale
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.read.actors import actor_for, proof_for
from copyhold.manager.reconcile.read.objects import read_metadata
from copyhold.manager.reconcile.read.resources import resource_for
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.write.options import ExecuteOptions
from copyhold.manager.reconcile.write.ssa import (
    check_unchanged,
    dry_run_patch,
    patch,
    read_unchanged_metadata,
    remove_target_finalizer,
    repair_ownership,
    try_read,
    version_for,
)
from copyhold.policy.plan.apply_body import has_merged
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.plan.exception_hooks import exception_hooks_of
from copyhold.policy.plan.hooks import hooks_of
from copyhold.policy.plan.ownership.unchanged_orphans import may_return, orphan_digest
from copyhold.policy.plan.rules import after_delete
from copyhold.policy.ssa.entries import entries_of, entries_patch, pinned, version_test
from copyhold.policy.ssa.hand_over import before_release
from copyhold.policy.ssa.merge_lists import unmerge_patch
from copyhold.policy.ssa.orphaning import leaving_patch, orphan_patch, with_label_for_others
from copyhold.policy.ssa.ownership import Holding, field_manager, observe, pointer, without_owner
from copyhold.policy.ssa.payload import identity_only
from copyhold.policy.ssa.shared_maps import emptying_patch, without_shared_maps
from copyhold.policy.state.records import settle
from copyhold.policy.write.write_options import list_member

REQUIRED_FIELDS = "the applied fields stay, because the object would be invalid without them: edit or delete it by hand"


async def remove(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Delete the target, if it still has the version on which that was decided."""
    live = decision.item.live
    key = decision.key
    assert live is not None  # noqa: S101 - only existing objects are removed
    gone = False
    if not live.terminating:
        gone = await options.cluster.delete(
            resource_for(decision),
            key.namespace,
            key.name,
            uid=live.uid,
            resource_version=version_for(decision),
            actor=actor_for(owner),
            proof=proof_for(owner),
        )
    if not gone and owner.finalizer:
        gone = await remove_target_finalizer(options.cluster, owner, decision)

    if decision.reason == Reason.CLEANED_UP:
        return Outcome(decision, settle(decision, owner), wrote=True)
    if gone:
        return Outcome(decision, None, wrote=True)
    waiting = after_delete(decision.item, owner)  # the object is still terminating
    return Outcome(decision, settle(waiting, owner), live=replace(live, terminating=True), wrote=True)


async def release(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Release the parent's fields, and keep the object."""
    decision = await repair_ownership(options.cluster, owner, decision) or decision
    found = await read_for_release(options, owner, decision)

    # 1. A permit may have overridden fields of the object, and keeps a record of them on the object. `record_patch` rewrites that
    # record for this release. `end_patch` is only tried in a dry run, to check that the object stays valid after the permit.
    # Without a permit, both are empty.
    record_patch, end_patch = exception_hooks_of(owner).before_release(owner, found)
    unrestricted = replace(owner, local=False)  # only a permit's record changes, which admission would refuse to a local parent
    try:
        await dry_run_patch(options.cluster, unrestricted, decision, end_patch)
    except Invalid:
        return await leave_behind(options, owner, decision)
    if rewritten := await patch(options.cluster, unrestricted, decision, record_patch):
        decision = rewritten
        found = await read_for_release(options, owner, decision)

    # 2. Prepare the managedFields for the parents that remain, and then send the empty apply.
    prepared = before_release(found, owner.manager, await _other_creators(options, decision))
    decision = await prepare_release(options, owner, decision, found, prepared)
    try:
        return await apply_nothing(options, owner, decision)
    except Invalid:
        return await leave_behind(options, owner, decision)


async def read_for_release(options: ExecuteOptions, owner: Owner, decision: Decision) -> Manifest:
    """The whole target, or its metadata if that is enough. Raises Stale if it has changed since planning."""
    found = await try_read(options.cluster, owner, decision, required=has_merged(decision))
    found = found or await read_unchanged_metadata(options.cluster, owner, decision)
    check_unchanged(decision, found)
    return found


async def prepare_release(
    options: ExecuteOptions, owner: Owner, decision: Decision, found: Manifest, prepared: Manifest
) -> Decision:
    """Store the managedFields of `prepared`, and remove the content that an empty apply would leave. Returns the new decision."""
    prepared = with_label_for_others(without_shared_maps(prepared, owner.manager), owner.manager)
    operations = entries_patch(found, entries_of(prepared)) + unmerge_patch(prepared, list_member(decision, owner))
    if decision.labels_orphan:
        operations += _orphan_label(found)
    decision = await patch(options.cluster, owner, decision, pinned(found, operations)) or decision

    if emptying := emptying_patch(prepared, owner.manager):
        with suppress(Invalid):  # the release reports that the object needs the fields
            return await patch(options.cluster, owner, decision, [version_test(version_for(decision)), *emptying]) or decision
    return decision


async def apply_nothing(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Send an empty apply, which removes the parent's fields. Raises Invalid if the object needs them."""
    live = decision.item.live
    record = decision.item.record
    assert live is not None  # noqa: S101 - only existing objects are released
    assert record is not None  # noqa: S101 - and only recorded ones
    body = identity_only(record.ref, live.uid, version_for(decision))
    applied = await options.cluster.apply(
        resource_for(decision),
        record.ref.namespace,
        record.ref.name,
        orjson.dumps(body),
        manager=field_manager(owner.manager),
        actor=actor_for(owner),
        proof=proof_for(owner),
    )
    return Outcome(decision, None, live=observe(applied.object), wrote=True)


async def leave_behind(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Orphan a target whose fields cannot be released, and report that."""
    outcome = await orphan(options, owner, decision)
    return replace(outcome, decision=replace(decision, reason=Reason.TARGETS_LEFT_BEHIND, message=REQUIRED_FIELDS))


async def _other_creators(options: ExecuteOptions, decision: Decision) -> list[Holding]:
    """The other parents that will delete the object. A user can forge managedFields, so their records must agree."""
    if options.created_by is None or decision.source.policy.until:  # temporary content must end
        return []
    creators = (holding for holding in decision.item.managed_by if holding.mark == "created")
    return [holding for holding in creators if await options.created_by(holding.parent, decision.key)]


async def orphan(options: ExecuteOptions, owner: Owner, decision: Decision) -> Outcome:
    """Remove Copyhold's labels and annotations, and keep the object with its content.

    Data whose deletion was not confirmed (`decision.keeps_origin`) loses its protection, but stays marked with its parent's name.
    """
    key = decision.key
    resource = resource_for(decision)
    found = await read_metadata(options.cluster, resource, key, actor_for(owner))
    if found is None:
        return Outcome(decision, None)

    # The parent can take an unchanged orphan back. A digest shows that it is unchanged, and needs the whole object.
    needs_digest = decision.keeps_origin or may_return(decision, owner)
    whole = await try_read(options.cluster, owner, decision, required=False) if needs_digest else None
    found = whole or found
    if decision.item.live is not None and observe(found).uid != decision.item.live.uid:
        raise Stale(f"{key} was replaced while it was being orphaned")

    # One patch removes the marks, and the owner references that would still delete the object.
    former_owners = decision.former_owners | hooks_of(owner).former_owners(decision, owner, found)
    if decision.keeps_origin:  # its deletion is only unconfirmed, so it stays marked with its parent's name
        operations = leaving_patch(found, key, owner.manager, owner.title, exists=options.exists)
        former_owners |= {owner.parent}
    else:
        operations = orphan_patch(found, owner.manager, exists=options.exists)
    for reference in reversed(found["metadata"].get("ownerReferences") or ()):
        if reference["uid"] in former_owners:  # the garbage collector would delete the target with that owner
            operations += without_owner(found, reference["uid"])
    if decision.labels_orphan:
        operations += _orphan_label(found)

    has_changes = len(operations) > 1  # the first operation only tests that the object is unchanged
    if has_changes:
        found = await options.cluster.json_patch(
            resource, key.namespace, key.name, operations, actor=actor_for(owner), proof=proof_for(owner)
        )
    digest = ""
    if whole and not decision.keeps_origin:
        digest = orphan_digest(whole | {"metadata": found["metadata"]})
    return Outcome(decision, None, live=observe(found), wrote=has_changes, orphan_digest=digest)


def _orphan_label(found: Manifest) -> list[Manifest]:
    if found["metadata"].get("labels"):
        return [{"op": "add", "path": pointer(("metadata", "labels", ORPHANED)), "value": "true"}]
    return [{"op": "add", "path": "/metadata/labels", "value": {ORPHANED: "true"}}]
