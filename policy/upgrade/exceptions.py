"""Converts the records of exceptions that earlier releases wrote on targets.

In releases 0.5.0 and 0.6.0, a parent recorded its later values in an annotation of its own, with null for a value that must not
return to it. Releases 0.4.0 and 0.5.0 listed the fields that end with a permit in two annotations:

    added-fields.copyhold.dev/<uid>: {"v1":[["data"],["data","debug"]]}
    shared-fields.copyhold.dev/<uid>: [["f:data"], ["f:data", "f:owner"]]
"""

from typing import Any

import orjson

from copyhold.apis.meta import (
    ADDED_PREFIX,
    OVERRIDDEN_PREFIX,
    PARENT_PREFIX,
    PROTECTED,
    SHARED_PREFIX,
    TARGET_PREFIX,
    Manifest,
    Ref,
    text_at,
)

_Field = tuple[str, ...]
_Fields = frozenset[_Field]

Rows = dict[tuple[str, _Field], Any]
"""The values of a record, by owner and field."""

NO_VALUE = ""
"""The owner of a field that the object lacked."""


def stored_rows(found: Manifest, uid: str) -> Rows:
    """The record of a permit or a parent. It is empty if it is malformed, because release 0.5.0 did not guard all records."""
    try:
        return {(str(owner), tuple(field)): value for owner, field, value in _parsed(found, OVERRIDDEN_PREFIX + uid)}
    except ValueError, TypeError:
        return {}


def converted(rows: Rows, found: Manifest, uid: str, own: _Fields, tracked: _Fields, *, has_list: bool) -> Rows:
    """A permit's record with the parents' values and the listed fields. The permit has the `own` ones of the `tracked` fields."""
    listed = _listed_fields(found, uid)
    shared = _shared_fields(found, uid)
    ending = (listed or frozenset()) if shared is None or not own else own - shared
    # The list does not name the entries that a permit has added to a list with keys.
    has_entries = any(field[:-1] in ending and not field[-1].startswith("f:") for field in tracked)
    version = {(NO_VALUE, ("f:apiVersion",)): found["apiVersion"]} if has_list and listed is not None and not has_entries else {}

    values = {field: {NO_VALUE: None} for field in (ending if has_list else ending & own)}
    for (owner, field), value in sorted(rows.items(), key=lambda row: "/" in row[0][0]):  # a client's value is the later one
        values[field] = _with_value(values.get(field, {}), owner, value)
    for parent in _protecting_parents(found):
        for (owner, field), value in stored_rows(found, parent).items():
            if owner == parent and (field in values or field in own):
                values[field] = _with_value(values.get(field, {}), owner, value)
    return {(owner, field): value for field, owners in values.items() for owner, value in owners.items()} | version


def _with_value(owners: dict[str, Any], owner: str, value: Any) -> dict[str, Any]:
    if value is None and owner and "/" not in owner:
        return {name: each for name, each in owners.items() if name != owner} or {NO_VALUE: None}
    return {name: each for name, each in owners.items() if name and each == value} | {owner: value}


def _protecting_parents(found: Manifest) -> list[str]:
    """Admission guards the metadata of these parents. It ignores a target annotation for another object, or without a label."""
    ref, metadata = Ref.of(found), found["metadata"]
    annotations = metadata["annotations"] if PROTECTED in metadata["labels"] else {}
    named = (key for key, value in annotations.items() if value == f"{ref.kind}.{ref.group}/{ref.name}")
    uids = (key.removeprefix(TARGET_PREFIX) for key in named if key.startswith(TARGET_PREFIX))
    return [uid for uid in uids if PARENT_PREFIX + uid in metadata["labels"]]


def _listed_fields(found: Manifest, uid: str) -> _Fields | None:
    """The fields that a permit has added or replaced. None if they are not known for this API version."""
    try:
        return frozenset(tuple(f"f:{key}" for key in path) for path in _parsed(found, ADDED_PREFIX + uid)[found["apiVersion"]])
    except ValueError, KeyError, TypeError:
        return None


def _shared_fields(found: Manifest, uid: str) -> _Fields | None:
    """The fields that clients had with the permit's value. Release 0.5.0 listed them on protected objects."""
    try:
        return frozenset(map(tuple, _parsed(found, SHARED_PREFIX + uid)))
    except ValueError, TypeError:
        return None


def _parsed(found: Manifest, annotation: str) -> Any:
    return orjson.loads(text_at(found, "metadata", "annotations", annotation))
