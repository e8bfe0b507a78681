"""Compiles one CEL expression of a policy or keeps its compile error, and evaluates it within a cost budget."""

from collections.abc import Collection, Mapping
from functools import lru_cache
from typing import Any

from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta import gocel
from copyhold.manager.apimachinery.policies.scope import OutOfBudget, VariableScope
from copyhold.policy.cel.budget import LIMIT, Budget
from copyhold.policy.cel.environment import Environment, default
from copyhold.policy.cel.error import CelError, Exhausted
from copyhold.policy.cel.program import Program, program
from copyhold.policy.cel.types import DYN, Type

OVER_LIMIT = "operation cancelled: actual cost limit exceeded"


class NoResult(Exception):
    """An expression failed. The message is shown to the user."""


@value_class
class CelExpression:
    """An expression and its program. If it does not compile, `program` is None and `problem` is the error."""

    text: str
    program: Program | None
    problem: str = ""

    @property
    def type(self) -> Type:
        """The type of its result."""
        return DYN if self.program is None else self.program.result_type

    def value(self, scope: VariableScope) -> Any:
        """Evaluate the expression in a scope. Raises NoResult, and OutOfBudget if the scope's budget is used up."""
        if self.program is None:
            raise NoResult(f"compilation error: {self.problem}")
        try:
            return self.compute(scope)
        except CelError as error:
            raise NoResult(f"expression '{self.text}' resulted in error: {gocel.failed(error)}") from error

    def compute(self, scope: VariableScope) -> Any:
        """Evaluate the expression as a policy variable. Raises CelError and OutOfBudget."""
        if self.program is None:
            raise CelError(self.problem)
        budget = Budget(min(LIMIT, scope.left))
        try:
            result = self.program.value(scope, budget)
        except Exhausted as error:
            if scope.left <= LIMIT:
                raise OutOfBudget from error
            raise Exhausted(OVER_LIMIT) from error
        finally:
            scope.left -= min(budget.spent, budget.limit)
        scope.pay(0)
        return result


def compiled(text: str, variables: Mapping[str, Type], results: Collection[Type] = ()) -> CelExpression:
    """Compile an expression with these variables. If `results` is not empty, its result must have one of those types."""
    try:
        found = _program(text, tuple(variables.items()))
    except CelError as error:
        return CelExpression(text, None, f"compilation failed: {gocel.refused(error, text)}")
    if results and found.result_type not in results:
        listed = list(map(str, results))
        wanted = listed[0] if len(listed) == 1 else f"one of [{' '.join(listed)}]"
        return CelExpression(text, None, f"must evaluate to {wanted} but got {found.result_type}")
    return CelExpression(text, found)


@lru_cache(maxsize=512)
def _program(text: str, variables: tuple[tuple[str, Type], ...]) -> Program:
    """A policy is compiled when it is validated and again when it is enforced, and many policies share expressions."""
    return program(text, Environment(dict(variables), default()))
