"""The Base64 and Base32 functions. As in sprig, invalid input decodes to the text of Go's error."""

import base64
from typing import Final

from copyhold.manager.render.gotemplate.bounds import ExecutionBudget
from copyhold.manager.render.gotemplate.function import Functions
from copyhold.manager.render.gotemplate.sprig.table import STRING, growing, plain
from copyhold.manager.render.gotemplate.value import encoded, string
from copyhold.policy.kube import go_base64

_LETTERS32: Final = frozenset(b"ABCDEFGHIJKLMNOPQRSTUVWXYZ234567")
_PAD: Final = ord("=")
_NEWLINES: Final = b"\r\n"


def encode64(budget: ExecutionBudget, text: str) -> str:
    """Base64 of the bytes."""
    data = encoded(text)
    budget.take(len(data) * 4 // 3 + 4)
    return base64.b64encode(data).decode()


def decode64(text: str) -> str:
    """Decode a Base64 string. Return the text of Go's error for invalid input."""
    data = encoded(text)
    decoded = go_base64.decode(data)
    return go_base64.fault(data) if decoded is None else string(decoded)


def encode32(budget: ExecutionBudget, text: str) -> str:
    """Base32 of the bytes."""
    data = encoded(text)
    budget.take(len(data) * 8 // 5 + 8)
    return base64.b32encode(data).decode()


def decode32(text: str) -> str:
    """Decode a Base32 string, ignoring newlines. Return the text of Go's error for invalid input."""
    data = encoded(text).translate(None, _NEWLINES)
    end = next((at for at, byte in enumerate(data) if byte not in _LETTERS32), len(data))
    wrong = _base32_error_offset(data, end)
    if wrong is not None:
        return f"illegal base32 data at input byte {wrong}"
    return string(base64.b32decode(data[:end] + b"=" * (-end % 8)))


def _base32_error_offset(data: bytes, end: int) -> int | None:
    """Return the offset at which Go's decoder fails, or None. `end` is the offset of the first byte outside the alphabet."""
    place, left = end % 8, len(data) - end - 1
    if left < 0:
        return end - place if place else None
    if data[end] != _PAD or place < 2 or left >= 8:
        return end
    if left + place < 7:
        return len(data)
    for step in range(7 - place):
        if step < left and data[end + 1 + step] != _PAD:
            return end + step
    return end if place in (3, 6) else None


FUNCTIONS: Functions = {
    function.name: function
    for function in (
        growing("b64enc", encode64, STRING),
        plain("b64dec", decode64, STRING),
        growing("b32enc", encode32, STRING),
        plain("b32dec", decode32, STRING),
    )
}
