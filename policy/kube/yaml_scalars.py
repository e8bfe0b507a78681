"""Parses unquoted YAML scalars as kubectl does."""

import math
import re
from typing import Any

from copyhold.policy.kube.goscalars import float64

_WORDS: dict[str, bool | None] = {
    **dict.fromkeys(("y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"), True),
    **dict.fromkeys(("n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"), False),
    **dict.fromkeys(("", "~", "null", "Null", "NULL"), None),
}
_INTEGER = re.compile(r"[-+]?(?:0[xX][0-9a-fA-F]+|0[bB][01]+|0[oO]?[0-7]+|[1-9][0-9]*|0)")
_FLOAT = re.compile(r"[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?")
_ENDLESS = re.compile(r"[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN)")


def scalar(text: str) -> Any:
    """The value of an unquoted scalar: bool, None, int, float or the string itself."""
    if text in _WORDS:
        return _WORDS[text]
    if text[0] not in "0123456789+-.":
        return text
    digits = text.replace("_", "") if text[0] != "." else text
    if _INTEGER.fullmatch(digits) and len(digits.lstrip("+-0")) < 1000:  # Python refuses to convert thousands of digits
        number = _integer(digits)
        if -(1 << 63) <= number < 1 << 64:
            return number
    # A number that is too large stays a string, such as the commit hash `1234e567`.
    real = float64(text if text[0] == "." else digits)
    if real is not None and (text[0] == "." or _FLOAT.fullmatch(digits)):
        return whole(real)
    return math.inf if _ENDLESS.fullmatch(text) else text


def looks_like_number(text: str) -> bool:
    """Whether an unquoted scalar has the form of a number, even of one that is too large for kubectl."""
    return bool(_INTEGER.fullmatch(text) or _FLOAT.fullmatch(text))


def whole(number: float) -> int | float:
    """A float without a fraction as an integer, which is how kubectl writes it into JSON."""
    return int(number) if number.is_integer() and abs(number) < 1e15 else number


def _integer(digits: str) -> int:
    unsigned = digits.lstrip("+-")
    octal = len(unsigned) > 1 and unsigned[0] == "0" and unsigned[1].isdigit()
    return int(digits, 8) if octal else int(digits, 0)
