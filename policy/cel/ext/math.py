"""The `math.*` functions of cel-go's `ext.Math`: minimum and maximum, rounding, signs, roots and bit operations."""

import math
from collections.abc import Callable, Sequence
from typing import Any, Final

from copyhold.policy.cel.budget import Budget
from copyhold.policy.cel.error import CelError
from copyhold.policy.cel.library import Expander, Fresh, Function, Library, Macro, Overload, globally
from copyhold.policy.cel.syntax import Call, Constant, ListItem, ListOf, MapOf, Name, Node, ParseError
from copyhold.policy.cel.types import BOOL, DOUBLE, DYN, INT, UINT, Type, list_of
from copyhold.policy.cel.values import INT_MAX, INT_MIN, UINT_MAX, UInt, compare

MOST = 256  # the maximum number of arguments of `math.greatest` and `math.least`
COMPARED = 40  # units for each number in a list
_NUMBERS = (INT, UINT, DOUBLE)
_WIDTH = 64

Pick = Callable[[Budget, Any, Any], Any]


def greater(budget: Budget, a: Any, b: Any) -> Any:
    """The greater of two numbers; the first when they are equal. Raises CelError for NaN."""
    return b if _order(budget, a, b) < 0 else a


def lesser(budget: Budget, a: Any, b: Any) -> Any:
    """The lesser of two numbers; the first when they are equal. Raises CelError for NaN."""
    return b if _order(budget, a, b) > 0 else a


def _order(budget: Budget, a: Any, b: Any) -> int:
    if type(a) is bool or not all(isinstance(each, int | float) for each in (a, b)):
        raise CelError("only numbers have a maximum and a minimum")
    return compare(a, b, budget)


def _of_list(pick: Pick) -> Callable[[Budget, Sequence[Any]], Any]:
    def choose(budget: Budget, numbers: Sequence[Any]) -> Any:
        if not numbers:
            raise CelError("an empty list has no greatest or least number")
        budget.charge(COMPARED * len(numbers))
        chosen = numbers[0]
        for number in numbers:
            chosen = pick(budget, chosen, number)
        return chosen

    return choose


def _extreme(name: str, pick: Pick) -> Function:
    """Declare a function that takes one number, two numbers or a list. For two different types, the result is `dyn`."""
    choose = _of_list(pick)
    pairs = [
        globally((a, b), a if a == b else DYN, pick, budget=True) for a in _NUMBERS for b in _NUMBERS
    ]  # fmt: skip
    singles = [globally((kind,), kind, _identity) for kind in _NUMBERS]
    lists = [globally((list_of(kind),), kind, choose, budget=True) for kind in _NUMBERS]
    return Function(name, *singles, *pairs, *lists)


def _identity(number: Any) -> Any:
    return number


def _expand(function: str) -> Expander:
    """Build the macro that rewrites `math.greatest(a, b, c)` to a call with one list, and rejects non-numeric literals."""

    def expand(call: Call, fresh: Fresh) -> Node | None:
        if not (isinstance(call.target, Name) and call.target.name == "math"):
            return None
        alone = call.arguments[0] if len(call.arguments) == 1 else None
        checked = tuple(item.value for item in alone.items) if isinstance(alone, ListOf) else call.arguments
        for argument in checked:
            if not _maybe_number(argument):
                raise ParseError(f"`math.{call.name}` takes numbers or one list of numbers", argument.at)
        if not checked:
            raise ParseError(f"`math.{call.name}` takes at least one number", call.at)
        arguments = call.arguments
        if len(arguments) > 2:
            arguments = (ListOf(fresh(), call.at, tuple(ListItem(argument) for argument in arguments)),)
        return Call(fresh(), call.at, function, None, arguments)

    return expand


def _maybe_number(node: Node) -> bool:
    if isinstance(node, Constant):
        return node.type in _NUMBERS
    return not isinstance(node, ListOf | MapOf)


def rounded(number: float) -> float:
    """Round to the nearest whole number, and round halves away from zero."""
    whole = truncated(number)
    return whole + math.copysign(1.0, number) if abs(number - whole) >= 0.5 else whole


def truncated(number: float) -> float:
    """Round toward zero. NaN and infinities are unchanged."""
    return math.copysign(math.floor(abs(number)), number) if math.isfinite(number) else number


