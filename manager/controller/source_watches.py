"""Assigns the sources of parents to watches. Many sources of one kind share a watch of all namespaces."""

from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from itertools import product
from math import inf
from time import monotonic
from typing import Protocol

import structlog

from manager.controller.triggers import Triggers, namespace_of
from manager.kube.interfaces import Event
from manager.reconcile.sources import Source

log = structlog.get_logger("copyhold")

OWN_WATCHES = 32
"""How many sources with the same kind and selector get a watch of their own."""


class Stream(Protocol):
    """A running watch."""

    refused: bool


@dataclass(slots=True)
class _Watch:
    stream: Stream
    sources: set[Source] = field(default_factory=set)
    changed: float = -inf  # when it last had an event
    listed: bool = False
    reported: bool = False  # whether the refusal was reported to the parents


class SourceWatches:
    """Runs at most `limit` watches. Further sources are read again only at the resync."""

    def __init__(self, triggers: Triggers, follow: Callable[..., Stream], end: Callable[[Hashable], None], limit: int) -> None:
        self._triggers = triggers
        self._follow = follow
        self._end = end
        self._limit = limit
        self._watches: dict[Source, _Watch] = {}  # by query
        self._assigned: dict[Source, Source] = {}

    def put(self, uid: str, sources: Mapping[Source, frozenset[str]], since: float) -> None:
        """Set the sources of a parent. `since` is the time at which it began to read them."""
        for source, units in sources.items():
            if source in self._assigned and self._watches[self._assigned[source]].changed >= since:
                self._triggers.missed(uid, source, units)

        for unread in self._triggers.read_by(uid, sources.items()):
            self._leave(unread)

        for source, query in self._choose(sources).items():
            if query is None:
                log.warning("too many sources to watch: this one is read at the resync", source=str(source))
            elif query != self._assigned.get(source):
                self._assign(source, query, since)

    def _assign(self, source: Source, query: Source, since: float) -> None:
        self._leave(source)
        watch = self._watches.get(query) or self._start(query)
        watch.sources.add(source)
        self._assigned[source] = query
        if watch.changed >= since:
            self._triggers.source_seen(source)

    def unwatched(self, sources: Iterable[Source]) -> list[Source]:
        """The sources whose watch is refused, or that are beyond the limit."""
        return [source for source, query in self._choose(sources).items() if query is None or self._is_refused(query)]

    def _choose(self, sources: Iterable[Source]) -> dict[Source, Source | None]:
        """The query to watch for each source. If the shared watch is refused, a source gets its own watch, up to the limit."""
        chosen = {source: self._assigned.get(source) for source in sources}
        unserved = [source for source, query in chosen.items() if query is None or (query != source and self._is_refused(query))]
        if not unserved:
            return chosen

        queries = set(self._watches)
        alike = Counter(map(_cluster_wide, queries))
        for source in unserved:
            shared = _cluster_wide(source)
            shares = alike[shared] >= OWN_WATCHES and not self._is_refused(shared)
            query = shared if shares else source
            if query not in queries and len(queries) < self._limit:
                queries.add(query)
                alike[shared] += 1
            if query in queries:
                chosen[source] = query
        return chosen

    def _is_refused(self, query: Source) -> bool:
        return query in self._watches and self._watches[query].stream.refused

    def _leave(self, source: Source) -> None:
        if (query := self._assigned.pop(source, None)) is not None:
            self._watches[query].sources.remove(source)
            if not self._watches[query].sources:
                del self._watches[query]
                self._end(("source", query))

    def _start(self, query: Source) -> _Watch:
        def handle(event: Event) -> None:
            if watch.listed:
                watch.changed = monotonic()
                namespace = namespace_of(event.object)
                names = ("", event.object["metadata"]["name"])
                places = product(("", namespace), names)
                matching = {Source(query.resource, space, name, query.selector) for space, name in places}
                for source in matching & watch.sources:
                    self._triggers.source(source, namespace)

        def seen() -> None:
            watch.listed = True
            watch.reported = False
            watch.changed = monotonic()
            for source in watch.sources:
                self._triggers.source_seen(source)

        def lost() -> None:
            if watch.stream.refused and not watch.reported:  # the readers report it in their status
                watch.reported = True
                for source in watch.sources:
                    self._triggers.source_seen(source)

        fields = f"metadata.name={query.name}" if query.name else ""
        selection = {"namespace": query.namespace, "labels": query.selector, "fields": fields}
        stream = self._follow(("source", query), query.resource, handle, metadata=True, seen=seen, lost=lost, **selection)
        watch = self._watches[query] = _Watch(stream)
        return watch


def _cluster_wide(source: Source) -> Source:
    return replace(source, namespace="", name="")
