"""Computes the payload for an ignored path after the first apply: the live values of the fields that Copyhold still owns.

A field that another client sets leaves Copyhold's managedFields entry and is no longer sent, so it keeps its value. Elements of a
merged list are matched by key, and those of an atomic list by position. A new element is written as rendered.
"""

from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.policy.kube.deep_json import decode_json
from copyhold.policy.ssa.ownership import extract_at
from copyhold.policy.ssa.paths import FieldPath

Step = str | int | None


def ignoring(manifest: Manifest, live: Manifest, fields: Manifest, path: FieldPath) -> Manifest:
    """The manifest with the live values at one path. `fields` is the field set of Copyhold's managedFields entry."""
    result: Manifest = _ignore_path(manifest, live, fields, path.steps, whole=False)
    return result


def _ignore_path(value: Any, live: Any, fields: Manifest | None, steps: tuple[Step, ...], *, whole: bool) -> Any:
    """Process one step of the path. `whole` is True inside an atomic value, where an omitted field would be removed."""
    whole = whole or (fields is not None and not any(key != "." for key in fields))  # a leaf: owned as one value
    step, rest = steps[0], steps[1:]
    if isinstance(step, str):
        return _in_map(value, live, fields, step, rest, whole=whole) if isinstance(value, dict) else value
    return _in_list(value, live, fields, steps, whole=whole) if isinstance(value, list) else value


def _in_map(value: Manifest, live: Any, fields: Manifest | None, key: str, rest: tuple[Step, ...], *, whole: bool) -> Manifest:
    there = live.get(key) if isinstance(live, dict) else None
    nested = (fields or {}).get(f"f:{key}")
    if rest:
        return value | {key: _ignore_path(value[key], there, nested, rest, whole=whole)} if key in value else value
    others = {name: inner for name, inner in value.items() if name != key}
    if there is None or (nested is None and not whole):
        return others
    return others | {key: there if whole else extract_at(there, nested or {})}


def _in_list(value: list[Any], live: Any, fields: Manifest | None, steps: tuple[Step, ...], *, whole: bool) -> list[Any]:
    step, rest = steps[0], steps[1:]
    # If Copyhold owns nothing in a list, another client has replaced the whole list, or the list is absent.
    whole = whole or not fields
    result = []
    for at, item in enumerate(value):
        found, nested = _element(item, at, live, fields or {}, whole=whole)
        if step not in (None, at) or found is None:
            result.append(item)
        elif rest:
            result.append(_ignore_path(item, found, nested, rest, whole=whole))
        elif whole or nested is not None:
            result.append(found if whole else extract_at(found, nested or {}))
    return result


def _element(item: Any, at: int, live: Any, fields: Manifest, *, whole: bool) -> tuple[Any, Manifest | None]:
    """The live element that corresponds to an element of the manifest, and Copyhold's field set for it."""
    if not isinstance(live, list):
        return None, None
    if whole:
        return (live[at] if at < len(live) else None), None
    for key, nested in fields.items():
        if key.startswith("k:") and isinstance(item, dict):
            wanted: Manifest = decode_json(key[2:])
            if all(item.get(name, part) == part for name, part in wanted.items()):
                return next((one for one in live if _has(one, wanted)), None), nested
    return None, None


def _has(one: Any, wanted: Manifest) -> bool:
    return isinstance(one, dict) and all(one.get(name) == part for name, part in wanted.items())
