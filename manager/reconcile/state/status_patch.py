"""Computes the JSON merge patch for a status. In such a patch, null means that a field is removed."""

from typing import Any

from copyhold.apis.meta import Manifest


def merge_patch(before: Manifest, after: Manifest) -> Manifest:
    """The JSON merge patch (RFC 7386) from `before` to `after`, which must contain no nulls. Empty if they are equal."""
    patch: dict[str, Any] = {name: None for name in before if name not in after}
    for name, value in after.items():
        old = before.get(name)
        if isinstance(old, dict) and isinstance(value, dict):
            if inner := merge_patch(old, value):
                patch[name] = inner
        elif name not in before or old != value:
            patch[name] = value
    return patch


def has_null_in_targets(status: Manifest) -> bool:
    """Whether the manifests in a permit's `status.request.resources` contain a null."""
    groups = (status.get("request") or {}).get("resources") or ()
    return any(map(_has_null, groups))


def _has_null(value: Any) -> bool:
    if isinstance(value, dict):
        return any(map(_has_null, value.values()))
    if isinstance(value, list):
        return any(map(_has_null, value))
    return value is None


def without_nulls(value: Manifest) -> Manifest:
    """The value without null fields. A merge patch removes them, so a status with nulls would never equal the stored one."""
    return {
        name: without_nulls(inner) if isinstance(inner, dict) else inner for name, inner in value.items() if inner is not None
    }
