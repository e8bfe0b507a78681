"""Base64 as in cel-go's `ext.Encoders`. Decoding accepts missing padding, but no characters outside the alphabet."""

import binascii
import re

from copyhold.policy.cel.budget import Budget
from copyhold.policy.cel.error import CelError
from copyhold.policy.cel.library import Function, Library, globally
from copyhold.policy.cel.types import BYTES, STRING

_ALPHABET = re.compile(r"[A-Za-z0-9+/]*(={0,2})")


def decode(budget: Budget, text: str) -> bytes:
    """Decode base64, ignoring line breaks. Raises CelError for invalid input."""
    budget.grow(len(text))
    joined = text.replace("\n", "").replace("\r", "")
    found = _ALPHABET.fullmatch(joined)
    rest = len(joined) % 4
    if found is None or (rest != 0 if found[1] else rest == 1):
        raise CelError("the text is not a valid base64 string")
    return binascii.a2b_base64(joined + "=" * (-rest % 4))


def encode(budget: Budget, value: bytes) -> str:
    """Base64 of the bytes, with padding."""
    budget.grow(len(value) // 3 * 4 + 4)
    return binascii.b2a_base64(value, newline=False).decode()


LIBRARY = Library(
    "encoders",
    functions=(
        Function("base64.decode", globally((STRING,), BYTES, decode, budget=True)),
        Function("base64.encode", globally((BYTES,), STRING, encode, budget=True)),
    ),
)
