"""The data and calendar arithmetic behind Go's `time.Time`: any year, nanoseconds, and a zone with its abbreviation."""

from datetime import UTC, datetime
from functools import lru_cache
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from copyhold.apis.values import value_class

DAY = 86_400
MONTHS = (
    "January", "February", "March", "April", "May", "June",
    "July", "August", "September", "October", "November", "December",
)  # fmt: skip
WEEKDAYS = ("Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday")
_BEGINNING = 9_223_372_028_741_760_000  # seconds from the start of Go's calendar (the year -292277022399) to 1970
_EARLIEST, _LATEST = -62_135_596_800, 253_402_300_799  # the range of Python's datetime, in Unix seconds


@value_class
class Civil:
    """A calendar date."""

    year: int
    month: int
    day: int


@value_class
class Moment:
    """A point in time: seconds since 1970 in UTC and nanoseconds, shown `offset` seconds east of UTC."""

    seconds: int
    nanos: int = 0
    offset: int = 0
    zone: str = "UTC"

    @property
    def local(self) -> int:
        """The local time in seconds since 1970. It wraps around at 64 bits, as in Go."""
        return (self.seconds + self.offset + _BEGINNING) % (1 << 64) - _BEGINNING

    @property
    def date(self) -> Civil:
        """The date in the zone."""
        return civil(self.local // DAY)

    @property
    def clock(self) -> tuple[int, int, int]:
        """Hour, minute and second in the zone."""
        second = self.local % DAY
        return second // 3600, second // 60 % 60, second % 60

    @property
    def weekday(self) -> int:
        """The day of the week, where Sunday is 0."""
        return (self.local // DAY + 4) % 7

    @property
    def yearday(self) -> int:
        """The day of the year, starting at 1."""
        return self.local // DAY - days(self.date.year, 1, 1) + 1

    @property
    def total(self) -> int:
        """Nanoseconds since 1970."""
        return self.seconds * 1_000_000_000 + self.nanos

    def moved(self, nanos: int) -> Moment:
        """Return the time `nanos` nanoseconds later."""
        seconds, rest = divmod(self.total + nanos, 1_000_000_000)
        return Moment(seconds, rest, self.offset, self.zone)

    def later(self, years: int, months: int, days_: int) -> Moment:
        """Add years, months and days, keeping the time of day. Days beyond the end of a month carry over to the next month."""
        date = self.date
        more, month = divmod(date.month - 1 + months, 12)
        day = days(date.year + years + more, month + 1, date.day) + days_
        return Moment(day * DAY + self.local % DAY - self.offset, self.nanos, self.offset, self.zone)

    def within(self, zone: str) -> Moment:
        """Return the same instant in a named time zone. An unknown zone means UTC."""
        known = _zone(zone)
        if known is None:
            return Moment(self.seconds, self.nanos)
        near = datetime.fromtimestamp(min(max(self.seconds, _EARLIEST + DAY), _LATEST - DAY), UTC).astimezone(known)
        offset = near.utcoffset()
        return Moment(self.seconds, self.nanos, int(offset.total_seconds()) if offset else 0, near.tzname() or "")


ZERO = Moment(_EARLIEST)
"""Go's zero time, the start of the year 1. It is the result for an invalid date."""


@lru_cache(maxsize=512)  # a template can pass any name; the database has about 600 zones
def _load_zone(name: str) -> ZoneInfo | None:
    try:
        return ZoneInfo(name)
    except ZoneInfoNotFoundError, ValueError, OSError:  # OSError: the name is a directory in the zone database
        return None


def _zone(name: str) -> ZoneInfo | None:
    # Go's "Local" is always UTC here, so that the result is the same on every host.
    return None if name in ("", "UTC", "Local") or len(name) > 64 else _load_zone(name)


def leap(year: int) -> bool:
    """Return True for a leap year."""
    return year % 4 == 0 and (year % 100 != 0 or year % 400 == 0)


def length(year: int, month: int) -> int:
    """Return the number of days in a month."""
    return 29 if month == 2 and leap(year) else (31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31)[month - 1]


def days(year: int, month: int, day: int) -> int:
    """Return the days from 1970-01-01 to a date in the proleptic Gregorian calendar."""
    shifted = year - (month <= 2)  # count years from March, so that the leap day comes last
    era, of_era = divmod(shifted, 400)
    of_year = (153 * ((month + 9) % 12) + 2) // 5 + day - 1
    return era * 146_097 + of_era * 365 + of_era // 4 - of_era // 100 + of_year - 719_468


def civil(count: int) -> Civil:
    """Return the date `count` days after 1970-01-01."""
    era, of_era = divmod(count + 719_468, 146_097)
    year = (of_era - of_era // 1460 + of_era // 36_524 - of_era // 146_096) // 365
    of_year = of_era - (365 * year + year // 4 - year // 100)
    shifted = (5 * of_year + 2) // 153
    month = shifted + 3 if shifted < 10 else shifted - 9
    return Civil(year + era * 400 + (month <= 2), month, of_year - (153 * shifted + 2) // 5 + 1)
