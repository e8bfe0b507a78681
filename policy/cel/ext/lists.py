"""The list functions of Kubernetes (order, sums, indexes) and of cel-go's `ext.Lists` (slicing, sorting, flattening)."""

from collections.abc import Callable, Sequence
from functools import cmp_to_key
from itertools import chain, islice, pairwise
from math import isnan
from operator import le
from typing import Any, Final

from copyhold.policy.cel.budget import READ, Budget
from copyhold.policy.cel.error import CelError, Exhausted
from copyhold.policy.cel.ext.seen import Seen
from copyhold.policy.cel.library import Fresh, Function, Library, Macro, globally, member
from copyhold.policy.cel.syntax import Bind, Call, Loop, Name, Node, ParseError
from copyhold.policy.cel.times import Duration, Timestamp, duration
from copyhold.policy.cel.types import BOOL, BYTES, DOUBLE, DURATION, DYN, INT, STRING, TIMESTAMP, UINT, T, Type, list_of
from copyhold.policy.cel.values import INT_MAX, INT_MIN, UINT_MAX, UInt, compare, equal, name_of, normal

SORTABLE: Final = (INT, UINT, DOUBLE, BOOL, DURATION, TIMESTAMP, STRING, BYTES)
"""The types of values that have an order."""

_SORTABLE_NAMES = frozenset(kind.name for kind in SORTABLE)
_ITEMS = "@items"  # an expression cannot contain this name
_KEYED = "@sortByAssociatedKeys"

# Costs in units. One unit is about 50 ns.
ITEM: Final = 1  # copying a value, or comparing it natively in Python
NUMBER: Final = 3  # creating a number, which takes memory
FOUND: Final = 5  # inspecting a value
COMPARED: Final = 16  # comparing two values by CEL's rules

ALIKE: Final = ({int}, {UInt}, {bool}, {Timestamp}, {Duration})
"""Types whose values Python orders as CEL does."""

Items = Sequence[Any]


def is_sorted(budget: Budget, items: Items) -> bool:
    """Return True if no value is greater than the next one."""
    if _has_native_order(budget, items):
        return all(map(le, items, islice(items, 1, None), strict=False))
    _require_sortable(items)
    return not any(_order(budget, a, b) > 0 for a, b in pairwise(items))


def greatest(budget: Budget, items: Items) -> Any:
    """Return the greatest value, or the first of several equal ones. Raises CelError for an empty list."""
    if items and _has_native_order(budget, items):
        return max(items)
    return _extreme(budget, items, -1)


def least(budget: Budget, items: Items) -> Any:
    """Return the least value, or the first of several equal ones. Raises CelError for an empty list."""
    if items and _has_native_order(budget, items):
        return min(items)
    return _extreme(budget, items, 1)


def _extreme(budget: Budget, items: Items, beaten: int) -> Any:
    if not items:
        raise CelError("an empty list has no greatest or least value")
    _require_sortable(items)
    chosen = items[0]
    for item in items:
        if _order(budget, chosen, item) * beaten > 0:
            chosen = item
    return chosen


def _require_sortable(items: Items) -> None:
    """Like the API server, decide by the first item alone whether the list can be ordered."""
    if items and name_of(items[0]) not in _SORTABLE_NAMES:
        raise CelError("values of this type have no order")


def _has_native_order(budget: Budget, items: Items) -> bool:
    """Return True if all items have one type that Python orders as CEL does. Charges one comparison per item."""
    budget.charge(ITEM * len(items))
    kinds = set(map(type, items))
    if kinds <= {str} or kinds <= {bytes}:
        budget.read(sum(map(len, items)))
        return True
    return kinds in ALIKE or (kinds == {float} and not any(map(isnan, items)))


def _order(budget: Budget, a: Any, b: Any) -> int:
    """Compare two values. As in the API server, values without an order (NaN, different types) count as equal."""
    budget.charge(COMPARED)
    try:
        return compare(a, b, budget)
    except Exhausted:
        raise
    except CelError:
        return 0


def _sum(kind: Type) -> Callable[[Budget, Items], Any]:
    """Build `sum` for one type. It returns that type's zero for an empty list, and fails on overflow."""

    def add(budget: Budget, items: Items) -> Any:
        budget.charge(COMPARED * len(items))
        values = [normal(item) for item in items]
        names = {name_of(value) for value in values} or {kind.name}
        if len(names) > 1 or not names <= SUMS.keys():
            raise CelError("only numbers or durations of one type have a sum")
        return SUMS[names.pop()](values)

    return add


def _sum_ints(values: list[int]) -> int:
    total = 0
    for value in values:
        total += value
        if not INT_MIN <= total <= INT_MAX:
            raise CelError("integer overflow")
    return total


def _sum_uints(values: list[int]) -> UInt:
    total = sum(int(value) for value in values)
    if total > UINT_MAX:
        raise CelError("unsigned integer overflow")
    return UInt(total)


def _sum_doubles(values: list[float]) -> float:
    total = 0.0
    for value in values:  # add in order, like the API server; Python's `sum` would round differently
        total += value
    return total


def _sum_durations(values: list[Duration]) -> Duration:
    total = Duration(0)
    for value in values:
        total = duration(total.nanos + value.nanos)
    return total


SUMS: Final[dict[str, Callable[[list[Any]], Any]]] = {
    INT.name: _sum_ints,
    UINT.name: _sum_uints,
    DOUBLE.name: _sum_doubles,
    DURATION.name: _sum_durations,
}
"""The sum function for each type."""


def index_of(budget: Budget, items: Items, wanted: Any) -> int:
    """Return the index of the first value that equals `wanted`, or -1."""
    budget.charge(FOUND * len(items))
    return next((place for place, item in enumerate(items) if equal(item, wanted, budget)), -1)


