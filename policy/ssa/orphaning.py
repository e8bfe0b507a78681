"""Removes a parent's labels, annotations and references from an object, and keeps its content."""

from collections.abc import Callable

from copyhold.apis.instance_keys import INSTANCE_KEYS, OUTPUT_FINALIZER, STRICT
from copyhold.apis.intent import Protection
from copyhold.apis.meta import (
    LEFT_BEHIND,
    MANAGED,
    ORIGIN_PREFIX,
    PARENT_PREFIX,
    PROTECTED,
    TAKEN_FROM,
    TARGET_PREFIX,
    Key,
    Manifest,
    text_at,
)
from copyhold.apis.values import value_class
from copyhold.policy.kube.velero import EXCLUDE_LABEL
from copyhold.policy.ssa.entries import (
    entries_of,
    entries_patch,
    is_own,
    unknown_entry,
    version_test,
    with_disowned,
    with_entries,
    with_ownership,
)
from copyhold.policy.ssa.field_sets import LABELS, Field, as_tree, fields_of
from copyhold.policy.ssa.origin import LEFT, PERMIT_MANAGER, PERMIT_TITLE, origin_value, origins, protection_in
from copyhold.policy.ssa.ownership import Holding, field_manager, may_exist, observe, pointer, without_finalizer, without_owner
from copyhold.policy.ssa.payload import digest_of, is_mark
from copyhold.policy.ssa.writers import guarding_fields, is_permit, without_marks


def orphan_patch(manifest: Manifest, manager: str, *, exists: Callable[[str], bool]) -> list[Manifest]:
    """The JSON patch that removes the labels, annotations and managedFields entry of the holder `manager`, and keeps the
    content.

    Metadata that several parents share is removed with the last of them. That includes the metadata of v2 instances, which other
    clients may not remove. `exists` tells whether the parent with a UID still exists. The metadata of deleted parents is removed
    too. The patch tests the resourceVersion.
    """
    metadata = manifest["metadata"]
    others, staying = _other_parents(manifest, manager, exists)
    operations: list[Manifest] = [version_test(metadata["resourceVersion"])]
    kept = entries_of(_with_shared_fields_kept(manifest, manager))
    operations.extend(entries_patch(manifest, kept))
    for place in ("labels", "annotations"):
        gone = (key for key in metadata.get(place) or {} if is_mark(key) and not staying.need(key))
        operations.extend({"op": "remove", "path": pointer(("metadata", place, key))} for key in gone)
    if _is_excluded_by_permit(metadata) and not any(hold.manager.startswith(PERMIT_MANAGER) for hold in others):
        operations.append({"op": "remove", "path": pointer(("metadata", "labels", EXCLUDE_LABEL))})
    sent = field_manager(manager)
    if any(field_manager(hold.manager) == sent for hold in others):
        return operations
    if sent != manager:
        operations.extend(_remove_v2_metadata(manifest))
    for index in reversed(range(len(kept))):
        if kept[index].get("manager") == sent:
            operations.append({"op": "test", "path": f"/metadata/managedFields/{index}/manager", "value": sent})
            operations.append({"op": "remove", "path": f"/metadata/managedFields/{index}"})
    return operations


def leaving_patch(manifest: Manifest, key: Key, manager: str, title: str, *, exists: Callable[[str], bool]) -> list[Manifest]:
    """The JSON patch that ends the protection of a created target, and keeps it for the next parent with this title."""
    metadata = manifest["metadata"]
    _, staying = _other_parents(manifest, manager, exists)
    name = f"{ORIGIN_PREFIX}{manager.rpartition('/')[2]}"
    stated = protection_in(text_at(manifest, "metadata", "annotations", name))
    if stated == Protection.OBJECT and PROTECTED in (metadata.get("labels") or {}):
        stated = f"{LEFT}:{locked_digest(manifest)}"
    origin = {name: origin_value(key, title, stated if stated.startswith(LEFT) else LEFT, created=True)}
    operations: list[Manifest] = [version_test(metadata["resourceVersion"])]
    for place, added in (("labels", {MANAGED: "true", LEFT_BEHIND: "true"}), ("annotations", origin)):
        keys = metadata.get(place) or {}
        ended = {name for name in keys if (name == PROTECTED or name.startswith(TARGET_PREFIX)) and not staying.need(name)}
        kept = {name: value for name, value in keys.items() if name not in ended}
        operations.append({"op": "add", "path": f"/metadata/{place}", "value": kept | added})
    return operations


