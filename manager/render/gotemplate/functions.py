"""The built-in functions of text/template."""

from collections.abc import Callable
from itertools import pairwise
from typing import Any, Final
from urllib.parse import quote_plus

from copyhold.manager.render.gotemplate import compare, formats
from copyhold.manager.render.gotemplate.errors import CallError
from copyhold.manager.render.gotemplate.function import VALUE, CallContext, Functions, TemplateFunction
from copyhold.manager.render.gotemplate.quote import printable
from copyhold.manager.render.gotemplate.value import (
    ANY,
    MISSING,
    Slice,
    Uint8,
    element,
    encoded,
    gotype,
    string,
    truth,
    zero,
)

_HTML: Final = str.maketrans({"\0": "\ufffd", '"': "&#34;", "'": "&#39;", "&": "&amp;", "<": "&lt;", ">": "&gt;"})
_JS: Final = {"\\": "\\\\", "'": "\\'", '"': '\\"', "<": "\\u003C", ">": "\\u003E", "&": "\\u0026", "=": "\\u003D"}


def index(context: CallContext, item: Any, *indexes: Any) -> Any:
    """`item[a][b]...`"""
    if type(item) is dict and len(indexes) == 1 and type(indexes[0]) is str:
        return item.get(indexes[0])
    if item is None or item is MISSING:
        raise CallError("index of untyped nil")
    for at in indexes:
        if item is None:
            raise CallError("index of nil pointer")
        if isinstance(item, dict):
            item = item.get(_key(at), zero(element(item)))
        elif isinstance(item, list | str):
            context.budget.look(len(item) if isinstance(item, str) else 0)
            item = _at(item, at)
        else:
            raise CallError(f"can't index item of type {_dereferenced_type(item)}")
    return item


def _dereferenced_type(item: Any) -> str:
    """Return the type of the value, or the type that it points to."""
    return gotype(item).removeprefix("*")


def _key(at: Any) -> str:
    if at is None or at is MISSING:
        raise CallError("value is nil; should be of type string")
    if not isinstance(at, str):
        raise CallError(f"value has type {gotype(at)}; should be string")
    return at


def _at(item: list[Any] | str, at: Any) -> Any:
    data = encoded(item) if isinstance(item, str) else item
    place = _check_index(at, len(data))
    if place == len(data):
        raise CallError(f"reflect: {'string' if isinstance(item, str) else 'slice'} index out of range")
    return Uint8(data[place]) if isinstance(item, str) else data[place]


def _check_index(at: Any, most: int) -> int:
    if at is None or at is MISSING:
        raise CallError("cannot index slice/array with nil")
    if not isinstance(at, int) or isinstance(at, bool):
        raise CallError(f"cannot index slice/array with type {gotype(at)}")
    if not 0 <= at <= most:
        raise CallError(f"index out of range: {int(at)}")
    return int(at)


def slice_(context: CallContext, item: Any, *indexes: Any) -> Any:
    """`item[a:b]` or `item[a:b:c]`. The capacity of a slice always equals its length here."""
    if item is None or item is MISSING:
        raise CallError("slice of untyped nil")
    if len(indexes) > 3:
        raise CallError(f"too many slice indexes: {len(indexes)}")
    if not isinstance(item, list | str):
        raise CallError(f"can't slice item of type {_dereferenced_type(item)}")
    if isinstance(item, str) and len(indexes) == 3:
        raise CallError("cannot 3-index slice a string")
    context.budget.look(len(item))
    data = encoded(item) if isinstance(item, str) else item
    places = [_check_index(at, len(data)) for at in indexes]
    bounds = [*places, *(0, len(data))[len(places) :]]
    for left, right in pairwise(bounds):
        if left > right:
            raise CallError(f"invalid slice index: {left} > {right}")
    context.budget.take(bounds[1] - bounds[0])
    cut = data[bounds[0] : bounds[1]]
    if isinstance(cut, bytes):
        return string(cut)
    return Slice(cut, element(item)) if isinstance(item, Slice) else cut


