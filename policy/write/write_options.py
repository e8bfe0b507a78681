"""Builds the apply for a target whose `WriteOptions` depend on the live object. The apply is pinned to that object's version.

| Option | What is sent |
| --- | --- |
| `ignore` | at these paths, only the fields that are still owned, so that another client's changes stay |
| `policy.mergeLists` | the live lists with the parent's entries; first a patch for the lists that it no longer merges |

`PlanHooks.draft_apply` handles the options that only one kind of parent sets.

The executor calls `prepare_create` for a missing object. For an existing object that it has read, it calls `prepare_apply` if
`needs_live_object` or `may_release_maps` is true, and otherwise `prepare_pinned`.
"""

from dataclasses import replace

from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.apply_body import PreparedApply, has_merged, to_apply
from copyhold.policy.plan.decision import Decision, Owner, Verb
from copyhold.policy.plan.hooks import hooks_of
from copyhold.policy.ssa.dropped import unshared
from copyhold.policy.ssa.entries import entries_patch, pinned, with_entries
from copyhold.policy.ssa.ignore_fields import ignoring
from copyhold.policy.ssa.merge_lists import Lists, Member, atomic_lists, is_owned_whole_by_others, lists_in, merged, unmerge_patch
from copyhold.policy.ssa.ownership import entry_of
from copyhold.policy.ssa.paths import parse
from copyhold.policy.ssa.payload import Desired, payload
from copyhold.policy.ssa.retention import Retention
from copyhold.policy.ssa.simulate import same
from copyhold.policy.write.manifest_edits import restore_identity, without_added_metadata


def needs_live_object(decision: Decision) -> bool:
    """Whether the live object must be read to build the apply."""
    desired = decision.item.desired
    if desired is None or decision.item.live is None:
        return False
    if lists_in(desired.manifest, desired.policy.merge_lists) or has_merged(decision):
        return True
    write_options = desired.write_options
    return write_options.retain or write_options.owner is not None or bool(_ignored_paths(decision, desired))


def _ignored_paths(decision: Decision, desired: Desired) -> tuple[str, ...]:
    """The paths that keep their live values in each apply after the first, and in a takeover.

    A takeover is forced, so it would replace a live value, such as an injected certificate, with the manifest's empty one.
    """
    return desired.write_options.ignore if decision.verb == Verb.APPLY or decision.reason == Reason.TAKE_OVER else ()


def may_release_maps(decision: Decision) -> bool:
    """Whether a changed manifest may drop a whole map, such as `data`, from an object that can have keys without an owner.

    The object must then be read before the apply, so that those keys can be kept.
    """
    desired = decision.item.desired
    record = decision.item.record
    changed = desired is not None and record is not None and bool(record.payload) and record.payload != desired.digest
    return changed and decision.verb == Verb.APPLY and _has_unowned_keys(decision)


def _has_unowned_keys(decision: Decision) -> bool:
    """Whether the object may have content without a field manager: it was adopted, or an earlier v2 instance may have kept it."""
    desired = decision.item.desired
    live = decision.item.live
    kept = desired is not None and desired.write_options.take and live is not None and live.retention is not Retention.DELETE
    return kept or not decision.created


def list_member(decision: Decision, owner: Owner) -> Member:
    """The parent as a member of the merged lists of a target."""
    return Member(owner.manager, decision.lost_entry_of or owner.parent)


def prepare_create(decision: Decision, owner: Owner, stored: Lists | None = None) -> PreparedApply:
    """Build a Create. `stored` are the parent's entries of merged lists as the server stores them, with defaults."""
    desired = decision.item.desired
    assert desired is not None  # noqa: S101 - only desired targets are applied
    wanted = {**lists_in(desired.manifest, desired.policy.merge_lists), **(stored or {})}
    desired = replace(desired, manifest=merged(desired.manifest, wanted, {"metadata": {}}, list_member(decision, owner)))
    body = payload(desired, owner.parent, owner.account, created=decision.created, version="1", title=owner.title)
    return PreparedApply(decision, body)


def prepare_pinned(decision: Decision, owner: Owner, found: Manifest) -> PreparedApply:
    """Build a plain apply for this version of the object."""
    body = to_apply(decision, owner, pinned=True)
    body["metadata"].setdefault("resourceVersion", found["metadata"]["resourceVersion"])
    return PreparedApply(decision, body)


def prepare_apply(decision: Decision, owner: Owner, found: Manifest, stored: Lists | None = None) -> PreparedApply:
    """Build an Adopt or Apply for this live object. `stored`: see `prepare_create`. Raises Blocked (ControllerTaken)."""
    desired = decision.item.desired
    assert desired is not None  # noqa: S101 - only desired targets are applied

    # 1. Let the kind of parent amend the manifest.
    fields = entry_of(found, owner.manager) or {}
    draft = hooks_of(owner).draft_apply(decision, desired, owner, found)
    found = draft.found
    created = draft.created
    manifest = draft.desired.manifest

    # 2. Keep the live values at the ignored paths.
    if ignored := _ignored_paths(decision, desired):
        for path in ignored:
            manifest = ignoring(manifest, found, fields, parse(path))
        manifest = restore_identity(without_added_metadata(manifest, desired), desired.manifest, desired.write_options.keep)

    # 3. Merge the parent's entries into the live lists. A patch first takes them out of the lists that it no longer merges.
    wanted = atomic_lists({**lists_in(manifest, desired.policy.merge_lists), **(stored or {})}, found)
    keep_unowned = _has_unowned_keys(replace(decision, created=created))
    leaving = unmerge_patch(found, list_member(decision, owner), merging=wanted, manifest=manifest, keep_unowned=keep_unowned)
    manifest = merged(manifest, wanted, found, list_member(decision, owner))

    # 4. Bind the apply to this version of the object.
    uid = found["metadata"]["uid"]
    version = found["metadata"]["resourceVersion"]
    desired = replace(draft.desired, manifest=manifest)
    body = payload(desired, owner.parent, owner.account, created=created, uid=uid, version=version, title=owner.title)

    # A change of other entries in a merged list is not a repair, and must not count towards Contested.
    only_other_entries = wanted and decision.reason == Reason.DRIFTED and same(body, found)
    reason = Reason.CHANGED if only_other_entries else decision.reason
    decision = replace(decision, created=created, reason=reason)
    shared = frozenset(path for path in wanted if not is_owned_whole_by_others(found, list_member(decision, owner), path))
    return PreparedApply(decision, body, tuple(pinned(found, [*draft.before, *leaving])), shared)


def as_sole_owner(decision: Decision, owner: Owner, found: Manifest) -> Manifest:
    """The live object after a v1 instance has become the only owner of the fields that its apply must remove."""
    desired = decision.item.desired
    if desired is None or not (desired.write_options.retain or desired.write_options.owner is not None):
        return found
    entries = unshared(found, owner.manager, desired.manifest)
    return with_entries(found, entries) if entries_patch(found, entries) else found
