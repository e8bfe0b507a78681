"""Assigns the sources of parents to watches. Many sources of one kind share a watch of all namespaces."""

from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Mapping
from dataclasses import dataclass
from time import monotonic
from typing import Protocol

import structlog

from copyhold.manager.controller.source_matches import SourceMatches
from copyhold.manager.controller.triggers import Triggers
from copyhold.manager.kube.interfaces import Event
from copyhold.manager.reconcile.read.sources import Source

log = structlog.get_logger("copyhold")

OWN_WATCHES = 4
"""How many sources of one kind get a watch of their own. These watches receive no unrelated objects."""


class Stream(Protocol):
    """A running watch."""

    refused: bool


@dataclass(slots=True)
class _Watch:
    stream: Stream
    matches: SourceMatches
    listed: bool = False
    reported: bool = False  # whether the refusal was reported to the parents


class SourceWatches:
    """The watches of all sources. `limit` matters only if the controller may not watch a kind in all namespaces."""

    def __init__(self, triggers: Triggers, follow: Callable[..., Stream], end: Callable[[Hashable], None], limit: int) -> None:
        self._triggers = triggers
        self._follow = follow
        self._end = end
        self._limit = limit
        self._watches: dict[Source, _Watch] = {}  # by query
        self._assigned: dict[Source, Source] = {}  # the query whose watch serves each source

    def put(self, uid: str, sources: Mapping[Source, frozenset[str]], since: float) -> None:
        """Set the sources of a parent. `since` is the time at which it began to read them."""
        reassigned = set()
        for source, query in self._choose(sources).items():
            if query is None:
                log.warning("too many sources to watch: this one is read at the resync", source=str(source))
            elif query != self._assigned.get(source):
                self._assign(source, query)
                reassigned.add(source)

        queries = {self._assigned[source] for source in sources if source in self._assigned}
        changes = {query: self._watches[query].matches.changed_since(since) for query in queries}
        changed = {source for source in sources if source in self._assigned and source in changes[self._assigned[source]]}
        for source in changed - reassigned:
            self._triggers.missed(uid, source, sources[source])
        for unread in self._triggers.set_sources(uid, sources.items()):
            self._unassign(unread)
        for source in changed & reassigned:
            self._triggers.queue_readers(source)

    def _assign(self, source: Source, query: Source) -> None:
        self._unassign(source)
        watch = self._watches.get(query) or self._start(query)
        watch.matches.add(source)
        self._assigned[source] = query

    def unwatched(self, sources: Iterable[Source]) -> list[Source]:
        """The sources whose watch is refused, or that are beyond the limit."""
        return [source for source, query in self._choose(sources).items() if query is None or self._is_refused(query)]

    def refused_in(self, namespace: str) -> list[Hashable]:
        """The names of the refused watches in a namespace."""
        return [("source", query) for query in self._watches if query.namespace == namespace and self._is_refused(query)]

    def _choose(self, sources: Iterable[Source]) -> dict[Source, Source | None]:
        """The query to watch for each source. If the shared watch is refused, a source gets its own watch, up to the limit."""
        chosen = {source: self._assigned.get(source) for source in sources}
        unserved = [source for source, query in chosen.items() if query is None or (query != source and self._is_refused(query))]
        if not unserved:
            return chosen

        queries = set(self._watches)
        watches_of_kind = Counter(map(_cluster_wide, queries))
        for source in unserved:
            shared = _cluster_wide(source)
            is_crowded = shared in queries or watches_of_kind[shared] >= OWN_WATCHES or len(queries) >= self._limit
            shares = is_crowded and not self._is_refused(shared)
            query = shared if shares else source
            if query not in queries and (shares or len(queries) < self._limit):
                queries.add(query)
                watches_of_kind[shared] += 1
            if query in queries:
                chosen[source] = query
        return chosen

    def _is_refused(self, query: Source) -> bool:
        return query in self._watches and self._watches[query].stream.refused

    def _unassign(self, source: Source) -> None:
        if (query := self._assigned.pop(source, None)) is not None:
            self._watches[query].matches.remove(source)
            if not self._watches[query].matches.sources:
                del self._watches[query]
                self._end(("source", query))

    def _start(self, query: Source) -> _Watch:
        def handle(event: Event) -> None:
            change = watch.matches.note(event, monotonic())
            if not watch.listed:
                return
            for source in watch.matches.affected(change):
                self._triggers.source(source, change.namespace, change.name)

        def seen() -> None:
            watch.listed = True
            watch.reported = False
            watch.matches.listed(monotonic())
            for source in watch.matches.sources:
                self._triggers.queue_readers(source)

        def lost() -> None:
            if watch.stream.refused and not watch.reported:  # the readers report it in their status
                watch.reported = True
                for source in watch.matches.sources:
                    self._triggers.queue_readers(source)

        fields = f"metadata.name={query.name}" if query.name else ""
        selection = {"namespace": query.namespace, "labels": query.selector, "fields": fields}
        stream = self._follow(("source", query), query.resource, handle, metadata=True, seen=seen, lost=lost, **selection)
        watch = self._watches[query] = _Watch(stream, SourceMatches(query))
        return watch


def _cluster_wide(source: Source) -> Source:
    return Source(source.resource, "", "", "")