def ceiling(number: float) -> float:
    """Round up. NaN and infinities are unchanged."""
    return math.copysign(math.ceil(number), number) if math.isfinite(number) else number


def floor(number: float) -> float:
    """Round down. NaN and infinities are unchanged."""
    return math.copysign(math.floor(number), number) if math.isfinite(number) else number


def absolute(number: int) -> int:
    """Return the absolute value. Raises CelError for the smallest int, which would overflow."""
    if number == INT_MIN:
        raise CelError("integer overflow")
    return abs(number)


def sign(number: int) -> int:
    """-1, 0 or 1."""
    return (number > 0) - (number < 0)


def sign_of_double(number: float) -> float:
    """Return -1.0, 0.0 or 1.0, or NaN for NaN."""
    return number if math.isnan(number) else float((number > 0) - (number < 0))


def root(number: float) -> float:
    """Return the square root, or NaN for a negative number."""
    return math.sqrt(number) if number >= 0 else math.nan


def _signed(bits: int) -> int:
    """Interpret the low 64 bits as a signed integer."""
    bits &= UINT_MAX
    return bits - UINT_MAX - 1 if bits > INT_MAX else bits


def shift_left(number: int, by: int) -> int:
    """Shift left, and discard the bits beyond 64."""
    return _signed(0 if _distance(by) >= _WIDTH else number << by)


def shift_right(number: int, by: int) -> int:
    """Shift right and fill with zeros, even for a negative number."""
    return _signed(0 if _distance(by) >= _WIDTH else (number & UINT_MAX) >> by)


def _unsigned(shift: Callable[[int, int], int]) -> Callable[[int, int], UInt]:
    return lambda number, by: UInt(shift(number, by) & UINT_MAX)


def _distance(by: int) -> int:
    if by < 0:
        raise CelError("bits cannot be shifted by a negative number")
    return by


def _bits(name: str, combine: Callable[[int, int], int]) -> Function:
    return Function(
        name,
        globally((INT, INT), INT, combine),
        globally((UINT, UINT), UINT, lambda a, b: UInt(combine(a, b))),
    )


def _of_double(result: Type, call: Callable[[float], Any]) -> Overload:
    return globally((DOUBLE,), result, call)


_COUNTS: Final = frozenset(range(1, MOST + 1))

LIBRARY = Library(
    "math",
    functions=(
        _extreme("math.@max", greater),
        _extreme("math.@min", lesser),
        Function(
            "math.abs",
            _of_double(DOUBLE, abs),
            globally((INT,), INT, absolute),
            globally((UINT,), UINT, _identity),
        ),
        _bits("math.bitAnd", int.__and__),
        _bits("math.bitOr", int.__or__),
        _bits("math.bitXor", int.__xor__),
        Function(
            "math.bitNot",
            globally((INT,), INT, int.__invert__),
            globally((UINT,), UINT, lambda number: UInt(UINT_MAX - number)),
        ),
        Function(
            "math.bitShiftLeft",
            globally((INT, INT), INT, shift_left),
            globally((UINT, INT), UINT, _unsigned(shift_left)),
        ),
        Function(
            "math.bitShiftRight",
            globally((INT, INT), INT, shift_right),
            globally((UINT, INT), UINT, _unsigned(shift_right)),
        ),
        Function("math.ceil", _of_double(DOUBLE, ceiling)),
        Function("math.floor", _of_double(DOUBLE, floor)),
        Function("math.isFinite", _of_double(BOOL, math.isfinite)),
        Function("math.isInf", _of_double(BOOL, math.isinf)),
        Function("math.isNaN", _of_double(BOOL, math.isnan)),
        Function("math.round", _of_double(DOUBLE, rounded)),
        Function(
            "math.sign",
            _of_double(DOUBLE, sign_of_double),
            globally((INT,), INT, sign),
            globally((UINT,), UINT, lambda number: UInt(sign(number))),
        ),
        Function("math.sqrt", *(globally((kind,), DOUBLE, root) for kind in _NUMBERS)),
        Function("math.trunc", _of_double(DOUBLE, truncated)),
    ),
    macros=(
        Macro("greatest", _COUNTS, _expand("math.@max")),
        Macro("least", _COUNTS, _expand("math.@min")),
    ),
)
