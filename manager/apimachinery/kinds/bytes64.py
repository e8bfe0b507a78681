"""Decodes base64 as Go does: the standard alphabet with padding, ignoring only line breaks."""

import base64
import binascii

WRONG = "illegal base64 data"
"""The start of Go's error message."""


class NotBase64(ValueError):
    """Invalid base64, with Go's error message."""


def canonical(text: str) -> str:
    """Return the canonical encoding, without line breaks. Raises NotBase64."""
    bare = text.replace("\r", "").replace("\n", "")
    try:
        return base64.b64encode(base64.b64decode(bare, validate=True)).decode()
    except (binascii.Error, ValueError):
        raise NotBase64(f"{WRONG} at input byte {_fault(text)}") from None


_ALPHABET = frozenset("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/")


def _fault(text: str) -> int:
    """Return the offset that Go reports: of an invalid character, of misplaced padding, or of an incomplete group."""
    place = 0
    for index, char in enumerate(text):
        if char in "\r\n":
            continue
        if char in _ALPHABET:
            place = (place + 1) % 4
        elif char != "=" or place < 2:
            return index
        else:
            return _padding_fault(text, index + 1, second=place == 2)
    return len(text) - place


def _padding_fault(text: str, index: int, *, second: bool) -> int:
    index = _past_line_ends(text, index)
    if not second or index == len(text):
        return index
    return _past_line_ends(text, index + 1) if text[index] == "=" else index - 1


def _past_line_ends(text: str, index: int) -> int:
    while index < len(text) and text[index] in "\r\n":
        index += 1
    return index
