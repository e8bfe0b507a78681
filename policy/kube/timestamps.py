"""Parses and formats Kubernetes timestamps: RFC 3339, UTC, whole seconds. Also formats the time between two."""

import re
from datetime import UTC, datetime, timedelta
from functools import lru_cache

_RFC3339 = re.compile(r"\d{4}-\d{2}-\d{2}T([01]\d|2[0-3]):\d{2}:\d{2}(\.\d+)?(Z|[+-]\d{2}:\d{2})", re.ASCII | re.IGNORECASE)
LATEST = datetime.max.replace(tzinfo=UTC)
EARLIEST = datetime.min.replace(tzinfo=UTC)
_SECOND = timedelta(seconds=1)


def parse_time(text: str) -> datetime:
    """Parse an RFC 3339 time, and convert it to UTC. Raises ValueError with an example."""
    try:
        if not _RFC3339.fullmatch(text):
            raise ValueError
        return datetime.fromisoformat(text.upper()).astimezone(UTC)
    except ValueError, OverflowError:
        raise ValueError("must be a time with its zone, such as 2026-08-31T10:00:00Z") from None


def format_time(at: datetime) -> str:
    """Format a time in UTC, rounded down to the second."""
    return _format_second((at.astimezone(UTC) - EARLIEST) // _SECOND)


@lru_cache(maxsize=8)
def _format_second(second: int) -> str:
    """Cached, so that the records of one second share one string."""
    return (EARLIEST + second * _SECOND).isoformat().removesuffix("+00:00") + "Z"


def later(at: datetime, seconds: float) -> datetime:
    """Add seconds to a time. The result is capped at the end of the year 9999."""
    try:
        return at + timedelta(seconds=seconds)
    except OverflowError:
        return LATEST


def span(length: timedelta) -> str:
    """Format a duration with its two largest units, such as `29m58s`."""
    left = max(int(length.total_seconds()), 0)
    parts = []
    for size, letter in ((86400, "d"), (3600, "h"), (60, "m"), (1, "s")):
        count, left = divmod(left, size)
        parts.append((count, letter))
    first = next((index for index, (count, _) in enumerate(parts) if count), len(parts) - 1)
    return "".join(f"{count}{letter}" for count, letter in parts[first : first + 2] if count) or "0s"
