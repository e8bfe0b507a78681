"""Builds the apply for a target whose `WriteOptions` depend on the live object. The apply is pinned to that object's version.

| Option | What is sent |
| --- | --- |
| `ignore` | at these paths, only the fields that are still owned, so that another client's changes stay |
| `policy.mergeLists` | the live lists with the parent's entries; first a patch for the lists that it no longer merges |

`PlanHooks.draft_apply` handles the options that only one kind of parent sets.
"""

from dataclasses import replace
from itertools import product
from typing import Any

from copyhold.apis.meta import GROUP, LISTS_PREFIX, Manifest, text_at
from copyhold.apis.problems import Conflict
from copyhold.apis.reasons import Reason
from copyhold.policy.kube import velero
from copyhold.policy.plan.apply_body import PreparedApply, has_merged, to_apply
from copyhold.policy.plan.decision import Decision, Owner, Verb
from copyhold.policy.plan.hooks import hooks_of
from copyhold.policy.ssa.dropped import unshared
from copyhold.policy.ssa.entries import UNKNOWN, Entries, entries_patch, pinned, with_entries, with_rebuilt_entry
from copyhold.policy.ssa.field_sets import as_tree, fields_of
from copyhold.policy.ssa.ignore_fields import ignoring
from copyhold.policy.ssa.merge_lists import Lists, Member, atomic_lists, is_owned_whole_by_others, lists_in, merged, unmerge_patch
from copyhold.policy.ssa.ownership import controller_of, entry_of, extract, without_owner
from copyhold.policy.ssa.paths import parse
from copyhold.policy.ssa.payload import SERVER_SET, Desired, is_mark, payload
from copyhold.policy.ssa.retention import Retention
from copyhold.policy.ssa.simulate import same
from copyhold.policy.ssa.writers import WIPED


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
    """Whether a changed manifest may drop a whole map of an adopted object. Reading the object then protects its unowned keys."""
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


def rebuilt_entries(decision: Decision, owner: Owner, found: Manifest) -> Entries:
    """The managedFields of a target that was restored or has lost them, with the parent's entry rebuilt."""
    desired = decision.item.desired
    manifest = {"apiVersion": decision.source.ref.api_version} if desired is None or decision.keeps_content else desired.manifest
    return with_rebuilt_entry(found, owner.manager, decision.lost_entry_of or owner.parent, manifest, created=decision.created)


def without_former_controller(decision: Decision, found: Manifest) -> list[Manifest]:
    """The patch that removes a restored reference to the instance or Template, which has another UID now."""
    desired = decision.item.desired
    stored = controller_of(found)
    owner = desired.write_options.owner if desired is not None else None
    if owner is None or stored is None or stored["uid"] == owner["uid"]:
        return []
    same_name = all(stored[key] == owner[key] for key in ("apiVersion", "kind", "name"))
    return without_owner(found, stored["uid"]) if same_name else []


def may_have_lost_entry(decision: Decision, problem: Conflict) -> bool:
    """Whether a conflict may be caused only by the loss of the parent's managedFields entry, as in a restore."""
    placeholder_managers = (WIPED, UNKNOWN, velero.FIELD_MANAGER)
    if decision.verb != Verb.APPLY:
        return False
    return any(name in managers for name, managers in product(placeholder_managers, problem.fields.values()))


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
    fields = entry_of(found, owner.manager) or {}
    draft = hooks_of(owner).draft_apply(decision, desired, owner, found)
    found = draft.found
    created = draft.created
    manifest = draft.desired.manifest
    if ignored := _ignored_paths(decision, desired):
        for path in ignored:
            manifest = ignoring(manifest, found, fields, parse(path))
        manifest = restore_identity(without_added_metadata(manifest, desired), desired.manifest, desired.write_options.keep)

    wanted = atomic_lists({**lists_in(manifest, desired.policy.merge_lists), **(stored or {})}, found)
    keep_unowned = _has_unowned_keys(replace(decision, created=created))
    leaving = unmerge_patch(found, list_member(decision, owner), merging=wanted, manifest=manifest, keep_unowned=keep_unowned)
    manifest = merged(manifest, wanted, found, list_member(decision, owner))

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


