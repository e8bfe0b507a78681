"""Estimates the API server's time from the `Date` headers of its responses. Permits use this clock instead of the host's.

At some moment during a request, the server's clock was in [Date, Date + 1 s), which bounds its offset from the local monotonic
clock. Intersecting the bounds of many responses soon gives an estimate that is much better than a second. As long as the clock
rates differ by at most `DRIFT`, the error is at most `uncertainty`.

If the bounds do not overlap (the server's clock was set, or several servers disagree), only the latest response counts. After the
host was suspended, the estimate is behind until the next response.
"""

from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from email.utils import parsedate_to_datetime
from functools import lru_cache

from copyhold.apis.values import value_class

DRIFT = 0.001
"""The largest drift between two clocks, in seconds per second. Each clock may be slewed by 500 ppm."""

RESOLUTION = 1.0
"""The resolution of a `Date` header, in seconds."""

SAME = 0.01
"""Seconds within which a further response with the same `Date` is ignored. It would narrow the bounds by no more than that."""


@value_class
class Bounds:
    """Bounds for the server's time (seconds since 1970) minus the local monotonic time. They were valid at `at`."""

    low: float
    high: float
    at: float

    def aged(self, at: float) -> Bounds:
        """The bounds at a later time, widened by the possible drift."""
        apart = DRIFT * max(at - self.at, 0.0)
        return Bounds(self.low - apart, self.high + apart, at)

    def within(self, other: Bounds) -> Bounds | None:
        """The intersection of two bounds, or None if they do not overlap."""
        low, high = max(self.low, other.low), min(self.high, other.high)
        return Bounds(low, high, other.at) if low <= high else None


class ServerTime:
    """The API server's clock. A call returns its time in UTC, or the host's time before the first response.

    `now` returns the host's time in UTC. `monotonic` must be the clock from which the times for `heard` are taken.
    """

    def __init__(self, now: Callable[[], datetime], monotonic: Callable[[], float]) -> None:
        self._now = now
        self._monotonic = monotonic
        self._bounds: Bounds | None = None
        self._date = ""

    def __call__(self) -> datetime:
        """The time now, in UTC."""
        if self._bounds is None:
            return self._now().astimezone(UTC)
        return datetime.fromtimestamp((self._bounds.low + self._bounds.high) / 2 + self._monotonic(), UTC)

    def heard(self, date: str, sent_at: float, received_at: float) -> None:
        """Record the `Date` header of a response. Both times are monotonic. An invalid date is ignored."""
        if date == self._date and self._bounds is not None and 0 <= received_at - self._bounds.at < SAME:
            return
        self._date, second = date, _seconds(date)
        if second is None or received_at < sent_at:
            return
        # At some moment between `sent_at` and `received_at`, the server's clock was in [second, second + 1).
        said = Bounds(second - received_at, second + RESOLUTION - sent_at, received_at)
        kept = None if self._bounds is None else self._bounds.aged(received_at).within(said)
        self._bounds = kept or said

    @property
    def uncertainty(self) -> timedelta | None:
        """The largest possible error of the estimate, or None before the first response."""
        if self._bounds is None:
            return None
        bounds = self._bounds.aged(self._monotonic())
        return timedelta(seconds=(bounds.high - bounds.low) / 2)

    @property
    def skew(self) -> timedelta | None:
        """How far the host's clock is ahead of the server's, or None before the first response."""
        return None if self._bounds is None else self._now() - self()


@lru_cache(maxsize=8)
def _seconds(date: str) -> float | None:
    """Seconds since 1970, or None for an invalid date (RFC 9110, 5.6.7). Cached, because many responses have the same date."""
    try:
        moment = parsedate_to_datetime(date)
    except ValueError, TypeError, IndexError:
        return None
    return None if moment.tzinfo is None else moment.timestamp()
