"""The functions for default values, conditional choices and type checks."""

from collections.abc import Callable
from typing import Any, NoReturn

from copyhold.manager.render.gotemplate.errors import CallError
from copyhold.manager.render.gotemplate.function import Functions
from copyhold.manager.render.gotemplate.sprig.table import BOOL, STRING, instant, plain
from copyhold.manager.render.gotemplate.value import ANY, gotype, kind, truth


def empty(value: Any) -> bool:
    """Return True for nil, false, zero, and an empty string, list or map."""
    return not truth(value)


def default(otherwise: Any, *given: Any) -> Any:
    """Return the given value, or `otherwise` if it is empty or missing."""
    return given[0] if given and truth(given[0]) else otherwise


def coalesce(*values: Any) -> Any:
    """Return the first value that is not empty."""
    return next(filter(truth, values), None)


def fail(message: str) -> NoReturn:
    """Stop the template with an error."""
    raise CallError(message)


def _is(name: Callable[[Any], str]) -> Callable[[str, Any], bool]:
    return lambda target, value: target == name(value)


def _like(target: str, value: Any) -> bool:
    return gotype(value) in (target, f"*{target}")


FUNCTIONS: Functions = {
    function.name: function
    for function in (
        instant("default", default, ANY, rest=ANY),
        instant("empty", empty, ANY),
        instant("coalesce", coalesce, rest=ANY),
        instant("all", lambda *values: all(map(truth, values)), rest=ANY),
        instant("any", lambda *values: any(map(truth, values)), rest=ANY),
        instant("ternary", lambda one, other, chosen: one if chosen else other, ANY, ANY, BOOL),
        plain("fail", fail, STRING),
        instant("typeOf", gotype, ANY),
        instant("typeIs", _is(gotype), STRING, ANY),
        instant("typeIsLike", _like, STRING, ANY),
        instant("kindOf", kind, ANY),
        instant("kindIs", _is(kind), STRING, ANY),
    )
}
