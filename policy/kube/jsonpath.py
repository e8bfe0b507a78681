"""Parses and evaluates a single Kubernetes JSONPath expression (https://kubernetes.io/docs/reference/kubectl/jsonpath/).

    .spec.nodes[0].name   .metadata.annotations.a\\.b/c   ['a']   [-1]   [0:2]   [*]   .*   ..name
    [?(@.type=="Ready")].status   [?(@.count>1)]   [?(@.name)]

A path matches any number of values. A missing key is skipped, but an index out of range makes the whole path match nothing. Paths
come from users, so their length and the number of values that they visit are limited.
"""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import lru_cache
from operator import eq, ge, gt, le, lt, ne
from typing import Any

from copyhold.apis.values import value_class

LONGEST = 2048
"""The maximum number of characters in a path."""

BRACKETS = 64
"""The maximum number of brackets in a path, which also limits their nesting."""

MAX_VISITS = 1_000_000
"""The maximum number of values that the evaluation of a path visits."""


class BadPath(ValueError):
    """The text is not a valid path."""


class TooMuch(ValueError):
    """The path visits more than `MAX_VISITS` values."""


class NotFound(LookupError):
    """The path indexes a value that is not a list, or an index is out of range."""


@dataclass(slots=True)
class VisitBudget:
    """The number of values that all steps and filters of a path may still visit."""

    left: int = MAX_VISITS

    def look(self, count: int) -> None:
        """Count `count` visited values. Raises TooMuch."""
        self.left -= count
        if self.left < 0:
            raise TooMuch(f"the path visits more than {MAX_VISITS} values: name the fields on the way, or select fewer objects")


type Step = Callable[[list[Any], VisitBudget], list[Any]]


@value_class
class JsonPath:
    """A parsed path."""

    steps: tuple[Step, ...]
    filters: bool = False  # it selects elements by a condition
    many: bool = False  # it can match several values: it has a wildcard, `..`, a filter, a slice or a union

    def find(self, root: Any) -> list[Any]:
        """The values at the path, in order. The list is empty if nothing matches, or if Go would fail. Raises TooMuch."""
        return self.found(root, VisitBudget())

    def found(self, root: Any, budget: VisitBudget) -> list[Any]:
        """Like `find`, with an existing budget."""
        try:
            return self.follow([root], budget)
        except NotFound:
            return []

    def follow(self, values: list[Any], budget: VisitBudget) -> list[Any]:
        """Evaluate the path on each of these values. Raises NotFound, TooMuch."""
        for step in self.steps:
            budget.look(len(values))
            values = step(values, budget)
        return values


@lru_cache(maxsize=4096)
def parse(text: str) -> JsonPath:
    """Read a path, with or without braces and `$`. Raises BadPath."""
    text = text.strip()
    if len(text) > LONGEST or text.count("[") > BRACKETS:
        raise BadPath(f"a path has at most {LONGEST} characters and {BRACKETS} brackets")
    if text.startswith("{") and text.endswith("}"):
        text = text[1:-1]
    many = _MANY.search(_LITERAL.sub("_", text)) is not None
    return JsonPath(tuple(_steps(text.removeprefix("$"))), filters="?(" in text, many=many)


_LITERAL = re.compile(r"\\.|'[^']*'|\"[^\"]*\"")
_MANY = re.compile(r"\.[.*]|\[[^\]]*[*?:,]")
_NAME = re.compile(r"(?:\\.|[^.\[\]\\])+")
_SLICE = re.compile(r"(-?\d+)?(?::(-?\d+)?)?(?::(-?\d+)?)?")
_FILTER = re.compile(r"\?\((.*)\)")
_COMPARISON = re.compile(r"([^!<>=]+)([!<>=]+)(.+)")


def _steps(text: str) -> Iterator[Step]:
    place = 0
    while place < len(text):
        if text.startswith("..", place):
            place += 2
            name, place = _name(text, place)
            yield _recursive(name)
        elif text.startswith(".*", place):
            place += 2
            yield _all
        elif text[place] == "[":
            inside, place = _bracket(text, place)
            yield _of_bracket(inside)
        else:
            place += text[place] == "."
            name, place = _name(text, place)
            yield _field(name)


def _name(text: str, place: int) -> tuple[str, int]:
    found = _NAME.match(text, place)
    if found is None:
        raise BadPath(f"a name is missing at {place} of {text}")
    return re.sub(r"\\(.)", r"\1", found[0]), found.end()


def _bracket(text: str, place: int) -> tuple[str, int]:
    """The text between the bracket at `place` and its closing bracket, and the position after that."""
    depth, quote = 0, ""
    for index in range(place, len(text)):
        each = text[index]
        if quote:
            quote = "" if each == quote and text[index - 1] != "\\" else quote
        elif each in "'\"":
            quote = each
        elif each in "[]":
            depth += 1 if each == "[" else -1
            if depth == 0:
                return text[place + 1 : index], index + 1
    raise BadPath(f"a bracket is not closed in {text}")


