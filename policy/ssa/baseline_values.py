"""Stores on a target the earlier values of the fields that a permit sets, so that the permit's end needs only the object.

    overridden.copyhold.dev/<uid>: [["<the parent's UID>", ["f:spec", "f:hard", "f:pods"], "10"], ["", ["f:spec", "f:x"], null]]

The permit records the values that it replaces. The parent records those that it leaves out of an apply, and its record wins.
For a parent, the value null means that the field must not return to it, for example because it no longer renders the field.
Any other client is recorded as `<operation>/<field manager>`. A field has no writer if it has no value to return to.
A record counts only if admission guards it.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from functools import reduce
from typing import Any

import orjson

from apis.meta import OVERRIDDEN_PREFIX, TARGET_PREFIX, Key, Manifest, Ref, text_at
from policy.ssa.entries import PATCHER, entries_of, field_set, granted, is_own, part_of, revoked, with_entries
from policy.ssa.field_sets import Field, Fields, as_tree, containers_of, fields_of, readable, with_ancestors
from policy.ssa.ownership import Holding, Live, entry_of, extract, pointer
from policy.ssa.payload import annotated, identity_only, itself
from policy.ssa.permit_marks import permit_marks
from policy.ssa.transfer import rendered
from policy.ssa.writers import is_parent, is_permit

Values = dict[tuple[str, Field], Any]
"""By the parent's UID or the client, and the field."""

ABSENT = ""
"""The writer of a field that the object lacked, or whose value must not be stored."""

VERSION = (ABSENT, ("f:apiVersion",))
"""The key of the API version. A record has it if it names every field that ends with the permit."""

NULL = object()
"""For `with_values`: the value null, which a custom resource can store."""

_NO_OWNER = "Update/"
_MISSING = object()


def is_client(writer: str) -> bool:
    """Whether a recorded value is not that of a parent."""
    return writer.startswith(("Apply/", "Update/"))


def client_values(found: Manifest, fields: Fields, parents: Collection[Holding] = ()) -> Values:
    """The values of these fields, for each owner but the `parents`. A write to `scale` counts as an update of the object."""
    values: Values = {}
    for entry in entries_of(found):
        if any(is_own(entry, parent.manager) for parent in parents):
            continue
        operation = "Update" if entry.get("subresource") else entry["operation"]
        client = f"{operation}/{entry.get('manager', '')}"
        values |= {(client, field): value_at(found, field) for field in fields & fields_of(entry)}
    return values


def unowned_values(found: Manifest, manifest: Manifest) -> Values:
    """The values that a manifest takes from no owner, such as defaults. `scale` records no owner for a default either."""
    containers = with_ancestors(fields_of(*entries_of(found)))
    wanted = leaves(manifest) - containers
    unowned = rendered(wanted, found) | (wanted & nulls(found))
    if _guarded_uids(found):  # after a loss of managedFields, an equal value can be that of a permit
        unowned = frozenset(field for field in unowned if value_at(found, field) != value_at(manifest, field))
    return {(_NO_OWNER, field): value_at(found, field) for field in unowned}


def with_unowned_values(values: Values, found: Manifest, fields: Fields) -> Values:
    """The record in which those of these fields that have a value return to it, instead of being removed."""
    present = rendered(fields, found)
    kept = {(writer, field): value for (writer, field), value in values.items() if field not in present}
    return kept | {(_NO_OWNER, field): value_at(found, field) for field in present}


def unrecorded_values(found: Manifest, manifest: Manifest, manager: str) -> Values:
    """The values of a permit that has lost its record, as in `kubectl replace`. The client has written them, so they stay."""
    if manager.rpartition("/")[2] in _guarded_uids(found):
        return {}
    applied = rendered(fields_of({"fieldsV1": entry_of(found, manager)}), manifest)
    return {(_NO_OWNER, field): value_at(found, field) for field in applied - containers_of(applied)}


def leaves(manifest: Manifest) -> Fields:
    """The paths of the values, labels and annotations of a manifest. A list is one value."""
    content = {name: value for name, value in manifest.items() if name not in ("apiVersion", "kind", "status")}
    content["metadata"] = {place: manifest["metadata"].get(place) or {} for place in ("labels", "annotations")}
    return frozenset(_leaves(content))


def nulls(manifest: Manifest) -> Fields:
    """The fields that a manifest sets to null."""
    return frozenset(field for field in leaves(manifest) if value_at(manifest, field) is None)


def _leaves(content: Manifest, parent: Field = ()) -> Iterator[Field]:
    for key, value in content.items():
        if isinstance(value, dict):
            yield from _leaves(value, (*parent, f"f:{key}"))
        else:
            yield (*parent, f"f:{key}")


