"""Edits `metadata.managedFields`, to change who owns a field without changing its value.

Each function returns the new list of entries. The API server accepts that list in a JSON patch (`entries_patch`).
"""

from collections.abc import Iterable, Sequence
from functools import reduce
from typing import Any

from copyhold.apis.meta import ACCOUNT_PREFIX, MANAGED, PARENT_PREFIX, Manifest
from copyhold.policy.kube import velero
from copyhold.policy.kube.deep_json import decode_json
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.ssa.ownership import MANAGER_PREFIX, Live, entry_of, field_manager, pointer
from copyhold.policy.ssa.payload import LABEL_MARKS, is_mark

Entries = list[Manifest]
Keys = Sequence[str]
"""A path in a field set, such as `("f:spec", "f:strategy")`."""

UNKNOWN = "copyhold-unknown-owner"
"""The field manager for fields whose owner is not known. Without an owner, they could be removed along with a parent's fields."""

PATCHER = "copyhold"
"""The field manager of Copyhold's patches. The API server derives it from the User-Agent."""


def entries_of(found: Manifest) -> Entries:
    """The entries of a live object."""
    return found["metadata"].get("managedFields") or []


def with_entries(found: Manifest, entries: Entries) -> Manifest:
    """The object with other entries."""
    return found | {"metadata": found["metadata"] | {"managedFields": entries}}


def is_own(entry: Manifest, holder: str) -> bool:
    """Whether this is the Apply entry of a parent."""
    return (entry.get("manager"), entry.get("operation")) == (field_manager(holder), "Apply") and not entry.get("subresource")


def predates_object(entry: Manifest, metadata: Manifest) -> bool:
    """Whether an entry is older than its object, as after a restore. The entry of a create can be one second older."""
    written, created = entry.get("time"), metadata.get("creationTimestamp")
    if not written or not created:
        return False
    return (parse_time(created) - parse_time(written)).total_seconds() > 1


def entries_patch(found: Manifest, entries: Entries) -> list[Manifest]:
    """The JSON patch operations that store these entries. There are none if the object has them already."""
    stored = entries_of(found)
    same = len(entries) == len(stored) and all(_without_time(entry) in map(_without_time, stored) for entry in entries)
    return [] if same else [{"op": "add", "path": "/metadata/managedFields", "value": entries}]


def _without_time(entry: Manifest) -> Manifest:
    return {key: value for key, value in entry.items() if key != "time"}


def pinned(found: Manifest, operations: Sequence[Manifest]) -> list[Manifest]:
    """The operations, bound to this version of the object."""
    return [version_test(found["metadata"]["resourceVersion"]), *operations] if operations else []


def version_test(version: str) -> Manifest:
    """The operation that binds a patch to a resourceVersion."""
    return {"op": "test", "path": "/metadata/resourceVersion", "value": version}


def pinned_to_uid(operations: Sequence[Manifest], live: Live) -> list[Manifest]:
    """Replace the test of the resourceVersion from `pinned` with tests of the UID and of the parents' labels."""
    # A patch of managedFields would bring back the entry of a parent that has left.
    labels = {pointer(("metadata", "labels", f"{PARENT_PREFIX}{hold.parent}")): hold.mark for hold in live.holdings}
    tests = [{"op": "test", "path": path, "value": value} for path, value in {"/metadata/uid": live.uid, **labels}.items()]
    return [*tests, *(each for each in operations if each["path"] != "/metadata/resourceVersion")]


def field_set(paths: Iterable[Keys]) -> Manifest:
    """The field set that contains these paths."""
    fields: Manifest = {}
    for path in paths:
        below = fields
        for key in path:
            below = below.setdefault(key, {})
    return fields


def union(first: Manifest, second: Manifest) -> Manifest:
    """The union of two field sets. If one owns a map itself and the other owns keys in it, the key `.` keeps the map owned."""
    both = {key: union(first[key], second[key]) for key in first.keys() & second.keys()}
    members: Manifest = {key: both[key] | {".": {}} for key in both if both[key] and not (first[key] and second[key])}
    return first | second | both | members


