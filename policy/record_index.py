"""The records of one parent, indexed so that a reconcile of one unit does not read those of the other units."""

from collections.abc import Hashable, Iterable, Iterator, Mapping, Set
from typing import NamedTuple

from copyhold.apis.meta import Key
from copyhold.apis.reasons import KEPT, Reason
from copyhold.apis.record import Record
from copyhold.policy.indexes import Tracked

UNJUDGED_NOTE = "counts as healthy, because its status reports no health that Copyhold knows: set policy.readyExpr"
"""The message of a target whose health `policy.wait` cannot determine. It is short, so the inventory never truncates it."""


class Tally(NamedTuple):
    """The fields by which records are counted."""

    group: str
    version: str
    kind: str
    resource: str
    cluster_scoped: bool
    ok: bool
    reason: Reason
    exists: bool  # the target was created, and has not been removed yet
    generated: bool = False

    @property
    def key(self) -> Key:
        """The key of the kind, without a namespace and a name."""
        return Key(self.group, self.kind, "", "")


class RecordIndex(Tracked[Key, Record]):
    """The records by key. The inventory drains the changed keys when it saves."""

    __slots__ = ("counts", "delayed", "elsewhere", "failed", "kept", "latest", "notes", "parts", "units", "unjudged")

    def __init__(self, entries: Mapping[Key, Record] | None = None) -> None:
        self.units: dict[str, dict[Key, None]] = {}  # the keys of each unit
        self.parts: dict[str, dict[Key, None]] = {}  # of each part; under a unit's name, those that several items render
        self.elsewhere: dict[str, dict[str, int]] = {}  # by namespace and unit: the targets outside their unit's namespace
        self.failed: dict[Key, Record] = {}  # the records that are not `ok`
        self.kept: dict[Key, Record] = {}  # the records with a reason in KEPT
        self.notes: dict[Key, str] = {}
        self.latest = 0  # no change of a record has had a higher number
        self.counts: dict[Tally, int] = {}
        self.unjudged: dict[str, int] = {}  # by kind: the records with UNJUDGED_NOTE
        self.delayed: dict[Key, int] = {}  # the records with `is_delayed`
        super().__init__(entries)

    def __setitem__(self, key: Key, record: Record) -> None:
        before = self.get(key)
        if before is record:
            return
        if before is not None:
            self._count(key, before, -1)
            if before.unit != record.unit:
                _leave(self.units, before.unit, key)
        super().__setitem__(key, record)
        self.units.setdefault(record.unit, {})[key] = None
        self._count(key, record, 1)

    def __delitem__(self, key: Key) -> None:
        self._count(key, self[key], -1)
        _leave(self.units, self[key].unit, key)
        super().__delitem__(key)

    def _count(self, key: Key, record: Record, step: int) -> None:
        ref = record.ref
        exists = bool(record.uid) and not record.gone and record.reason != Reason.TERMINATING
        tally = (
            ref.group,
            ref.version,
            ref.kind,
            record.resource,
            record.cluster_scoped,
            record.ok,
            record.reason,
            exists,
            record.generated,
        )
        _add(self.counts, tuple.__new__(Tally, tally), step)
        if record.message == UNJUDGED_NOTE:
            _add(self.unjudged, ref.kind, step)
        if record.is_delayed:
            _add(self.delayed, key, step)
        if key.namespace != record.unit:
            _add(self.elsewhere.setdefault(key.namespace, {}), record.unit, step)
            if not self.elsewhere[key.namespace]:
                del self.elsewhere[key.namespace]
        if record.item and step > 0:
            self.parts.setdefault(record.part, {})[key] = None
        elif record.item:
            _leave(self.parts, record.part, key)
        if record.note and step > 0:
            self.notes[key] = record.note
        elif record.note:
            del self.notes[key]
        if record.change is not None:
            self.latest = max(self.latest, record.change.number)
        if record.reason in KEPT and step > 0:
            self.kept[key] = record
        elif record.reason in KEPT:
            del self.kept[key]
        if not record.ok and step > 0:
            self.failed[key] = record
        elif not record.ok:
            del self.failed[key]
            self.failed = self.failed or {}  # a dict keeps its memory when it is emptied

    def of(self, units: Iterable[str] | None) -> list[Key]:
        """The keys of these units and parts, or of all units for None."""
        if units is None:
            return list(self)
        return [key for name in units for key in self.units.get(name) or self.parts.get(name) or ()]

    def units_in(self, namespaces: Set[str]) -> set[str]:
        """The units that are these namespaces, or that have targets in them."""
        return (self.units.keys() & namespaces).union(*(self.elsewhere[name] for name in self.elsewhere.keys() & namespaces))

    def with_reason(self, *reasons: Reason) -> Iterator[Record]:
        """The records that have one of these reasons. It is fast for the reasons of failures, and for those in KEPT."""
        if KEPT.issuperset(reasons):
            records: Mapping[Key, Record] = self.kept
        elif found := [tally for tally in self.counts if tally.reason in reasons]:
            records = self if any(tally.ok for tally in found) else self.failed
        else:
            return iter(())
        return (record for record in records.values() if record.reason in reasons)


def indexed(records: Mapping[Key, Record]) -> RecordIndex:
    """These records if they are indexed, and otherwise an indexed copy."""
    return records if isinstance(records, RecordIndex) else RecordIndex(records)


def _add[K: Hashable](counts: dict[K, int], key: K, step: int) -> None:
    if count := counts.get(key, 0) + step:
        counts[key] = count
    else:
        del counts[key]


def _leave(index: dict[str, dict[Key, None]], name: str, key: Key) -> None:
    del index[name][key]
    if not index[name]:
        del index[name]
