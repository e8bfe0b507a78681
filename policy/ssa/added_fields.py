"""Records the fields that a permit adds to an adopted object, so that they can be removed after a restore without managedFields.

    added-fields.copyhold.dev/<uid>: {"v1":[["data"],["data","debug"]]}

The annotation has the API version and the paths. It is written only if removing these paths has the effect of a release.
A replaced value therefore counts as added, and returns if `baseline_values.py` has recorded it.
"""

from collections.abc import Iterator
from functools import reduce
from typing import Any

import orjson

from apis.meta import ADDED_PREFIX, Manifest, Ref, text_at
from policy.kube import velero
from policy.ssa.baseline_values import permit_values
from policy.ssa.entries import UNKNOWN, Entries, below, entries_of, is_own, pinned, replacing, revoked
from policy.ssa.fields import Path, at
from policy.ssa.ownership import own_marks, pointer
from policy.ssa.payload import annotated, stands
from policy.ssa.permit_marks import PermitMarks, permit_marks
from policy.ssa.writers import WIPED

MAX_BYTES = 16 * 1024
"""All annotations of an object share 256 KiB."""


def recorded_paths(permit: PermitMarks, api_version: str) -> set[Path] | None:
    """The fields that a permit has added. None if they are not known for this API version."""
    return _parsed(permit.added, api_version)


def recorded_fields(found: Manifest, uid: str) -> set[Path]:
    """The record of the permit `uid`, as paths in a field set."""
    record = text_at(found, "metadata", "annotations", f"{ADDED_PREFIX}{uid}")
    return set(map(_keys, _parsed(record, found["apiVersion"]) or ()))


def _parsed(record: str, api_version: str) -> set[Path] | None:
    try:
        return {tuple(path) for path in orjson.loads(record)[api_version]}
    except (ValueError, KeyError, TypeError):
        return None


def with_added_fields(manifest: Manifest, found: Manifest, uid: str, *, adopting: bool) -> Manifest:
    """The manifest with the annotation of the permit `uid`. It is unchanged if the added fields cannot be recorded."""
    api_version = manifest["apiVersion"]
    permits = _permits(found)
    if not adopting and uid not in permits:  # its earlier apply cannot be told from the object's own fields
        return manifest

    temporary: set[Path] = set()
    for permit in permits.values():
        paths = recorded_paths(permit, api_version)
        if paths is None:
            return manifest
        temporary |= paths

    added = []
    for path, value in _fields(manifest):
        if at(found, path) is None or path in temporary:
            added.append(path)
        elif _replaces(found, path, value):
            if not _is_one_field(found, path):
                return manifest
            added.append(path)

    record = orjson.dumps({api_version: sorted(added)})
    if len(record) > MAX_BYTES:
        return manifest
    return annotated(manifest, f"{ADDED_PREFIX}{uid}", record.decode())


def removal_patch(found: Manifest, uid: str) -> list[Manifest] | None:
    """The JSON patch that removes a permit's added fields, labels and annotations. None if an administrator must decide.

    A field stays if another client owns it. A map stays unless it becomes empty.
    """
    permit = _permits(found).get(uid)
    paths = None if permit is None else recorded_paths(permit, found["apiVersion"])
    if permit is None or paths is None:
        return None

    entries = [entry for entry in entries_of(found) if not is_own(entry, permit.manager)]
    restores = [entry for entry in entries if _is_from_restore(entry, uid)]
    clients = [entry for entry in entries if entry not in restores]
    if any(_is_merged_list(found, path) for path in paths):  # other clients may have added entries
        return None

    removed = own_marks(found["metadata"], uid)
    for path in sorted(paths, reverse=True):  # the keys of a map come before the map
        value = at(found, path)
        has_other_keys = isinstance(value, dict) and any((*path, key) not in removed for key in value)
        if has_other_keys or not stands(found, path):
            continue
        if not _owns(clients, path):
            removed.append(path)

    # A field that a later permit shares must not outlive that permit.
    values = (_keys(path) for path in paths if not isinstance(at(found, path), dict))
    restores = reduce(revoked, values, restores)
    earlier = permit_values(found, uid)
    operations = [
        {"path": pointer(path)} | ({"op": "add", "value": earlier[_keys(path)]} if _keys(path) in earlier else {"op": "remove"})
        for path in removed
    ]
    return pinned(found, [*operations, *replacing(found, [*clients, *restores])])


def _permits(found: Manifest) -> dict[str, PermitMarks]:
    return {permit.uid: permit for permit in permit_marks(Ref.of(found).key, found["metadata"])}


def _fields(content: Manifest, parent: Path = ()) -> Iterator[tuple[Path, Any]]:
    """Each map and each value with its path. A list is one value."""
    for key, value in content.items():
        yield (*parent, key), value
        if isinstance(value, dict):
            yield from _fields(value, (*parent, key))


def _replaces(found: Manifest, path: Path, value: Any) -> bool:
    """Whether applying a value overwrites the live one. An atomic map, such as a selector, loses the keys that are omitted."""
    live = at(found, path)
    if not (isinstance(value, dict) and isinstance(live, dict)):
        return bool(value != live)
    merges_keys = path[0] == "metadata" or any(below(entry, _keys(path)) for entry in entries_of(found))
    return not merges_keys and bool(live.keys() - value.keys())


def _is_one_field(found: Manifest, path: Path) -> bool:
    """Whether the live value is a scalar, or a list that its managedFields show to be atomic."""
    live = at(found, path)
    if isinstance(live, list):
        return _owns(entries_of(found), path) and not _is_merged_list(found, path)
    return not isinstance(live, dict)


def _keys(path: Path) -> Path:
    return tuple(f"f:{key}" for key in path)


def _owns(entries: Entries, path: Path) -> bool:
    return any(below(entry, _keys(path)) is not None for entry in entries)


def _is_merged_list(found: Manifest, path: Path) -> bool:
    """Whether the API server tracks the entries of a list separately."""
    return isinstance(at(found, path), list) and any(below(entry, _keys(path)) for entry in entries_of(found))


def _is_from_restore(entry: Manifest, uid: str) -> bool:
    """Whether an entry owns its fields only because of a restore, or a loss of managedFields."""
    wrote_record = _owns([entry], ("metadata", "annotations", f"{ADDED_PREFIX}{uid}"))
    return wrote_record or entry.get("manager") in (WIPED, UNKNOWN, velero.FIELD_MANAGER)
