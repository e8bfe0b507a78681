"""Helpers that declare a sprig function from its name, its Python function and the Go types of its parameters."""

from collections.abc import Callable
from typing import Any, Final

from copyhold.manager.render.gotemplate.bounds import ExecutionBudget
from copyhold.manager.render.gotemplate.function import CallContext, TemplateFunction
from copyhold.manager.render.gotemplate.value import Named
from copyhold.manager.render.gotemplate.value import text as printed

STRING: Final = "string"
INT: Final = "int"
FLOAT: Final = "float64"
BOOL: Final = "bool"
UINT32: Final = "uint32"
TIME: Final = "time.Time"

_SIZED: Final = (str, list, dict)

NIL_POINTER: Final = "runtime error: invalid memory address or nil pointer dereference"
"""Go's panic message for asking the type of nil."""


def plain(name: str, function: Callable[..., Any], *takes: str, rest: str = "") -> TemplateFunction:
    """Declare a function whose result is no larger than its arguments. It is charged for the size of the arguments."""

    def call(context: CallContext, *arguments: Any) -> Any:
        context.budget.step(1 + (_sizes(arguments) >> 4))
        return function(*arguments)

    return TemplateFunction(name, call, takes, rest)


def instant(name: str, function: Callable[..., Any], *takes: str, rest: str = "") -> TemplateFunction:
    """A function whose time does not depend on the size of its arguments, such as a lookup in a map. It has no extra charge."""
    return TemplateFunction(name, lambda _, *arguments: function(*arguments), takes, rest, direct=function)


def slow(name: str, function: Callable[..., Any], *takes: str) -> TemplateFunction:
    """Declare a function that processes each character separately. It is charged one step per character."""

    def call(context: CallContext, *arguments: Any) -> Any:
        context.budget.step(_sizes(arguments))
        return function(*arguments)

    return TemplateFunction(name, call, takes)


def growing(name: str, function: Callable[..., Any], *takes: str, rest: str = "") -> TemplateFunction:
    """Declare a function that also receives the budget, because it can return a larger value or read nested values."""

    def call(context: CallContext, *arguments: Any) -> Any:
        context.budget.step(1 + (_sizes(arguments) >> 4))
        return function(context.budget, *arguments)

    return TemplateFunction(name, call, takes, rest)


def method(name: str, call: Callable[..., Any], *takes: str) -> TemplateFunction:
    """Declare a method. `call` receives the value and the arguments."""
    return TemplateFunction(name, lambda _, value, *arguments: call(value, *arguments), takes)


def _sizes(values: tuple[Any, ...]) -> int:
    total = 0
    for value in values:
        if isinstance(value, _SIZED):
            total += len(value)
    return total


def words(value: Any, budget: ExecutionBudget) -> str:
    """Convert a value to a string as sprig does."""
    return value.text() if isinstance(value, Named) else printed(value, budget)
