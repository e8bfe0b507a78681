"""Reads the permits of a target from its labels and annotations, which are the only record left after a restore.

Admission lets only the controller and an administrator write metadata for which `permit_marks` returns something
(`manager/admission/origin.py`). Change the two together.
"""

from collections.abc import Iterator

from copyhold.apis.meta import ACCOUNT_PREFIX, ACTIVE_UNTIL_PREFIX, MANAGED, OVERRIDDEN_PREFIX, PARENT_PREFIX, Key, Manifest
from copyhold.apis.values import value_class
from copyhold.policy.kube.velero import is_restored_by_velero
from copyhold.policy.ssa.entries import predates_object
from copyhold.policy.ssa.origin import PERMIT_MANAGER, PERMIT_TITLE, origins, permits_without_origin


@value_class
class PermitMarks:
    """One permit of a target. Without an origin, `title` is empty, and `policy.deletion` is unknown."""

    uid: str
    user: str  # the user name of its ServiceAccount
    until: str  # "" if it has no end
    created: bool
    orphan: bool = False
    title: str = ""
    restored: bool = False  # the object is from a backup, so the permit may have ended before `until`
    has_record: bool = False  # of the earlier values of an adopted object
    has_field_list: bool = False  # that record lists fields without their earlier values

    @property
    def manager(self) -> str:
        """The permit's field manager."""
        return f"{PERMIT_MANAGER}{self.uid}"


def permit_marks(key: Key, metadata: Manifest) -> Iterator[PermitMarks]:
    """The permits that an object names. Metadata that was copied from another object names none."""
    labels, annotations = metadata.get("labels") or {}, metadata.get("annotations") or {}
    if MANAGED not in labels:
        return
    named = {one.parent: one for one in origins(metadata) if one.title.startswith(PERMIT_TITLE) and one.names(key, one.title, "")}
    for uid in (*named, *permits_without_origin(metadata)):
        label, user = labels.get(f"{PARENT_PREFIX}{uid}"), annotations.get(f"{ACCOUNT_PREFIX}{uid}")
        if label is None or user is None:
            continue
        until, origin = annotations.get(f"{ACTIVE_UNTIL_PREFIX}{uid}", ""), named.get(uid)
        restored = _is_restored(metadata, f"{PERMIT_MANAGER}{uid}")
        if origin is None:
            yield PermitMarks(uid, user, until, label == "created", restored=restored)
        else:
            has_record = origin.has_field_list or f"{OVERRIDDEN_PREFIX}{uid}" in annotations
            yield PermitMarks(
                uid, user, until, origin.created, origin.orphan, origin.title, restored, has_record, origin.has_field_list
            )


def _is_restored(metadata: Manifest, manager: str) -> bool:
    """Whether Velero has written the object, or its managedFields show no apply of this field manager since its creation."""
    entries = [entry for entry in metadata.get("managedFields") or () if entry.get("manager") == manager]
    return is_restored_by_velero(metadata) or all(predates_object(entry, metadata) for entry in entries)
