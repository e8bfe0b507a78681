"""Parses and formats durations as Go does, in nanoseconds."""

import re
from collections.abc import Mapping

UNITS = {
    "ns": 1,
    "us": 1000,
    "\u00b5s": 1000,  # the micro sign
    "\u03bcs": 1000,  # the Greek letter
    "ms": 1_000_000,
    "s": 1_000_000_000,
    "m": 60_000_000_000,
    "h": 3_600_000_000_000,
}
_PART = re.compile(r"(?!\Z)([0-9]*)(?:\.([0-9]*))?([^.0-9]*)")
_MOST = 1 << 63


class OutOfRange(ValueError):
    """A duration whose nanoseconds do not fit in 64 bits."""


def written(nanos: int) -> str:
    """Format a duration, such as `1h2m3.5s` or `0s`. Below one second, the unit is `ms`, `µs` or `ns`."""
    if nanos == 0:
        return "0s"
    sign, size = ("-" if nanos < 0 else ""), abs(nanos)
    for unit, factor in (("ns", 1), ("\u00b5s", 1000), ("ms", 1_000_000)):
        if size < factor * 1000 and size < 1_000_000_000:
            return f"{sign}{_decimal(size, factor)}{unit}"
    minutes, rest = divmod(size, UNITS["m"])
    text = _decimal(rest, 1_000_000_000) + "s"
    if minutes:
        text = f"{minutes % 60}m{text}"
    return sign + (f"{minutes // 60}h{text}" if minutes >= 60 else text)


def _decimal(size: int, unit: int) -> str:
    whole, rest = divmod(size, unit)
    return f"{whole}.{rest:0{len(str(unit)) - 1}d}".rstrip("0") if rest else str(whole)


def read(text: str, units: Mapping[str, int] = UNITS) -> int:
    """Parse a duration such as `-1h2.5m` to nanoseconds. Raises ValueError or OutOfRange, with Go's message."""
    body = text[1:] if text[:1] in ("+", "-") else text
    if body == "0":
        return 0
    if not body:
        raise ValueError(_invalid(text))

    negative = text[0] == "-"
    total = 0
    for part in _PART.finditer(body):
        whole, fraction, unit = part.groups("")
        if not whole and not fraction:
            raise ValueError(_invalid(text))
        count = int(whole.lstrip("0")[:20] or "0")  # 20 digits are already out of range
        if count > _MOST:
            raise OutOfRange(_invalid(text))
        if not unit:
            raise ValueError(f"time: missing unit in duration {quoted(text)}")
        if unit not in units:
            raise ValueError(f"time: unknown unit {quoted(unit)} in duration {quoted(text)}")
        total += count * units[unit] + _fraction_nanos(fraction, units[unit])
        if total > (_MOST if negative else _MOST - 1):
            raise OutOfRange(_invalid(text))
    return -total if negative else total


def _invalid(text: str) -> str:
    return f"time: invalid duration {quoted(text)}"


def _fraction_nanos(digits: str, factor: int) -> int:
    kept = digits[:18]  # the digits that fit in 64 bits
    return int(float(int(kept)) * (factor / 10 ** len(kept))) if kept else 0


def quoted(text: str) -> str:
    """Quote the text as the errors of Go's time package do, with non-ASCII bytes escaped."""
    return '"' + "".join(map(_escape_byte, text.encode("utf-8", "surrogateescape"))) + '"'


def _escape_byte(byte: int) -> str:
    if byte in b'"\\':
        return f"\\{chr(byte)}"
    return chr(byte) if 0x20 <= byte < 0x80 else f"\\x{byte:02x}"
