"""Sends one server-side apply, including the reads and patches that a target may require.

`prepare` builds the request, and reads the live object only if the request depends on it. `send` sends it.
A JSON patch changes the resourceVersion, so a function that may patch returns the decision for the patched object.
Three functions read the target. `read` gets the whole object as the ServiceAccount, and `try_read` does so where a denial can be
tolerated. `read_unchanged_metadata` gets only the metadata, for which the controller's own permissions are tried first.
"""

from collections.abc import Awaitable, Container, Iterable
from dataclasses import replace

from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Conflict, Forbidden, Rejected, Stale
from copyhold.manager.kube.interfaces import Applied, Cluster
from copyhold.manager.reconcile.read.actors import actor_for, proof_for
from copyhold.manager.reconcile.read.objects import read_metadata
from copyhold.manager.reconcile.read.resources import resource_for
from copyhold.policy.kube.deep_json import encode_json
from copyhold.policy.plan.apply_body import PreparedApply, to_apply
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.plan.exception_hooks import exception_hooks_of
from copyhold.policy.plan.ownership.precedence import unforceable_conflicts
from copyhold.policy.plan.ownership.relocking import relocking_patch
from copyhold.policy.ssa.agreement import as_stored, without_managers
from copyhold.policy.ssa.entries import entries_of, entries_patch, pinned, pinned_to_uid
from copyhold.policy.ssa.merge_lists import Lists, lists_in
from copyhold.policy.ssa.origin import forgeable_annotations
from copyhold.policy.ssa.ownership import Live, field_manager, observe, pointer, without_finalizer
from copyhold.policy.ssa.payload import annotated, identity_only
from copyhold.policy.write.lost_entries import rebuilt_entries, without_former_controller
from copyhold.policy.write.write_options import may_release_maps, needs_live_object, prepare_apply, prepare_create, prepare_pinned


async def repair_ownership(cluster: Cluster, owner: Owner, decision: Decision) -> Decision | None:
    """Rebuild the parent's managedFields entry if it was lost, and remove the annotations that a user may have written.

    Returns the decision for the patched object, or None if no patch was needed.
    """
    live = decision.item.live
    if live is None or not (decision.lost_entry_of or live.has_forgeable_annotations):
        return None

    found = await read_unchanged_metadata(cluster, owner, decision)
    if decision.lost_entry_of and not entries_of(found):
        found = await _track_fields(cluster, owner, decision, live)

    # Remove the annotations that a user may have forged. Those of this parent, whose keys end with its UID, stay unless the
    # parent is temporary.
    untrusted = (key for key in forgeable_annotations(found["metadata"]) if owner.temporary or not key.endswith(owner.parent))
    operations = [{"op": "remove", "path": pointer(("metadata", "annotations", key))} for key in untrusted]
    if decision.lost_entry_of:
        operations += without_former_controller(decision, found)
        operations += entries_patch(found, rebuilt_entries(decision, owner, found))
        operations += relocking_patch(decision.item, found)
    return await patch(cluster, owner, decision, pinned(found, operations))


async def read_unchanged_metadata(cluster: Cluster, owner: Owner, decision: Decision) -> Manifest:
    """The metadata of the target. Raises Stale if the target has changed since planning."""
    found = await read_metadata(cluster, resource_for(decision), decision.key, actor_for(owner))
    found = _require_same_object(decision, found)
    check_unchanged(decision, found)
    return found


async def _track_fields(cluster: Cluster, owner: Owner, decision: Decision, live: Live) -> Manifest:
    """Send an empty apply to an object without managedFields. The API server then lists all fields in one entry."""
    resource = resource_for(decision)
    key = decision.key
    body = identity_only(Ref(key.group, resource.version, key.kind, key.namespace, key.name), live.uid, version_for(decision))
    applied = await cluster.apply(
        resource,
        key.namespace,
        key.name,
        encode_json(body),
        manager=field_manager(owner.manager),
        actor=actor_for(owner),
        proof=proof_for(owner),
    )
    return applied.object


async def read(cluster: Cluster, owner: Owner, decision: Decision) -> Manifest:
    """The whole live target, read as the ServiceAccount. Raises Stale if it was deleted or replaced since planning.

    Any other change also raises Stale, if the apply could otherwise overwrite a restore or a user's edit.
    """
    key = decision.key
    found = await cluster.get(resource_for(decision), key.namespace, key.name, actor=actor_for(owner))
    found = _require_same_object(decision, found)
    if decision.may_be_restored or decision.may_undo_edit:
        check_unchanged(decision, found)
    return found


