"""Reads the versions of one chart from an index.yaml. The file can be tens of MiB, so YAML is parsed as a stream of events."""

import json
from collections.abc import Sequence
from typing import Any

import yaml

from copyhold.apis.values import value_class
from copyhold.manager.render.helm.pull.errors import Unreachable

FIELDS = frozenset({"entries", "name", "version", "type", "urls", "digest"})
"""The keys that are read, beside the name of the chart. All others are dropped while parsing."""

NULLS = frozenset({"", "~", "null", "Null", "NULL"})
TYPES = (None, "", "application", "library")


@value_class
class IndexEntry:
    """One version of a chart, and where its archive is. `digest` is SHA-256 in hex, or empty."""

    version: str
    url: str
    digest: str


def entries(text: bytes, name: str) -> list[IndexEntry]:
    """The versions of a chart, in the order of the index; empty when it has no such chart. Raises Unreachable."""
    try:
        found = _versions(text, name)
    except yaml.YAMLError, ValueError, RecursionError:
        raise Unreachable("its index.yaml is not the index of a chart repository") from None
    return [entry for each in found if (entry := _entry(each)) is not None] if isinstance(found, list) else []


def _versions(text: bytes, name: str) -> Any:
    """As helm does, try JSON first: YAML parsers refuse some of its escapes."""
    keys, path = FIELDS | {name}, ("entries", name)

    def keep(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        return {key: value for key, value in pairs if key in keys}

    if text[:1024].lstrip().startswith(b"{"):
        try:
            return _follow(json.loads(text, object_pairs_hook=keep, parse_int=str, parse_float=str), path)
        except ValueError:
            pass  # it may be YAML in flow style
    return _Reader(text, keys).find(path)


def _follow(tree: Any, path: Sequence[str]) -> Any:
    for key in path:
        if not isinstance(tree, dict | None):
            raise ValueError("not a mapping")
        tree = (tree or {}).get(key)
    return tree


def _entry(tree: Any) -> IndexEntry | None:
    """None for an entry that helm skips as invalid, or that has no archive."""
    if not isinstance(tree, dict) or not tree.get("name") or tree.get("type") not in TYPES:
        return None
    version, urls, digest = (tree.get(name) for name in ("version", "urls", "digest"))
    url = urls[0] if isinstance(urls, list) and urls else None
    if not isinstance(version, str) or not isinstance(url, str):
        return None
    return IndexEntry(version, url, digest.strip().lower().removeprefix("sha256:") if isinstance(digest, str) else "")


class _Reader:
    """Reads YAML events. A scalar is a string or None, so `version: 1.10` keeps its zero.

    An alias refers to its value and never copies it, and a mapping keeps only `keys`. Time and memory are therefore proportional
    to the size of the text, however the aliases and merge keys are nested.
    """

    def __init__(self, text: bytes, keys: frozenset[str]) -> None:
        self._events = yaml.CSafeLoader(text)
        self._keys = keys
        self._anchors: dict[str, Any] = {}
        while isinstance(self._events.peek_event(), yaml.StreamStartEvent | yaml.DocumentStartEvent):
            self._events.get_event()

    def find(self, path: Sequence[str]) -> Any:
        """The value at a path of keys below the next value, or None. Reads no further than that value."""
        event = self._events.get_event()
        if not path or not isinstance(event, yaml.MappingStartEvent):
            return _follow(self._value(event), path)
        merged: dict[str, Any] = {}
        while not isinstance(event := self._events.get_event(), yaml.MappingEndEvent):
            key = self._value(event)
            if key == path[0]:
                return self.find(path[1:])
            if key == "<<":
                merged |= self._read_merge()
            else:
                self._skip()
        return _follow(merged, path)

    def _value(self, event: Any) -> Any:
        value: Any
        match event:
            case yaml.ScalarEvent():
                null = (event.implicit[0] and event.value in NULLS) or event.tag == "tag:yaml.org,2002:null"
                value = None if null else event.value
            case yaml.SequenceStartEvent():
                value = self._sequence()
            case yaml.MappingStartEvent():
                value = self._mapping()
            case yaml.AliasEvent() if event.anchor in self._anchors:
                return self._anchors[str(event.anchor)]
            case _:
                raise ValueError("no value, or an alias without an anchor")
        if event.anchor is not None:
            self._anchors[event.anchor] = value
        return value

    def _sequence(self) -> list[Any]:
        items = []
        while not isinstance(event := self._events.get_event(), yaml.SequenceEndEvent):
            items.append(self._value(event))
        return items

    def _mapping(self) -> dict[str, Any]:
        merged: dict[str, Any] = {}
        own: dict[str, Any] = {}
        while not isinstance(event := self._events.get_event(), yaml.MappingEndEvent):
            key = self._value(event)
            if key == "<<":
                merged |= self._read_merge()
            elif isinstance(key, str) and key in self._keys:
                own[key] = self._value(self._events.get_event())
            else:
                self._skip()
        return merged | own

    def _read_merge(self) -> dict[str, Any]:
        """The value of a merge key: a mapping, or a list of mappings in which the first wins. Helm refuses an alias of a list."""
        event = self._events.get_event()
        value = self._value(event)
        sources = value if isinstance(event, yaml.SequenceStartEvent) else [value]
        if not all(isinstance(source, dict) for source in sources):
            raise ValueError("only mappings can be merged")
        return {key: item for source in reversed(sources) for key, item in source.items()}

    def _skip(self) -> None:
        """Skip the next value, but record the anchors in it: the chart may refer to them."""
        depth = 0
        while True:
            event = self._events.get_event()
            if isinstance(event, yaml.CollectionEndEvent):
                depth -= 1
            elif getattr(event, "anchor", None) is not None:
                self._value(event)
            elif isinstance(event, yaml.CollectionStartEvent):
                depth += 1
            if not depth:
                return
