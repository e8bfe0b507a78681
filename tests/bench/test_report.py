"""The order of the benchmark's rounds, and its table."""

import pytest

from bench.report import ratio, rotated, spread, table


@pytest.mark.parametrize(
    ("items", "rounds", "order"), [("A", 2, "AA"), ("AB", 4, "ABBAABBA"), ("ABC", 3, "ABCBCACAB"), ("", 2, "")]
)
def test_each_round_starts_with_the_next_version(items: str, rounds: int, order: str) -> None:
    assert "".join("".join(turn) for _, turn in rotated(items, rounds)) == order


@pytest.mark.parametrize(
    ("values", "text"),
    [
        ([0], "0"),
        ([1.004, 1.001], "1.00"),
        ([0.9, 0.5, 0.55], "0.550 (0.500 to 0.900)"),
        ([12.34, 2000.2], "1,006 (12.3 to 2,000)"),
    ],
)
def test_a_figure_is_the_median_with_its_spread(values: list[float], text: str) -> None:
    assert spread(values) == text


@pytest.mark.parametrize(
    ("first", "other", "text"), [([3, 30, 8], [2, 20, 5], "1.50 (1.50 to 1.60)"), ([1], [0], ""), ([], [1], ""), ([1], [], "")]
)
def test_a_ratio_compares_within_each_round(first: list[float], other: list[float], text: str) -> None:
    assert ratio(first, other) == text


def test_a_table_has_only_the_columns_with_figures() -> None:
    assert table("Title", {"rate": {"old": [2], "new": [3]}, "waves": {"new": [1]}}, ["new", "old", "peer"]).splitlines() == [
        "| Title | new | old | new / old |",
        "| ----- | --- | --- | --------- |",
        "| rate  | 3   | 2   | 1.50      |",
        "| waves | 1   |     |           |",
    ]
