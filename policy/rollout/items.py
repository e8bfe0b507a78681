"""Keeps the items of `forEach`, which any team can write, from starting or halting the rollout of all teams."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping
from itertools import chain, islice, zip_longest

from apis.record import Record
from policy.plan.item_edits import ItemDigest
from policy.rollout.parts import Items
from policy.ssa.payload import digest_of

MAX_DIGESTS = 2000
"""The length of each list in the status."""

ItemDigests = Mapping[tuple[str, str], str]
"""The digest of each item, by part and group."""


def tag(name: object) -> str:
    """A part, a target, a group or a source, as the status stores it."""
    return digest_of(str(name))[:10]


def excuses(failures: Iterable[tuple[str, object]]) -> frozenset[str]:
    """`Items.excused` for these units and their failing objects. The units take turns, so that none fills the list."""
    by_unit: dict[str, set[str]] = defaultdict(set)
    for unit, name in failures:
        by_unit[unit].add(str(name))
    in_turns = chain.from_iterable(zip_longest(*(sorted(by_unit[unit]) for unit in sorted(by_unit))))
    return frozenset(map(tag, islice(filter(None, in_turns), MAX_DIGESTS)))


def with_edited(excused: frozenset[str], before: ItemDigests, after: ItemDigests) -> frozenset[str]:
    """Add the parts whose items are new or edited."""
    return _extended(excused, {tag(part) for (part, group), digest in after.items() if before.get((part, group)) != digest})


def with_outdated(excused: frozenset[str], records: Iterable[Record], present: ItemDigests) -> frozenset[str]:
    """Add the parts whose items differ from their records. They may have been edited while the controller was down."""
    by_part: dict[str, list[ItemDigest]] = defaultdict(list)
    for (part, _), digest in present.items():
        by_part[part].append(ItemDigest.parse(digest))

    def is_outdated(record: Record) -> bool:
        return any(each.is_edit_of(ItemDigest.parse(record.item_digest)) for each in by_part.get(record.part, ()))

    return _extended(excused, {tag(record.part) for record in records if record.item_digest and is_outdated(record)})


def _extended(excused: frozenset[str], edited: set[str]) -> frozenset[str]:
    return excused.union(sorted(edited - excused)[: max(0, MAX_DIGESTS - len(excused))])


class ItemSources:
    """The sources that the items of several units read.

    A group's revision changes with the content of such a source, but not when an item begins or ceases to read it.
    """

    def __init__(self, stored: Items) -> None:
        self._contents = _parse(stored.item_sources)
        self._revisions = _parse(stored.item_revisions)
        self._first_units: dict[str, str] = {}  # by source
        self._changes: dict[str, dict[str, str]] = defaultdict(dict)  # by group and source

    def note(self, source: str, content: str, unit: str, group: str) -> bool:
        """An item has read a source. Returns whether the changes of that source follow the waves."""
        name = tag(source)
        is_shared = self._first_units.setdefault(name, unit) != unit
        if is_shared and len(self._contents) < MAX_DIGESTS:
            self._contents.setdefault(name, tag(content))
        if name in self._contents and self._contents[name] != tag(content):
            self._changes[tag(group)][name] = tag(content)
        return name in self._contents

    @property
    def have_changed(self) -> bool:
        """Whether a source has content that no revision covers yet."""
        return bool(self._changes)

    def conclude(self, groups: Collection[str], *, complete: bool) -> None:
        """Compute the revisions, after all units. Only a `complete` rendering shows that a source is no longer read."""
        present = set(map(tag, groups))
        self._revisions = {group: revision for group, revision in self._revisions.items() if group in present}
        for group, changes in self._changes.items():
            self._revisions[group] = tag([self._revisions.get(group), sorted(changes.items())])
            self._contents |= changes
        self._changes.clear()
        if complete:
            self._contents = {name: content for name, content in self._contents.items() if name in self._first_units}

    def revision(self, group: str) -> str:
        """It is empty until one of the group's sources changes."""
        return self._revisions.get(tag(group), "")

    def stored(self, excused: frozenset[str]) -> Items:
        """The value for the status."""
        return Items(excused, _format(self._contents), _format(self._revisions))


def _parse(entries: Iterable[str]) -> dict[str, str]:
    return dict(entry.partition("/")[::2] for entry in entries)


def _format(digests: dict[str, str]) -> frozenset[str]:
    return frozenset(map("/".join, digests.items()))
