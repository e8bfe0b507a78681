"""The functions for default values, conditional choices and type checks."""

from collections.abc import Callable
from typing import Any, NoReturn

from manager.render.gotemplate.errors import CallError
from manager.render.gotemplate.function import Functions
from manager.render.gotemplate.sprig.table import BOOL, STRING, instant, plain
from manager.render.gotemplate.value import ANY, gotype, kind, truth


def empty(value: Any) -> bool:
    """Is it nil, false, zero, or without elements?"""
    return not truth(value)


def default(otherwise: Any, *given: Any) -> Any:
    """What is given, or the other where that is empty."""
    return given[0] if given and truth(given[0]) else otherwise


def coalesce(*values: Any) -> Any:
    """The first that is not empty."""
    return next(filter(truth, values), None)


def fail(message: str) -> NoReturn:
    """End the template."""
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
