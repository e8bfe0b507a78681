"""Decodes base64 as Go does: the standard alphabet with padding, ignoring only line breaks."""

import base64

WRONG = "illegal base64 data"
"""The start of Go's error message."""

_LETTERS = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
_PAD = ord("=")
_NEWLINES = b"\r\n"


class NotBase64(ValueError):
    """Invalid base64, with Go's error message."""


def canonical(text: str) -> str:
    """Return the canonical encoding, without line breaks. Raises NotBase64."""
    data = text.encode("utf-8", "replace")
    decoded = decode(data)
    if decoded is None:
        raise NotBase64(fault(data))
    return base64.b64encode(decoded).decode()


def decode(data: bytes) -> bytes | None:
    """Return the decoded bytes, or None for invalid input. Python's own validation allows excess padding."""
    bare = data.translate(None, _NEWLINES)
    others = bare.removesuffix(b"=").removesuffix(b"=").translate(None, _LETTERS)
    return None if others or len(bare) % 4 else base64.b64decode(bare)


def fault(data: bytes) -> str:
    """Return Go's message for invalid input."""
    return f"{WRONG} at input byte {_error_offset(data)}"


def _error_offset(data: bytes) -> int:
    """Return the offset at which Go's decoder fails."""
    at = next((at for at, byte in enumerate(data) if byte not in _LETTERS and byte not in _NEWLINES), len(data))
    place = sum(byte not in _NEWLINES for byte in data[:at]) % 4  # the position in a group of four characters
    if at == len(data):
        return at - place
    if data[at] != _PAD or place < 2:
        return at
    after = _skip_newlines(data, at + 1)
    if place == 2:
        if after == len(data):
            return after
        if data[after] != _PAD:
            return after - 1
        after = _skip_newlines(data, after + 1)
    return after


def _skip_newlines(data: bytes, at: int) -> int:
    while at < len(data) and data[at] in _NEWLINES:
        at += 1
    return at
