"""Reads the versions of one chart from an index.yaml. The file can be tens of MiB, so it is parsed as a stream of events."""

from dataclasses import dataclass
from typing import TypeAlias

import yaml

from manager.render.helm.pull.errors import Unreachable

Tree: TypeAlias = "str | list[Tree] | dict[str, Tree]"
DEEPEST = 20


@dataclass(frozen=True, slots=True)
class IndexEntry:
    """One version of a chart, and where its archive is. `digest` is SHA-256 in hex, or empty."""

    version: str
    url: str
    digest: str


def entries(text: bytes, name: str) -> list[IndexEntry]:
    """The versions of a chart, in the order of the index; empty when it has no such chart. Raises Unreachable."""
    try:
        return [entry for each in _versions(text, name) if (entry := _entry(each)) is not None]
    except (yaml.YAMLError, ValueError, RecursionError):
        raise Unreachable("its index.yaml is not the index of a chart repository") from None


def _versions(text: bytes, name: str) -> list[Tree]:
    reader = _Reader(text)
    if not reader.enters("entries") or not reader.enters(name):
        return []
    found = reader.value()
    return found if isinstance(found, list) else []


def _entry(tree: Tree) -> IndexEntry | None:
    if not isinstance(tree, dict):
        return None
    version, urls, digest = (tree.get(name) for name in ("version", "urls", "digest"))
    url = urls[0] if isinstance(urls, list) and urls else None
    if not isinstance(version, str) or not isinstance(url, str):
        return None
    return IndexEntry(version, url, digest.removeprefix("sha256:").lower() if isinstance(digest, str) else "")


class _Reader:
    """The events of a YAML text. Scalars are texts: `version: 1.10` is not a number here."""

    def __init__(self, text: bytes) -> None:
        self._events = yaml.CSafeLoader(text)
        while isinstance(self._events.peek_event(), yaml.StreamStartEvent | yaml.DocumentStartEvent):
            self._events.get_event()

    def enters(self, key: str) -> bool:
        """Go to the value of a key of the mapping that comes next; False when there is none."""
        if not isinstance(self._events.get_event(), yaml.MappingStartEvent):
            raise ValueError(key)
        while not isinstance(event := self._events.get_event(), yaml.MappingEndEvent):
            if isinstance(event, yaml.ScalarEvent) and event.value == key:
                return True
            self._skip(event)
            self._skip(self._events.get_event())
        return False

    def value(self, depth: int = 0) -> Tree:
        """The value that comes next."""
        event = self._events.get_event()
        if isinstance(event, yaml.ScalarEvent):
            return str(event.value)
        if depth > DEEPEST or isinstance(event, yaml.AliasEvent):
            raise ValueError("not in an index")
        if isinstance(event, yaml.SequenceStartEvent):
            items: list[Tree] = []
            while not isinstance(self._events.peek_event(), yaml.SequenceEndEvent):
                items.append(self.value(depth + 1))
            self._events.get_event()
            return items
        pairs: dict[str, Tree] = {}
        while not isinstance(self._events.peek_event(), yaml.MappingEndEvent):
            key = self.value(depth + 1)
            pairs[str(key)] = self.value(depth + 1)
        self._events.get_event()
        return pairs

    def _skip(self, event: yaml.Event | None) -> None:
        open_ = isinstance(event, yaml.CollectionStartEvent) + 0
        while open_:
            event = self._events.get_event()
            open_ += isinstance(event, yaml.CollectionStartEvent) - isinstance(event, yaml.CollectionEndEvent)
