"""Describes a template function: its name, the Go types of its parameters, and the context that it receives."""

from collections.abc import Callable, Mapping
from dataclasses import field
from datetime import datetime
from typing import Any, Final

from copyhold.apis.values import value_class
from copyhold.manager.render.gotemplate.bounds import ExecutionBudget
from copyhold.manager.render.gotemplate.errors import NeedsClock

VALUE: Final = "reflect.Value"
"""The type of a parameter that accepts any value unchanged, including nil and a missing value.

A parameter of type `interface {}` receives nil for a missing value.
"""


@value_class
class CallContext:
    """The context that functions receive from an execution: its budget, the time, and a source of random bytes."""

    budget: ExecutionBudget = field(default_factory=ExecutionBudget)
    time: datetime | None = None
    random: Callable[[int], bytes] | None = None

    def now(self) -> datetime:
        """Return the time, with its zone. Raises NeedsClock if the execution has no clock."""
        if self.time is None:
            raise NeedsClock("the time is not available here")
        return self.time

    def source(self) -> Callable[[int], bytes]:
        """Return the source of random bytes. Raises NeedsClock if the execution may not use random values."""
        if self.random is None:
            raise NeedsClock("random values are not available here")
        self.budget.uses_random = True
        return self.random

    def bytes(self, count: int) -> bytes:
        """Return `count` random bytes. Raises NeedsClock if the execution may not use random values."""
        self.budget.take(count)
        return self.source()(count)


@value_class
class TemplateFunction:
    """A template function, which is invoked as `call(context, *arguments)`.

    `takes` are the Go types of its parameters (`string`, `int`, `interface {}`, `[]string`, ...). `rest` is the type of its
    variadic arguments, or empty. The evaluator checks the number and types of the arguments, with Go's messages. `call` raises
    CallError where Go's function returns an error or panics.
    """

    name: str
    call: Callable[..., Any]
    takes: tuple[str, ...] = ()
    rest: str = ""
    direct: Callable[..., Any] | None = field(default=None, kw_only=True)  # the same as `call`, if that needs no context

    @property
    def least(self) -> int:
        """The minimum number of arguments."""
        return len(self.takes)

    @property
    def most(self) -> int | None:
        """The maximum number of arguments, or None if there is no limit."""
        return None if self.rest else len(self.takes)


Functions = Mapping[str, TemplateFunction]

__all__ = ["VALUE", "CallContext", "Functions", "TemplateFunction"]
