"""Parses durations such as `10m`, `1h30m` and `30d`."""

import re
from typing import Annotated

from pydantic import AfterValidator, Field

from copyhold.apis import go_duration

PATTERN = r"^(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$"
"""The syntax of Go's `time.ParseDuration` without a sign. It has no days or weeks."""

LONG_PATTERN = r"^(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h|d|w))+)$"
"""A Go duration extended with days (24 hours) and weeks."""

_DAY = 24 * go_duration.UNITS["h"]
_UNITS = go_duration.UNITS | {"d": _DAY, "w": 7 * _DAY}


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
    try:
        nanos = go_duration.read(text, _UNITS)
    except go_duration.OutOfRange:
        raise ValueError(f"must be shorter than 292 years, which is the longest Go duration: {remedy}") from None
    shortest = 1 if re.search("[1-9]", text) else 0  # Go rounds 0.1ns to 0, which means no end here
    return max(nanos, shortest) / _UNITS["s"]


GoDuration = Annotated[str, Field(max_length=32, json_schema_extra={"pattern": PATTERN}), AfterValidator(validate_duration)]
"""The type of a field that contains a Go duration."""
