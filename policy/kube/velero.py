"""Recognises the objects that Velero has restored."""

from copyhold.apis.meta import MANAGED, Manifest

RESTORE_LABEL = "velero.io/restore-name"
"""Velero sets it on every object that it creates or updates, except on a namespace."""

EXCLUDE_LABEL = "velero.io/exclude-from-backup"

FIELD_MANAGER = "velero-server"
"""It stays on a namespace, where it owns at least the label with the name. Other objects get their saved managedFields back."""


def is_restored_by_velero(metadata: Manifest) -> bool:
    """Whether an object has Velero's label or field manager. A user who can write the object can forge both."""
    return RESTORE_LABEL in (metadata.get("labels") or {}) or has_velero_entry(metadata)


def has_velero_entry(metadata: Manifest) -> bool:
    """Whether Velero is one of the field managers."""
    return any(entry.get("manager") == FIELD_MANAGER for entry in metadata.get("managedFields") or ())


def restore_advice(namespace: str) -> str:
    """The sentence that tells how to overwrite the managed Secrets of a namespace with their saved values."""
    return (
        "To put back a saved value, an administrator runs `velero restore create --from-backup BACKUP"
        f" --include-namespaces {namespace} --include-resources secrets --selector {MANAGED} --existing-resource-policy update`"
    )
