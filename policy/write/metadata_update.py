"""Builds the apply that updates only Copyhold's labels and annotations.

For example, the condition of a target is false, so its content must stay, but `policy.protect` has changed. Server-side apply
removes the owned fields that an apply omits. The apply therefore repeats them, with their live values.
"""

from dataclasses import replace

from copyhold.apis.meta import LISTS_PREFIX, Manifest, text_at
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.plan.hooks import hooks_of
from copyhold.policy.ssa.field_sets import as_tree, fields_of
from copyhold.policy.ssa.ownership import controller_of, entry_of, extract
from copyhold.policy.ssa.payload import payload
from copyhold.policy.write.manifest_edits import merge_maps, restore_identity, without_added_metadata
from copyhold.policy.write.write_options import list_member


def metadata_update(decision: Decision, owner: Owner, found: Manifest) -> Manifest:
    """Build the apply that keeps the owned fields as they are, and updates only Copyhold's labels and annotations."""
    desired = decision.item.desired
    assert desired is not None  # noqa: S101 - only a desired target has a condition

    # 1. The content is the live value of each field that the parent owns.
    fields = fields_of({"fieldsV1": entry_of(found, owner.manager)}) - hooks_of(owner).obsolete_fields(owner, found)
    manifest = extract(found, as_tree(fields))
    if decision.keeps_content:  # an instance takes over a restored target
        manifest = restore_identity(manifest, desired.manifest, desired.write_options.keep)
        if (controller := controller_of(found)) and controller["uid"] != (desired.write_options.owner or {}).get("uid"):
            desired = replace(desired, write_options=replace(desired.write_options, owner=None))  # only one controller is allowed
    elif decision.lost_entry_of:  # the entry may be lost: own the rendered fields again, with their live values
        manifest = merge_maps(_scalars_at(found, desired.manifest), manifest)

    # 2. Drop Copyhold's labels and annotations, except the one that records the parent's entries in merged lists.
    manifest = without_added_metadata(manifest, desired)
    identity = {name: found["metadata"][name] for name in ("name", "namespace") if name in found["metadata"]}
    metadata = manifest["metadata"] | identity
    merging_parent = list_member(decision, owner)
    if recorded := text_at(found, "metadata", "annotations", f"{LISTS_PREFIX}{merging_parent.recorded_as}"):
        metadata["annotations"] = (metadata.get("annotations") or {}) | {merging_parent.annotation: recorded}

    # 3. `payload` adds them again, according to the present policy.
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
