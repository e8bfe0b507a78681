"""Finds the fields that a v1 instance has stopped rendering and must remove, and makes it their only owner.

These are the keys of a ConfigMap or Secret, list entries, and the fields inside list entries. An apply removes a field only if no
other field manager owns it. Another manager owns it too if it wrote the same value, for example before the object was adopted.
"""

from collections.abc import Iterator
from functools import reduce
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.policy.ssa.entries import Entries, entries_of, part_of, with_disowned
from copyhold.policy.ssa.ownership import DATA_FIELDS, MANAGER_PREFIX, entry_of


def data_fields(manifest: Manifest) -> tuple[str, ...]:
    """The maps from which a key is removed without a `null`. A Secret's `stringData` is already part of its `data`."""
    return DATA_FIELDS if manifest.get("apiVersion") == "v1" and manifest.get("kind") in ("ConfigMap", "Secret") else ()


def has_dropped_keys(manifest: Manifest, owned_keys: int) -> bool:
    """Whether a parent that has applied this ConfigMap or Secret owns more keys than the manifest has."""
    maps = [manifest.get(name) for name in data_fields(manifest)]
    return bool(maps) and owned_keys > sum(len(each) for each in maps if isinstance(each, dict))


def unshared(found: Manifest, holder: str, manifest: Manifest) -> Entries:
    """The managedFields in which other clients no longer own the dropped fields. Other parents keep the fields they render."""
    maps = data_fields(manifest)
    rendered: Manifest = {name: {} for name in maps} | {name: value for name, value in manifest.items() if name != "metadata"}
    paths = [
        path
        for key, fields in (entry_of(found, holder) or {}).items()
        if (part := part_of(rendered, key)) is not None
        for path in _dropped_paths(fields, part, (key,), replaced=key.removeprefix("f:") in maps)
    ]
    return [
        entry if entry.get("manager", "").startswith(MANAGER_PREFIX) else reduce(with_disowned, paths, [entry])[0]
        for entry in entries_of(found)
    ]


def _dropped_paths(fields: Manifest, value: Any, path: tuple[str, ...], *, replaced: bool) -> Iterator[tuple[str, ...]]:
    """The owned paths that `value` lacks. A field of a map counts only if the map is `replaced`, as in a list entry."""
    for key, inner in fields.items():
        if key == ".":
            continue
        part, counts = part_of(value, key), replaced or not key.startswith("f:")
        if part is None and counts:
            yield (*path, key)
        elif part is not None:
            yield from _dropped_paths(inner, part, (*path, key), replaced=counts)
