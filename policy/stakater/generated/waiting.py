"""An edit that would replace a generated value in a Secret waits for the user. It still ends the access that it withdraws."""

from collections.abc import Collection
from dataclasses import field, replace

from copyhold.apis.meta import KEEP_GENERATED, ROTATE_GENERATED, Key, Manifest, Ref, text_at
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.policy.kube.contents import grants_access, is_binding
from copyhold.policy.ssa.masking import is_secret
from copyhold.policy.stakater.generated.changes import KeptFields, after_edit
from copyhold.policy.stakater.generated.fields import Objects, RenderedObject, changed_paths, key_of
from copyhold.policy.stakater.generated.status import MAX_NAME_LENGTH, MAX_NAMED, field_names
from copyhold.policy.stakater.generated.stored import StoredRendering
from copyhold.policy.wording.lists import some

_Subject = tuple[str, str, str]


@value_class
class WaitingEdit:
    """The fields that an edit would replace, and its objects as they are if all values are kept."""

    fields: tuple[str, ...]
    objects: Objects = field(repr=False)
    stored: StoredRendering  # the rendering from before the edit

    @property
    def problem(self) -> Invalid:
        """What the instance reports."""
        fields = some([name[:MAX_NAME_LENGTH] for name in self.fields], MAX_NAMED)
        keep = f'to keep the values, set the annotation {KEEP_GENERATED}: "true" on this instance'
        rotate = f"to replace all generated values, give its annotation {ROTATE_GENERATED} a new value"
        return Invalid(Reason.EDIT_WAITING, f"the last edit waits, because it would generate {fields} again: {keep}; {rotate}")


def edit_or_wait(
    stored: StoredRendering, new: StoredRendering, own: Objects, kept: KeptFields, namespace: str
) -> StoredRendering | WaitingEdit:
    """Like `after_edit`, unless keeping all values would give a Secret other content."""
    edited = after_edit(stored, new, own, kept, namespace)
    if kept.everything:
        return edited
    keeping = after_edit(stored, new, own, replace(kept, everything=True), namespace).objects
    fields = []
    for item, other in zip(edited.objects, keeping, strict=True):
        if is_secret(item.manifest):
            fields += field_names(other, changed_paths(item, item.values_in(other.manifest)))
    return WaitingEdit(tuple(sorted(set(fields))), keeping, stored) if fields else edited


def while_waiting(stored: Objects, edit: WaitingEdit, targets: Collection[Key], namespace: str) -> Objects:
    """The objects from before the edit. Their roles get the edit, and their bindings lose the subjects that it withdraws.

    A very large rendering stores only its generated objects. The other `targets` get the edit, or they would be pruned.
    """
    granted: dict[tuple[str, ...], set[_Subject]] = {}
    for item in filter(_is_binding, edit.objects):
        granted.setdefault(_grant(item.manifest, namespace), set()).update(_subjects(item.manifest, namespace))

    def narrowed(item: RenderedObject) -> RenderedObject:
        subjects, staying = _subjects(item.manifest, namespace), granted.get(_grant(item.manifest, namespace), set())
        if subjects.keys() <= staying:
            return item
        return replace(item, manifest=item.manifest | {"subjects": [subjects[each] for each in subjects if each in staying]})

    earlier = [narrowed(item) if _is_binding(item) else item for item in stored if not _is_role(item)]
    edited = set(targets) - {key_of(item.manifest, namespace) for item in earlier}
    return (*earlier, *(item for item in edit.objects if key_of(item.manifest, namespace) in edited))


def _subjects(binding: Manifest, namespace: str) -> dict[_Subject, Manifest]:
    """The subjects of a rendered binding, which may be invalid."""
    listed, home = binding.get("subjects"), key_of(binding, namespace).namespace
    return {
        (text_at(each, "kind"), text_at(each, "namespace") or home, text_at(each, "name")): each
        for each in (listed if isinstance(listed, list) else ())
    }


def _is_role(item: RenderedObject) -> bool:
    return grants_access(Ref.of(item.manifest).key) and not _is_binding(item)


def _is_binding(item: RenderedObject) -> bool:
    return is_binding(Ref.of(item.manifest).key)


def _grant(binding: Manifest, namespace: str) -> tuple[str, ...]:
    """The place and the role of a binding. A renamed binding withdraws nothing."""
    key = key_of(binding, namespace)
    return key.kind, key.namespace, text_at(binding, "roleRef", "kind"), text_at(binding, "roleRef", "name")
