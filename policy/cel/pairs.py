"""Builds the closures for binary operators, with fast paths for common types. `operators` handles all other types."""

from collections.abc import Callable, Mapping
from typing import Any, Protocol

from copyhold.policy.cel import operators
from copyhold.policy.cel.budget import Budget
from copyhold.policy.cel.error import CelError
from copyhold.policy.cel.frame import BUDGET, Closure, Frame, SourceText
from copyhold.policy.cel.times import EARLIEST, LATEST, Duration, Timestamp
from copyhold.policy.cel.values import INT_MAX, INT_MIN, equal

Binary = Callable[[Any, Any, Budget], Any]
BINARY: Mapping[str, Binary] = {
    "==": equal,
    "!=": operators.unequal,
    "<": operators.less,
    "<=": operators.less_or_equal,
    ">": operators.greater,
    ">=": operators.greater_or_equal,
    "in": operators.contained,
    "+": operators.add,
    "-": operators.subtract,
    "*": operators.multiply,
    "/": operators.divide,
    "%": operators.modulo,
}


class Compilation(Protocol):
    """The part of `compiler.Compiler` that an operator uses."""

    source: SourceText
    budgeted: bool

    def is_constant(self, closure: Closure) -> bool:
        """Return True if the closure always returns the same value."""

    def value(self, closure: Closure) -> Any:
        """The value of a constant closure."""


def pair(compiler: Compilation, operator: str, left: Closure, right: Closure, at: int) -> Closure:
    """Build the closure for a binary operator."""
    if operator in ("==", "!="):
        return _equality(compiler, operator, left, right, at)
    compiler.budgeted = True
    operation, source = BINARY[operator], compiler.source
    slow = _general_operation(operation, source, at)
    match operator:
        case "+":

            def run(frame: Frame) -> Any:
                a, b = left(frame), right(frame)
                if type(a) is int and type(b) is int and INT_MIN <= (result := a + b) <= INT_MAX:
                    return result
                if type(a) is Timestamp and type(b) is Duration and EARLIEST <= (nanos := a.nanos + b.nanos) <= LATEST:
                    return Timestamp(nanos)
                return slow(a, b, frame[BUDGET])

        case "-":

            def run(frame: Frame) -> Any:
                a, b = left(frame), right(frame)
                if type(a) is int and type(b) is int and INT_MIN <= (result := a - b) <= INT_MAX:
                    return result
                return slow(a, b, frame[BUDGET])

        case "<":

            def run(frame: Frame) -> Any:
                a, b = left(frame), right(frame)
                if type(a) is type(b):
                    if type(a) is int:
                        return a < b
                    if type(a) is Timestamp:
                        return a.nanos < b.nanos
                return slow(a, b, frame[BUDGET])

        case "<=":

            def run(frame: Frame) -> Any:
                a, b = left(frame), right(frame)
                return a <= b if type(a) is int and type(b) is int else slow(a, b, frame[BUDGET])

        case ">":

            def run(frame: Frame) -> Any:
                a, b = left(frame), right(frame)
                return a > b if type(a) is int and type(b) is int else slow(a, b, frame[BUDGET])

        case ">=":

            def run(frame: Frame) -> Any:
                a, b = left(frame), right(frame)
                if type(a) is type(b):
                    if type(a) is int:
                        return a >= b
                    if type(a) is Timestamp:
                        return a.nanos >= b.nanos
                return slow(a, b, frame[BUDGET])

        case "in":

            def run(frame: Frame) -> Any:
                a, b = left(frame), right(frame)
                return a in b if type(b) is dict and type(a) is str else slow(a, b, frame[BUDGET])

        case _:

            def run(frame: Frame) -> Any:
                return slow(left(frame), right(frame), frame[BUDGET])

    return run


def _general_operation(operation: Binary, source: SourceText, at: int) -> Binary:
    def run(a: Any, b: Any, budget: Budget) -> Any:
        try:
            return operation(a, b, budget)
        except CelError as error:
            raise source.located(error, at) from None

    return run


def _equality(compiler: Compilation, operator: str, left: Closure, right: Closure, at: int) -> Closure:
    """Build `==` or `!=`. A comparison with a null, string, int or bool constant needs no budget."""
    negated = operator == "!="
    for one, other in ((left, right), (right, left)):
        if not compiler.is_constant(other):
            continue
        value = compiler.value(other)
        if value is None:
            return _is_not_null(one) if negated else _is_null(one)
        if type(value) in (str, int, bool):
            return _compare_with_constant(one, value, negated)
    compiler.budgeted = True
    source = compiler.source

    def run(frame: Frame) -> bool:
        a, b = left(frame), right(frame)
        try:
            return equal(a, b, frame[BUDGET]) is not negated
        except CelError as error:
            raise source.located(error, at) from None

    return run


def _is_null(operand: Closure) -> Closure:
    return lambda frame: operand(frame) is None


def _is_not_null(operand: Closure) -> Closure:
    return lambda frame: operand(frame) is not None


def _compare_with_constant(left: Closure, value: Any, negated: bool) -> Closure:
    kind, free = type(value), Budget()  # the length of the literal limits the cost of the comparison

    def run(frame: Frame) -> bool:
        found = left(frame)
        if type(found) is kind:
            return (found == value) is not negated
        if found is None:
            return negated
        return equal(found, value, free) is not negated

    return run
