"""CEL that recognises the requests of a restore. Any user can send them, so combine it with `MAY_WRITE_RECORDS`."""

from copyhold.apis.meta import GROUP
from copyhold.policy.kube.velero import FIELD_MANAGER, RESTORE_LABEL

RESTORE_REMEDY = f"; restoring a backup needs the verb update on records.{GROUP}, cluster-wide"

_BODY = "['metadata', 'status']"

BODY_KEPT = (
    f"object.all(f, f in {_BODY} || (f in oldObject && object[f] == oldObject[f]))"
    f" && oldObject.all(f, f in {_BODY} || f in object)"
)
"""An update changes nothing outside `metadata` and `status`."""


def same(field: str) -> str:
    """An update keeps this map of the metadata."""
    return f"object.metadata.?{field}.orValue({{}}) == oldObject.metadata.?{field}.orValue({{}})"


def restore_name(thing: str) -> str:
    """The name of the last restore that has written `thing`, or an empty string."""
    return f"{thing}.metadata.?labels[?'{RESTORE_LABEL}'].orValue('')"


SENT_BY_VELERO = f"object.metadata.?managedFields.orValue([]).exists(e, e.?manager.orValue('') == '{FIELD_MANAGER}')"
"""Velero creates the object."""

NAMES_NEW_RESTORE = f"!({restore_name('object')} in ['', {restore_name('oldObject')}])"
"""An update is that of `existingResourcePolicy: update`. An edit of an object that was restored earlier keeps the label."""

CONTENT_KEPT = f"{same('labels')} && {same('annotations')} && {BODY_KEPT}"

UPDATES_FROM_BACKUP = f"({NAMES_NEW_RESTORE} || ({restore_name('object')} != '' && {CONTENT_KEPT}))"
"""An update writes the saved object over the existing one, or writes the saved managedFields after a create."""
