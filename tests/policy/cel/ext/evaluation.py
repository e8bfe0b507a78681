"""Compiles and evaluates an expression in one step, for the tests of the CEL libraries."""

from collections.abc import Mapping
from typing import Any

from copyhold.policy import cel


def evaluate(text: str, bindings: Mapping[str, Any] | None = None, budget: cel.Budget | None = None) -> Any:
    """The value of the text; variables are `dyn`. Raises CelError at compilation or at evaluation."""
    values = bindings or {}
    return cel.compile(text, dict.fromkeys(values, "dyn")).evaluate(values, budget)
