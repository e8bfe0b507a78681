"""Times as the API writes them."""

from datetime import UTC, datetime, timedelta, timezone

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.policy.kube.timestamps import LATEST, format_time, later, parse_time

NINE = datetime(2026, 8, 31, 9, tzinfo=UTC)


@pytest.mark.parametrize(
    "text", ["2026-08-31T09:00:00Z", "2026-08-31t09:00:00z", "2026-08-31T09:00:00.000Z", "2026-08-31T11:00:00+02:00"]
)
def test_all_rfc_3339_forms_of_a_time_are_parsed(text: str) -> None:
    assert parse_time(text) == NINE
    assert format_time(parse_time(text)) == "2026-08-31T09:00:00Z"


@pytest.mark.parametrize(
    "text",
    [
        "",
        "soon",
        "2026-08-31",
        "2026-08-31T09:00:00",
        "2026-08-31 09:00:00Z",
        "20260831T090000Z",
        "2026-13-01T09:00:00Z",
        "2026-08-31T09:00:60Z",
        "2026-08-31T09:00:00+25:00",
        "2026-08-31T24:00:00Z",
        "0001-01-01T00:00:00+01:00",
        "2026-W01-1T09:00:00Z",
        "٢٠٢٦-08-31T09:00:00Z",
    ],
)
def test_invalid_time_is_refused_with_an_example(text: str) -> None:
    with pytest.raises(ValueError, match="such as 2026-08-31T10:00:00Z"):
        parse_time(text)


def test_fractions_of_a_second_are_truncated() -> None:
    """Rounding up would make access last longer."""
    assert format_time(NINE.replace(microsecond=999_999)) == format_time(NINE)
    assert format_time(datetime(2026, 8, 31, 11, tzinfo=timezone(timedelta(hours=2)))) == format_time(NINE)


@given(st.datetimes(datetime(1, 1, 2), datetime(9999, 12, 30)), st.floats(0, 1e10))
def test_adding_a_duration_saturates_at_the_last_year(start: datetime, seconds: float) -> None:
    begin = start.replace(tzinfo=UTC, microsecond=0)
    assert begin <= later(begin, seconds) <= LATEST
    assert parse_time(format_time(begin)) == begin
