"""Builds the closure for a function call. Calls with up to three arguments have closures without a loop, for speed."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any, Final, NamedTuple

from copyhold.manager.render.gotemplate.frame import CONTEXT, Code, Frame
from copyhold.manager.render.gotemplate.function import VALUE, TemplateFunction
from copyhold.manager.render.gotemplate.value import ANY, DICT, LIST, Int64, Missing

_PLAIN: Final[frozenset[type]] = frozenset({str, bool, int, Int64, float, list, dict})

FITTING: Final[Mapping[str, frozenset[type]]] = {
    VALUE: _PLAIN | {Missing, type(None)},
    ANY: _PLAIN,
    "string": frozenset({str}),
    "bool": frozenset({bool}),
    "int": frozenset({int}),
    LIST: frozenset({list}),
    DICT: frozenset({dict}),
}
"""For the common Go types of parameters, the Python types that need no check or conversion."""


class Argument(NamedTuple):
    """A compiled argument. A value whose type is not in `fitting` goes through `convert`, which can raise TemplateError."""

    code: Code
    fitting: frozenset[type]
    convert: Callable[[Frame, Any], Any]


Failure = Callable[[Exception], Exception]
"""Returns the exception to raise for an exception of the function."""


def call(function: TemplateFunction, arguments: Sequence[Argument], failure: Failure) -> Code:
    """The closure that evaluates the arguments from left to right, and calls the function."""
    build = {1: _one, 2: _two, 3: _three}.get(len(arguments), _many)
    return build(function.direct or function.call, function.direct is not None, arguments, failure)


def _one(function: Callable[..., Any], direct: bool, arguments: Sequence[Argument], failure: Failure) -> Code:
    ((code, fitting, convert),) = arguments

    def run(frame: Frame) -> Any:
        if type(a := code(frame)) not in fitting:
            a = convert(frame, a)
        try:
            return function(a) if direct else function(frame[CONTEXT], a)
        except Exception as error:
            raise failure(error) from error

    return run


def _two(function: Callable[..., Any], direct: bool, arguments: Sequence[Argument], failure: Failure) -> Code:
    (code_a, fitting_a, convert_a), (code_b, fitting_b, convert_b) = arguments

    def run(frame: Frame) -> Any:
        if type(a := code_a(frame)) not in fitting_a:
            a = convert_a(frame, a)
        if type(b := code_b(frame)) not in fitting_b:
            b = convert_b(frame, b)
        try:
            return function(a, b) if direct else function(frame[CONTEXT], a, b)
        except Exception as error:
            raise failure(error) from error

    return run


def _three(function: Callable[..., Any], direct: bool, arguments: Sequence[Argument], failure: Failure) -> Code:
    (code_a, fitting_a, convert_a), (code_b, fitting_b, convert_b), (code_c, fitting_c, convert_c) = arguments

    def run(frame: Frame) -> Any:
        if type(a := code_a(frame)) not in fitting_a:
            a = convert_a(frame, a)
        if type(b := code_b(frame)) not in fitting_b:
            b = convert_b(frame, b)
        if type(c := code_c(frame)) not in fitting_c:
            c = convert_c(frame, c)
        try:
            return function(a, b, c) if direct else function(frame[CONTEXT], a, b, c)
        except Exception as error:
            raise failure(error) from error

    return run


def _many(function: Callable[..., Any], direct: bool, arguments: Sequence[Argument], failure: Failure) -> Code:
    plain = [tuple(argument) for argument in arguments]  # unpacks faster than a NamedTuple

    def run(frame: Frame) -> Any:
        values = [] if direct else [frame[CONTEXT]]
        each: Any
        for each in plain:
            code, fitting, convert = each
            values.append(value if type(value := code(frame)) in fitting else convert(frame, value))
        try:
            return function(*values)
        except Exception as error:
            raise failure(error) from error

    return run
