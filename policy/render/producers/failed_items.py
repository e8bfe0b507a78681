"""Indexes the items of `forEach` that have failed in one rendering."""

from collections.abc import Set

from copyhold.apis.meta import Key
from copyhold.apis.parts import digest_of_item, is_single, item_key, listed_digests


class FailedItems:
    """The units in which each item has failed."""

    def __init__(self) -> None:
        self._units: dict[tuple[str | None, Key | None], set[str]] = {}  # by item (None for any), and by target (None for all)
        self.namespaces: set[str] = set()  # of the items
        self.targets: set[Key] = set()  # those that a failure names

    def copy(self) -> FailedItems:
        """A copy to which further failures can be added."""
        twin = FailedItems()
        twin._units = {name: set(units) for name, units in self._units.items()}
        twin.namespaces = set(self.namespaces)
        twin.targets = set(self.targets)
        return twin

    def add(self, unit: str, item: str) -> None:
        """Record a failure."""
        self.namespaces.add(item_key(item).namespace)
        self._add(unit, item, None)

    def add_copy(self, unit: str, item: str, key: Key) -> None:
        """Record that one target is withheld, or that `where` has failed for it. Without `forEach`, the item is empty."""
        self.targets.add(key)
        self._add(unit, item, key)

    def _add(self, unit: str, item: str, key: Key | None) -> None:
        for name in (item, item and digest_of_item(item), None):
            self._units.setdefault((name, key), set()).add(unit)

    def units_of(self, item: str | None, only: Key | None = None) -> Set[str]:
        """The units in which an item has failed, or `only` one target of it. `item` is a name, a digest, or None for any."""
        return self._units.get((item, only), frozenset())

    def units_of_recorded(self, item: str) -> Set[str]:
        """The units in which one of the items in `Record.item` has failed. Too many items to list stand for all."""
        if not item or is_single(item):
            return self.units_of(item)
        digests = listed_digests(item)
        return set[str]().union(*map(self.units_of, digests)) if digests else self.units_of(None)
