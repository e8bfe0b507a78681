"""Compares an object with a partial expectation, and produces a diff that hides Secret values.

A map matches if it has at least the expected keys, with matching values. A list must have the same length and matches entry by
entry. An expected null matches an absent field. Any other value must be equal and of the same type.
"""

import base64
import difflib
import hashlib
from collections.abc import Iterator
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.manager.common.yaml_writer import compact_yaml
from copyhold.policy.ssa.fields import at, steps
from copyhold.policy.ssa.ownership import paths

ABSENT = None
"""The value that represents an absent field."""


def difference(expected: Manifest, found: Manifest | None) -> str:
    """A unified diff of the fields that were expected; empty when all match. Values of Secrets are shown as hashes."""
    expected = as_stored(expected)
    if found is not None and matches(expected, found):
        return ""
    wanted = _lines(hidden(expected))
    seen = _lines(hidden(project(expected, found))) if found is not None else ["# the object does not exist"]
    return unified_diff(wanted, seen)


def unified_diff(expected: list[str], found: list[str]) -> str:
    """A diff of lines, with `-` for expected lines and `+` for actual lines."""
    return "\n".join(difflib.unified_diff(expected, found, "expected", "found", lineterm="", n=50))


def matches(expected: Any, found: Any) -> bool:
    """Whether `found` contains everything in `expected`."""
    if isinstance(expected, dict):
        return isinstance(found, dict) and all(matches(value, found.get(key)) for key, value in expected.items())
    if isinstance(expected, list):
        same_length = isinstance(found, list) and len(expected) == len(found)
        return same_length and all(matches(one, other) for one, other in zip(expected, found, strict=True))
    if isinstance(expected, bool) or isinstance(found, bool):  # in Python, True == 1
        return expected is found
    return bool(expected == found)


def project(expected: Any, found: Any) -> Any:
    """The fields of `found` that `expected` mentions, in the order of `expected`."""
    if isinstance(expected, dict) and isinstance(found, dict):
        asked = (key for key, value in expected.items() if key in found or value is None)
        return {key: project(expected[key], found.get(key)) for key in asked}
    if isinstance(expected, list) and isinstance(found, list) and len(expected) == len(found):
        return [project(one, other) for one, other in zip(expected, found, strict=True)]
    return found


# Secrets.


def secret(manifest: Manifest) -> bool:
    """Whether the object is a Secret."""
    return manifest.get("kind") == "Secret" and manifest.get("apiVersion") == "v1"


def as_stored(manifest: Manifest) -> Manifest:
    """Convert the `stringData` of a Secret to `data`, as the API server does."""
    if not secret(manifest) or not isinstance(manifest.get("stringData"), dict):
        return manifest
    encoded = {key: _encode(value) for key, value in manifest["stringData"].items()}
    rest = {key: value for key, value in manifest.items() if key != "stringData"}
    return rest | {"data": {**(manifest.get("data") or {}), **encoded}}


def _encode(value: Any) -> str | None:
    return base64.b64encode(str(value).encode()).decode() if value is not None else None


def hidden(manifest: Manifest) -> Manifest:
    """Replace the values of a Secret with hashes. That includes its annotations, because some tools copy the data there."""
    if not secret(manifest):
        return manifest
    shown = {key: _hashes(value) if key in ("data", "stringData") else value for key, value in manifest.items()}
    metadata = shown.get("metadata")
    if isinstance(metadata, dict) and isinstance(metadata.get("annotations"), dict):
        shown["metadata"] = {**metadata, "annotations": _hashes(metadata["annotations"])}
    return shown


def _hashes(values: Any) -> Any:
    return {key: fingerprint(value) for key, value in values.items()} if isinstance(values, dict) else fingerprint(values)


def fingerprint(value: Any) -> str | None:
    """`sha256:` and the start of the hash, which is enough to compare two values. None stays None."""
    return None if value is None else f"sha256:{hashlib.sha256(str(value).encode()).hexdigest()[:16]}"


# Single fields.


def field(manifest: Any, path: str) -> Any:
    """The value at a path such as `data.key`, `spec.ports[0].port` or `metadata.annotations[a.b/c]`; None when it is absent."""
    return at(manifest, steps(path))


def format_value(manifest: Manifest, path: str) -> str:
    """The value at a path as text. For a Secret, it is the hash of the value."""
    value = field(manifest, path)
    return str(fingerprint(value) if secret(manifest) else value)


def managers(manifest: Manifest) -> dict[str, tuple[str, ...]]:
    """The sorted field managers of each field, such as `data.a`. Both applies and updates count."""
    owners: dict[str, set[str]] = {}
    for manager, path in _owned_paths(manifest):
        owners.setdefault(path, set()).add(manager)
    return {path: tuple(sorted(names)) for path, names in owners.items()}


def _owned_paths(manifest: Manifest) -> Iterator[tuple[str, str]]:
    for entry in manifest["metadata"].get("managedFields") or ():
        for path in paths(entry.get("fieldsV1") or {}):
            yield entry.get("manager", ""), path.removeprefix(".")


def _lines(manifest: Any) -> list[str]:
    return compact_yaml(manifest).splitlines()