async def try_read(cluster: Cluster, owner: Owner, decision: Decision, *, required: bool) -> Manifest | None:
    """Like `read`. If the read is only a precaution, a ServiceAccount without `get` is no error, and the result is None."""
    try:
        return await read(cluster, owner, decision)
    except Forbidden:
        if required:
            raise
        return None


def _require_same_object(decision: Decision, found: Manifest | None) -> Manifest:
    if found is None or decision.item.live is None or found["metadata"]["uid"] != decision.item.live.uid:
        raise Stale(f"{decision.key} was deleted or replaced after it was planned")
    return found


def check_unchanged(decision: Decision, found: Manifest) -> None:
    """Raise Stale unless this is the version of the object on which the decision was made."""
    live = decision.item.live
    if live is None or (found["metadata"]["resourceVersion"] != live.version and not decision.pins_only_uid):
        raise Stale(f"{decision.key} changed after it was planned")


def version_for(decision: Decision) -> str:
    """The resourceVersion to which a removal is bound, or "" for none."""
    return "" if decision.pins_only_uid or decision.item.live is None else decision.item.live.version


async def patch(cluster: Cluster, owner: Owner, decision: Decision, operations: list[Manifest]) -> Decision | None:
    """Send a JSON patch, and return the decision for the patched object. Without operations, return None."""
    if not operations:
        return None
    if decision.pins_only_uid and decision.item.live is not None:
        operations = pinned_to_uid(operations, decision.item.live)
    key = decision.key
    actor = actor_for(owner, decision)
    proof = proof_for(owner)
    patched = await cluster.json_patch(resource_for(decision), key.namespace, key.name, operations, actor=actor, proof=proof)
    return replace(decision, item=replace(decision.item, live=observe(patched)))


async def dry_run_patch(cluster: Cluster, owner: Owner, decision: Decision, operations: list[Manifest]) -> None:
    """Send a JSON patch as a server-side dry run, unless it is empty. Raises the problems of `Cluster.apply`."""
    if operations:
        key = decision.key
        desired = decision.item.desired
        sensitive = desired is None or desired.write_options.secret
        actor = actor_for(owner, decision)
        await cluster.check_patch(resource_for(decision), key.namespace, key.name, operations, actor=actor, sensitive=sensitive)


def must_read(decision: Decision, owner: Owner) -> bool:
    """Whether the request cannot be built without the live object."""
    if needs_live_object(decision):
        return True
    return decision.item.live is not None and exception_hooks_of(owner).must_read(decision, owner)


async def prepare(cluster: Cluster, owner: Owner, decision: Decision) -> PreparedApply:
    """Build the request for a Create, Adopt or Apply. The object is read only if the write options require it.

    Raises Blocked (ControllerTaken), Stale if the object was replaced since planning, and the problems of reading.
    """
    required = must_read(decision, owner)
    is_temporary_patch = owner.temporary and not decision.created  # as when a permit changes an object that it has not created
    should_read = required or may_release_maps(decision) or is_temporary_patch
    if should_read and (found := await try_read(cluster, owner, decision, required=required)):
        return await _prepare_for(cluster, owner, decision, found)

    desired = decision.item.desired
    merges_lists = desired is not None and desired.policy.merge_lists
    if decision.item.live is None and merges_lists:
        return prepare_create(decision, owner, await stored_entries(cluster, owner, decision, {}))
    return PreparedApply(decision, to_apply(decision, owner, pinned=True))


async def _prepare_for(cluster: Cluster, owner: Owner, decision: Decision, found: Manifest) -> PreparedApply:
    """Build the request for this version of the object."""
    if needs_live_object(decision) or may_release_maps(decision):
        request = prepare_apply(decision, owner, found, await stored_entries(cluster, owner, decision, found))
    else:
        request = prepare_pinned(decision, owner, found)
    hooks = exception_hooks_of(owner)
    if hooks.must_read(decision, owner):
        check_unchanged(decision, found)
    return hooks.before_apply(request, owner, found)


async def stored_entries(cluster: Cluster, owner: Owner, decision: Decision, found: Manifest) -> Lists:
    """The parent's entries of the lists in `policy.mergeLists`, as the server would store them.

    A dry run adds the defaults, such as the `apiGroup` of a subject. Empty if the live lists already have all entries.
    """
    desired = decision.item.desired
    assert desired is not None  # noqa: S101 - only desired targets are applied
    wanted = lists_in(desired.manifest, desired.policy.merge_lists)
    live = lists_in(found, wanted)
    if all(_contains_all(live.get(path, ()), entries) for path, entries in wanted.items()):
        return {}

    try:
        tried = await _apply(cluster, owner, decision, to_apply(decision, owner, pinned=False), force=True, dry_run=True)
    except Rejected:
        return {}  # the object may be valid only with the other entries; if it is not, the apply reports that
    # A mutating webhook may have added entries, which are not the parent's.
    return {path: entries for path, entries in lists_in(tried.object, wanted).items() if len(entries) == len(wanted[path])}


