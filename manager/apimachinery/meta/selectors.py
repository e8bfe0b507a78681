"""Parses label and field selectors as the API server does. An invalid selector is a 400 with the server's message.

Grammar: https://kubernetes.io/docs/concepts/overview/working-with-objects/labels/#api
"""

import re
from collections.abc import Callable, Mapping, Sequence
from functools import lru_cache
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.selector import Requirement, Selector
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta.status import StatusError, bad_request

Test = Callable[[Mapping[str, str]], bool]
"""Returns True if the labels match."""

_KEY = r"(?:[a-z0-9](?:[-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9](?:[-A-Za-z0-9_.]*[A-Za-z0-9])?"
_VALUE = r"(?:[A-Za-z0-9](?:[-A-Za-z0-9_.]*[A-Za-z0-9])?)?"
_TOKEN = re.compile(r"\s*(==|!=|=|!|<|>|\(|\)|,|[^\s=!<>(),]+)")
_ANY_VALUE = re.compile(r"\s*([^(),]*[^\s(),])(?=[^()]*\))")  # any text between the commas of `(a,b)`
_OPERATORS = frozenset(("=", "==", "!=", "!", "<", ">", "(", ")"))
_LONGEST_VALUE = 63
_KEY_RULE = (
    "a valid label key must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric "
    "character (e.g. 'MyName',  or 'my.name',  or '123-abc', regex used for validation is "
    "'([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]') with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')"
)
_LABEL_RULE = (
    "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and end with "
    "an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or '12345', regex used for validation is "
    "'(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')"
)


def everything(_: Mapping[str, str]) -> bool:
    """The empty selector."""
    return True


@lru_cache(maxsize=1024)
def labels(text: str) -> Test:
    """Parse a label selector to a test function. Raises 400."""
    selector = parse(text)
    if not selector.requirements:
        return everything
    return selector.requirements[0].matches if len(selector.requirements) == 1 else selector.matches


def parse(text: str, *, strict: bool = True) -> Selector:
    """Parse a label selector. Raises 400. Unless `strict`, keys and values do not have to be valid in a label."""
    return Selector(tuple(_Reader(text, strict).requirements()) if text.strip() else ())


def of_object(item: Manifest, test: Test) -> bool:
    """Return True if the object's labels pass the test."""
    return test is everything or test(item["metadata"].get("labels") or {})


@value_class
class _Comparison(Requirement):
    """`key>1` or `key<1`. Only the text form of a selector has these operators."""

    def matches(self, labels: Mapping[str, str]) -> bool:
        text, limit = labels.get(self.key, ""), int(self.values[0])
        return bool(re.fullmatch(r"-?\d+", text)) and (int(text) > limit if self.operator == ">" else int(text) < limit)

    def __str__(self) -> str:
        return f"{self.key}{self.operator}{self.values[0]}"


