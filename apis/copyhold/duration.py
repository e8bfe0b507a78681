"""Parses durations such as `10m`, `1h30m` and `30d`."""

import re
from collections.abc import Mapping
from typing import Annotated

from pydantic import AfterValidator, Field

PATTERN = r"^(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$"
"""The syntax of Go's `time.ParseDuration` without a sign. It has no days or weeks."""

LONG_PATTERN = r"^(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h|d|w))+)$"
"""A Go duration extended with days (24 hours) and weeks."""

_LONGEST = 2**63 / 1e9  # Go counts nanoseconds in 64 bits
_PART = re.compile(r"([0-9]+(?:\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h|d|w)")
_SECONDS: Mapping[str, float] = {
    "ns": 1e-9,
    "us": 1e-6,
    "µs": 1e-6,
    "μs": 1e-6,
    "ms": 1e-3,
    "s": 1.0,
    "m": 60.0,
    "h": 3600.0,
    "d": 86400.0,
    "w": 604800.0,
}


def seconds(text: str) -> float:
    """Convert a Go duration (no `d` or `w`) to seconds. Raises ValueError with a message that says how to fix the text."""
    if not re.fullmatch(PATTERN, text):
        raise ValueError("must be a Go duration such as 10m, 1h30m or 0s: write days and weeks as hours (24h, 168h)")
    return _length(text, "use 0s to disable it")


def validate_duration(text: str) -> str:
    """Return the text unchanged if it is a Go duration. Raises ValueError like `seconds`."""
    seconds(text)
    return text


def extended_seconds(text: str) -> float:
    """Convert a Go duration that may also have days and weeks (`30d`, `1w12h`) to seconds. Raises ValueError."""
    if not re.fullmatch(LONG_PATTERN, text):
        raise ValueError("must be a duration such as 30m, 8h, 30d or 2w")
    return _length(text, "omit the field if you want no time limit")


def validate_extended(text: str) -> str:
    """Return the text unchanged if it is an extended duration. Raises ValueError like `extended_seconds`."""
    extended_seconds(text)
    return text


def _length(text: str, remedy: str) -> float:
    length = sum(float(number) * _SECONDS[unit] for number, unit in _PART.findall(text))
    if length > _LONGEST:
        raise ValueError(f"must be shorter than 292 years, which is the longest Go duration: {remedy}")
    return length


GoDuration = Annotated[str, Field(max_length=32, json_schema_extra={"pattern": PATTERN}), AfterValidator(validate_duration)]
"""The type of a field that contains a Go duration."""
