"""Deep equality and deep copies as in Go's reflect package. Values of different types are never equal."""

from collections.abc import Iterable
from typing import Any

from copyhold.manager.render.gotemplate.bounds import NESTED, ExecutionBudget
from copyhold.manager.render.gotemplate.errors import CallError, Exceeded
from copyhold.manager.render.gotemplate.value import Map, Slice, element, gotype, is_nil


def same(budget: ExecutionBudget, left: Any, right: Any) -> bool:
    """Return True if the values are deeply equal. Raises Exceeded."""
    return _same(budget, left, right, NESTED)


def _same(budget: ExecutionBudget, left: Any, right: Any, depth: int) -> bool:
    budget.step()
    if isinstance(left, str) and isinstance(right, str):
        budget.look(min(len(left), len(right)))
        return left == right
    if depth == 0:
        raise Exceeded(f"a value is nested more than {NESTED} levels deep")
    budget.step(2)  # about the time of comparing the types
    if gotype(left) != gotype(right) or is_nil(left) != is_nil(right):
        return False
    if isinstance(left, list):
        return len(left) == len(right) and all(
            _same(budget, one, other, depth - 1) for one, other in zip(left, right, strict=True)
        )
    if isinstance(left, dict):
        return left.keys() == right.keys() and all(_same(budget, item, right[key], depth - 1) for key, item in left.items())
    return bool(left == right)


def contained(budget: ExecutionBudget, items: Iterable[Any], needle: Any) -> bool:
    """Return True if one of the items equals `needle`."""
    if isinstance(needle, str) and isinstance(items, list | tuple):
        budget.step(len(items) * (1 + (len(needle) >> 8)) >> 5)
        return needle in items
    return any(same(budget, item, needle) for item in items)


def copied(budget: ExecutionBudget, value: Any) -> Any:
    """Return a deep copy. Raises CallError for nil, and Exceeded."""
    if value is None:
        raise CallError("reflect: call of reflect.Value.Type on zero Value")
    return _copy(budget, value, NESTED)


def _copy(budget: ExecutionBudget, value: Any, depth: int) -> Any:
    budget.step()
    if depth == 0:
        raise Exceeded(f"a value is nested more than {NESTED} levels deep")
    if isinstance(value, list):
        return Slice((_copy(budget, item, depth - 1) for item in value), element(value), nil=is_nil(value))
    if isinstance(value, dict):
        made = ((key, _copy(budget, item, depth - 1)) for key, item in value.items())
        return Map(made, element(value), nil=is_nil(value))
    return value
