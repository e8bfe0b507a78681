"""Indexes the items of `forEach` that have failed in one rendering, so that their targets are not pruned.

`kept_by_failures.py` and `rivals.py` look up here whether the item in a record has failed. `Record.item` has one of these forms:
- "" for a target of a group without `forEach`.
- The name of one item, such as `ConfigMap team-a/settings`.
- For a target that several items share, `*` and a short digest of each item. With more than `MAX_LISTED` items, the digests are
  left out (`apis/parts.py`).
"""

from collections.abc import Set

from copyhold.apis.meta import Key
from copyhold.apis.parts import digest_of_item, is_single, item_key, listed_digests


class FailedItems:
    """The units in which each item has failed."""

    def __init__(self) -> None:
        self._units: dict[tuple[str | None, Key | None], set[str]] = {}  # the failed units by item and target: see `_add`
        self.namespaces: set[str] = set()  # the namespaces of the failed items
        self.targets: set[Key] = set()  # the targets that a failure keeps by their keys

    def copy(self) -> FailedItems:
        """A copy to which further failures can be added."""
        twin = FailedItems()
        twin._units = {name: set(units) for name, units in self._units.items()}
        twin.namespaces = set(self.namespaces)
        twin.targets = set(self.targets)
        return twin

    def add(self, unit: str, item: str) -> None:
        """Record that an item has failed as a whole in this unit."""
        self.namespaces.add(item_key(item).namespace)
        self._add(unit, item, None)

    def add_copy(self, unit: str, item: str, key: Key) -> None:
        """Record a failure that concerns only one target: its rendering is withheld, or `where` has failed for its source.

        `item` is "" for a group without `forEach`.
        """
        self.targets.add(key)
        self._add(unit, item, key)

    def _add(self, unit: str, item: str, key: Key | None) -> None:
        """Index a failure under the item's name, its digest, and None for any item. `key` is None for a whole item."""
        for name in (item, item and digest_of_item(item), None):
            self._units.setdefault((name, key), set()).add(unit)

    def units_of(self, item: str | None, only: Key | None = None) -> Set[str]:
        """The units in which an item has failed. `item` is a name, a digest, or None for any item.

        Without `only`, these are the failures of `add`. With it, they are those of `add_copy` for that target.
        """
        return self._units.get((item, only), frozenset())

    def units_of_recorded(self, item: str) -> Set[str]:
        """The units in which one of the items in `Record.item` has failed.

        If the record has too many items to list their digests, any failed item may be one of them, so all failures count.
        """
        if not item or is_single(item):
            return self.units_of(item)
        digests = listed_digests(item)
        return set[str]().union(*map(self.units_of, digests)) if digests else self.units_of(None)
