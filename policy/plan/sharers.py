"""Records which units and items share a role, a binding or a Secret, so that no failure of another one keeps that access.

`Record.sharers` has the scope, and then `UNIT/DIGEST` for each sharer. It is empty if the sharers are unknown or too many.
"""

from collections.abc import Callable, Collection, Iterable
from dataclasses import replace
from typing import NamedTuple

from apis.intent import ScopeKind
from apis.meta import Key
from apis.parts import MAX_LISTED, digest_of_item, is_several, listed_digests
from apis.record import SHARED, Record
from policy.kube.contents import is_access
from policy.ssa.payload import Desired


class Sharer(NamedTuple):
    """An item in a unit, or the unit's groups without `forEach`."""

    unit: str
    item: str = ""  # a digest

    @classmethod
    def of(cls, unit: str, item: str) -> "Sharer":
        """The sharer for the name of an item."""
        return cls(unit, item and digest_of_item(item))


def is_shared(target: Record | Desired) -> bool:
    """Whether a target belongs to several units or items."""
    return target.unit == SHARED or is_several(target.item)


def listed_sharers(record: Record, scope: ScopeKind) -> set[Sharer]:
    """The sharers in a record. The units of another scope have no meaning."""
    recorded_scope, *entries = record.sharers.split(" ")
    return {Sharer(*entry.split("/", 1)) for entry in entries} if recorded_scope == scope and is_shared(record) else set()


class Sharers:
    """The failures of one rendering, and their effect on the lists."""

    def __init__(self, scope: ScopeKind = ScopeKind.NONE) -> None:
        self._scope = scope
        self._failed_units: set[str] = set()
        self._failed_items: dict[str, set[str]] = {}  # the units, by the digest of the item
        self._undecided: dict[Key, set[Sharer]] = {}

    def fail(self, unit: str, item: str = "", only: Key | None = None) -> None:
        """Record the failure of a whole unit, of an item, or of `only` one copy."""
        if only is not None:
            self._undecided.setdefault(only, set()).add(Sharer.of(unit, item))
        elif item:
            self._failed_items.setdefault(digest_of_item(item), set()).add(unit)
        else:
            self._failed_units.add(unit)

    def failed(self, record: Record) -> set[Sharer]:
        """The sharers of a target that have failed. Without a list, an item counts in any unit."""
        found = {each for each in self._recorded(record) if self._has_failed(each, record.key)}
        if found or listed_sharers(record, self._scope):
            return found
        if not is_shared(record) and not record.item_digest:  # all units read its item
            return set()
        return {Sharer(unit, item) for item in listed_digests(record.item) for unit in self._failed_items.get(item, ())}

    def failed_beside(self, record: Record, target: Desired, rendering: Collection[Sharer]) -> set[Sharer]:
        """The failed sharers of a target that others still render. None keeps access that it has never granted."""
        if target.digest != record.payload:
            return set()
        working = {each.item for each in rendering}
        recorded = self._recorded(record)
        return {each for each in self.failed(record) if each in recorded or each.item not in working}

    def rendered(self, record: Record | None, sharers: Iterable[Sharer], is_unplanned: Callable[[str], bool] | None) -> str:
        """The list of a rendered target. A plan of some units leaves the entries of the others, and cannot begin a list."""
        if is_unplanned is None or record is None:
            return self._text(set(sharers))
        recorded = self._recorded(record)
        if not recorded and record.unit == SHARED:
            return ""
        return self._text({each for each in recorded if is_unplanned(each.unit)}.union(sharers))

    def narrowed(self, record: Record) -> Record:
        """The record of a target that nothing renders. If some sharers have failed, the others have dropped it."""
        if not is_shared(record) or not is_access(record.key, generated=record.generated):
            return record
        if self._failed_units and not listed_sharers(record, self._scope):
            return record
        return replace(record, sharers=self._text(self.failed(record)) or record.sharers)

    def _recorded(self, record: Record) -> set[Sharer]:
        return listed_sharers(record, self._scope) if is_shared(record) else {Sharer.of(record.unit, record.item)}

    def _has_failed(self, sharer: Sharer, key: Key) -> bool:
        if sharer.unit in self._failed_units:
            return True
        return sharer.unit in self._failed_items.get(sharer.item, ()) or sharer in self._undecided.get(key, ())

    def _text(self, sharers: Collection[Sharer]) -> str:
        return " ".join([self._scope, *map("/".join, sorted(sharers))]) if 0 < len(sharers) <= MAX_LISTED else ""
