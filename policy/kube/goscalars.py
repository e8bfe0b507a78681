"""Recognizes numbers and booleans as Go's strconv does (https://pkg.go.dev/strconv)."""

import math
import re
from typing import Final

_FLOAT: Final = re.compile(r"[+-]?(?:[0-9_]+(?:\.[0-9_]*)?|\.[0-9_]+)(?:[eE][+-]?[0-9_]+)?")
_HEX_FLOAT: Final = re.compile(r"[+-]?0[xX](?:[0-9a-fA-F_]+(?:\.[0-9a-fA-F_]*)?|\.[0-9a-fA-F_]+)[pP][+-]?[0-9_]+")
# An underscore must be between two digits. A base prefix counts as a digit.
_APART: Final = re.compile(r"(?<![0-9])_|_(?![0-9])")
_HEX_APART: Final = re.compile(r"(?<![0-9a-fA-FxX])_|_(?![0-9a-fA-F])")
_NAMED: Final = re.compile(r"[+-]?(?:inf|infinity)|nan", re.IGNORECASE | re.ASCII)

_BOOLEANS: Final = frozenset({"1", "t", "T", "TRUE", "true", "True", "0", "f", "F", "FALSE", "false", "False"})


def float64(text: str) -> float | None:
    """Parse a decimal or hexadecimal float. None if the text is invalid or the number is too large."""
    plain = text.replace("_", "")
    if _FLOAT.fullmatch(text) and not _APART.search(text):
        value = float(plain)
    elif _HEX_FLOAT.fullmatch(text) and not _HEX_APART.search(text):
        try:
            value = float.fromhex(plain)
        except OverflowError:
            return None
    else:
        return None
    return value if math.isfinite(value) else None


def is_float(text: str) -> bool:
    """Whether `strconv.ParseFloat` accepts the text. It accepts Infinity and NaN, but no number that is too large."""
    return float64(text) is not None or _NAMED.fullmatch(text) is not None


def is_bool(text: str) -> bool:
    """Whether `strconv.ParseBool` accepts the text."""
    return text in _BOOLEANS
