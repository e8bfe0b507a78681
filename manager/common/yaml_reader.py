"""Parses YAML into documents as kubectl does, with a limit on every expansion.

As in kubectl, plain `yes`, `on` and `y` are true, `010` is 8, `1e3` and `1.0` are integers, and dates and `1:30` are strings.
Unlike kubectl, this parser rejects duplicate map keys and tags other than the JSON ones.
"""

import math
from collections.abc import Callable, Iterator
from typing import Any

import yaml
from yaml.cyaml import CParser  # type: ignore[attr-defined]  # the stubs leave it out
from yaml.events import (
    AliasEvent,
    DocumentStartEvent,
    MappingEndEvent,
    ScalarEvent,
    SequenceEndEvent,
    SequenceStartEvent,
)
from yaml.nodes import MappingNode, Node, ScalarNode, SequenceNode

from copyhold.apis.values import value_class
from copyhold.policy.kube.yaml_scalars import scalar as scalar
from copyhold.policy.kube.yaml_scalars import whole as whole

NODES = 100_000  # per document, aliases expanded
DEPTH = 64

_PLAIN = "!plain"  # an unquoted scalar without a tag
_TAG = "tag:yaml.org,2002:"


class Unreadable(Exception):
    """Invalid or unsupported YAML. `line` starts at 1, and the message contains no value of the text."""

    def __init__(self, line: int, message: str) -> None:
        super().__init__(message)
        self.line = line
        self.message = message


@value_class
class Scalars:
    """The functions that convert unquoted and quoted scalars to values."""

    plain: Callable[[str], Any]
    quoted: Callable[[str], Any]


def documents(
    text: str,
    most: int,
    scalars: Scalars | None = None,
    *,
    limit: int = NODES,
    events: Callable[[Iterator[Any]], Iterator[Any]] = iter,
) -> Iterator[tuple[int, Any]]:
    """Yield each document as (line, JSON value). Raises Unreadable.

    `most` limits the characters of one document, and `limit` its number of values, with aliases expanded. `scalars` replaces
    kubectl's rules for scalars. `events` may change the parser's events before they are counted and read.
    """
    for node in nodes(text, limit, events):
        yield line(node), value_of(node, most, scalars, limit)


def nodes(text: str, limit: int = NODES, events: Callable[[Iterator[Any]], Iterator[Any]] = iter) -> Iterator[Node]:
    """Yield the root node of each document, without converting it to values. Raises Unreadable."""
    return _roots(events(parse(text)), limit)


def value_of(root: Node, most: int, scalars: Scalars | None = None, limit: int = NODES, *, last_key_wins: bool = False) -> Any:
    """The JSON value of one document. Raises Unreadable, also for a duplicate key unless `last_key_wins` is set."""
    return _Reader(most, scalars or AS_KUBECTL, limit, last_key_wins).value(root, 0)


def value_limit(text: str) -> int:
    """How many values a document may have. A List can be large, but aliases cannot make a small file expand without limit."""
    return max(NODES, len(text))


def duplicate_keys(root: Node) -> Iterator[tuple[Node, Node]]:
    """Yield each repeated key of a map as (its first node, the repetition)."""
    return _duplicate_keys(root, set())


def _duplicate_keys(node: Node, visited: set[int]) -> Iterator[tuple[Node, Node]]:
    if id(node) in visited:  # an alias
        return
    visited.add(id(node))
    if isinstance(node, SequenceNode):
        for item in node.value:
            yield from _duplicate_keys(item, visited)
    elif isinstance(node, MappingNode):
        keys: dict[str, Node] = {}
        for key, value in node.value:
            if isinstance(key, ScalarNode) and key.value != "<<" and keys.setdefault(key.value, key) is not key:
                yield keys[key.value], key
            yield from _duplicate_keys(value, visited)


def _roots(events: Iterator[Any], limit: int) -> Iterator[Node]:
    for event in events:
        if isinstance(event, DocumentStartEvent):
            yield _Composer(events, limit).node(next(events), 0)


def parse(text: str) -> Iterator[Any]:
    """The parser's events. Raises Unreadable."""
    parser = CParser(str.__str__(text))  # CParser rejects subclasses of str
    try:
        yield from iter(parser.get_event, None)
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        raise Unreadable(mark.line + 1 if mark else 0, error.problem or "the YAML syntax is wrong") from None
    except yaml.YAMLError:
        raise Unreadable(0, "a character that YAML does not allow") from None
    finally:
        parser.dispose()


