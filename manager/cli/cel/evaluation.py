"""`copyhold cel`: evaluates an expression like a policy condition, and prints its type, value and cost.

Variables come from the command line or from YAML files, which are parsed as kubectl does. `now` is a predefined timestamp.
"""

import base64
import binascii
import json
import math
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime
from typing import Any

import click

from copyhold.apis.problems import Invalid
from copyhold.apis.values import value_class
from copyhold.manager.common.frontends import plain
from copyhold.manager.common.yaml_writer import to_yaml
from copyhold.manager.dryrun.files import STDIN, decode, parse_one, read_text
from copyhold.manager.dryrun.files import name_of as file_name
from copyhold.policy import cel
from copyhold.policy.cel import types
from copyhold.policy.cel.times import Duration, Timestamp, from_datetime, parse_duration, parse_timestamp
from copyhold.policy.cel.types import Type
from copyhold.policy.cel.values import UINT_MAX, Opaque, Optional, TypeValue, UInt, entries, name_of, normal

LARGEST = 4_000_000  # maximum characters of a value with aliases expanded; an object has at most 1.5 MB
SHOWN = 100  # characters of a line that an error shows
BEFORE = 70  # how many of them precede the caret
NOW = "now"


@value_class
class Variables:
    """The variables of an expression: their types, and the values of those that have one."""

    kinds: Mapping[str, Type]
    values: Mapping[str, Any]


@value_class
class Evaluation:
    """The result of an expression: its checked type, its value and its cost."""

    type: Type
    value: Any
    cost: int


def parse_variables(
    assignments: Sequence[str], declarations: Sequence[str], now: datetime, stdin: Callable[[], bytes]
) -> Variables:
    """Parse `--var NAME=VALUE` and `--type NAME=TYPE`. Raises click.UsageError for an invalid one."""
    kinds = {NOW: types.TIMESTAMP}
    values: dict[str, Any] = {}
    raw = {name: _load_value(name, text, stdin) for name, text in (_pair("--var", "VALUE", each) for each in assignments)}
    for name, text in (_pair("--type", "TYPE", each) for each in declarations):
        kinds |= _type(name, text)
    kinds = {**dict.fromkeys(raw, types.DYN), **kinds}
    for name, value in raw.items():
        values[name] = _convert(name, kinds[name], value)
    return Variables(kinds, {NOW: from_datetime(now), **values} if kinds[NOW] == types.TIMESTAMP else values)


def _pair(option: str, what: str, text: str) -> tuple[str, str]:
    name, sign, rest = text.partition("=")
    if not (sign and name.isidentifier() and name.isascii()):
        raise click.UsageError(f"{option} takes NAME={what}, where NAME consists of letters, digits and _: {name!r} is not valid")
    return name, rest


def _type(name: str, text: str) -> dict[str, Type]:
    try:
        kind = types.parse(text)
    except cel.CelError:
        kind = None
    if kind is None or not _is_known_type(kind):
        known = "bool, bytes, double, duration, dyn, int, list(...), map(..., ...), null, string, timestamp, uint"
        raise click.UsageError(f"--type {name}: `{text}` is not a type: write one of {known}")
    return {name: kind}


NAMES = frozenset(
    kind.name
    for kind in (
        types.BOOL, types.BYTES, types.DOUBLE, types.DURATION, types.DYN, types.INT, types.NULL, types.STRING, types.TIMESTAMP,
        types.UINT, types.list_of(), types.map_of(),
    )
)  # fmt: skip


def _is_known_type(kind: Type) -> bool:
    return kind.name in NAMES and all(map(_is_known_type, kind.parameters))


def _load_value(name: str, text: str, stdin: Callable[[], bytes]) -> Any:
    """Parse the text as YAML, or the file that `@FILE` names."""
    try:
        if not text.startswith("@"):
            return parse_one("the value", text, LARGEST)
        path = text[1:]
        return parse_one(file_name(path), decode(file_name(path), stdin()) if path == STDIN else read_text(path), LARGEST)
    except Invalid as problem:
        raise click.UsageError(plain(f"--var {name}: {problem}")) from None