def locked_digest(found: Manifest) -> str:
    """A digest of the content, the labels and the annotations. It omits what Copyhold writes, and what binds a claim."""
    content = {name: value for name, value in found.items() if name not in ("metadata", "status")}
    if found.get("kind") == "PersistentVolumeClaim" and "spec" in content:  # a ServiceAccount without `get` has only metadata
        content["spec"] = content["spec"] | {"volumeName": None}
    keys: dict[Field, str] = {
        ("f:metadata", f"f:{place}", f"f:{key}"): value
        for place in ("labels", "annotations")
        for key, value in (found["metadata"].get(place) or {}).items()
    }
    named = without_marks(frozenset(keys))
    return digest_of([content, [[field, keys[field]] for field in sorted(named - guarding_fields(named))]])


def _other_parents(manifest: Manifest, manager: str, exists: Callable[[str], bool]) -> tuple[list[Holding], _RemainingParents]:
    others = [hold for hold in observe(manifest).others(manager) if may_exist(hold.manager, exists)]
    return others, _RemainingParents(frozenset(hold.parent for hold in others), manifest["metadata"].get("annotations") or {})


def _with_shared_fields_kept(found: Manifest, holder: str) -> Manifest:
    """The object in which no permit becomes the only owner of a value of `holder`. The permit's end would remove it."""
    own = next((entry for entry in entries_of(found) if is_own(entry, holder)), None)
    permits = list(filter(is_permit, entries_of(found)))
    if own is None or not permits or is_permit(own):  # the values of a permit must end with the other permits
        return found
    shared = without_marks(fields_of(own)) & fields_of(*permits)
    return with_ownership(found, unknown_entry(own["apiVersion"]), as_tree(shared))


def with_label_for_others(found: Manifest, holder: str) -> Manifest:
    """The object in which a release keeps the label MANAGED for a parent that has lost its managedFields entry."""
    labels = found["metadata"].get("labels") or {}
    named = {key.removeprefix(PARENT_PREFIX) for key in labels if key.startswith(PARENT_PREFIX)}
    if named <= {holder.rpartition("/")[2], *(hold.parent for hold in observe(found).holdings)}:
        return found
    own = [entry for entry in entries_of(found) if is_own(entry, holder)]
    others = [entry for entry in entries_of(found) if entry not in own]
    return with_entries(found, [*others, *with_disowned(own, (*LABELS, f"f:{MANAGED}"))])


def own_marks(metadata: Manifest, uid: str) -> list[tuple[str, ...]]:
    """The paths of the labels and annotations that no other parent needs, even one that is not restored yet."""
    named = frozenset(key.removeprefix(PARENT_PREFIX) for key in metadata["labels"] if key.startswith(PARENT_PREFIX))
    staying = _RemainingParents(named - {uid}, metadata["annotations"])
    found: list[tuple[str, ...]] = []
    for place in ("labels", "annotations"):
        found += [("metadata", place, key) for key in metadata[place] if is_mark(key) and not staying.need(key)]
    return found


def _is_excluded_by_permit(metadata: Manifest) -> bool:
    """Whether backups skip the object because a permit was to delete it. An object that stays must be backed up again."""
    excluded = (metadata.get("labels") or {}).get(EXCLUDE_LABEL) == "true"
    return excluded and any(origin.created and origin.title.startswith(PERMIT_TITLE) for origin in origins(metadata))


def _remove_v2_metadata(manifest: Manifest) -> list[Manifest]:
    """The operations that remove the labels, the annotation and the finalizer of a v2 instance from its target."""
    keys = (
        {"op": "remove", "path": pointer(("metadata", place, key))}
        for place in ("labels", "annotations")
        for key in manifest["metadata"].get(place) or {}
        if key == STRICT or key in INSTANCE_KEYS
    )
    return [*keys, *without_finalizer(manifest, OUTPUT_FINALIZER)]


def disowning(manifest: Manifest, holder: str, *, exists: Callable[[str], bool]) -> list[Manifest]:
    """The operations that remove owner references, so that the garbage collector does not delete an unlocked object.

    The reference to the parent is always removed. References to other kinds of Copyhold, such as a Template, are removed unless
    another existing parent manages the object.
    """
    alone = not any(may_exist(hold.manager, exists) for hold in observe(manifest).others(holder))
    return without_owner(manifest, holder.rpartition("/")[2], copyhold_kinds=alone)


@value_class
class _RemainingParents:
    """The other existing parents of an object, and its annotations, which show whether they protect it."""

    living: frozenset[str]
    annotations: Manifest

    def need(self, mark: str) -> bool:
        """Whether a label or annotation must stay, because a remaining parent applies it."""
        if mark in (MANAGED, TAKEN_FROM):
            return bool(self.living)
        if mark == PROTECTED:
            return any(f"{TARGET_PREFIX}{uid}" in self.annotations for uid in self.living)
        return mark.rpartition("/")[2] in self.living
