"""Drafts the apply for the `WriteOptions` that only v1 and legacy instances set.

| Option | What is sent |
| --- | --- |
| `retain` | the owned fields, merge-patched with the manifest (RFC 7386): a dropped field stays, and null removes it |
| `retain` or `owner` | first a patch of managedFields, so that dropped data keys and list entries are removed |
| `owner` | the owner reference, if Copyhold created the object; nothing if the object has another controller |
| `stays` | no owner reference; first a patch that removes an earlier one |
| `yields` | first a patch that turns the named controller into a plain owner |
"""

from base64 import b64encode
from dataclasses import replace
from itertools import chain
from typing import Any

from copyhold.apis.instance_keys import HELM_RESOURCE_POLICY
from copyhold.apis.intent import WriteOptions
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.policy.kube.contents import grants_access
from copyhold.policy.plan.apply_body import Draft
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.ssa.dropped import data_fields
from copyhold.policy.ssa.entries import entries_patch
from copyhold.policy.ssa.ownership import controller_of, entry_of, extract, field_manager, pointer, without_owner
from copyhold.policy.ssa.payload import Desired, is_mark
from copyhold.policy.write.manifest_edits import merge_maps, without_added_metadata, without_paths
from copyhold.policy.write.write_options import as_sole_owner


def draft_apply(decision: Decision, desired: Desired, owner: Owner, found: Manifest) -> Draft:
    """The manifest with its retained fields, and the patch that must precede it. Raises Blocked (ControllerTaken)."""
    created, before = _resolve_controller(decision, desired, found)
    fields = entry_of(found, owner.manager) or {}
    desired = _with_kept_values(decision, desired, found, fields)

    item = replace(decision.item, desired=desired)
    alone = as_sole_owner(replace(decision, item=item), owner, found)
    if alone != found:
        before += entries_patch(found, alone["metadata"]["managedFields"])
        found = alone

    if desired.write_options.retain:
        retained = _retained(decision, extract(found, fields), desired.manifest)
        manifest = retain_fields(without_added_metadata(retained, desired), desired.manifest, desired.nulls)
        desired = replace(desired, manifest=manifest)
        before += _removals(found, owner.manager, desired.nulls)
    return Draft(desired, found, created, tuple(before))


def _retained(decision: Decision, applied: Manifest, manifest: Manifest) -> Manifest:
    """The applied fields that stay if the manifest lacks them. Those that pass from another parent do not, nor does access."""
    if decision.item.transfer_from:
        return {}
    granting = ("subjects", "rules") if grants_access(decision.key) else ()
    dropped = (*((name,) for name in (*data_fields(manifest), *granting)), ("metadata", "annotations", HELM_RESOURCE_POLICY))
    retained: Manifest = without_paths(applied, dropped)
    return retained


def _with_kept_values(decision: Decision, desired: Desired, found: Manifest, fields: Manifest) -> Desired:
    """With `kept_values`, add the values that are left in the target, if only the upgrade or a repair would remove them."""
    kept = desired.write_options.kept_values
    record = decision.item.record
    if kept is None or record is None or not desired.write_options.retain:
        return desired

    owned = extract(found, fields)
    texts = [*kept, *(b64encode(text.encode()).decode() for text in kept)]
    nulls = tuple(path for path in desired.nulls if _at(owned, path) not in texts)
    if record.payload != desired.digest and nulls == desired.nulls:
        return desired
    keys = {name: owned[name] for name in data_fields(desired.manifest) if name in owned}
    return replace(desired, manifest=retain_fields(keys, desired.manifest, nulls), nulls=nulls)


def _resolve_controller(decision: Decision, desired: Desired, found: Manifest) -> tuple[bool, list[Manifest]]:
    """Whether the object counts as created, and the patch that allows the new controller reference."""
    write_options = desired.write_options
    controller = controller_of(found)
    if write_options.owner is None or controller is None:
        return decision.created, []
    if controller["uid"] == write_options.owner["uid"]:
        return True, without_owner(found, controller["uid"]) if write_options.stays else []
    if decision.created and decision.item.transfer_from:
        return True, without_owner(found, controller["uid"])
    if _yields(write_options, controller):
        at = found["metadata"]["ownerReferences"].index(controller)
        return True, [{"op": "replace", "path": f"/metadata/ownerReferences/{at}/controller", "value": False}]
    if not decision.created or write_options.stays:
        return decision.created, []
    message = (
        f"{decision.key}: metadata.ownerReferences: {controller['kind']} {controller['name']} is already its controller: "
        "give the target another name, or remove that owner reference; an instance hands the object over when it is deleted"
    )
    raise Blocked(Reason.CONTROLLER_TAKEN, message)


def _yields(write_options: WriteOptions, controller: Manifest) -> bool:
    return (controller.get("apiVersion"), controller.get("kind"), controller.get("name")) == write_options.yields


def retain_fields(owned: Any, manifest: Any, nulls: tuple[tuple[str, ...], ...]) -> Any:
    """Merge the manifest into the owned fields as in RFC 7386. `nulls` are the paths of the manifest's nulls.

    A null removes only owned fields. `data: null` therefore does not remove what `stringData` provides.
    """
    return merge_maps(without_paths(owned, nulls), manifest)


def _removals(found: Manifest, holder: str, nulls: tuple[tuple[str, ...], ...]) -> list[Manifest]:
    """The patch for nulls on fields that other field managers own. Omitting a field removes it only for its sole owner."""
    there = chain.from_iterable(_removable_paths(_at(found, null), null) for null in nulls)
    entries = found["metadata"].get("managedFields") or ()
    ours = entry_of(found, holder) or {}
    sent = field_manager(holder)
    theirs = [entry.get("fieldsV1") or {} for entry in entries if entry.get("manager") != sent]

    def needs_patch(path: tuple[str, ...]) -> bool:
        return not _owns(ours, path) or any(_owns(fields, path) for fields in theirs)

    return [{"op": "remove", "path": pointer(path)} for path in there if needs_patch(path)]


def _removable_paths(value: Any, path: tuple[str, ...]) -> list[tuple[str, ...]]:
    """The paths that a null removes from this value. Copyhold's labels and annotations are never removed."""
    if value in (None, {}):
        return []
    if path[0] == "metadata" and isinstance(value, dict) and any(map(is_mark, value)):
        return [(*path, key) for key in value if not is_mark(key)]
    return [path]


def _owns(fields: Manifest, path: tuple[str, ...]) -> bool:
    """Whether a field set owns this path, a path below it, or an atomic value that contains it."""
    for key in path:
        inner = fields.get(f"f:{key}")
        if inner is None:
            return False
        if not any(name != "." for name in inner):
            return True
        fields = inner
    return True


def _at(value: Any, path: tuple[str, ...]) -> Any:
    for key in path:
        value = value.get(key) if isinstance(value, dict) else None
    return value