def _of_bracket(inside: str) -> Step:
    inside = inside.strip()
    if inside == "*":  # only for a list; a map needs `.*`
        return _slice(None, None, None, single=False)
    if inside[:1] in "'\"" and inside[:1] == inside[-1:] and len(inside) > 1 and "," not in inside:
        # The server parses a quoted key as a path, so its dots separate fields.
        return _inner(parse(f".{inside[1:-1]}"))
    if condition := _FILTER.fullmatch(inside):
        return _filter(condition[1])
    if "," in inside:
        return _union([_of_bracket(part) for part in inside.split(",")])
    if slice_ := _SLICE.fullmatch(inside):
        return _slice(*(int(part) if part else None for part in slice_.groups()), single=":" not in inside)
    raise BadPath(f"[{inside}] is not a valid subscript: write one like [0], [-1], [0:2], [*], ['key'] or [?(@.a==1)]")


def _inner(path: JsonPath) -> Step:
    return path.follow


def _union(steps: list[Step]) -> Step:
    def join(values: list[Any], budget: VisitBudget) -> list[Any]:
        found: list[Any] = []
        for step in steps:
            budget.look(len(values))
            found += step(values, budget)
        return found

    return join


def _field(name: str) -> Step:
    return lambda values, _: [value[name] for value in values if isinstance(value, dict) and name in value]


def _all(values: list[Any], budget: VisitBudget) -> list[Any]:
    found: list[Any] = []
    for value in values:
        inside = _children(value)
        budget.look(len(inside))
        found += inside
    return found


def _children(value: Any) -> list[Any]:
    if isinstance(value, dict):
        return list(value.values())
    return value if isinstance(value, list) else []


def _recursive(name: str) -> Step:
    return lambda values, budget: [found for value in values for found in _descendants_named(value, name, budget)]


def _descendants_named(root: Any, name: str, budget: VisitBudget) -> Iterator[Any]:
    """The values of all fields with this name, depth first. It uses no recursion, because objects may be deeply nested."""
    waiting = [root]
    while waiting:
        value = waiting.pop()
        if isinstance(value, dict) and name in value:
            yield value[name]
        inside = _children(value)
        budget.look(1 + len(inside))
        waiting += reversed(inside)


def _slice(start: int | None, end: int | None, step: int | None, *, single: bool) -> Step:
    def take(values: list[Any], budget: VisitBudget) -> list[Any]:
        found: list[Any] = []
        for value in values:
            if value is None:
                continue
            if not isinstance(value, list):
                raise NotFound
            found += _item(value, start or 0) if single else _part(value, start or 0, end, step or 1)
            budget.look(len(value))
        return found

    return take


def _item(value: list[Any], index: int) -> list[Any]:
    if not -len(value) <= index < len(value):
        raise NotFound
    return [value[index]]


def _part(value: list[Any], start: int, end: int | None, step: int) -> list[Any]:
    first = start + len(value) if start < 0 else start
    last = len(value) if end is None else end + len(value) if end < 0 else end
    if first == last:
        return []
    if not (0 <= first < len(value) and first <= last <= len(value)) or step < 1:
        raise NotFound
    return value[first:last:step]


# Filters

_OPERATORS: dict[str, Callable[[Any, Any], bool]] = {"==": eq, "!=": ne, "<": lt, "<=": le, ">": gt, ">=": ge}


def _filter(condition: str) -> Step:
    comparison = _COMPARISON.fullmatch(condition)
    keep = _exists(parse(_local(condition))) if comparison is None else _compares(*comparison.groups())

    def choose(values: list[Any], budget: VisitBudget) -> list[Any]:
        if not all(isinstance(value, list) for value in values):
            raise NotFound
        return [each for value in values for each in value if keep(each, budget)]

    return choose


def _local(text: str) -> str:
    return text.strip().removeprefix("@")


def _exists(path: JsonPath) -> Callable[[Any, VisitBudget], bool]:
    return lambda each, budget: bool(path.found(each, budget))


def _compares(left: str, operator: str, right: str) -> Callable[[Any, VisitBudget], bool]:
    if operator not in _OPERATORS:
        raise BadPath(f"{operator} is not an operator: use one of {' '.join(_OPERATORS)}")
    test, first, second = _OPERATORS[operator], _operand(left), _operand(right)

    def keep(each: Any, budget: VisitBudget) -> bool:
        sides = first(each, budget), second(each, budget)
        if any(len(side) > 1 for side in sides):
            raise NotFound
        return all(sides) and _test(test, sides[0][0], sides[1][0])

    return keep


def _test(test: Callable[[Any, Any], bool], left: Any, right: Any) -> bool:
    if type(left) is not type(right) and not _numbers(left, right):
        # Go refuses to compare a string with a number.
        raise NotFound
    try:
        return test(left, right)
    except TypeError:
        raise NotFound from None


def _numbers(left: Any, right: Any) -> bool:
    return type(left) in (int, float) and type(right) in (int, float)


def _operand(text: str) -> Callable[[Any, VisitBudget], list[Any]]:
    text = text.strip()
    if text.startswith("@"):
        return parse(_local(text)).found
    constant = _constant(text)
    return lambda _each, _budget: [constant]


def _constant(text: str) -> Any:
    if text[:1] in "'\"" and text[:1] == text[-1:] and len(text) > 1:
        return text[1:-1]
    if text in ("true", "false"):
        return text == "true"
    try:
        return float(text) if "." in text else int(text)
    except ValueError:
        raise BadPath(f"{text} is not a valid value: put a string in quotes") from None
