"""Translates the errors of `policy.cel` into the messages of cel-go, which users know and search for.

An error without a translation keeps its message. Some cel-go messages contain values and those of `policy.cel` never do; in
that case only the beginning is the same.
"""

import re
from collections.abc import Callable, Iterator

from copyhold.apis.values import value_class
from copyhold.policy.cel.error import CelError

_TO = "type conversion error from 'string' to '{}'"
_DURATION, _TIMESTAMP = _TO.format("google.protobuf.Duration"), _TO.format("google.protobuf.Timestamp")

_RUNTIME: tuple[tuple[str, str], ...] = (
    (r"no such key: `(.*)`", r"no such key: \1"),
    (r"no such overload: .*|values of these types have no order", "no such overload"),
    (r"the integer overflows 64 bits", "integer overflow"),
    (r"the unsigned integer overflows 64 bits", "unsigned integer overflow"),
    (r"the double is out of the range of an int", "integer overflow"),
    (r"the double is out of the range of a uint", "unsigned integer overflow"),
    (r"the text is not a valid duration as in 1h30m|the duration is out of range", _DURATION),
    (r"the text is not a valid timestamp as in .*|the timestamp is out of range", _TIMESTAMP),
    (r"the text is not a valid (int|uint|double|bool)", _TO.format(r"\1")),
    (r"an optional value that is absent has no value", "optional.none() dereference"),
)

STARTS = "{'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}"
UNARY = {"!": "!_", "-": "-_"}
OPERATORS = {"in": "@in", "[]": "_[_]", "[?]": "_[?_]", "?:": "_?_:_"}
TYPES = {"google.protobuf.Duration": "duration", "google.protobuf.Timestamp": "timestamp", "null_type": "null"}


def failed(error: CelError) -> str:
    """Return cel-go's message for a failed evaluation."""
    for ours, theirs in _RUNTIME:
        found = re.fullmatch(ours, error.message, re.DOTALL)
        if found:
            return found.expand(theirs)
    return error.message


def refused(error: CelError, text: str) -> str:
    """Return cel-go's message for a failed compilation: each error with its line and a caret under its position."""
    return "\n".join(_issue(each, text) for each in (error, *error.others))


def _issue(error: CelError, text: str) -> str:
    lines = text.splitlines()
    line = lines[error.line - 1] if 0 < error.line <= len(lines) else ""
    said = _translate(error.message, _context_at(line, error.column - 1))
    column = max(1, error.column) + said.later
    return f"ERROR: <input>:{max(1, error.line)}:{column}: {said.message}\n | {line}\n | {'.' * (column - 1)}^"


@value_class
class _Translation:
    """A cel-go message, and the number of characters by which its position follows that of `policy.cel`."""

    message: str
    later: int = 0


@value_class
class _Place:
    """The context of an error. `member` is set after a dot, and `later` is the distance to the parenthesis of a call."""

    member: bool
    later: int


_NAMED = re.compile(r"\.?\w+\(")


def _context_at(line: str, at: int) -> _Place:
    found = _NAMED.match(line, at)
    return _Place(line[at : at + 1] == "." or line[at - 1 : at] == ".", found.end() - 1 - at if found else 0)


def _translate(message: str, place: _Place) -> _Translation:
    for ours, theirs in TYPES.items():
        message = message.replace(ours, theirs)
    for pattern, words in _COMPILED:
        found = pattern.fullmatch(message)
        if found is not None:
            return words(found, place)
    return _Translation(message)


def _overload(found: re.Match[str], place: _Place) -> _Translation:
    name, types = found[1], list(_parameters(found[2]))
    shown, given = name, f"({', '.join(types)})"
    if name == "in" or not name.replace(".", "").isidentifier():
        shown = UNARY.get(name, name) if len(types) == 1 else OPERATORS.get(name, f"_{name}_")
    elif place.member:
        given = f"{types[0]}.({', '.join(types[1:])})"
    return _Translation(f"found no matching overload for '{shown}' applied to '{given}'", place.later)


def _parameters(types: str) -> Iterator[str]:
    """Split a list of types at the top-level commas, so that `map(string, int)` stays one type."""
    depth = start = 0
    for at, character in enumerate(types):
        depth += {"(": 1, ")": -1}.get(character, 0)
        if character == "," and not depth:
            yield types[start:at].strip()
            start = at + 1
    yield types[start:].strip()


def _fixed_translation(template: str, later: int = 0) -> Callable[[re.Match[str], _Place], _Translation]:
    return lambda found, _: _Translation(template.format(*found.groups()), later)


def _at_parenthesis(template: str) -> Callable[[re.Match[str], _Place], _Translation]:
    """Build a translation that points at the parenthesis of a call, as cel-go does."""
    return lambda found, place: _Translation(template.format(*found.groups()), place.later)


def _argument(found: re.Match[str], place: _Place) -> _Translation:
    """Translate the error for an invalid literal in a conversion. cel-go points at the start of the literal."""
    return _Translation(f"invalid {found[1] or found[2]} argument", place.later + 1)


_COMPILED: tuple[tuple[re.Pattern[str], Callable[[re.Match[str], _Place], _Translation]], ...] = tuple(
    (re.compile(pattern, re.DOTALL), words)
    for pattern, words in (
        (
            r"there is no (?:variable|function|method) `([^`]+)`.*",
            _at_parenthesis("undeclared reference to '{}' (in container '')"),
        ),
        (r"`([^`]+)` takes .*, not \((.*)\)", _overload),
        (r"(undefined field '.+')", _at_parenthesis("{}")),
        (r"a value of type (.+) has no fields", _at_parenthesis("type '{}' does not support field selection")),
        (
            r"`\w+` requires a list or a map, but this is of type (.+)",
            _fixed_translation("expression of type '{}' cannot be range of a comprehension (must be list, map, or dynamic)"),
        ),
        (
            r"(?:an operand of `.+`|the test of `.+`) has to be a bool, and this is of type (.+)",
            _fixed_translation("expected type 'bool' but found '{}'"),
        ),
        (
            r"this is of type (.+), but an earlier element is of type (.+): make .+ of them dyn\(\)",
            _fixed_translation("expected type '{1}' but found '{0}'"),
        ),
        (
            r"the value after `\?` must be optional, but this is of type (.+)",
            _fixed_translation("expected type 'optional_type({0})' but found '{0}'"),
        ),
        (r"the text is not a valid (duration|timestamp) .*|the (duration|timestamp) is out of range", _argument),
        (r"the regular expression is malformed or too large", _fixed_translation("invalid matches argument")),
        (
            r"the syntax is wrong here: expected an expression, found the end",
            lambda _found, _place: _Translation(f"Syntax error: mismatched input '<EOF>' expecting {STARTS}"),
        ),
        (
            r"the syntax is wrong here: expected an operator or the end, found `(.+)`",
            _fixed_translation("Syntax error: extraneous input '{}' expecting <EOF>"),
        ),
        (r"`has` takes the selection of a field.*", _fixed_translation("invalid argument to has() macro", 4)),
        (r"`\w+` takes a variable here: a name without a dot", _fixed_translation("argument must be a simple name")),
        (r"the number does not fit in a signed integer of 64 bits", _fixed_translation("invalid int literal")),
    )
)