def last_index_of(budget: Budget, items: Items, wanted: Any) -> int:
    """Return the index of the last value that equals `wanted`, or -1."""
    budget.charge(FOUND * len(items))
    return next((place for place in range(len(items) - 1, -1, -1) if equal(items[place], wanted, budget)), -1)


def includes(budget: Budget, target: Any, wanted: Any) -> bool:
    """Return True if a list contains `wanted`, or if any other value equals it."""
    return index_of(budget, target if isinstance(target, list | tuple) else [target], wanted) >= 0


def cut(budget: Budget, items: Items, start: int, end: int) -> Items:
    """Return the values from `start` (inclusive) to `end` (exclusive)."""
    if not 0 <= start <= end <= len(items):
        raise CelError("a slice must be within the list, and must not end before it starts")
    budget.charge(end - start)
    return items[start:end]


def flatten(budget: Budget, items: Items, depth: int = 1) -> list[Any]:
    """Flatten nested lists, up to `depth` levels."""
    if depth < 0:
        raise CelError("a list cannot be flattened to a negative depth")
    flat = list(items)
    while depth and any(isinstance(item, list | tuple) for item in flat):
        size = sum(len(item) if isinstance(item, list | tuple) else 1 for item in flat)
        budget.charge(FOUND * (len(flat) + size))
        flat = list(chain.from_iterable(item if isinstance(item, list | tuple) else (item,) for item in flat))
        depth -= 1
    budget.charge(ITEM * len(flat))
    return flat


def numbers(budget: Budget, count: int) -> list[int]:
    """Return the integers from 0 to `count - 1`. The list is empty if `count` is negative."""
    budget.charge(NUMBER * max(count, 0))
    return list(range(count))


def reverse(budget: Budget, items: Items) -> Items:
    """Return the values in reverse order."""
    budget.charge(len(items))
    return items[::-1]


def distinct(budget: Budget, items: Items) -> list[Any]:
    """Remove duplicates, keeping the first occurrence of each value."""
    seen = Seen(budget)
    return [item for item in items if seen.add(item)]


def sort(budget: Budget, items: Items) -> list[Any]:
    """Sort the values. Raises CelError unless all have the same sortable type."""
    return sort_by_keys(budget, items, items)


def sort_by_keys(budget: Budget, items: Items, keys: Items) -> list[Any]:
    """Sort the values by the key at the same index. The sort is stable."""
    if len(items) != len(keys):
        raise CelError("there are not as many keys as values")
    rounds = len(keys).bit_length()
    budget.charge(ITEM * len(keys) * rounds)
    kinds = {name_of(key) for key in keys}
    if len(kinds) > 1 or not kinds <= _SORTABLE_NAMES:
        raise CelError("only values of one type that has an order can be sorted")
    if kinds <= {STRING.name, BYTES.name}:
        budget.charge(sum(map(len, keys)) * rounds // READ)
    if _has_native_order(budget, keys):
        places = sorted(range(len(keys)), key=keys.__getitem__)
    else:
        order = cmp_to_key(lambda a, b: _order(budget, a, b))
        places = sorted(range(len(keys)), key=lambda place: order(keys[place]))
    return [items[place] for place in places]


def _sort_by(call: Call, fresh: Fresh) -> Node:
    """Expand `list.sortBy(x, key)`. The list is bound to a variable, so that it is evaluated only once."""
    name, key = call.arguments
    if call.target is None or not isinstance(name, Name) or name.name.startswith("."):
        raise ParseError("`sortBy` is called on a list with a variable and a key", call.at)
    mapped = Loop(fresh(), call.at, "map", Name(fresh(), call.at, _ITEMS), (name.name,), None, key)
    ordered = Call(fresh(), call.at, _KEYED, Name(fresh(), call.at, _ITEMS), (mapped,))
    return Bind(fresh(), call.at, _ITEMS, call.target, ordered)


LIBRARY = Library(
    "lists",
    functions=(
        Function("distinct", member((list_of(T),), list_of(T), distinct, budget=True)),
        Function(
            "flatten",
            member((list_of(list_of(T)),), list_of(T), flatten, budget=True),
            member((list_of(DYN), INT), list_of(DYN), flatten, budget=True),
        ),
        Function("includes", member((DYN, DYN), BOOL, includes, budget=True)),
        Function("indexOf", member((list_of(T), T), INT, index_of, budget=True)),
        Function("isSorted", *(member((list_of(kind),), BOOL, is_sorted, budget=True) for kind in SORTABLE)),
        Function("lastIndexOf", member((list_of(T), T), INT, last_index_of, budget=True)),
        Function("lists.range", globally((INT,), list_of(INT), numbers, budget=True)),
        Function("max", *(member((list_of(kind),), kind, greatest, budget=True) for kind in SORTABLE)),
        Function("min", *(member((list_of(kind),), kind, least, budget=True) for kind in SORTABLE)),
        Function("reverse", member((list_of(T),), list_of(T), reverse, budget=True)),
        Function("slice", member((list_of(T), INT, INT), list_of(T), cut, budget=True)),
        Function("sort", *(member((list_of(kind),), list_of(kind), sort, budget=True) for kind in SORTABLE)),
        Function("sum", *(member((list_of(kind),), kind, _sum(kind), budget=True) for kind in (INT, UINT, DOUBLE, DURATION))),
        Function(_KEYED, *(member((list_of(T), list_of(kind)), list_of(T), sort_by_keys, budget=True) for kind in SORTABLE)),
    ),
    macros=(Macro("sortBy", frozenset({2}), _sort_by),),
)