def below(entry: Manifest, path: Keys) -> Manifest | None:
    """The part of an entry's field set at a path. None if the entry owns nothing there."""
    fields: Manifest | None = entry.get("fieldsV1")
    for key in path:
        fields = None if fields is None else fields.get(key)
    return fields


def with_owned(entries: Entries, like: Manifest, fields: Manifest) -> Entries:
    """Add fields to the entry with the manager and operation of `like`. Without such an entry, `like` is added."""
    for at, entry in enumerate(entries):
        if not entry.get("subresource") and all(entry.get(key) == like[key] for key in ("manager", "operation")):
            return [*entries[:at], entry | {"fieldsV1": union(entry.get("fieldsV1") or {}, fields)}, *entries[at + 1 :]]
    return [*entries, like | {"fieldsType": "FieldsV1", "fieldsV1": fields}] if fields else entries


def with_ownership(found: Manifest, like: Manifest, fields: Manifest) -> Manifest:
    """The object in which the entry with the manager and operation of `like` also owns these fields."""
    return with_entries(found, with_owned(entries_of(found), like, fields))


def with_disowned(entries: Entries, path: Keys) -> Entries:
    """Remove a field, and everything below it, from all entries."""
    return [entry | {"fieldsV1": _without(entry.get("fieldsV1") or {}, path)} for entry in entries]


def _without(fields: Manifest, path: Keys) -> Manifest:
    if path[0] not in fields:
        return fields
    if len(path) > 1 and not fields[path[0]]:
        return fields
    rest = _without(fields[path[0]], path[1:]) if len(path) > 1 else {}
    return fields | {path[0]: rest} if rest else {key: value for key, value in fields.items() if key != path[0]}


def own_entry(holder: str, api_version: str) -> Manifest:
    """The identity of a parent's Apply entry."""
    return {"manager": field_manager(holder), "operation": "Apply", "apiVersion": api_version}


def unknown_entry(api_version: str) -> Manifest:
    """The identity of the entry of `UNKNOWN`."""
    return {"manager": UNKNOWN, "operation": "Update", "apiVersion": api_version}


def with_rebuilt_entry(found: Manifest, holder: str, former: str, manifest: Manifest, *, created: bool) -> Entries:
    """Rebuild a parent's entry after a restore or a loss of managedFields. `former` is the parent's UID in the object's labels.

    The entry inherits the fields of that parent, and owns its labels and annotations, so that the next apply replaces them. An
    Update entry that owns these labels comes from the restore or the loss, and not from a deliberate edit. It loses the fields of
    the `manifest`, and its other fields pass to `UNKNOWN`.
    """
    metadata, version = found["metadata"], manifest["apiVersion"]
    keys = [
        ("f:metadata", f"f:{place}", f"f:{key}")
        for place in ("labels", "annotations")
        for key in metadata.get(place) or {}
        if key in LABEL_MARKS or (is_mark(key) and key.endswith(f"/{former}"))
    ]
    kept: Entries = []
    inherited: Manifest = {}
    unknown: Manifest = {}
    for entry in entries_of(found):
        if not is_own(entry, holder) and _is_predecessor(entry, former, metadata.get("labels") or {}):
            inherited = union(inherited, entry["fieldsV1"])
        elif _is_restore_entry(entry, former) or (created and entry.get("manager") in (UNKNOWN, velero.FIELD_MANAGER)):
            unknown = union(unknown, reduce(_without, keys, minus(entry["fieldsV1"], manifest, created=created)))
        elif entry.get("manager") != PATCHER:
            kept.append(entry)
        elif others := reduce(_without, keys, entry["fieldsV1"]):  # a patch has marked the object as left behind
            kept.append(entry | {"fieldsV1": others})
    kept = with_owned(kept, unknown_entry(version), unknown)
    # All parents share MANAGED. Otherwise, the release of another one could remove it before this one has applied.
    inherited_keys = field_set(
        path for path in keys if path[-1] == f"f:{MANAGED}" or all(below(entry, path) is None for entry in kept)
    )
    return with_owned(kept, own_entry(holder, version), union(inherited, inherited_keys))