def _contains_all(live: Container[object], entries: Iterable[object]) -> bool:
    return all(entry in live for entry in entries)


async def send(cluster: Cluster, owner: Owner, request: PreparedApply) -> Applied:
    """Send the preparatory patch, if any, and then the apply. Raises the problems of `Cluster.apply`."""
    # 1. If a permit overrides fields, the object must also be valid after the permit has ended.
    if request.whole is not None:
        tried = await _apply(cluster, owner, request.decision, request.whole, force=True, dry_run=True)
        if request.end_patch is not None:
            await dry_run_patch(cluster, owner, request.decision, request.end_patch(tried.object))

    # 2. Send the patch, and pin the apply to its result.
    if request.before:
        patched = await patch(cluster, owner, request.decision, list(request.before))
        if patched is not None and patched.item.live is not None:
            metadata = request.body["metadata"] | {"resourceVersion": patched.item.live.version}
            request = replace(request, body=request.body | {"metadata": metadata})

    # 3. A permit records its changes in an annotation, which is computed from a dry run.
    if request.record_annotation is not None:
        tried = await send_apply(cluster, owner, request, dry_run=True)
        request = replace(request, body=annotated(request.body, *request.record_annotation(tried.object)))
    return await send_apply(cluster, owner, request)


async def dry_run(cluster: Cluster, owner: Owner, decision: Decision) -> None:
    """Send the apply as a server-side dry run, without the preparatory patch."""
    await send_apply(cluster, owner, await prepare(cluster, owner, decision), dry_run=True)


async def send_apply(cluster: Cluster, owner: Owner, request: PreparedApply, *, dry_run: bool = False) -> Applied:
    """Apply without force first. After a conflict, apply again with force if all conflicting fields may be taken.

    The parent may take merged lists, the fields of previous writers, and the fields on which another parent agrees.
    In these cases the body is pinned, so that the forced apply fails if the object has changed.
    If a parent with precedence manages the object too, `policy.force` also takes effect only after this check.
    """
    decision = request.decision
    body = request.body
    assert decision.item.desired is not None  # noqa: S101 - only desired targets are applied
    try:
        return await _apply(cluster, owner, decision, body, dry_run=dry_run)
    except Conflict as problem:
        # Leave out the conflicts that may be forced. If any remains, the apply fails with only those.
        others = {field: manager for field, manager in problem.fields.items() if field not in request.merged}
        others = without_managers(others, request.previous)
        conflicts = unforceable_conflicts(decision, others)
        if conflicts == problem.fields:
            raise
        if conflicts:
            raise Conflict(str(problem), conflicts) from problem

    # The remaining `others` are parents that agree on the values. Send these as the server would store them.
    if others and not dry_run and not decision.forces:
        stored = await _apply(cluster, owner, decision, body, force=True, dry_run=True)
        body = as_stored(body, stored.object, owner.manager)
    return await _apply(cluster, owner, decision, body, force=True, dry_run=dry_run)


def _apply(
    cluster: Cluster, owner: Owner, decision: Decision, body: Manifest, *, force: bool = False, dry_run: bool = False
) -> Awaitable[Applied]:
    desired = decision.item.desired
    assert desired is not None  # noqa: S101 - only desired targets are applied
    return cluster.apply(
        resource_for(decision),
        desired.ref.namespace,
        desired.ref.name,
        encode_json(body),
        manager=field_manager(owner.manager),
        force=force or decision.forces_all,
        actor=actor_for(owner, decision),
        dry_run=dry_run,
        metadata=not dry_run,
        sensitive=desired.write_options.secret,
    )


async def remove_target_finalizer(cluster: Cluster, owner: Owner, decision: Decision) -> bool:
    """Remove Copyhold's finalizer from a terminating target. Returns whether the target is now deleted."""
    resource = resource_for(decision)
    key = decision.key
    actor = actor_for(owner)
    found = await read_metadata(cluster, resource, key, actor)
    if found is None or decision.item.live is None or found["metadata"]["uid"] != decision.item.live.uid:
        return True
    if "deletionTimestamp" not in found["metadata"]:
        raise Stale(f"{key} is no longer being deleted")

    operations = without_finalizer(found, owner.finalizer)
    if operations:
        found = await cluster.json_patch(resource, key.namespace, key.name, operations, actor=actor)
    metadata = found["metadata"]
    return bool(operations) and not metadata.get("finalizers") and not metadata.get("deletionGracePeriodSeconds")
