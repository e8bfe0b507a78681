"""A set of CEL values. It uses hashing where Python's equality equals CEL's, and a linear search otherwise."""

from typing import Any

from copyhold.policy.cel.budget import Budget
from copyhold.policy.cel.values import UInt, equal, normal

EXACT = 2**53 - 1  # up to this value, an int, a uint and a double are the same key exactly if they are the same number
LOOKUP = 24  # units for one hash lookup
COMPARISON = 4  # units for comparing two values; the content of lists and maps costs extra


class Seen:
    """A set of CEL values. `add` and `has` charge the budget."""

    __slots__ = ("_budget", "_others", "_table")

    def __init__(self, budget: Budget) -> None:
        self._budget = budget
        self._table: set[Any] = set()
        self._others: list[Any] = []

    def add(self, value: Any) -> bool:
        """Add the value. Return True if the set did not contain an equal value."""
        if self.has(value):
            return False
        key = _key(value)
        if key is None:
            self._others.append(value)
        else:
            self._table.add(key)
        return True

    def has(self, value: Any) -> bool:
        """Return True if the set contains an equal value."""
        self._budget.charge(LOOKUP)
        if type(value) is str:
            self._budget.read(len(value))
        key = _key(value)
        if key is not None and key in self._table:
            return True
        self._budget.charge(COMPARISON * len(self._others))
        return any(equal(value, other, self._budget) for other in self._others)


def _key(value: Any) -> Any:
    """Return the hash key of the value, or None if it must be compared with each element."""
    kind = type(value)
    if kind is str:
        return value
    if kind is bool:
        return kind, value
    if kind is int or kind is UInt or kind is float:
        return value if -EXACT <= value <= EXACT else None
    return (kind,) if normal(value) is None else None