def minus(fields: Manifest, manifest: Any, *, created: bool) -> Manifest:
    """A field set without the fields of a manifest.

    In an adopted object, a list entry may belong to another client, and is kept.
    """
    rest: Manifest = {}
    for key, inner in fields.items():
        part = part_of(manifest, key)
        if part is None:
            rest[key] = inner
        elif key.startswith("k:") and not created:
            names = decode_json(key[2:])
            rest[key] = minus(inner, {name: value for name, value in part.items() if name not in names}, created=False)
        elif key.startswith("f:") and (left := minus(inner, part, created=created)).keys() - {"."}:
            rest[key] = left
    return rest


def part_of(value: Any, key: str) -> Any:
    """The part of a manifest that a key of a field set names, or None. A manifest may omit a key field that has a default."""
    if key.startswith("f:"):
        return value.get(key[2:]) if isinstance(value, dict) else None
    if key == "." or not isinstance(value, list):
        return None
    wanted = decode_json(key[2:])
    if key.startswith("v:"):
        return wanted if wanted in value else None
    return next(
        (one for one in value if isinstance(one, dict) and all(one.get(name, part) == part for name, part in wanted.items())),
        None,
    )


def with_unowned_keys_kept(found: Manifest, holder: str, manifest: Manifest | None = None) -> Entries:
    """Assign an owner to the unowned keys of the maps that a parent is about to release, such as `data` or `spec.hard`.

    The API server removes a map as a whole when its last owned key is released. The parent releases all maps, or with a
    `manifest` those that it lacks. Deeper maps are left alone: there, an unowned key is usually a default of an applied field.
    """
    entries = entries_of(found)
    mine = entry_of(found, holder) or {}
    maps = [(key,) for key in mine] + [(key, inner) for key in mine for inner in mine[key] if inner.startswith("f:")]
    unowned = []
    for path in maps:
        value = reduce(part_of, path, found)
        if path == ("f:metadata",) or not isinstance(value, dict) or not below({"fieldsV1": mine}, path):
            continue
        if manifest is not None and (path[0] == "f:metadata" or reduce(part_of, path, manifest)):
            continue
        if all(below(entry, path) is None for entry in entries if not is_own(entry, holder)):
            unowned += [
                leaf
                for key in value
                if below({"fieldsV1": mine}, (*path, f"f:{key}")) is None
                for leaf in _leaves(value[key], (*path, f"f:{key}"))
            ]
    return with_owned(entries, unknown_entry(found["apiVersion"]), field_set(unowned))


def _leaves(value: Any, path: Keys) -> list[Keys]:
    if not isinstance(value, dict) or not value:
        return [path]
    return [leaf for key, inner in value.items() for leaf in _leaves(inner, (*path, f"f:{key}"))]


def _is_predecessor(entry: Manifest, former: str, labels: Manifest) -> bool:
    """Whether an Apply entry belongs to the former parent.

    Velero restores managedFields in a second request. After a takeover in between, the entry owns a label that is absent.
    """
    manager = entry.get("manager", "")
    if not manager.startswith(MANAGER_PREFIX) or entry.get("operation") != "Apply":
        return False
    uid = manager.rpartition("/")[2]
    return uid == former or (_owns_label(entry, f"{PARENT_PREFIX}{uid}") and f"{PARENT_PREFIX}{uid}" not in labels)


def _is_restore_entry(entry: Manifest, former: str) -> bool:
    account = below(entry, ("f:metadata", "f:annotations", f"f:{ACCOUNT_PREFIX}{former}"))
    return entry.get("operation") == "Update" and account is not None and _owns_label(entry, f"{PARENT_PREFIX}{former}")


def _owns_label(entry: Manifest, label: str) -> bool:
    return below(entry, ("f:metadata", "f:labels", f"f:{label}")) is not None
