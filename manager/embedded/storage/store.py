"""The source of truth of the embedded cluster: objects, revisions and recent changes.

A write atomically stores the object, publishes the change to watches and queues it in `journal`. `journal.py` makes it durable
before any response is sent. Objects are stored as the bytes that a client receives. The decoded form is created on demand,
shared and never modified.

The revision starts above 1, grows by one for each change to any object, and is never reused.
`at` returns any collection as it was at a revision, as long as the changes since then are retained.
"""

from collections import deque
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from enum import StrEnum
from itertools import islice
from typing import NamedTuple

import orjson

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.meta.status import expired
from copyhold.manager.common.lru import LruCache

WINDOW = 10_000
"""The number of changes to keep for watches and paginated lists."""

DECODED = 2_000
"""The number of decoded objects to cache."""

FIRST = 100
"""The revision of an empty store. No object may have the resourceVersion "1", because in an apply that means create-only."""


class StoreKey(NamedTuple):
    """Identifies an object by its resource (as in `Served.resource`), namespace ("" for cluster scope) and name."""

    resource: str
    namespace: str
    name: str


@dataclass(eq=False, slots=True)
class Stored:
    """One version of an object. `raw` is its complete JSON. `labels` are kept separately for selectors."""

    key: StoreKey
    revision: int
    raw: bytes
    labels: Mapping[str, str]


class ChangeType(StrEnum):
    """The type of a change, as in a watch event."""

    ADDED = "ADDED"
    MODIFIED = "MODIFIED"
    DELETED = "DELETED"


@dataclass(eq=False, slots=True)
class StoreChange:
    """One write. For a deletion, `stored` is the last state with the revision of the deletion."""

    kind: ChangeType
    stored: Stored
    previous: Stored | None

    @property
    def revision(self) -> int:
        """The revision of this write."""
        return self.stored.revision


_ORDER = (
    *("name", "generateName", "namespace", "selfLink", "uid", "resourceVersion", "generation", "creationTimestamp"),
    *("deletionTimestamp", "deletionGracePeriodSeconds", "labels", "annotations", "ownerReferences", "finalizers"),
    "managedFields",
)
"""The order in which Go encodes the metadata fields."""

Listener = Callable[[StoreChange], None]
"""A callback that runs synchronously for each change. It must not write to the store."""

Objects = dict[str, dict[str, Stored]]
"""The objects of a resource: namespace -> name -> object."""


