"""Reads and writes objects of any depth that the API server stores.

The server stores 10,000 levels, in a custom resource and in the managedFields of every object. orjson reads 1,024 levels
and writes 254, and Python recurses about 1,000 times. One user's object must not stop a watch, or the end of a permit.
"""

import json
from collections.abc import Callable
from typing import Any

import orjson

KEPT_LEVELS = 240


class DeepValue:
    """A map or list below `KEPT_LEVELS`, as JSON text. `encode_json` writes it back unchanged, and `orjson.dumps` refuses it."""

    __slots__ = ("text",)

    def __init__(self, value: Any) -> None:
        self.text = json.dumps(value, separators=(",", ":"), sort_keys=True)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, DeepValue) and self.text == other.text

    def __hash__(self) -> int:
        return hash(self.text)

    def __repr__(self) -> str:
        return "<nested too deeply>"


def decode_json(data: bytes | str) -> Any:
    """The value of a JSON text. Raises ValueError. Pass each object in it to `limit_depth`."""
    try:
        return orjson.loads(data)
    except orjson.JSONDecodeError:
        try:
            return json.loads(data, parse_int=orjson.loads)  # as there, a number beyond 64 bits is a float
        except RecursionError:
            raise ValueError("the JSON text is nested too deeply") from None


def is_too_deep(value: Any) -> bool:
    """Whether orjson cannot write a decoded value. Copyhold must not store such a value, because it could not use it later."""
    try:
        orjson.dumps(value)
    except orjson.JSONEncodeError:
        return True
    return False


def limit_depth(manifest: dict[str, Any]) -> dict[str, Any]:
    """If the object is too deep, replace its deepest parts with `DeepValue`. This modifies and returns `manifest`.

    Its managedFields end at that level instead, because a set of fields consists of maps only.
    """
    if is_too_deep(manifest):
        _replace_below(manifest.get("metadata"), KEPT_LEVELS - 2, lambda _: {})
        _replace_below(manifest, KEPT_LEVELS, DeepValue)
    return manifest


def encode_json(value: Any, *, sort_keys: bool = False) -> bytes:
    """Like `orjson.dumps`, for a value that may contain parts of a live object."""
    try:
        return orjson.dumps(value, option=orjson.OPT_SORT_KEYS if sort_keys else None)
    except orjson.JSONEncodeError as error:
        if not is_depth_error(error):
            raise
    # orjson.Fragment is no alternative: in orjson 3.13, it overflows the output buffer at this depth.
    return json.dumps(value, default=expanded, separators=(",", ":"), sort_keys=sort_keys).encode()


def expanded(value: object) -> Any:
    """The `default` of `json.dumps`, for a value that may contain parts of a live object."""
    if not isinstance(value, DeepValue):
        raise TypeError(f"{type(value).__name__} is not a JSON value")
    return json.loads(value.text)


def is_depth_error(error: orjson.JSONEncodeError) -> bool:
    """Whether orjson has refused a value for its depth. It has one class for all errors."""
    return "Recursion" in str(error) or DeepValue.__name__ in str(error)


def _replace_below(value: Any, levels: int, replacement: Callable[[Any], Any]) -> None:
    for key, child in value.items() if isinstance(value, dict) else enumerate(value or ()):
        if isinstance(child, dict | list):
            if levels > 1:
                _replace_below(child, levels - 1, replacement)
            else:
                value[key] = replacement(child)
