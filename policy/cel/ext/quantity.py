"""The Kubernetes `quantity()` library: exact numbers with a suffix, built on `policy.kube.quantity`."""

from typing import ClassVar

from copyhold.apis.values import value_class
from copyhold.policy.cel.budget import Budget
from copyhold.policy.cel.error import CelError
from copyhold.policy.cel.library import Function, Library, globally, member
from copyhold.policy.cel.types import BOOL, DOUBLE, INT, STRING, Type, opaque
from copyhold.policy.cel.values import Opaque
from copyhold.policy.kube import quantity as exact

TYPE = opaque("kubernetes.Quantity")


@value_class
class QuantityValue(Opaque):
    """A quantity as a CEL value. Quantities are compared by their numeric value."""

    cel: ClassVar[Type] = TYPE

    number: exact.Quantity

    def __str__(self) -> str:
        return str(self.number)


def parse(budget: Budget, text: str) -> QuantityValue:
    """Parse a quantity. Raises CelError."""
    budget.read(len(text))
    try:
        return QuantityValue(exact.parse(text))
    except exact.NotAQuantity as error:
        raise CelError(str(error)) from error


def is_quantity(budget: Budget, text: str) -> bool:
    """Return True if the text is a valid quantity."""
    try:
        parse(budget, text)
    except CelError as error:
        if isinstance(error.__cause__, exact.NotAQuantity):
            return False
        raise
    return True


def as_integer(quantity: QuantityValue) -> int:
    """Return the number as an int. Raises CelError if `isInteger` is false."""
    number = quantity.number.integer()
    if number is None:
        raise CelError("the quantity is not an integer of 64 bits")
    return number


def add(budget: Budget, quantity: QuantityValue, other: QuantityValue | int) -> QuantityValue:
    """The exact sum. Raises CelError when it has too many digits."""
    return _combine(budget, quantity, _number(other))


def sub(budget: Budget, quantity: QuantityValue, other: QuantityValue | int) -> QuantityValue:
    """The exact difference. Raises CelError when it has too many digits."""
    return _combine(budget, quantity, _number(other).negated())


def _number(value: QuantityValue | int) -> exact.Quantity:
    return value.number if isinstance(value, QuantityValue) else exact.of(value, exact.QuantityFormat.EXPONENT)


def _combine(budget: Budget, quantity: QuantityValue, other: exact.Quantity) -> QuantityValue:
    budget.charge(1 + quantity.number.unscaled.bit_length() // 64)
    try:
        return QuantityValue(quantity.number.add(other))
    except exact.NotAQuantity as error:
        raise CelError(str(error)) from error


def compare(a: QuantityValue, b: QuantityValue) -> int:
    """Return -1, 0 or 1 if `a` is less than, equal to or greater than `b`."""
    return a.number.compare(b.number)


_PAIR = (TYPE, TYPE)

LIBRARY = Library(
    "quantity",
    functions=(
        Function("quantity", globally((STRING,), TYPE, parse, budget=True)),
        Function("isQuantity", globally((STRING,), BOOL, is_quantity, budget=True)),
        # The API server accepts `sign` only as a global function, although its documentation shows a method.
        Function("sign", globally((TYPE,), INT, lambda quantity: quantity.number.sign)),
        Function("isInteger", member((TYPE,), BOOL, lambda quantity: quantity.number.integer() is not None)),
        Function("asInteger", member((TYPE,), INT, as_integer)),
        Function("asApproximateFloat", member((TYPE,), DOUBLE, lambda quantity: quantity.number.approximate())),
        Function("add", member(_PAIR, TYPE, add, budget=True), member((TYPE, INT), TYPE, add, budget=True)),
        Function("sub", member(_PAIR, TYPE, sub, budget=True), member((TYPE, INT), TYPE, sub, budget=True)),
        Function("isLessThan", member(_PAIR, BOOL, lambda a, b: compare(a, b) < 0)),
        Function("isGreaterThan", member(_PAIR, BOOL, lambda a, b: compare(a, b) > 0)),
        Function("compareTo", member(_PAIR, INT, compare)),
    ),
)