class _Reader:
    def __init__(self, text: str, strict: bool) -> None:
        self.strict = strict
        self.tokens = _tokens(text, strict)
        self.at = 0
        self.about = ""

    def requirements(self) -> list[Requirement]:
        found = [self.requirement()]
        while self.peek() == ",":
            self.at += 1
            if self.peek() in (None, ","):
                raise bad_request(f"found '{self.peek() or ''}', expected: identifier after ','")
            found.append(self.requirement())
        if self.peek() is not None:
            raise bad_request(f"found '{self.peek()}', expected: ',' or 'end of string'")
        return found

    def requirement(self) -> Requirement:
        if self.peek() == "!":
            self.at += 1
            return Requirement(self.key(), "DoesNotExist")
        key = self.key()
        operator = self.peek()
        if operator in (None, ","):
            return Requirement(key, "Exists")
        self.at += 1
        match operator:
            case "=" | "==" | "!=":
                return Requirement(key, "NotIn" if operator == "!=" else "In", (self.value(),))
            case "in" | "notin":
                return Requirement(key, "NotIn" if operator == "notin" else "In", self.values())
            case "<" | ">":
                return self.compared(key, operator)
        raise _parse_error(f"found '{operator}', expected: in, notin, =, ==, !=, gt, lt")

    def compared(self, key: str, operator: str) -> Requirement:
        bound = self.value()
        if not re.fullmatch(r"-?\d+", bound):
            said = "for 'Gt', 'Lt' operators, the value must be an integer"
            raise _parse_error(f'values[0]: Invalid value: "{bound}": {said}')
        return _Comparison(key, operator, (bound,))

    def key(self) -> str:
        token = self.peek()
        if token in _OPERATORS or token in (None, ","):
            if self.at and self.tokens[self.at - 1] == "!":
                raise _parse_error(f"found '{token or ''}', expected: identifier")
            raise bad_request(f"found '{token or ''}', expected: !, identifier, or 'end of string'")
        if self.strict and not re.fullmatch(_KEY, str(token)):
            raise _parse_error(f'<nil>: Invalid value: "{token}": {_KEY_RULE}')
        self.at += 1
        self.about = str(token)
        return self.about

    def value(self) -> str:
        token = self.peek()
        if token in (None, ","):
            return ""
        if token in _OPERATORS:
            raise _parse_error(f"found '{token}', expected: identifier")
        self.at += 1
        return self.checked(str(token))

    def values(self) -> tuple[str, ...]:
        if self.peek() != "(":
            raise _parse_error(f"found '{self.peek() or ''}' expected: '('")
        found: list[str] = []
        while self.peek() != ")":
            self.at += 1
            token = self.peek()
            if token is None:
                raise _parse_error("found '', expected: ',', ')' or identifier")
            if token in (",", ")"):
                found.append("")
                continue
            found.append(self.checked(str(token)))
            self.at += 1
            if self.peek() not in (",", ")"):
                raise _parse_error(f"found '{self.peek() or ''}', expected: ',' or ')'")
        self.at += 1
        return tuple(found)

    def checked(self, value: str) -> str:
        if self.strict and len(value) > _LONGEST_VALUE:
            raise _parse_error(f'values[0][{self.about}]: Invalid value: "{value}": must be no more than {_LONGEST_VALUE} bytes')
        if self.strict and not re.fullmatch(_VALUE, value):
            raise _parse_error(f'values[0][{self.about}]: Invalid value: "{value}": {_LABEL_RULE}')
        return value

    def peek(self) -> str | None:
        return self.tokens[self.at] if self.at < len(self.tokens) else None


def _parse_error(why: str) -> StatusError:
    return bad_request(f"unable to parse requirement: {why}")


def _tokens(text: str, strict: bool) -> list[str]:
    found, at, end = [], 0, len(text.rstrip())
    while at < end:
        match = (None if strict else _ANY_VALUE.match(text, at)) or _TOKEN.match(text, at)
        if match is None:  # unreachable: every character is part of a token
            raise bad_request(f"unable to parse requirement: {text!r}")
        found.append(match[1])
        at = match.end()
    return found


@value_class
class FieldTerm:
    """`metadata.name=x` or `status.phase!=y`."""

    path: str
    value: str
    equal: bool


@lru_cache(maxsize=1024)
def fields(text: str, selectable: tuple[str, ...]) -> tuple[FieldTerm, ...]:
    """Parse a field selector. Raises 400 if it is invalid or uses a path that is not in `selectable`."""
    terms = tuple(_term(part) for part in _split(text, ",") if part)
    for term in terms:
        if term.path not in selectable:
            offered = ", ".join(f'"{path}"' for path in selectable)
            raise bad_request(f'"{term.path}" is not a known field selector: only {offered}')
    return terms


def matches(item: Manifest, terms: Sequence[FieldTerm]) -> bool:
    """Return True if the object matches all terms."""
    return all((field_value(item, term.path) == term.value) == term.equal for term in terms)


def field_value(item: Manifest, path: str) -> str:
    """Return the value of a field as a string, or "" if it is missing."""
    at: Any = item
    for part in path.strip(".").split("."):
        at = at.get(part) if isinstance(at, dict) else None
    if at is None:
        return ""
    if isinstance(at, bool):
        return "true" if at else "false"
    return str(at)


def _term(part: str) -> FieldTerm:
    at, operator = _operator(part)
    if at < 0:
        raise bad_request(f"invalid selector: '{part}'; can't understand '{part}'")
    value = re.sub(r"\\([\\,=])", r"\1", part[at + len(operator) :])
    return FieldTerm(part[:at], value, operator != "!=")


def _operator(part: str) -> tuple[int, str]:
    at = 0
    while at < len(part):
        if part[at] == "\\":
            at += 2
            continue
        for operator in ("!=", "==", "="):
            if part.startswith(operator, at):
                return at, operator
        at += 1
    return -1, ""


def _split(text: str, separator: str) -> list[str]:
    """Split at a separator that no backslash escapes."""
    return re.split(rf"(?<!\\){re.escape(separator)}", text)
