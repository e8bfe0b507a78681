"""Reads a key of a Secret or a ConfigMap. Secret data is decoded only here, and no message includes it."""

import base64

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason

ENCODED = "Secret"
"""The kind whose values are base64."""


def content(kind: str, found: Manifest, key: str) -> bytes:
    """The bytes under a key of an object of this kind. Raises Blocked(SourceMissing), which names the key."""
    data = found.get("data") or {}
    if key not in data:
        raise Blocked(Reason.SOURCE_MISSING, f"there is no key {key}: add it")
    value: str = data[key]
    if kind != ENCODED:
        return value.encode()
    try:
        return base64.b64decode(value, validate=True)
    except ValueError:
        raise Blocked(Reason.SOURCE_MISSING, f"key {key} is not valid base64: correct it") from None


def text(kind: str, found: Manifest, key: str) -> str:
    """The value of a key as text. Raises Blocked(SourceMissing) if it is missing or is not UTF-8."""
    try:
        return content(kind, found, key).decode()
    except UnicodeDecodeError:
        raise Blocked(Reason.SOURCE_MISSING, f"key {key} is not UTF-8 text: correct it") from None
