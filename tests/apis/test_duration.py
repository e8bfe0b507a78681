"""Parsing Go durations into seconds. `test_served.py` tests the same texts on the API server."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.copyhold.duration import extended_seconds, seconds


@pytest.mark.parametrize(
    ("text", "length"),
    [
        ("0", 0),
        ("0s", 0),
        ("10m", 600),
        ("1h30m", 5400),
        ("1.5h", 5400),
        (".5h", 1800),
        ("1.h", 3600),
        ("90s", 90),
        ("1m1s", 61),
        ("1s1m", 61),
        ("1500ms", 1.5),
        ("250us", 250e-6),
        ("250µs", 250e-6),
        ("250μs", 250e-6),
        ("7ns", 7e-9),
        ("2562047h", 2562047 * 3600),
    ],
)
def test_a_go_duration_is_a_number_of_seconds(text: str, length: float) -> None:
    assert seconds(text) == pytest.approx(length)


@pytest.mark.parametrize(
    "text", ["", "10", "-1s", "+1s", "1d", "1w", "1h 30m", " 1h", "1h\n", "1H", "s", ".s", "1..5h", "\uff11h"]
)
def test_invalid_duration_is_refused_with_the_remedy(text: str) -> None:
    with pytest.raises(ValueError, match=r"such as 10m, 1h30m or 0s.*days and weeks as hours"):
        seconds(text)


def test_duration_beyond_64_bits_of_nanoseconds_is_refused() -> None:
    with pytest.raises(ValueError, match="292 years"):
        seconds("2562048h")


@given(st.integers(0, 1000), st.integers(0, 59), st.integers(0, 59))
def test_duration_with_several_units_is_the_sum_of_its_parts(hours: int, minutes: int, rest: int) -> None:
    assert seconds(f"{hours}h{minutes}m{rest}s") == hours * 3600 + minutes * 60 + rest


def test_a_fraction_of_a_nanosecond_is_not_zero() -> None:
    """A permit with a duration of zero has no end."""
    assert extended_seconds("0.1ns") > 0
    assert extended_seconds("0.0ns") == 0
