"""The set functions of cel-go's `ext.Sets`. They ignore order and duplicates in lists, and compare numbers by value."""

from collections.abc import Sequence
from typing import Any

from copyhold.policy.cel.budget import Budget
from copyhold.policy.cel.ext.seen import Seen
from copyhold.policy.cel.library import Function, Library, globally
from copyhold.policy.cel.types import BOOL, T, list_of


def contains(budget: Budget, items: Sequence[Any], wanted: Sequence[Any]) -> bool:
    """Return True if `items` contains every value of `wanted`."""
    there = _to_set(budget, items)
    return all(there.has(each) for each in wanted)


def equivalent(budget: Budget, a: Sequence[Any], b: Sequence[Any]) -> bool:
    """Return True if each list contains all values of the other."""
    return contains(budget, a, b) and contains(budget, b, a)


def intersects(budget: Budget, a: Sequence[Any], b: Sequence[Any]) -> bool:
    """Return True if the lists have a value in common."""
    there = _to_set(budget, b)
    return any(there.has(each) for each in a)


def _to_set(budget: Budget, items: Sequence[Any]) -> Seen:
    seen = Seen(budget)
    for item in items:
        seen.add(item)
    return seen


_LISTS = (list_of(T), list_of(T))

LIBRARY = Library(
    "sets",
    functions=(
        Function("sets.contains", globally(_LISTS, BOOL, contains, budget=True)),
        Function("sets.equivalent", globally(_LISTS, BOOL, equivalent, budget=True)),
        Function("sets.intersects", globally(_LISTS, BOOL, intersects, budget=True)),
    ),
)
