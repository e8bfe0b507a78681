"""Parsing numbers and booleans as Go's strconv does."""

import tracemalloc

import pytest

from copyhold.policy.kube.goscalars import is_bool, is_float

NUMBERS = [
    "3",
    "3.14",
    "-2.5e10",
    "+.5",
    "5.",
    "0x1p-2",
    "1_000",
    "inf",
    "-Infinity",
    "NaN",
    "007",
    "1e-400",
    "1_0.0_1e1_0",
    "0x_1p1",
]
NO_NUMBERS = [
    "",
    "three",
    "1e400",
    "0x1",
    "1,5",
    " 1",
    "1 ",
    "+nan",
    "1__0",
    "_1",
    "0b1",
    "\uff11",
    "1e",
    "infin",
    "-",
    "1_.5",
    "1._5",
    "1e_5",
    "0_x1p1",
    "0x1_p1",
]
BOOLEANS = ["1", "t", "T", "TRUE", "true", "True", "0", "f", "F", "FALSE", "false", "False"]
NO_BOOLEANS = ["", "yes", "on", "tRUE", "2", " true", "00"]


@pytest.mark.parametrize(("text", "taken"), [(text, True) for text in NUMBERS] + [(text, False) for text in NO_NUMBERS])
def test_number_is_parsed_as_by_parsefloat(text: str, taken: bool) -> None:
    assert is_float(text) is taken


@pytest.mark.parametrize(("text", "taken"), [(text, True) for text in BOOLEANS] + [(text, False) for text in NO_BOOLEANS])
def test_boolean_is_parsed_as_by_parsebool(text: str, taken: bool) -> None:
    assert is_bool(text) is taken


def test_long_number_needs_no_extra_memory() -> None:
    """A user can pass it as a parameter."""
    tracemalloc.start()
    try:
        assert not is_float("9" * 1_000_000)
        assert tracemalloc.get_traced_memory()[1] < 8_000_000
    finally:
        tracemalloc.stop()
