"""Checks that the fields that the scale subresource of a custom resource uses are valid replica counts."""

from collections.abc import Mapping
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.meta.causes import invalid, printed
from copyhold.manager.apimachinery.meta.status import Cause

MOST = 2**31 - 1


def scaled(obj: Manifest, paths: Mapping[str, Any] | None, subresource: str = "") -> list[Cause]:
    """Validate the fields at the paths of the scale subresource. A status update skips `specReplicasPath`."""
    if not paths:
        return []
    counted = ["statusReplicasPath"] if subresource == "status" else ["specReplicasPath", "statusReplicasPath"]
    causes = [cause for each in counted for cause in _replicas(obj, paths[each])]
    selector = paths.get("labelSelectorPath")
    if selector:
        _, why = _at(obj, selector, str, "string")
        causes += [invalid(selector, "", why)] if why else []
    return causes


def _replicas(obj: Manifest, path: str) -> list[Cause]:
    value, why = _at(obj, path, int, "int64")
    number = value or 0
    if why:
        return [invalid(path, 0, why)]
    if number < 0:
        return [invalid(path, number, "should be a non-negative integer")]
    if number > MOST:
        return [invalid(path, number, f"should be less than or equal to {MOST}")]
    return []


def _at(obj: Manifest, path: str, wanted: type, name: str) -> tuple[Any, str]:
    """Return the value at a path, and an error message if it has the wrong type."""
    fields = path.removeprefix(".").split(".")
    value: Any = obj
    for each in fields:
        if not isinstance(value, dict):
            return None, _accessor(fields, value, "map[string]interface{}")
        if each not in value:
            return None, ""
        value = value[each]
    if isinstance(value, wanted) and not isinstance(value, bool):
        return value, ""
    return None, _accessor(fields, value, name)


_GO_TYPES = {
    "bool": "bool",
    "str": "string",
    "int": "int64",
    "float": "float64",
    "list": "[]interface {}",
    "dict": "map[string]interface {}",
}


def _accessor(fields: list[str], value: Any, wanted: str) -> str:
    kind = _GO_TYPES.get(type(value).__name__, "<nil>")
    return f".{'.'.join(fields)} accessor error: {printed(value)} is of the type {kind}, expected {wanted}"