class _Composer:
    """Builds and counts the nodes of one document. If an anchor name is reused, an alias refers to the latest one before it."""

    def __init__(self, events: Iterator[Any], limit: int) -> None:
        self._events = events
        self._anchors: dict[str, Node] = {}
        self._nodes = self._limit = limit

    def node(self, event: Any, depth: int) -> Node:
        if isinstance(event, AliasEvent):
            if event.anchor not in self._anchors:
                raise Unreadable(line(event), "found undefined alias")
            return self._anchors[event.anchor]
        self._nodes -= 1
        if self._nodes < 0 or depth > DEPTH:
            raise _limit_error(event, self._nodes, self._limit)
        start, tag = event.start_mark, None if event.tag == "!" else event.tag
        made: Node
        if isinstance(event, ScalarEvent):
            made = ScalarNode(tag or (_PLAIN if event.implicit[0] and event.tag is None else f"{_TAG}str"), event.value, start)
            self._keep(event, made)
        elif isinstance(event, SequenceStartEvent):
            made = SequenceNode(tag or f"{_TAG}seq", [], start)
            self._keep(event, made)
            while not isinstance(item := next(self._events), SequenceEndEvent):
                made.value.append(self.node(item, depth + 1))
        else:
            made = MappingNode(tag or f"{_TAG}map", [], start)
            self._keep(event, made)
            while not isinstance(key := next(self._events), MappingEndEvent):
                name = self.node(key, depth + 1)
                made.value.append((name, self.node(next(self._events), depth + 1)))
        return made

    def _keep(self, event: Any, node: Node) -> None:
        if event.anchor is not None:
            self._anchors[event.anchor] = node


def _limit_error(at: Any, left: int, limit: int) -> Unreadable:
    what = f"more than {limit} values" if left < 0 else f"more than {DEPTH} levels"
    return Unreadable(line(at), f"{what}, aliases expanded: make it smaller")


def document(text: str, most: int, scalars: Scalars | None = None) -> Any:
    """The only document of a text; None when there is none. Raises Unreadable."""
    found = [value for _, value in documents(text, most, scalars)]
    if len(found) > 1:
        raise Unreadable(1, "more than one document")
    return found[0] if found else None


AS_KUBECTL = Scalars(plain=scalar, quoted=str)


class _Reader:
    """Converts the nodes of one document to JSON values, and counts them with aliases expanded."""

    def __init__(self, most: int, scalars: Scalars, limit: int, last_key_wins: bool) -> None:
        self._characters = most
        self._nodes = self._limit = limit
        self._scalars = scalars
        self._last_key_wins = last_key_wins

    def value(self, node: Node, depth: int) -> Any:
        self._nodes -= 1
        if self._nodes < 0 or depth > DEPTH:
            raise _limit_error(node, self._nodes, self._limit)
        if isinstance(node, ScalarNode):
            return self._scalar(node)
        if isinstance(node, SequenceNode):
            _expect(node, "seq")
            return [self.value(item, depth + 1) for item in node.value]
        _expect(node, "map")
        return self._map(node, depth)

    def _scalar(self, node: ScalarNode) -> Any:
        text: str = node.value
        self._characters -= len(text)
        if self._characters < 0:
            raise Unreadable(line(node), "the document is too large, aliases expanded")
        if node.tag == _PLAIN:
            value = self._scalars.plain(text)
        elif node.tag == _TAG + "str":
            value = self._scalars.quoted(text)
        else:
            value = _tagged_value(node, text)
        if isinstance(value, float) and not math.isfinite(value):
            raise Unreadable(line(node), "infinity and NaN are not allowed in a manifest")
        return value

    def _map(self, node: Node, depth: int) -> dict[str, Any]:
        own: dict[str, Any] = {}
        merged: dict[str, Any] = {}
        for key, item in node.value:
            if key.tag == _PLAIN and key.value == "<<":
                merged = {**self._read_merge(item, depth), **merged}
                continue
            name = self._key(key)
            if name in own and not self._last_key_wins:
                raise Unreadable(line(key), "a map has a duplicate key")
            own[name] = self.value(item, depth + 1)
        return {**merged, **own}

    def _read_merge(self, node: Node, depth: int) -> dict[str, Any]:
        """Read the value of `<<`: one map, or several maps of which the first takes precedence."""
        parts = node.value if isinstance(node, SequenceNode) else [node]
        merged: dict[str, Any] = {}
        for part in parts:
            if not isinstance(part, MappingNode):
                raise Unreadable(line(part), "`<<` merges maps only")
            merged = {**self.value(part, depth + 1), **merged}
        return merged

    def _key(self, node: Node) -> str:
        value = self._scalar(node) if isinstance(node, ScalarNode) else None
        if isinstance(value, bool):
            return "true" if value else "false"
        if isinstance(value, str | int | float):
            return str(value)
        raise Unreadable(line(node), "a key must be a string")


def _tagged_value(node: ScalarNode, text: str) -> Any:
    value = scalar(text)
    kinds: dict[str, type | tuple[type, ...]] = {"bool": bool, "int": int, "float": (int, float), "null": type(None)}
    kind = kinds.get(node.tag.removeprefix(_TAG))
    if kind is None or not isinstance(value, kind) or (isinstance(value, bool) and kind is not bool):
        raise Unreadable(line(node), "the YAML tag is unsupported or does not match the value: remove it")
    return value


def _expect(node: Node, kind: str) -> None:
    if node.tag != _TAG + kind:
        raise Unreadable(line(node), "the YAML tag is unsupported: remove it")


def line(node: Any) -> int:
    """Return the line (from 1) at which a node or an event starts."""
    return int(node.start_mark.line) + 1
