"""The order of the rounds, and the table of their figures."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from math import ceil
from statistics import median

Say = Callable[[str], None]
"""Prints one line of a report."""

Samples = dict[str, dict[str, dict[str, list[float]]]]
"""The value of each round, by section, figure and column."""


def rotated[T](items: Sequence[T], rounds: int) -> Iterator[tuple[int, list[T]]]:
    """Each round, from 1, with its items. A round starts one item later than the one before."""
    for turn in range(rounds if items else 0):
        first = turn % len(items)
        yield turn + 1, [*items[first:], *items[:first]]


def number(value: float) -> str:
    """Three significant digits, without an exponent."""
    if abs(value) >= 100 or value == round(value):
        return f"{value:,.0f}"
    return f"{value:.{1 if abs(value) >= 10 else 2 if abs(value) >= 1 else 3}f}"


def percentile(values: Sequence[float], percent: int) -> float:
    """The lowest value that this share of the values does not exceed."""
    return sorted(values)[ceil(len(values) * percent / 100) - 1]


def spread(values: Sequence[float]) -> str:
    """The median, and the lowest and the highest value if they differ."""
    lowest, highest = number(min(values)), number(max(values))
    return number(median(values)) + ("" if lowest == highest else f" ({lowest} to {highest})")


def ratio(first: Sequence[float], other: Sequence[float]) -> str:
    """The spread of the ratios within each round, or "" if there are none."""
    ratios = [one / divisor for one, divisor in zip(first, other, strict=False) if divisor]
    return spread(ratios) if ratios else ""


def table(title: str, figures: Mapping[str, Mapping[str, Sequence[float]]], columns: Sequence[str]) -> str:
    """One section as a Markdown table. It has the columns with values, and then the ratio of the first to each other one."""
    first, *others = [column for column in columns if any(column in values for values in figures.values())]
    rows = [[title, first, *others, *(f"{first} / {other}" for other in others)]]
    for name, values in figures.items():
        spreads = [spread(values[column]) if column in values else "" for column in (first, *others)]
        rows.append([name, *spreads, *(ratio(values.get(first, ()), values.get(other, ())) for other in others)])
    widths = [max(map(len, cells)) for cells in zip(*rows, strict=True)]
    rows.insert(1, ["-" * width for width in widths])
    return "\n".join(f"| {' | '.join(map(str.ljust, row, widths, strict=True))} |" for row in rows)
