"""The cache for the cases that `functools.lru_cache` does not cover: a limit on the size, explicit writes, or a clean-up."""

from collections import OrderedDict
from collections.abc import Callable, Hashable, Mapping


class LruCache[K: Hashable, V]:
    """Evicts the least recently used entries while their total size exceeds `capacity`. The newest entry always stays.

    `on_remove` is called for each entry that is evicted or discarded. Reading `entries` does not count as a use.
    """

    def __init__(
        self,
        capacity: int,
        *,
        size: Callable[[K, V], int] = lambda _key, _value: 1,
        on_remove: Callable[[K, V], object] = lambda _key, _value: None,
    ) -> None:
        self.capacity = capacity
        self._used, self._size, self._on_remove = 0, size, on_remove
        self._entries: OrderedDict[K, V] = OrderedDict()
        self.entries: Mapping[K, V] = self._entries

    def get(self, key: K) -> V | None:
        """Return the value of a key and mark it as used, or return None."""
        value = self._entries.get(key)
        if value is not None:
            self._entries.move_to_end(key)
        return value

    def put(self, key: K, value: V) -> V:
        """Add or replace an entry, and return its value."""
        if key in self._entries:
            self._used -= self._size(key, self._entries.pop(key))
        self._entries[key] = value
        self._used += self._size(key, value)
        while self._used > self.capacity and len(self._entries) > 1:
            self.discard(next(iter(self._entries)))
        return value

    def discard(self, key: K) -> None:
        """Remove an entry, if it exists."""
        if key in self._entries:
            value = self._entries.pop(key)
            self._used -= self._size(key, value)
            self._on_remove(key, value)
