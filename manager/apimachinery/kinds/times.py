"""Parses and formats times as the API server does: RFC 3339 in UTC, in seconds (`Time`) or microseconds (`MicroTime`)."""

import re
from datetime import UTC, datetime, timedelta, timezone

SECONDS = "2006-01-02T15:04:05Z07:00"
"""The Go layout of a Time, as it appears in errors."""
MICROSECONDS = "2006-01-02T15:04:05.000000Z07:00"
"""The Go layout of a MicroTime, which has exactly six decimals."""

_PARTS = re.compile(r"(\d{4})-(\d{2})-(\d{2})T(\d{1,2}):(\d{2}):(\d{2})(?:[.,](\d+))?(?:(Z)|([+-])(\d{2}):(\d{2}))", re.ASCII)


def parse(text: str) -> datetime | None:
    """Parse an RFC 3339 time, or return None if it is invalid."""
    found = _PARTS.fullmatch(text)
    if found is None:
        return None
    micro = int((found[7] or "").ljust(6, "0")[:6])
    zone = UTC if found[8] else _zone(found[9], int(found[10]), int(found[11]))
    try:
        return datetime(*(int(part) for part in found.groups()[:6]), micro, tzinfo=zone).astimezone(UTC)  # type: ignore[misc,arg-type]
    except ValueError, OverflowError:
        # An invalid date such as February 30, or an offset that moves the time out of range.
        return None


def seconds(moment: datetime) -> str:
    """Format a `metav1.Time`."""
    return moment.astimezone(UTC).strftime("%Y-%m-%dT%H:%M:%SZ").rjust(20, "0")


def microseconds(moment: datetime) -> str:
    """Format a `metav1.MicroTime`."""
    return f"{moment.astimezone(UTC).strftime('%Y-%m-%dT%H:%M:%S').rjust(19, '0')}.{moment.microsecond:06}Z"


def refused(text: str, form: str) -> str:
    """Return Go's error for a text that does not match the layout `form`."""
    return f'parsing time "{text}" as "{form}": {_reason(text)}'


def has_microseconds(text: str) -> bool:
    """Return True if the time has exactly six decimals. Go rejects any other number for a MicroTime."""
    found = _PARTS.fullmatch(text)
    return found is not None and len(found[7] or "") == 6


def _zone(sign: str, hours: int, minutes: int) -> timezone:
    offset = timedelta(hours=hours, minutes=minutes)
    return timezone(offset if sign == "+" else -offset) if offset < timedelta(hours=24) else UTC


_STEPS = (
    (r"\d{4}", "2006"),
    ("-", "-"),
    (r"\d{2}", "01"),
    ("-", "-"),
    (r"\d{2}", "02"),
    ("T", "T"),
    (r"\d{1,2}", "15"),
    (":", ":"),
    (r"\d{2}", "04"),
    (":", ":"),
    (r"\d{2}", "05"),
    (r"(?:[.,]\d+)?(?:Z|[+-]\d{2}:\d{2})", "Z07:00"),
)


def _reason(text: str) -> str:
    """Describe the first layout element that the text does not match."""
    rest = text
    for pattern, step in _STEPS:
        taken = re.match(pattern, rest, re.ASCII)
        if taken is None:
            return f'cannot parse "{rest}" as "{step}"'
        rest = rest[taken.end() :]
    return f'extra text: "{rest}"' if rest else "day out of range"
