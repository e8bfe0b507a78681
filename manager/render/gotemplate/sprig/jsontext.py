"""Encodes and decodes JSON as encoding/json does: keys are sorted, HTML is escaped, and numbers are read as float64."""

import json
import math
import re
from collections.abc import Callable, Iterator
from typing import Any, Final, NoReturn

from copyhold.manager.render.gotemplate.bounds import LONGEST, NESTED, ExecutionBudget
from copyhold.manager.render.gotemplate.errors import CallError, Exceeded
from copyhold.manager.render.gotemplate.function import Functions
from copyhold.manager.render.gotemplate.sprig.objects import JsonObject
from copyhold.manager.render.gotemplate.sprig.table import STRING, growing
from copyhold.manager.render.gotemplate.value import ANY, decoded, gotype, is_nil, shortest
from copyhold.policy.kube.go_json import fault

_PLAIN: Final = re.compile(r'[\x00-\x1f"\\\u2028\u2029\udc80-\udcff]')
_HTML: Final = re.compile(r'[\x00-\x1f"\\\u2028\u2029\udc80-\udcff<>&]')
_SHORT: Final = {'"': '\\"', "\\": "\\\\", "\b": "\\b", "\f": "\\f", "\n": "\\n", "\r": "\\r", "\t": "\\t"}


def written(budget: ExecutionBudget, value: Any, *, html: bool = True, indent: str = "") -> str:
    """Encode the value as JSON. Raises CallError for a value that JSON cannot represent, and Exceeded."""
    pieces: list[str] = []
    size = 0
    for piece in _pieces(budget, value, _HTML if html else _PLAIN, "\n" if indent else "", indent, NESTED):
        size += len(piece)
        if size > LONGEST:
            break
        budget.take(size) if len(pieces) % 64 == 0 else None
        pieces.append(piece)
    budget.take(size)
    return "".join(pieces)


def _pieces(
    budget: ExecutionBudget, value: Any, escaped: re.Pattern[str], newline: str, indent: str, depth: int
) -> Iterator[str]:
    budget.step()
    if depth == 0:
        raise Exceeded(f"a value is nested more than {NESTED} levels deep")
    if isinstance(value, JsonObject):
        value = value.json()
    if isinstance(value, str):
        yield _string(value, escaped)
    elif not isinstance(value, list | dict) or is_nil(value):
        yield _scalar(value)
    elif not value:
        yield "[]" if isinstance(value, list) else "{}"
    else:
        inner = newline + indent
        listed = isinstance(value, list)
        yield "[" if listed else "{"
        for number, item in enumerate(value if listed else sorted(value)):
            yield f",{inner}" if number else inner
            if not listed:
                yield _string(item, escaped) + (": " if indent else ":")
                item = value[item]
            yield from _pieces(budget, item, escaped, inner, indent, depth - 1)
        yield newline + ("]" if listed else "}")


def _string(text: str, escaped: re.Pattern[str]) -> str:
    return '"' + escaped.sub(_escape, text) + '"'


def _escape(found: re.Match[str]) -> str:
    character = found[0]
    if "\udc80" <= character <= "\udcff":
        return "\\ufffd"
    return _SHORT.get(character) or f"\\u{ord(character):04x}"


def _scalar(value: Any) -> str:
    if is_nil(value):
        return "null"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, int):
        return int.__repr__(value)
    if isinstance(value, float):
        if not math.isfinite(value):
            raise CallError(f"json: unsupported value: {shortest(value)}")
        return re.sub(r"e-0(?=[0-9]$)", "e-", shortest(value, least=-6, most=21))
    raise CallError(f"json: unsupported type: {gotype(value)}")


def read(text: str, *, lenient: bool = False) -> Any:
    """Parse a JSON text. With `lenient`, a number that is too large becomes null.

    Raises CallError with Go's message.
    """
    large: list[str] = []

    def number(literal: str) -> float | None:
        made = float(literal)
        if math.isfinite(made):
            return made
        large.append(literal)
        return None

    try:
        found = json.loads(text, parse_int=number, parse_float=number, parse_constant=_constant)
    except ValueError:
        raise CallError(fault(text) or "invalid JSON") from None
    except RecursionError:
        raise Exceeded("a JSON text is nested too deeply") from None
    if large and not lenient:
        raise CallError(f"json: cannot unmarshal number {large[0]} into Go value of type float64")
    return decoded(found)


def _constant(name: str) -> NoReturn:
    raise ValueError(name)  # Python would accept Infinity and NaN


def _ignoring_errors(function: Callable[..., str]) -> Callable[..., Any]:
    def call(budget: ExecutionBudget, value: Any) -> Any:
        try:
            return function(budget, value)
        except CallError:
            return ""

    return call


def _pretty(budget: ExecutionBudget, value: Any) -> str:
    return written(budget, value, indent="  ")


def _raw(budget: ExecutionBudget, value: Any) -> str:
    return written(budget, value, html=False)


def _read(budget: ExecutionBudget, text: str, *, lenient: bool = False) -> Any:
    budget.step(len(text) >> 3)  # an element takes at least two characters
    return read(text, lenient=lenient)


def _read_or_nil(budget: ExecutionBudget, text: str) -> Any:
    try:
        return _read(budget, text, lenient=True)
    except CallError:
        return None


FUNCTIONS: Functions = {
    function.name: function
    for function in (
        growing("toJson", _ignoring_errors(written), ANY),
        growing("mustToJson", written, ANY),
        growing("toPrettyJson", _ignoring_errors(_pretty), ANY),
        growing("mustToPrettyJson", _pretty, ANY),
        growing("toRawJson", _raw, ANY),
        growing("mustToRawJson", _raw, ANY),
        growing("fromJson", _read_or_nil, STRING),
        growing("mustFromJson", _read, STRING),
    )
}
