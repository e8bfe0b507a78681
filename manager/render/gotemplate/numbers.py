"""Parses Go's number and character literals into the types that can represent them."""

import re
from typing import Final

from copyhold.manager.render.gotemplate.lexer import TokenKind
from copyhold.manager.render.gotemplate.nodes import Number
from copyhold.manager.render.gotemplate.quote import BadLiteral, quote, unquote_char
from copyhold.policy.kube.goscalars import float64

INT64: Final = range(-(1 << 63), 1 << 63)
UINT64: Final = 1 << 64

# An underscore must be between digits, or directly after a base prefix.
_INTEGERS: Final = tuple(
    (re.compile(pattern), base)
    for pattern, base in (
        (r"0[xX]((?:_?[0-9a-fA-F])+)", 16),
        (r"0[oO]((?:_?[0-7])+)", 8),
        (r"0[bB]((?:_?[01])+)", 2),
        (r"(0(?:_?[0-7])*)", 8),
        (r"([1-9](?:_?[0-9])*)", 10),
    )
)


def number(at: int, text: str, kind: TokenKind) -> Number:
    """Parse a number or character literal. Raises BadLiteral."""
    if kind is TokenKind.CHAR_CONSTANT:
        code, _, end = unquote_char(text, 1, "'")
        if text[end:] != "'":
            raise BadLiteral(f"malformed character constant: {text}")
        return Number(at, text, code, float(code))
    if kind is TokenKind.COMPLEX or (text.endswith("i") and float64(text[:-1]) is not None):
        raise BadLiteral(f"complex numbers are not supported: {text}")
    whole = _integer(text)
    if whole is not None:
        return Number(at, text, whole if whole in INT64 else None, float(whole))
    real = float64(text)
    if real is None:
        raise BadLiteral(f"illegal number syntax: {quote(text)}")
    if not set(text) & set(".eEpP"):
        raise BadLiteral(f"integer overflow: {quote(text)}")
    return Number(at, text, int(real) if real.is_integer() and int(real) in INT64 else None, real)


def _integer(text: str) -> int | None:
    sign, digits = (text[:1], text[1:]) if text[:1] in ("+", "-") else ("", text)
    for pattern, base in _INTEGERS:
        found = pattern.fullmatch(digits)
        if found:
            plain = found[1].replace("_", "").lstrip("0") or "0"
            if len(plain) > 64:  # more than 64 digits overflow in any base
                return None
            value = int(plain, base)
            value = -value if sign == "-" else value
            return value if value in INT64 or (not sign and value < UINT64) else None
    return None


__all__ = ["float64", "number"]