def _bytes(value: Any) -> bytes:
    return base64.b64decode(value, validate=True)


def _unsigned(value: Any) -> UInt:
    if type(value) is not int or not 0 <= value <= UINT_MAX:
        raise ValueError
    return UInt(value)


def _double(value: Any) -> float:
    if isinstance(value, bool) or not isinstance(value, int | float):
        raise ValueError
    return float(value)


READERS: Mapping[Type, Callable[[Any], Any]] = {
    types.TIMESTAMP: parse_timestamp,
    types.DURATION: parse_duration,
    types.BYTES: _bytes,
    types.UINT: _unsigned,
    types.DOUBLE: _double,
}
"""Parsers for types that YAML lacks. A timestamp is written as RFC 3339, a duration as `1h30m`, and bytes in base64."""


def _convert(name: str, kind: Type, value: Any) -> Any:
    """Convert the value to the type. The items of a list or a map are not checked."""
    try:
        brought = READERS[kind](value) if kind in READERS else value
        fits = kind == types.DYN or name_of(brought) == kind.name
    except cel.CelError, binascii.Error, ValueError, TypeError, OverflowError:
        fits = False
    if not fits:
        raise click.UsageError(f"--var {name}: the value is not of type {kind}")
    return brought


def answer(program: cel.Program, values: Mapping[str, Any]) -> Evaluation:
    """Evaluate the program. Raises CelError."""
    budget = cel.Budget()
    value = program.value(values, budget)
    return Evaluation(program.result_type, value, budget.spent)


def to_document(found: Evaluation) -> dict[str, Any]:
    """The result as a document. It has `valueType` only if the checked type is `dyn`."""
    late = {"valueType": name_of(found.value)} if found.type == types.DYN else {}
    return {"type": str(found.type), **late, "value": _to_json(found.value), "cost": found.cost}


def _to_json(value: Any) -> Any:
    """Bytes become base64, an absent optional becomes null, and other values that JSON lacks become strings."""
    value = normal(value)
    match value:
        case bytes():
            return base64.b64encode(value).decode()
        case list() | tuple():
            return [_to_json(item) for item in value]
        case Mapping():
            return {key if isinstance(key, str) else json.dumps(key): _to_json(item) for key, item in entries(value)}
        case Optional():
            return _to_json(value.value) if value.present else None
        case TypeValue():
            return value.name
        case UInt():
            return int(value)
        case Timestamp() | Duration() | Opaque():
            return str(value)
        case float() if not math.isfinite(value):
            return str(value)
    return value


def serialize(what: Mapping[str, Any], output: str) -> str:
    """Format a document as JSON if `output` is `json`, otherwise as YAML."""
    if output == "json":
        return json.dumps(what, indent=2, ensure_ascii=False)
    return to_yaml(dict(what)).rstrip("\n")


def complaint(error: cel.CelError, text: str) -> list[str]:
    """Format an error as three lines: the message, the line of the expression, and a caret below the position."""
    lines = [f"copyhold: {error}"]
    if error.line:
        lines += _line_with_caret(text.split("\n")[error.line - 1], error.column - 1)
    return [plain(line) for line in lines]


def _line_with_caret(line: str, at: int) -> list[str]:
    from rich.cells import cell_len

    start = max(0, at - BEFORE) if len(line) > SHOWN else 0
    line = plain(line.replace("\t", " ").rstrip("\r"))
    part = line[start : start + SHOWN]
    left, right = "..." if start else "", "..." if start + SHOWN < len(line) else ""
    return [f"  {left}{part}{right}", f"  {' ' * cell_len(left + line[start:at])}^"]


def failure(error: cel.CelError) -> dict[str, Any]:
    """An error as a document."""
    place = {"line": error.line, "column": error.column} if error.line else {}
    return {"error": {"message": error.message, **place}}
