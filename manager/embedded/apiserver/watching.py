"""Computes the events of one watch. It does no I/O: it signals when events may be ready, and the caller fetches them.

An object that starts to match the selectors is sent as ADDED, and one that stops matching as DELETED.
"""

from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

import orjson

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta.selectors import FieldTerm, Test, everything, matches
from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.embedded.apiserver.presenting import Presenter
from copyhold.manager.embedded.storage.store import ChangeType, Store, StoreChange, Stored

BEHIND = 20_000
"""A watch is ended if more changes than this are queued, because its client reads too slowly."""


@value_class
class ObjectFilter:
    """Selects the objects of a list or watch."""

    resource: str
    namespace: str = ""
    labels: Test = everything
    fields: tuple[FieldTerm, ...] = ()

    def holds(self, stored: Stored, decode: Callable[[Stored], Manifest]) -> bool:
        """Return True if the object matches."""
        if self.namespace and stored.key.namespace != self.namespace:
            return False
        if self.labels is not everything and not self.labels(stored.labels):
            return False
        return not self.fields or self._fields_match(stored, decode)

    def _fields_match(self, stored: Stored, decode: Callable[[Stored], Manifest]) -> bool:
        # The name and the namespace can be checked without decoding the object.
        for term in self.fields:
            if term.path == "metadata.name" and (stored.key.name == term.value) != term.equal:
                return False
            if term.path == "metadata.namespace" and (stored.key.namespace == term.value) != term.equal:
                return False
        rest = [term for term in self.fields if term.path not in ("metadata.name", "metadata.namespace")]
        return not rest or matches(decode(stored), rest)


@dataclass(eq=False, slots=True)
class Watch:
    """A running watch. `seconds` is the client's timeout, or 0 for the default. `wake` is called when a change is queued."""

    store: Store
    selection: ObjectFilter
    presenter: Presenter
    seconds: float = 0.0
    bookmarks: bool = False
    wake: Callable[[], None] = lambda: None
    ended: bool = False
    _initial: deque[bytes] = field(default_factory=deque)
    _changes: deque[StoreChange] = field(default_factory=deque)
    _since: int = 0
    _first: bool = True
    _stop: Callable[[], None] = lambda: None

    def start(self, since: int | None, *, initial_bookmark: bool = False) -> None:
        """Start after the revision `since`, or with all current objects if it is None.

        An expired revision ends the stream with an ERROR event.
        """
        try:
            if since is None:
                self._queue_initial_events(initial_bookmark)
            else:
                self._since = since
                self._changes.extend(self.store.since(since))
        except StatusError as error:
            self._initial.append(error_line(error))
            self.ended = True
            return
        self._stop = self.store.listen(self._on_change, self.selection.resource)

    def _queue_initial_events(self, initial_bookmark: bool) -> None:
        self._since = self.store.revision
        for stored in self.store.members(self.selection.resource, self.selection.namespace):
            if self.selection.holds(stored, self.store.decode):
                self._initial.append(self._line(ChangeType.ADDED, stored))
        if initial_bookmark:
            self._initial.append(self.presenter.bookmark(self._since, initial=True))

    def _on_change(self, change: StoreChange) -> None:
        self._changes.append(change)
        if len(self._changes) > BEHIND:
            self.ended = True
        self.wake()

    def take(self, revision: int) -> Iterator[bytes]:
        """Yield the queued events up to `revision`, which is the latest revision on disk."""
        while self._initial:
            yield self._initial.popleft()
        while self._changes and self._changes[0].revision <= revision:
            change = self._changes.popleft()
            if change.revision > self._since:
                self._since = change.revision
                line = self._event_for(change)
                if line is not None:
                    yield line

    def bookmark(self, revision: int) -> bytes:
        """Return a BOOKMARK event. Send it after the events that `take` returned for the same revision."""
        self._since = max(self._since, revision)
        return self.presenter.bookmark(self._since, initial=False)

    def end(self) -> None:
        """Stop listening for changes."""
        self.ended = True
        self._stop()
        self._stop = lambda: None

    def _event_for(self, change: StoreChange) -> bytes | None:
        if change.stored.key.resource != self.selection.resource:
            return None
        decode = self.store.decode
        before = change.previous is not None and self.selection.holds(change.previous, decode)
        if change.kind is ChangeType.DELETED:
            return self._line(ChangeType.DELETED, change.stored) if before else None
        after = self.selection.holds(change.stored, decode)
        if after:
            return self._line(ChangeType.MODIFIED if before else ChangeType.ADDED, change.stored)
        if before and change.previous is not None:
            # Send the last state that matched, with the revision at which it stopped matching.
            return self._line(ChangeType.DELETED, at_revision(change.previous, change.revision, decode))
        return None

    def _line(self, kind: ChangeType, stored: Stored) -> bytes:
        line = self.presenter.event(kind, stored, first=self._first)
        self._first = False
        return line


def at_revision(stored: Stored, revision: int, decode: Callable[[Stored], Manifest]) -> Stored:
    """Return a copy of a stored object with another resourceVersion."""
    manifest = decode(stored)
    manifest = manifest | {"metadata": manifest["metadata"] | {"resourceVersion": str(revision)}}
    return Stored(stored.key, revision, orjson.dumps(manifest), stored.labels)


def error_line(error: StatusError) -> bytes:
    """Encode an ERROR event."""
    return orjson.dumps({"type": "ERROR", "object": error.manifest()}) + b"\n"
