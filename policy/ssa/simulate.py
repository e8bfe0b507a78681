"""Simulates a server-side apply from managedFields, without a server and without defaulting.

A list is merged if a managedFields entry names its keys, and is replaced otherwise. A field is removed if its only owner no
longer applies it.
"""

from collections.abc import Iterator
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.policy.kube.deep_json import decode_json, encode_json
from copyhold.policy.ssa.entries import part_of, union
from copyhold.policy.ssa.fields import at, step
from copyhold.policy.ssa.ownership import entry_of, field_manager, is_item, paths, pointer
from copyhold.policy.ssa.payload import is_mark

# Reading managedFields.

_IDENTITY = frozenset({"f:name", "f:namespace", "f:uid"})


def _entries(live: Manifest) -> Iterator[tuple[str, Manifest]]:
    for entry in live["metadata"].get("managedFields") or ():
        if not entry.get("subresource"):
            yield entry.get("manager", ""), entry.get("fieldsV1") or {}


def _owned_by_others(live: Manifest, holder: str) -> Manifest:
    """The union of the field sets of all other field managers."""
    owned: Manifest = {}
    sent = field_manager(holder)
    for name, fields in _entries(live):
        if name != sent:
            owned = union(owned, fields)
    return owned


def fields_lost_on_release(live: Manifest, manager: str) -> tuple[str, ...]:
    """The fields that are removed or reset if this field manager releases its fields. Copyhold's metadata is left out."""
    mine = entry_of(live, manager) or {}
    others = set(paths(_owned_by_others(live, manager)))
    return tuple(sorted(path for path in paths(mine) if path not in others and not _is_mark_path(path)))


def _is_mark_path(path: str) -> bool:
    for place in (".metadata.labels.", ".metadata.annotations."):
        if path.startswith(place):
            return is_mark(path.removeprefix(place))
    return False


def held_by_others(body: Manifest, live: Manifest, manager: str) -> dict[str, str]:
    """The conflicts of a payload: maps each path that other field managers own with another value to their names."""
    found: dict[str, str] = {}
    sent = field_manager(manager)
    for name, fields in _entries(live):
        if name == sent:
            continue
        for path in _clashes(body, live, fields, ""):
            found[path] = f"{found[path]}, {name}" if path in found else name
    return found


def _clashes(wanted: Any, live: Any, fields: Manifest, path: str) -> Iterator[str]:
    inner = {key: nested for key, nested in fields.items() if key != "."}
    if not inner:
        if "." not in fields and not same(wanted, live):
            yield path
        return
    for key, nested in inner.items():
        if key in _IDENTITY and path == ".metadata":
            continue
        mine, theirs = _part(wanted, key), _part(live, key)
        if mine is not None and theirs is not None:
            yield from _clashes(mine, theirs, nested, f"{path}{_field(key)}")


def _field(key: str) -> str:
    return step(key[2:]) if key.startswith("f:") else f"[{key[2:]}]"


def _part(value: Any, key: str) -> Any:
    """The part of a value that one key of a field set names, or None if it is absent."""
    if key.startswith("f:"):
        return value.get(key[2:]) if isinstance(value, dict) else None
    return next((item for item in value if is_item(item, key)), None) if isinstance(value, list) else None


# Simulating an apply.


def simulate_apply(live: Manifest, body: Manifest, manager: str) -> Manifest:
    """The object after this field manager has applied the payload, as far as managedFields determine that."""
    mine, others = entry_of(live, manager) or {}, _owned_by_others(live, manager)
    kept = _without(live, mine, body, others)
    result: Manifest = _merge(kept, {**body, "apiVersion": live["apiVersion"]}, union(mine, others) or None)
    return result


def replacement_patch(live: Manifest, result: Manifest) -> list[Manifest]:
    """The JSON patch that gives a live object the content, the labels, the annotations and the owners of `result`."""
    places: list[tuple[str, ...]] = [(name,) for name in sorted((live.keys() | result.keys()) - {"metadata", "status"})]
    places += [("metadata", name) for name in ("labels", "annotations", "ownerReferences")]
    operations = []
    for place in places:
        value = at(result, place)
        if value != at(live, place):
            operations.append({"path": pointer(place)} | ({"op": "remove"} if value is None else {"op": "add", "value": value}))
    return operations


def _merge(live: Any, wanted: Any, owned: Manifest | None) -> Any:
    """Merge a payload into a live value. `owned` is None if no field manager owns it, and empty if it is owned as one value."""
    if same(wanted, live):
        return live
    if isinstance(live, dict) and isinstance(wanted, dict):
        if owned == {} and live:
            return wanted
        fields = owned or {}
        both = {key: _merge(live[key], value, fields.get(f"f:{key}")) for key, value in wanted.items() if key in live}
        return {**live, **wanted, **both}
    if isinstance(live, list) and isinstance(wanted, list):
        return _merge_lists(live, wanted, owned or {})
    return wanted


def _merge_lists(live: list[Any], wanted: list[Any], owned: Manifest) -> list[Any]:
    keys = [key for key in owned if key[:2] in ("k:", "v:")]
    if not keys:
        return wanted
    if keys[0].startswith("v:"):
        return [*live, *(item for item in wanted if item not in live)]
    names = tuple(decode_json(keys[0][2:]))
    fresh = list(wanted)
    kept = []
    for item in live:
        identity = "k:" + encode_json({name: item.get(name) for name in names}).decode()
        new = part_of(fresh, identity)
        nested = next((owned[key] for key in keys if is_item(item, key)), None)
        kept.append(item if new is None else _merge(item, new, nested))
        fresh = [other for other in fresh if other is not new]
    return [*kept, *fresh]


def _without(live: Any, mine: Manifest, wanted: Any, others: Manifest) -> Any:
    """Remove the fields that this field manager owned alone and no longer applies."""
    for key, nested in mine.items():
        live_part = None if key == "." else _part(live, key)
        if live_part is None:
            continue
        still_applied = part_of(wanted, key)
        if still_applied is None and not _is_kept(others, key):
            live = _cut(live, key)
        elif nested.keys() - {"."}:
            live = _put(live, key, _without(live_part, nested, still_applied, others.get(key, {})))
    return live


def _is_kept(others: Manifest, key: str) -> bool:
    """Whether other field managers keep a part. A field of theirs keeps its map, but not its list entry."""
    return key in others and (key.startswith("f:") or "." in others[key] or not others[key])


def _cut(value: Any, key: str) -> Any:
    if key.startswith("f:"):
        return {name: item for name, item in value.items() if name != key[2:]}
    return [item for item in value if not is_item(item, key)]


def _put(value: Any, key: str, part: Any) -> Any:
    if key.startswith("f:"):
        return {**value, key[2:]: part}
    return [part if is_item(item, key) else item for item in value]


def same(wanted: Any, live: Any) -> bool:
    """Whether the live value contains the wanted one. It may have more fields, because the server fills in defaults."""
    if isinstance(wanted, dict) and isinstance(live, dict):
        return all(key in live and same(value, live[key]) for key, value in wanted.items())
    if isinstance(wanted, list) and isinstance(live, list):
        return len(wanted) == len(live) and all(map(same, wanted, live, strict=True))
    return bool(wanted == live)