def metadata_update(decision: Decision, owner: Owner, found: Manifest) -> Manifest:
    """Build the apply that keeps the owned fields as they are, and updates only Copyhold's labels and annotations."""
    desired = decision.item.desired
    assert desired is not None  # noqa: S101 - only a desired target has a condition
    fields = fields_of({"fieldsV1": entry_of(found, owner.manager)}) - hooks_of(owner).obsolete_fields(owner, found)
    manifest = extract(found, as_tree(fields))
    if decision.keeps_content:
        manifest = restore_identity(manifest, desired.manifest, desired.write_options.keep)
        if (controller := controller_of(found)) and controller["uid"] != (desired.write_options.owner or {}).get("uid"):
            desired = replace(desired, write_options=replace(desired.write_options, owner=None))  # only one controller is allowed
    elif decision.lost_entry_of:  # the entry may be lost: own the rendered fields again, with their live values
        manifest = merge_maps(_scalars_at(found, desired.manifest), manifest)

    manifest = without_added_metadata(manifest, desired)
    metadata = manifest["metadata"] | {
        name: found["metadata"][name] for name in ("name", "namespace") if name in found["metadata"]
    }
    merging_parent = list_member(decision, owner)
    if recorded := text_at(found, "metadata", "annotations", f"{LISTS_PREFIX}{merging_parent.recorded_as}"):
        metadata["annotations"] = (metadata.get("annotations") or {}) | {merging_parent.annotation: recorded}

    desired = replace(desired, manifest=manifest | {"metadata": metadata})
    uid = found["metadata"]["uid"]
    version = found["metadata"]["resourceVersion"]
    return payload(desired, owner.parent, owner.account, created=decision.created, uid=uid, version=version, title=owner.title)


def _scalars_at(live: Manifest, manifest: Manifest) -> Manifest:
    """The live values of the manifest's fields, without lists, which may contain entries of other clients."""
    scalars = {}
    for key, wanted in manifest.items():
        if key not in live or isinstance(live[key], list):
            continue
        value = live[key]
        if isinstance(value, dict) and isinstance(wanted, dict):
            value = _scalars_at(value, wanted)
        if value != {}:
            scalars[key] = value
    return scalars


def restore_identity(manifest: Manifest, wanted: Manifest, keep: tuple[str, ...]) -> Manifest:
    """Copy from `wanted` what an ignored path must not change: the identity, Copyhold's keys, and the keys in `keep`."""
    metadata = manifest.get("metadata") or {}
    wanted_metadata = wanted["metadata"]
    fixed: dict[str, Any] = {field: wanted_metadata[field] for field in ("name", "namespace") if field in wanted_metadata}

    def kept(key: str) -> bool:
        return f"{GROUP}/" in key or key.startswith(keep)

    for place in ("labels", "annotations"):
        values = {key: value for key, value in (metadata.get(place) or {}).items() if not kept(key)}
        values |= {key: value for key, value in (wanted_metadata.get(place) or {}).items() if kept(key)}
        if values or place in metadata:
            fixed[place] = values

    if finalizers := [name for name in wanted_metadata.get("finalizers") or () if name in keep]:
        others = [name for name in metadata.get("finalizers") or () if name not in finalizers]
        fixed["finalizers"] = others + finalizers
    return {**manifest, "apiVersion": wanted["apiVersion"], "kind": wanted["kind"], "metadata": {**metadata, **fixed}}


def without(value: Any, paths: tuple[tuple[str, ...], ...]) -> Any:
    """A copy of the value without these paths."""
    for path in paths:
        value = _remove_path(value, path)
    return value


def merge_maps(owned: Any, manifest: Any) -> Any:
    """The manifest, with the keys that only the owned maps have."""
    if not (isinstance(owned, dict) and isinstance(manifest, dict)):
        return manifest
    return owned | {key: merge_maps(owned.get(key), value) for key, value in manifest.items()}


def _remove_path(value: Any, path: tuple[str, ...]) -> Any:
    if not isinstance(value, dict) or path[0] not in value:
        return value
    if len(path) == 1:
        return {key: inner for key, inner in value.items() if key != path[0]}
    return value | {path[0]: _remove_path(value[path[0]], path[1:])}


def without_added_metadata(owned: Manifest, desired: Desired) -> Manifest:
    """The owned fields without those that each apply adds again: identity, Copyhold's keys and the owner reference."""
    metadata = {key: value for key, value in (owned.get("metadata") or {}).items() if key not in SERVER_SET}
    for place in ("labels", "annotations"):
        if place in metadata:
            metadata[place] = {key: value for key, value in metadata[place].items() if not is_mark(key)}
    if desired.write_options.owner is not None and "ownerReferences" in metadata:
        uid = desired.write_options.owner["uid"]
        metadata["ownerReferences"] = [owner for owner in metadata["ownerReferences"] if owner["uid"] != uid]
    return owned | {"metadata": metadata}
