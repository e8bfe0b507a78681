"""Decides which generated values a new rendering keeps from the stored one.

| Change | The generated fields get |
| --- | --- |
| none, or only of the context | the stored values |
| an edit | what `lookup` keeps, the fields that the user asked to keep, and otherwise new values; see `waiting.py` for Secrets |
| a reverted edit | the values from before the edit |
| a rotation | new values, except in `sync.ignoreFields` |
"""

from collections.abc import Iterable, Sequence, Set
from dataclasses import replace
from enum import Enum, auto

from copyhold.apis.meta import Key, Ref
from copyhold.apis.values import value_class
from copyhold.policy.ssa.paths import FieldPath
from copyhold.policy.stakater.generated.fields import (
    GeneratedField,
    Objects,
    changed_paths,
    keep_all_values,
    keep_values,
    only,
    values_from,
    with_fields_of,
)
from copyhold.policy.stakater.generated.stored import Basis, StoredRendering


class BasisChange(Enum):
    """What has changed since the stored rendering."""

    NONE = auto()
    CAPABILITIES = auto()
    CONTEXT = auto()
    EDIT = auto()
    ROTATION = auto()


def change_of(stored: Basis, basis: Basis) -> BasisChange:
    """The most far-reaching difference between two bases."""
    if basis.rotation != stored.rotation:
        return BasisChange.ROTATION
    if basis.inputs != stored.inputs or _returns_to_live_values(stored, basis):
        return BasisChange.EDIT
    if basis.context is None or replace(basis, capabilities=stored.capabilities) != stored:
        return BasisChange.CONTEXT
    return BasisChange.NONE if basis == stored else BasisChange.CAPABILITIES


def _returns_to_live_values(stored: Basis, basis: Basis) -> bool:
    """Users were free to change the objects of a frozen instance. A rotation that is withdrawn may have been refused."""
    unfreezes = stored.frozen and not basis.frozen
    return unfreezes or (stored.requests_rotation and not basis.requests_rotation)


def can_notice(api_groups: Set[str] | None, stored: StoredRendering, basis: Basis, targets: Iterable[Key]) -> bool:
    """Whether a chart can see the difference between the stored capabilities and the new ones.

    `api_groups` are those that it can see in `.Capabilities`, or None for all. `lookup` sees the groups of its own objects.
    """
    before, after = stored.basis.capabilities, basis.capabilities
    if api_groups is None or before is None or after is None or before.version != after.version:
        return True
    own_groups = {key.group for key in targets} | {Ref.of(item.manifest).key.group for item in stored.objects}
    return any(kind.group in api_groups or kind.group in own_groups for kind in before.kinds ^ after.kinds)


def is_edited(stored: Basis, basis: Basis) -> bool:
    """Whether the Template, the instance or a value has changed."""
    return replace(basis, context=stored.context, capabilities=stored.capabilities) != stored


@value_class
class KeptFields:
    """The generated fields that an edit must keep without `lookup`: all of them, or those in `sync.ignoreFields`."""

    everything: bool = False
    ignored: Sequence[FieldPath] = ()

    def contains(self, field: GeneratedField) -> bool:
        """Whether an edit keeps this field."""
        return self.everything or any(path.covers(field.path) for path in self.ignored)


def without_stored(new: StoredRendering, own: Objects, namespace: str) -> StoredRendering:
    """The new rendering with the values of the instance's objects, as after an upgrade."""
    has_looked_up = new.basis.capabilities is not None
    live = only(new.objects, values_from(new.objects, own, namespace), lambda field: field.volatile or not has_looked_up)
    return replace(new, objects=keep_all_values(new.objects, live))


def after_context_change(stored: StoredRendering, new: StoredRendering, namespace: str) -> StoredRendering:
    """The new rendering with all stored values."""
    objects = with_fields_of(new.objects, stored.objects, namespace)
    objects = keep_all_values(objects, values_from(objects, stored.objects, namespace))
    return replace(stored, basis=new.basis, objects=objects, hooks=new.hooks)


def after_edit(stored: StoredRendering, new: StoredRendering, own: Objects, kept: KeptFields, namespace: str) -> StoredRendering:
    """The new rendering with the values that survive an edit. `own` has the instance's objects as `lookup` finds them."""
    objects = new.objects
    if stored.previous_inputs == new.basis.inputs != stored.basis.inputs:
        objects = _reverted(objects, stored.previous_objects, own, namespace)

    live = only(objects, values_from(objects, own, namespace), lambda field: field.volatile)
    takes_live = stored.basis.frozen or _returns_to_live_values(stored.basis, new.basis)
    if kept.everything or takes_live:
        objects = keep_all_values(objects, live)
    else:
        objects = keep_values(objects, only(objects, live, kept.contains))

    edited = replace(stored, basis=new.basis, objects=objects, hooks=new.hooks)
    if stored.previous_objects and not _was_applied(stored.generated, own, namespace):
        return edited
    return replace(edited, previous_inputs=stored.basis.inputs, previous_objects=stored.generated)


def _reverted(objects: Objects, previous: Objects, own: Objects, namespace: str) -> Objects:
    """The objects with the values from before the last edit, except for those that `lookup` has found."""
    found = only(objects, values_from(objects, own, namespace), lambda field: not field.volatile)
    lost = []
    for earlier, looked_up in zip(values_from(objects, previous, namespace), found, strict=True):
        lost.append({path: value for path, value in earlier.items() if path not in looked_up})
    return keep_values(objects, lost)


def after_rotation(
    stored: StoredRendering, new: StoredRendering, own: Objects, kept: KeptFields, namespace: str
) -> StoredRendering:
    """The new rendering with the live values of the ignored fields, which no apply changes."""
    ignored = replace(kept, everything=False)
    values = only(new.objects, values_from(new.objects, own, namespace), ignored.contains)
    return replace(new, objects=keep_values(new.objects, values), restores=stored.restores)


def _was_applied(objects: Objects, own: Objects, namespace: str) -> bool:
    """Whether the generated values are in use. After a refused edit, those of the previous rendering still are."""
    live = values_from(objects, own, namespace)
    return any(live) and not any(changed_paths(item, values) for item, values in zip(objects, live, strict=True))
