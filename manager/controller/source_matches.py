"""Matches the events of one watch with the sources that it serves."""

from collections import deque
from collections.abc import Container, Iterator, Mapping
from itertools import product, takewhile
from math import inf
from typing import NamedTuple

import orjson

from copyhold.apis.meta import Key
from copyhold.apis.selector import Selector
from copyhold.manager.apimachinery.meta import selectors
from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.kube.interfaces import Event
from copyhold.manager.reconcile.read.sources import Source
from copyhold.policy.kube.contents import has_values
from copyhold.policy.kube.status_writes import Fingerprint, fingerprint, is_status_write
from copyhold.policy.tenancy import labels_of

RECENT = 1000
"""How many changes are kept for the sources that a running reconcile has read."""


class SourceChange(NamedTuple):
    """A change of one object. `labels` are those before and after it."""

    at: float
    namespace: str
    name: str
    labels: tuple[Mapping[str, str], ...]
    only_status: bool = False


class SourceMatches:
    """The sources of one watch. The cost of an event depends on the labels of its object, and not on the number of sources."""

    def __init__(self, query: Source) -> None:
        self.sources: dict[Source, Selector] = {}
        self._query = query
        self._index: dict[tuple[str, str], set[Source]] = {}  # by namespace, and by name or label
        self._labels: dict[str, str] = {}  # as JSON, by "namespace/name": an object that loses a label leaves a source
        self._fingerprints: dict[str, Fingerprint] = {}
        self._recent: deque[SourceChange] = deque()
        self._known_since = -inf

    def add(self, source: Source) -> None:
        """Serve a source."""
        self.sources[source] = self._selector(source)
        for term in self._terms(source):
            self._index.setdefault(term, set()).add(source)

    def _terms(self, source: Source) -> set[tuple[str, str]]:
        for requirement in self.sources[source].requirements:
            if requirement.operator == "In":
                return {(source.namespace, f"{requirement.key}={value}") for value in requirement.values}
        return {(source.namespace, source.name)}

    def _selector(self, source: Source) -> Selector:
        if source.name or source.selector == self._query.selector:
            return Selector()
        try:
            return selectors.parse(source.selector)
        except StatusError:  # the read has failed too, and the parent reports that
            return Selector.of({"": ""})  # it matches nothing

    def remove(self, source: Source) -> None:
        """Stop serving a source."""
        for term in self._terms(source):
            self._index[term].remove(source)
            if not self._index[term]:
                del self._index[term]
        del self.sources[source]

    def listed(self, now: float) -> None:
        """The watch has started, so the earlier changes are unknown."""
        self._known_since = now
        self._recent.clear()

    def note(self, event: Event, now: float) -> SourceChange:
        """Record an event."""
        metadata = event.object["metadata"]
        namespace = metadata.get("namespace", "")
        object_name = f"{namespace}/{metadata['name']}"
        labels = labels_of(event.object)
        before = orjson.loads(self._labels.pop(object_name, "{}"))
        if labels and event.type != "DELETED":
            self._labels[object_name] = orjson.dumps(labels).decode()

        versions = (labels,) if event.type == "ADDED" else (before, labels)
        change = SourceChange(now, namespace, metadata["name"], versions, self._note_fingerprint(object_name, event))
        self._recent.append(change)
        if len(self._recent) > RECENT:
            self._known_since = self._recent.popleft().at
        return change

    def _note_fingerprint(self, object_name: str, event: Event) -> bool:
        """Returns whether only the status has changed."""
        resource = self._query.resource
        before = self._fingerprints.pop(object_name, None)
        if event.type == "DELETED" or has_values(Key(resource.group, resource.kind, "", "")):
            return False
        after = self._fingerprints[object_name] = fingerprint(event.object["metadata"])
        return before is not None and is_status_write(resource.group, before, after)

    def affected(self, change: SourceChange) -> Iterator[Source]:
        """The sources that had the object, or have it now."""
        terms = {"", change.name, *(f"{key}={value}" for labels in change.labels for key, value in labels.items())}
        candidates = (self._index.get(term, ()) for term in product({"", change.namespace}, terms))
        for source in set[Source]().union(*candidates):
            if change.only_status and source.ignores_status:
                continue
            if any(map(self.sources[source].matches, change.labels)):
                yield source

    def changed_since(self, since: float) -> Container[Source]:
        """The sources that may have changed."""
        if since <= self._known_since:
            return self.sources
        recent = takewhile(lambda change: change.at >= since, reversed(self._recent))
        return {source for change in recent for source in self.affected(change)}
