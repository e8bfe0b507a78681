"""Applies JSON patches (RFC 6902, as evanphx/json-patch does) and JSON merge patches (RFC 7386) without modifying the input."""

import re
from collections.abc import Callable
from copy import deepcopy
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.crd.correlation import same
from copyhold.manager.apimachinery.meta import causes
from copyhold.manager.apimachinery.meta.status import ObjectName, StatusError, bad_request, invalid, too_large
from copyhold.manager.embedded.patch.strategic import strategic_merge_patch

__all__ = ["json_patch", "merge_patch", "strategic_merge_patch", "undecodable"]

MOST_OPERATIONS = 10_000
REJECTED = "the server rejected our request due to an error in our request"

_STRINGS = ("op", "path", "from")


class _Inapplicable(Exception):
    """The operation cannot be applied. The response does not include the reason."""


def json_patch(obj: Manifest, operations: Any) -> Any:
    """Apply a list of operations.

    Raises StatusError: 400 for a malformed list, 413 for too many operations, and 422 for an operation that cannot be applied.
    """
    _check(operations)
    if len(operations) > MOST_OPERATIONS:
        most = f"The allowed maximum operations in a JSON patch is {MOST_OPERATIONS}, got {len(operations)}"
        raise too_large(f"Request entity too large: {most}")
    document = _Document(deepcopy(obj))
    try:
        for operation in operations:
            _apply(document, operation)
    except _Inapplicable as error:
        raise StatusError(422, "Invalid", REJECTED) from error
    return document.value


def merge_patch(obj: Manifest, patch: Any) -> Manifest:
    """Apply a merge patch. Null removes a field, objects are merged, and other values replace. Raises StatusError 400."""
    if not isinstance(patch, dict):
        raise _unmarshal_error(patch, "Go value of type map[string]interface {}")
    return _merge(obj, patch)


def undecodable(patched: str, why: str) -> StatusError:
    """Build the 422 error for a patch whose result is not a valid object. `patched` is the JSON of the result."""
    return invalid(ObjectName("", ""), [causes.invalid("patch", patched, why)])


def _check(operations: Any) -> None:
    """Raise 400 with Go's decoding error unless the value is a list of operations."""
    if not isinstance(operations, list):
        raise _unmarshal_error(operations, "Go value of type []handlers.jsonPatchOp")
    for operation in operations:
        if not isinstance(operation, dict):
            raise _unmarshal_error(operation, "Go value of type handlers.jsonPatchOp")
        for name in _STRINGS:
            value = operation.get(name)
            if value is not None and not isinstance(value, str):
                raise _unmarshal_error(value, f"Go struct field jsonPatchOp.{name} of type string")


_JSON_TYPES = {"dict": "object", "list": "array", "str": "string", "bool": "bool", "int": "number", "float": "number"}


def _unmarshal_error(value: Any, into: str) -> StatusError:
    kind = _JSON_TYPES.get(type(value).__name__, "null")
    return bad_request(f"error decoding patch: json: cannot unmarshal {kind} into {into}")


def _merge(obj: Any, patch: dict[str, Any]) -> dict[str, Any]:
    result = dict(obj) if isinstance(obj, dict) else {}
    for name, value in patch.items():
        if value is None:
            result.pop(name, None)
        elif isinstance(value, dict):
            result[name] = _merge(result.get(name), value)
        else:
            # Like the real server's library, also remove null fields from objects inside lists.
            result[name] = _without_nulls(value) if not isinstance(result.get(name), dict) else deepcopy(value)
    return result


def _without_nulls(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: _without_nulls(below) for name, below in value.items() if below is not None}
    return [_without_nulls(below) for below in value] if isinstance(value, list) else value


class _Document:
    """The value that the operations modify in place."""

    __slots__ = ("value",)

    def __init__(self, value: Any) -> None:
        self.value = value

    def holder(self, path: str) -> tuple[Any, str]:
        """Return the parent object or list of a JSON pointer, and the key or index in it."""
        steps = [_unescape(step) for step in path.split("/")[1:]]
        if not steps:
            raise _Inapplicable
        holder = self.value
        for step in steps[:-1]:
            holder = _get(holder, step)
            if not isinstance(holder, dict | list):
                raise _Inapplicable
        return holder, steps[-1]


def _unescape(step: str) -> str:
    return step.replace("~1", "/").replace("~0", "~")


def _index(step: str, size: int) -> int:
    """Parse an index that must be less than `size`. A negative index counts from the end."""
    if not re.fullmatch(r"[+-]?[0-9]+", step):
        raise _Inapplicable
    place = int(step)
    if not -size <= place < size:
        raise _Inapplicable
    return place + size if place < 0 else place


def _get(holder: Any, step: str) -> Any:
    """Return a field or an item. A missing field is null, but a missing item is an error."""
    return holder[_index(step, len(holder))] if isinstance(holder, list) else holder.get(step)


def _put(holder: Any, step: str, value: Any) -> None:
    if isinstance(holder, dict):
        holder[step] = value
    elif step == "-":
        holder.append(value)
    else:
        holder.insert(_index(step, len(holder) + 1), value)


def _drop(holder: Any, step: str) -> None:
    if isinstance(holder, list):
        del holder[_index(step, len(holder))]
    elif step in holder:
        del holder[step]
    else:
        raise _Inapplicable


def _apply(document: _Document, operation: dict[str, Any]) -> None:
    action = _ACTIONS.get(operation.get("op") or "")
    if action is None:
        raise _Inapplicable
    action(document, operation)


def _path(operation: dict[str, Any], name: str = "path") -> str:
    path = operation.get(name)
    if path is None:
        raise _Inapplicable
    return str(path)


def _add(document: _Document, operation: dict[str, Any]) -> None:
    _put(*document.holder(_path(operation)), deepcopy(operation.get("value")))


def _remove(document: _Document, operation: dict[str, Any]) -> None:
    _drop(*document.holder(_path(operation)))


def _replace(document: _Document, operation: dict[str, Any]) -> None:
    path, value = _path(operation), deepcopy(operation.get("value"))
    if path == "":
        if not isinstance(value, dict | list):
            raise _Inapplicable
        document.value = value
        return
    holder, step = document.holder(path)
    if isinstance(holder, list):
        holder[_index(step, len(holder))] = value
    else:
        holder[step] = value  # even if the field is missing, as in the real server's library


def _move(document: _Document, operation: dict[str, Any]) -> None:
    holder, step = document.holder(_path(operation, "from"))
    value = _get(holder, step)
    _drop(holder, step)
    _put(*document.holder(_path(operation)), value)


def _copy(document: _Document, operation: dict[str, Any]) -> None:
    value = deepcopy(_get(*document.holder(_path(operation, "from"))))
    _put(*document.holder(_path(operation)), value)


def _test(document: _Document, operation: dict[str, Any]) -> None:
    path = _path(operation)
    found = document.value if path == "" else _get(*document.holder(path))
    if not same(found, operation.get("value")):
        raise _Inapplicable


type _Action = Callable[[_Document, dict[str, Any]], None]

_ACTIONS: dict[str, _Action] = {
    "add": _add,
    "remove": _remove,
    "replace": _replace,
    "move": _move,
    "copy": _copy,
    "test": _test,
}