def length(context: CallContext, item: Any) -> int:
    """Return the number of bytes of a string, or of elements of a list or map."""
    if item is None:
        raise CallError("len of nil pointer")
    if item is MISSING:
        raise CallError("reflect: call of reflect.Value.Type on zero Value")
    if not isinstance(item, str | list | dict):
        raise CallError(f"len of type {_dereferenced_type(item)}")
    if not isinstance(item, str):
        return len(item)
    context.budget.look(len(item))
    return len(encoded(item))


def _not(value: Any) -> bool:
    return not (value if type(value) is bool else truth(value))


def _print(context: CallContext, *args: Any) -> str:
    return formats.sprint(list(args), context.budget)


def _println(context: CallContext, *args: Any) -> str:
    return formats.sprintln(list(args), context.budget)


def _printf(context: CallContext, pattern: str, *args: Any) -> str:
    return formats.sprintf(pattern, args, context.budget)


def _escaper(escape: Callable[[str], str]) -> Callable[..., str]:
    """Build a function that prints its arguments like `print` and escapes the result. Nil is printed as `<no value>`."""

    def escaped(context: CallContext, *args: Any) -> str:
        text = formats.sprint(["<no value>" if arg is None else arg for arg in args], context.budget)
        context.budget.take(6 * len(text))
        return escape(text)

    return escaped


def html(text: str) -> str:
    """The text with HTML's characters escaped."""
    return text.translate(_HTML)


def js(text: str) -> str:
    """Escape the text for a JavaScript string."""
    return "".join(map(_js, text))


def _js(char: str) -> str:
    if char in _JS:
        return _JS[char]
    if char < " ":
        return f"\\u{ord(char):04X}"
    return char if char <= "\x7f" or printable(char) or "\udc80" <= char <= "\udcff" else f"\\u{ord(char):04X}"


def urlquery(text: str) -> str:
    """Escape the text for the query of a URL."""
    return quote_plus(encoded(text), safe="")


def _handled_by_evaluator(_: CallContext, *_args: Any) -> Any:
    """A placeholder for `and`, `or` and `call`. The evaluator implements them, because they need the unevaluated arguments."""
    raise AssertionError("the evaluator does not call this")


AND: Final = TemplateFunction("and", _handled_by_evaluator, (VALUE,), VALUE)
OR: Final = TemplateFunction("or", _handled_by_evaluator, (VALUE,), VALUE)
CALL: Final = TemplateFunction("call", _handled_by_evaluator, (VALUE,), VALUE)
"""A value is never a function here, so `call` always fails."""

FUNCTIONS: Final[Functions] = {
    function.name: function
    for function in (
        AND,
        OR,
        CALL,
        TemplateFunction("html", _escaper(html), rest=ANY),
        TemplateFunction("index", index, (VALUE,), VALUE),
        TemplateFunction("js", _escaper(js), rest=ANY),
        TemplateFunction("len", length, (VALUE,)),
        TemplateFunction("not", lambda _, value: _not(value), (VALUE,), direct=_not),
        TemplateFunction("print", _print, rest=ANY),
        TemplateFunction("printf", _printf, ("string",), ANY),
        TemplateFunction("println", _println, rest=ANY),
        TemplateFunction("slice", slice_, (VALUE,), VALUE),
        TemplateFunction("urlquery", _escaper(urlquery), rest=ANY),
        TemplateFunction("eq", compare.eq, (VALUE,), VALUE),
        TemplateFunction("ge", compare.ge, (VALUE, VALUE)),
        TemplateFunction("gt", compare.gt, (VALUE, VALUE)),
        TemplateFunction("le", compare.le, (VALUE, VALUE)),
        TemplateFunction("lt", compare.lt, (VALUE, VALUE)),
        TemplateFunction("ne", compare.ne, (VALUE, VALUE)),
    )
}

__all__ = ["AND", "CALL", "FUNCTIONS", "OR", "VALUE", "CallContext", "Functions", "TemplateFunction"]
