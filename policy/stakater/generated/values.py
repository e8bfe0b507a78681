"""Compares, reads and replaces the values of a manifest by their paths."""

from base64 import b64decode, b64encode
from collections.abc import Iterator, Mapping
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.policy.ssa.masking import is_secret

Path = tuple[str | int, ...]
"""Keys of maps and entries of lists. An entry is addressed by its `name` if it can be, because other clients add entries."""


def decoded(manifest: Manifest) -> Manifest:
    """The manifest in the form to which paths refer: a Secret has all its values as text in `data`."""
    if not is_secret(manifest):
        return manifest
    data = {key: _decode(value) for key, value in (manifest.get("data") or {}).items()}
    others = {name: value for name, value in manifest.items() if name != "stringData"}
    return others | {"data": data | (manifest.get("stringData") or {})}


def encode(text: str) -> str:
    """The base64 of a text from `decoded`, which may stand for any bytes."""
    return b64encode(text.encode(errors="surrogateescape")).decode()


def _decode(value: Any) -> Any:
    return b64decode(value).decode(errors="surrogateescape") if isinstance(value, str) else value


def differences(first: Any, second: Any, path: Path = ()) -> Iterator[Path]:
    """The paths at which two values differ. A map or list with other keys or another order differs as a whole."""
    if first == second:
        return
    first_children = _children(first)
    second_children = _children(second)
    if not first_children or list(first_children) != list(second_children):
        yield path
        return
    for step, child in first_children.items():
        yield from differences(child, second_children[step], (*path, step))


def values_at(manifest: Manifest, paths: list[Path]) -> dict[Path, Any]:
    """The values at those of the paths that exist."""
    return dict(_collect(decoded(manifest), _tree(dict.fromkeys(paths)), ())) if paths else {}


def with_values(manifest: Manifest, values: Mapping[Path, Any]) -> Manifest:
    """A copy of the manifest with other values at those of the paths that exist."""
    if not values:
        return manifest
    changed: Manifest = _replace(decoded(manifest), _tree(values))
    return _encoded(changed, manifest) if is_secret(manifest) else changed


def _encoded(secret: Manifest, original: Manifest) -> Manifest:
    """The inverse of `decoded`. A value stays in `stringData` unless it is binary."""
    plain = original.get("stringData") or {}
    maps: Manifest = {name: original[name] and {} for name in ("data", "stringData") if name in original}
    data = {}
    for key, value in secret["data"].items():
        if key in plain and not _is_binary(value):
            maps["stringData"][key] = value
        else:
            data[key] = encode(value) if isinstance(value, str) else value
    others = {name: value for name, value in secret.items() if name != "data"}
    return others | maps | ({"data": data} if data else {})


def _is_binary(value: Any) -> bool:
    return isinstance(value, str) and value.encode(errors="ignore").decode() != value


_Tree = dict[str | int | None, Any]
"""Paths with a common prefix share a node, so that one walk serves them all. The key None ends a path."""


def _tree(values: Mapping[Path, Any]) -> _Tree:
    root: _Tree = {}
    for path, value in values.items():
        node = root
        for step in path:
            node = node.setdefault(step, {})
        node[None] = value
    return root


def _collect(value: Any, node: _Tree, path: Path) -> Iterator[tuple[Path, Any]]:
    if None in node:
        yield path, value
    for step, child in _children(value).items():
        if step in node:
            yield from _collect(child, node[step], (*path, step))


def _replace(value: Any, node: _Tree) -> Any:
    if None in node:
        return node[None]
    children = {step: _replace(child, node[step]) if step in node else child for step, child in _children(value).items()}
    if isinstance(value, list):
        return list(children.values())
    return children if isinstance(value, dict) else value


def _children(value: Any) -> Mapping[Any, Any]:
    if isinstance(value, dict):
        return value
    if not isinstance(value, list):
        return {}
    named = {entry["name"]: entry for entry in value if isinstance(entry, dict) and isinstance(entry.get("name"), str)}
    return named if len(named) == len(value) else dict(enumerate(value))
