"""Warnings about templates that render, but probably not as the author intended. They contain no value."""

import inspect
from collections.abc import Callable
from typing import Any

from jinja2 import pass_context
from jinja2.runtime import Context

from copyhold.manager.render import functions

VARIABLE = "~warnings"  # no template can write this name
MOST = 20  # warnings of one job

QUOTED = (
    "`tojson` puts quotes inside a string: remove the filter, because a value needs none there, "
    "and write the quotes in the template if you want them"
)
ONE_ITEM = (
    "a value inside `[ ]` is one item, even if it has commas or is empty: replace the brackets and `join` with "
    "`{{ list | tojson }}`, or put quotes around the value if you want one item"
)

_UNSET: Any = object()


class Warnings:
    """The warnings of one job, as (place, text). `field` is the field whose template is being rendered."""

    def __init__(self) -> None:
        self.field = ""
        self.found: dict[tuple[str, str], None] = {}

    def add(self, line: str, message: str) -> None:
        """Add a warning about a line of the current field. An empty `line` is unknown."""
        if len(self.found) < MOST:
            self.found[f"{self.field}, line {line}" if line else self.field, message] = None


# `pass_context` also stops Jinja2 from evaluating a constant when it compiles, which would lose the warning.
@pass_context
def _int(context: Context, value: Any, default: Any = _UNSET, base: int = 10) -> Any:
    number = functions.FILTERS["int"](value, default, base)
    return _zero(context, "int", 0) if number is _UNSET else number


@pass_context
def _float(context: Context, value: Any, default: Any = _UNSET) -> Any:
    number = functions.FILTERS["float"](value, default)
    return _zero(context, "float", 0.0) if number is _UNSET else number


def _zero(context: Context, name: str, zero: float) -> float:
    if warnings := context.get(VARIABLE):
        remedy = f"correct the value, remove the filter for a quantity such as 10Gi, or set a default with `{name}(0)`"
        warnings.add(_line(), f"`{name}` returned 0 for a value that is not a number: {remedy}")
    return zero


def _line() -> str:
    """The line that the innermost template frame is at. There is none if `map` is evaluated after its template."""
    frame = inspect.currentframe()
    while frame is not None and "__jinja_template__" not in frame.f_globals:
        frame = frame.f_back
    return str(frame.f_globals["__jinja_template__"].get_corresponding_lineno(frame.f_lineno)) if frame else ""


FILTERS: dict[str, Callable[..., Any]] = {"int": _int, "float": _float}
"""Jinja2's filters, changed to warn if they return 0 because no default was given."""
