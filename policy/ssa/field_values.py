"""Reads and replaces the values at the fields of a field set."""

from collections.abc import Iterable
from functools import reduce
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.policy.ssa.entries import part_of
from copyhold.policy.ssa.field_sets import Field
from copyhold.policy.ssa.ownership import pointer

MISSING: Any = object()
"""The value of a field that an object lacks. A custom resource can store null."""


def value_at(manifest: Manifest, field: Field) -> Any:
    """The value of a field, or None."""
    return reduce(part_of, field, manifest)


def stored_at(manifest: Manifest, field: Field) -> Any:
    """The value of a field, or MISSING."""
    holder = value_at(manifest, field[:-1])
    value = part_of(holder, field[-1])
    return MISSING if value is None and not (isinstance(holder, dict) and field[-1][2:] in holder) else value


def with_value(node: Any, field: Field, value: Any) -> Any:
    """The manifest with another value in a field, unless it lacks the map or the list entry of that field. MISSING removes it."""
    if not field:
        return value
    old = part_of(node, field[0])
    if old is None and not (isinstance(node, dict) and len(field) == 1):
        return node
    new = with_value(old, field[1:], value)
    if isinstance(node, list):
        return [new if entry == old else entry for entry in node if entry != old or new is not MISSING]
    return {name: part for name, part in (node | {field[0][2:]: new}).items() if part is not MISSING}


def without_fields(manifest: Manifest, fields: Iterable[Field]) -> Manifest:
    """The manifest without these fields."""
    return reduce(lambda rest, field: with_value(rest, field, MISSING), sorted(fields), manifest)


def differences(before: Manifest, after: Manifest, path: tuple[str, ...] = ()) -> list[Manifest]:
    """The JSON patch between two versions. It fails if a client changes one of its values meanwhile, but not for other keys."""
    operations: list[Manifest] = []
    for key in sorted(before.keys() | after.keys()):
        old, new, place = before.get(key, MISSING), after.get(key, MISSING), (*path, key)
        if isinstance(old, dict) and isinstance(new, dict):
            operations += differences(old, new, place)
        elif old != new:
            operations += [] if old is None or old is MISSING else [{"op": "test", "path": pointer(place), "value": old}]
            operations.append({"path": pointer(place)} | ({"op": "remove"} if new is MISSING else {"op": "add", "value": new}))
    return operations