def with_restored_owners(found: Manifest, permit: Holding) -> Manifest:
    """The object in which clients own their restored values again, also those that they have shared with a parent.

    The restoring patch cannot do this itself: the API server assigns each changed field to the writer.
    """
    own = [entry for entry in entries_of(found) if entry.get("manager") == PATCHER or is_own(entry, permit.manager)]
    others = [entry for entry in entries_of(found) if entry not in own]
    parents = [entry for entry in others if is_parent(entry) and not is_permit(entry)]
    for (writer, field), value in returning_values(found, [permit], fields_of(*own, *parents)).items():
        if not is_client(writer) or value != value_at(found, field):
            continue
        own = revoked(own, field)
        operation, _, manager = writer.partition("/")
        if writer != _NO_OWNER and manager != PATCHER:
            identity = {"manager": manager, "operation": operation, "apiVersion": found["apiVersion"]}
            others = granted(others, identity, field_set([field]))
    return with_entries(found, [*own, *others])


def value_at(manifest: Manifest, field: Field) -> Any:
    """The value of a field, or None."""
    return reduce(part_of, field, manifest)


def owned_fields(found: Manifest, holdings: Iterable[Holding]) -> Fields:
    """The fields that these holders own."""
    return fields_of(*({"fieldsV1": entry_of(found, hold.manager)} for hold in holdings))


def guarded_permits(found: Manifest, live: Live) -> list[Holding]:
    """The holdings of the permits whose metadata admission guards. A user can forge any other."""
    guarded = _guarded_uids(found)
    return [hold for hold in live.holdings if hold.parent in guarded]


def _guarded_uids(found: Manifest) -> set[str]:
    return {permit.uid for permit in permit_marks(Ref.of(found).key, found["metadata"])}


def recorded_values(found: Manifest, holdings: Iterable[Holding], fields: Fields) -> Values:
    """The values that these holders have recorded for these fields. A later holder wins."""
    guarded = _guarded_uids(found)
    values: Values = {}
    for hold in holdings:
        if hold.has_baseline and (hold.parent in guarded or _is_protected_by(found, hold)):
            values |= stored_record(found, hold.parent)
    return {(writer, field): value for (writer, field), value in values.items() if field in fields and writer != ABSENT}


def returning_values(found: Manifest, holdings: Iterable[Holding], fields: Fields) -> Values:
    """The recorded values as they can return. A field that cannot goes back to its writer with the present value."""
    key = Ref.of(found).key
    values = recorded_values(found, holdings, fields)
    return values | {(writer, field): value_at(found, field) for writer, field in values if cannot_return(key, readable(field))}


def cannot_return(key: Key, path: str) -> bool:
    """Whether the field is the size of a claim, which cannot shrink."""
    return key[:2] == ("", "PersistentVolumeClaim") and path == ".spec.resources.requests.storage"


def _is_protected_by(found: Manifest, hold: Holding) -> bool:
    """Admission ignores a target annotation that names another object, so a user can forge that one."""
    return hold.protects and text_at(found, "metadata", "annotations", f"{TARGET_PREFIX}{hold.parent}") == itself(Ref.of(found))


def stored_record(found: Manifest, uid: str) -> Values:
    """The whole record of a holder. The caller checks that admission guards it."""
    text = text_at(found, "metadata", "annotations", f"{OVERRIDDEN_PREFIX}{uid}")
    try:
        return {(str(parent), tuple(field)): value for parent, field, value in orjson.loads(text)}
    except (ValueError, TypeError):  # release 0.5.0 did not guard the record on an unprotected object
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
    name = field[0].removeprefix("f:")
    if old is None and not (isinstance(node, dict) and name in node and len(field) == 1):
        return node
    new = _replaced(old, field[1:], value)
    if isinstance(node, list):
        return [new if entry == old else entry for entry in node if entry != old or new is not None]
    if new is None:
        return {key: part for key, part in node.items() if key != name}
    return node | {name: None if new is NULL else new}


def differences(before: Manifest, after: Manifest, path: tuple[str, ...] = ()) -> list[Manifest]:
    """The JSON patch between two versions. It fails if a client changes one of its values meanwhile, but not for other keys."""
    operations: list[Manifest] = []
    for key in sorted(before.keys() | after.keys()):
        old, new, place = before.get(key, _MISSING), after.get(key, _MISSING), (*path, key)
        if isinstance(old, dict) and isinstance(new, dict):
            operations += differences(old, new, place)
        elif old != new:
            operations += [] if old is None or old is _MISSING else [{"op": "test", "path": pointer(place), "value": old}]
            operations.append({"path": pointer(place)} | ({"op": "remove"} if new is _MISSING else {"op": "add", "value": new}))
    return operations


def restoring_apply(found: Manifest, parent: Holding, values: Mapping[Field, Any], version: str) -> Manifest:
    """An apply for the parent's field manager that keeps its fields, and takes these back. It is pinned to a `version`."""
    fields = owned_fields(found, [parent]).union(values)
    body = extract(with_values(found, {**_empty_containers(found, fields), **values}), as_tree(fields))
    identity = identity_only(Ref.of(found), found["metadata"]["uid"], version)
    return body | {"metadata": body["metadata"] | identity["metadata"]}


def _empty_containers(found: Manifest, fields: Fields) -> dict[Field, Any]:
    """An empty value for each of these fields whose content belongs only to other clients, such as an applied `{}`."""
    filled = (fields - containers_of(fields)) & containers_of(fields_of(*entries_of(found)))
    return {field: type(value)() for field in filled if isinstance(value := value_at(found, field), dict | list)}
