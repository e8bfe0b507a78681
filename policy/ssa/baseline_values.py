"""Stores on a target the parent's values of the fields that a permit overrides, so that the permit's end needs no parent.

    overridden.copyhold.dev/<uid>: [["<the parent's UID>", ["f:spec", "f:hard", "f:pods"], "10"]]

The permit records the values that it replaces. The parent records those that it leaves out of an apply, and its record wins.
The value null means that the parent no longer renders the field.
Any other client is recorded as `<operation>/<field manager>`.
"""

from collections.abc import Iterable, Mapping
from functools import reduce
from itertools import filterfalse
from typing import Any

import orjson

from apis.meta import OVERRIDDEN_PREFIX, Manifest, Ref, text_at
from policy.ssa.entries import PATCHER, entries_of, field_set, granted, is_own, part_of, revoked
from policy.ssa.field_sets import Field, Fields, as_tree, fields_of
from policy.ssa.ownership import Holding, entry_of, extract
from policy.ssa.payload import annotated, identity_only
from policy.ssa.transfer import rendered
from policy.ssa.writers import REPLICAS, is_parent

Values = dict[tuple[str, Field], Any]
"""By the parent's UID or the client, and the field."""

_NO_OWNER = "Update/"


def is_client(writer: str) -> bool:
    """Whether a recorded value is not that of a parent."""
    return writer.startswith(("Apply/", "Update/"))


def client_values(found: Manifest, fields: Fields) -> Values:
    """The values of these fields, for each client that owns one. A write to `scale` counts as an update of the object."""
    values: Values = {}
    for entry in filterfalse(is_parent, entries_of(found)):
        operation = "Update" if entry.get("subresource") else entry["operation"]
        client = f"{operation}/{entry.get('manager', '')}"
        values |= {(client, field): value_at(found, field) for field in fields & fields_of(entry)}
    return values


def scaled_value(found: Manifest, manifest: Manifest) -> Values:
    """The replicas that a manifest takes from no owner. `scale` records none if the field had only its default before."""
    unowned = rendered(REPLICAS, manifest) - fields_of(*entries_of(found))
    return {(_NO_OWNER, field): value_at(found, field) for field in rendered(unowned, found)}


def with_restored_owners(found: Manifest, permit: Holding) -> Manifest:
    """The object in which clients own their restored values again, so that their next apply can remove them.

    The restoring patch cannot do this itself: the API server assigns each changed field to the writer.
    """
    own = [entry for entry in entries_of(found) if entry.get("manager") == PATCHER or is_own(entry, permit.manager)]
    others = [entry for entry in entries_of(found) if entry not in own]
    for (writer, field), value in recorded_values(found, [permit], fields_of(*own)).items():
        if not is_client(writer) or value != value_at(found, field):
            continue
        own = revoked(own, field)
        operation, _, manager = writer.partition("/")
        if writer != _NO_OWNER and manager != PATCHER:
            identity = {"manager": manager, "operation": operation, "apiVersion": found["apiVersion"]}
            others = granted(others, identity, field_set([field]))
    return found | {"metadata": found["metadata"] | {"managedFields": [*own, *others]}}


def value_at(manifest: Manifest, field: Field) -> Any:
    """The value of a field, or None."""
    return reduce(part_of, field, manifest)


def owned_fields(found: Manifest, holdings: Iterable[Holding]) -> Fields:
    """The fields that these holders own."""
    return fields_of(*({"fieldsV1": entry_of(found, hold.manager)} for hold in holdings))


def recorded_values(found: Manifest, holdings: Iterable[Holding], fields: Fields) -> Values:
    """The values that these holders have recorded for these fields. A later holder wins."""
    values: Values = {}
    for hold in holdings:
        if hold.has_baseline:
            values |= _parsed(text_at(found, "metadata", "annotations", f"{OVERRIDDEN_PREFIX}{hold.parent}"))
    return {(parent, field): value for (parent, field), value in values.items() if field in fields}


def _parsed(text: str) -> Values:
    try:
        return {(str(parent), tuple(field)): value for parent, field, value in orjson.loads(text)}
    except (ValueError, TypeError):  # a user can write anything to an unprotected object, and the parent then repairs it
        return {}


def with_record(body: Manifest, uid: str, values: Values) -> Manifest:
    """The apply of the holder `uid` with its record."""
    record = orjson.dumps([(*key, values[key]) for key in sorted(values)], option=orjson.OPT_SORT_KEYS).decode()
    return annotated(body, f"{OVERRIDDEN_PREFIX}{uid}", record)


def with_values(manifest: Manifest, values: Mapping[Field, Any]) -> Manifest:
    """The manifest with other values in fields that it has. None removes a field."""
    for field, value in values.items():
        manifest = _replaced(manifest, field, value)
    return manifest


def _replaced(node: Any, field: Field, value: Any) -> Any:
    if not field:
        return value
    old = part_of(node, field[0])
    if old is None:
        return node
    new = _replaced(old, field[1:], value)
    if isinstance(node, list):
        return [new if entry is old else entry for entry in node if entry is not old or new is not None]
    name = field[0].removeprefix("f:")
    return {key: part for key, part in node.items() if key != name} if new is None else node | {name: new}


def restoring_apply(found: Manifest, parent: Holding, values: Mapping[Field, Any]) -> Manifest:
    """An apply for the parent's field manager that keeps its fields, and takes these back. It is pinned to this version."""
    body = extract(with_values(found, values), as_tree(owned_fields(found, [parent]).union(values)))
    identity = identity_only(Ref.of(found), found["metadata"]["uid"], found["metadata"]["resourceVersion"])
    return body | {"metadata": body["metadata"] | identity["metadata"]}
