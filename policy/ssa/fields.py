"""Looks up the value and the field managers of a field by its path.

Examples: `data.key`, `spec.ports[0].port`, `spec.ports[name=web].port`, `metadata.annotations[example.com/made-at]`. A leading
dot, quotes within brackets and kubectl's `metadata.annotations.example\\.com/made-at` are also accepted.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.policy.kube.deep_json import decode_json

_PART = re.compile(r"\[([\"'])(.+?)\1\]|\[([^\]]+)\]|((?:\\.|[^.\[\\])+)")
_ESCAPED = re.compile(r"\\(.)")

Path = tuple[str, ...]


def steps(path: str) -> Path:
    """Split a path into its parts. List indexes are strings like the other parts."""
    return tuple(quoted or bracketed or _ESCAPED.sub(r"\1", plain) for _, quoted, bracketed, plain in _PART.findall(path))


def step(key: str) -> str:
    """Format a key as a part of a path: `.key`, or `[example.com/key]`."""
    return f"[{key}]" if "." in key or "/" in key else f".{key}"


def at(value: Any, path: Sequence[str]) -> Any:
    """The value at a path, or None if it is absent."""
    for part in path:
        if isinstance(value, list):
            index = index_of(value, part)
            value = None if index is None else value[index]
        elif isinstance(value, Mapping):
            value = value.get(part)
        else:
            return None
    return value


def index_of(items: Sequence[Any], part: str) -> int | None:
    """The index of the list item that `part` names, by position or as in `name=web`. None if there is no such item."""
    if part.isdecimal():
        return int(part) if int(part) < len(items) else None
    name, sign, wanted = part.partition("=")
    found = (at for at, item in enumerate(items) if sign and isinstance(item, Mapping) and str(item.get(name)) == wanted)
    return next(found, None)


@dataclass(frozen=True, slots=True, order=True)
class Holder:
    """A field manager that owns a field or a part of it. `operation` is `Apply` or `Update`. `subresource` is usually empty."""

    manager: str
    operation: str
    subresource: str = ""


def holders(manifest: Manifest, path: Sequence[str]) -> list[Holder]:
    """The field managers that own a field, a field below it, or an atomic value that contains it. Sorted by name."""
    found = set()
    for entry in manifest["metadata"].get("managedFields") or ():
        if _owns(entry.get("fieldsV1") or {}, manifest, path):
            found.add(Holder(entry.get("manager", ""), entry.get("operation", ""), entry.get("subresource", "")))
    return sorted(found)


def _owns(fields: Manifest, value: Any, path: Sequence[str]) -> bool:
    if not path:
        return True
    if all(key == "." for key in fields):
        return bool(fields) or value is not None  # a leaf: everything below it is owned as one value
    inner = next((nested for key, nested in fields.items() if _refers_to(key, path[0], value)), None)
    return inner is not None and _owns(inner, at(value, path[:1]), path[1:])


def _refers_to(key: str, part: str, value: Any) -> bool:
    """Whether a key of a field set refers to this part of a value."""
    if key.startswith("f:"):
        return key[2:] == part
    item = at(value, (part,)) if isinstance(value, list) else None
    if item is None or key[:2] not in ("k:", "v:"):
        return False
    wanted = decode_json(key[2:])
    if key.startswith("v:"):
        return bool(item == wanted)
    return isinstance(item, dict) and all(item.get(name) == inner for name, inner in wanted.items())
