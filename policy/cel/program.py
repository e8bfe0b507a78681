"""Compiles an expression to a `Program` that can be evaluated many times. Programs are kept in a cache of limited size."""

from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from copyhold.apis.values import value_class
from copyhold.policy.cel import types
from copyhold.policy.cel.budget import LIMIT, Budget
from copyhold.policy.cel.check import check
from copyhold.policy.cel.compiler import Compiled, compiled
from copyhold.policy.cel.environment import LIMITS, Environment, default, typed
from copyhold.policy.cel.error import CelError, Exhausted
from copyhold.policy.cel.frame import Frame
from copyhold.policy.cel.parse import Limits, parse
from copyhold.policy.cel.types import Type
from copyhold.policy.cel.values import plain

CACHED = 256
UNSPENT = Budget(0)  # for programs that never use their budget
_ATOMS = frozenset({bool, str, type(None)})


@value_class
class Program:
    """A compiled expression. `names` are the variables that it reads, and `result_type` is its inferred type.

    Evaluations share no state, so they can run in parallel threads or be nested.
    """

    text: str
    names: frozenset[str]
    result_type: Type
    _compiled: Compiled
    _slots: tuple[None, ...]

    @property
    def boolean(self) -> bool:
        """False if the result can never be a bool."""
        return self.result_type in (types.BOOL, types.DYN)

    def evaluate(self, bindings: Mapping[str, Any], budget: Budget | None = None) -> Any:
        """Return the result as plain Python (bool, int, float, str, bytes, list, dict, None, datetime, timedelta).

        `bindings` maps each variable to JSON data or to a datetime with a time zone. A Mapping is accessed only with `in` and
        `[]`, so it may compute its values on demand. `budget` limits the cost and records it. Raises CelError, also for a missing
        field.
        """
        if budget is None and not self._compiled.budgeted:
            value = self._run([UNSPENT, bindings, *self._slots])
            return value if type(value) in _ATOMS else _plain(value, Budget(LIMIT))
        spent = Budget(LIMIT) if budget is None else budget
        return _plain(self.value(bindings, spent), spent)

    def value(self, bindings: Mapping[str, Any], budget: Budget) -> Any:
        """Return the result as a CEL value, such as a UInt or a Timestamp (see `policy.cel.values`)."""
        budget.charge(self._compiled.cost)
        return self._run([budget, bindings, *self._slots])

    def _run(self, frame: Frame) -> Any:
        try:
            return self._compiled.run(frame)
        except RecursionError as error:
            raise CelError("the expression has no result: it is nested too deeply") from error


def _plain(value: Any, budget: Budget) -> Any:
    if type(value) in _ATOMS:
        return value
    try:
        return plain(value, budget)
    except RecursionError as error:
        raise CelError("the expression has no result: it is nested too deeply") from error


def program(text: str, environment: Environment) -> Program:
    """Parse, check and compile an expression. Raises CelError with line and column."""
    tree = parse(text, environment.vocabulary.macros, environment.limits, environment.variables)
    checked = check(tree, text, environment)
    try:
        closures = compiled(tree, text, checked, strict=environment.strict)
    except RecursionError as error:
        raise CelError("the expression is nested too deeply") from error
    slots = (None,) * (checked.size - 2)
    return Program(text, frozenset(checked.names), checked.result, closures, slots)


def compile(text: str, variables: Mapping[str, Type | str], limits: Limits = LIMITS) -> Program:
    """Compile an expression with the variables (name -> CEL type), using the cache. Raises CelError with line and column."""
    return _cached(text, tuple(variables.items()), limits)


@lru_cache(maxsize=CACHED)
def _cached(text: str, variables: tuple[tuple[str, Type | str], ...], limits: Limits) -> Program:
    return program(text, Environment(typed(dict(variables)), default(), limits=limits))


__all__ = ["CACHED", "CelError", "Exhausted", "Program", "compile", "program"]
