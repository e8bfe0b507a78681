"""Edits a manifest that is built from the live object, before it is applied. Each function returns a copy."""

from typing import Any

from copyhold.apis.meta import GROUP, Manifest
from copyhold.policy.ssa.payload import SERVER_SET, Desired, is_mark


def restore_identity(manifest: Manifest, wanted: Manifest, keep: tuple[str, ...]) -> Manifest:
    """Copy from `wanted` what an ignored path must not change: the identity, Copyhold's keys, and the keys in `keep`."""
    metadata = manifest.get("metadata") or {}
    wanted_metadata = wanted["metadata"]
    fixed: dict[str, Any] = {field: wanted_metadata[field] for field in ("name", "namespace") if field in wanted_metadata}

    def is_fixed(key: str) -> bool:
        return f"{GROUP}/" in key or key.startswith(keep)

    for place in ("labels", "annotations"):
        values = {key: value for key, value in (metadata.get(place) or {}).items() if not is_fixed(key)}
        values |= {key: value for key, value in (wanted_metadata.get(place) or {}).items() if is_fixed(key)}
        if values or place in metadata:
            fixed[place] = values

    if finalizers := [name for name in wanted_metadata.get("finalizers") or () if name in keep]:
        others = [name for name in metadata.get("finalizers") or () if name not in finalizers]
        fixed["finalizers"] = others + finalizers
    return {**manifest, "apiVersion": wanted["apiVersion"], "kind": wanted["kind"], "metadata": {**metadata, **fixed}}


def without_paths(value: Any, paths: tuple[tuple[str, ...], ...]) -> Any:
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