class Store:
    """Holds all objects. If `keeping` is set, changes are collected in `journal` to be written to disk."""

    def __init__(self, *, window: int = WINDOW, keeping: bool = False) -> None:
        self.revision = FIRST
        self.journal: list[StoreChange] = []
        self._keeping = keeping
        self._objects: dict[str, Objects] = {}
        self._ring: deque[StoreChange] = deque(maxlen=window)
        self._forgotten = FIRST  # the latest revision whose change is no longer retained
        self._decoded: LruCache[int, tuple[Stored, Manifest]] = LruCache(DECODED)
        self._listeners: dict[str, list[Listener]] = {}
        self._touched: dict[str, int] = {}

    def restore(self, objects: Iterator[tuple[StoreKey, int, bytes]], revision: int) -> None:
        """Fill an empty store with saved objects. Revisions continue from `revision`, and earlier changes are not available."""
        for key, made, raw in objects:
            self._insert(Stored(key, made, raw, _labels(orjson.loads(raw))))
            self._touched[key.resource] = max(self._touched.get(key.resource, 0), made)
        self.revision = self._forgotten = max(revision, FIRST)

    # Reading.

    def get(self, key: StoreKey) -> Stored | None:
        """Return the stored object, or None."""
        return self._objects.get(key.resource, {}).get(key.namespace, {}).get(key.name)

    def read(self, key: StoreKey) -> Manifest | None:
        """Return the decoded object, or None. It is shared, so copy it before modifying it."""
        stored = self.get(key)
        return None if stored is None else self.decode(stored)

    def decode(self, stored: Stored) -> Manifest:
        """Decode a stored object, using the cache."""
        known = self._decoded.get(id(stored))
        return self._remember(stored, orjson.loads(stored.raw)) if known is None else known[1]

    def members(self, resource: str, namespace: str = "") -> list[Stored]:
        """Return the objects of a resource, sorted by key. An empty `namespace` means all namespaces."""
        return _sorted_objects(self._objects.get(resource, {}), namespace)

    def manifests(self, resource: str, namespace: str = "") -> Iterator[Manifest]:
        """Yield the decoded objects of a resource."""
        return map(self.decode, self.members(resource, namespace))

    def count(self, resource: str) -> int:
        """Return the number of objects of a resource."""
        return sum(map(len, self._objects.get(resource, {}).values()))

    def resources(self) -> list[str]:
        """Return the resources that have objects."""
        return [resource for resource, places in self._objects.items() if any(places.values())]

    def touched(self, resource: str) -> int:
        """Return the revision of the last change to a resource, or 0. Caches use it to detect changes."""
        return self._touched.get(resource, 0)

    def at(self, resource: str, revision: int, namespace: str = "") -> list[Stored]:
        """Return the objects as they were at a revision. Raises 410 if the changes since then are no longer retained."""
        if revision >= self.revision:
            return self.members(resource, namespace)
        if revision < self._forgotten:
            raise expired(f"too old resource version: {revision} ({self._forgotten})")
        places = {place: dict(names) for place, names in self._objects.get(resource, {}).items()}
        for change in self._changes_newest_first(revision):
            key = change.stored.key
            if key.resource != resource:
                continue
            names = places.setdefault(key.namespace, {})
            if change.previous is None:
                names.pop(key.name, None)
            else:
                names[key.name] = change.previous
        return _sorted_objects(places, namespace)

    def since(self, revision: int) -> list[StoreChange]:
        """Return the changes after a revision, oldest first. Raises 410 if they are no longer retained."""
        if revision < self._forgotten:
            raise expired(f"too old resource version: {revision} ({self._forgotten})")
        return list(self._changes_newest_first(revision))[::-1]

    def forget(self) -> None:
        """Discard the retained changes, like an etcd compaction. Older watches and continue tokens then get 410."""
        self._ring.clear()
        self._forgotten = self.revision

    # Writing.

    def put(self, key: StoreKey, manifest: Manifest) -> Stored:
        """Create or replace an object. `metadata.resourceVersion` is set on a copy.

        The caller must check preconditions first, without yielding to the event loop.
        """
        previous = self.get(key)
        stored, manifest = self._next_version(key, manifest)
        self._insert(stored)
        self._remember(stored, manifest)
        self._record(StoreChange(ChangeType.ADDED if previous is None else ChangeType.MODIFIED, stored, previous))
        return stored

    def delete(self, key: StoreKey) -> Stored:
        """Remove an existing object. Return its last state, with the revision of the deletion."""
        names = self._objects[key.resource][key.namespace]
        previous = names[key.name]
        stored, _ = self._next_version(key, self.decode(previous))
        del names[key.name]
        if not names:
            del self._objects[key.resource][key.namespace]
        self._record(StoreChange(ChangeType.DELETED, stored, previous))
        return stored

    def listen(self, listener: Listener, resource: str = "") -> Callable[[], None]:
        """Call `listener` for each future change, optionally of one resource only. Return a function that unsubscribes it."""
        listeners = self._listeners.setdefault(resource, [])
        listeners.append(listener)
        return lambda: listeners.remove(listener)

    # Helpers.

    def _next_version(self, key: StoreKey, manifest: Manifest) -> tuple[Stored, Manifest]:
        revision = self.revision + 1
        # apiVersion and kind come first, so that lists can strip them from `raw` without decoding it.
        given = manifest["metadata"] | {"resourceVersion": str(revision)}
        metadata = {field: given[field] for field in _ORDER if field in given} | given
        manifest = {"apiVersion": manifest["apiVersion"], "kind": manifest["kind"], "metadata": metadata} | manifest
        manifest["metadata"] = metadata
        return Stored(key, revision, orjson.dumps(manifest), _labels(manifest)), manifest

    def _insert(self, stored: Stored) -> None:
        key = stored.key
        self._objects.setdefault(key.resource, {}).setdefault(key.namespace, {})[key.name] = stored

    def _record(self, change: StoreChange) -> None:
        self.revision = change.revision
        self._touched[change.stored.key.resource] = change.revision
        if len(self._ring) == self._ring.maxlen:
            self._forgotten = self._ring[0].revision
        self._ring.append(change)
        if self._keeping:
            self.journal.append(change)
        for listener in (*self._listeners.get("", ()), *self._listeners.get(change.stored.key.resource, ())):
            listener(change)

    def _changes_newest_first(self, revision: int) -> Iterator[StoreChange]:
        """Yield the retained changes after a revision, newest first. Their revisions are consecutive."""
        return islice(reversed(self._ring), max(0, self.revision - revision))

    def _remember(self, stored: Stored, manifest: Manifest) -> Manifest:
        # The key is `id(stored)`. The entry keeps `stored` alive, so the id cannot be reused.
        self._decoded.put(id(stored), (stored, manifest))
        return manifest


_NONE: Mapping[str, str] = {}


def _labels(manifest: Manifest) -> Mapping[str, str]:
    return manifest["metadata"].get("labels") or _NONE


def _sorted_objects(places: Objects, namespace: str) -> list[Stored]:
    if namespace:
        names = places.get(namespace, {})
        return [names[name] for name in sorted(names)]
    return [names[name] for place in sorted(places) for names in (places[place],) for name in sorted(names)]
