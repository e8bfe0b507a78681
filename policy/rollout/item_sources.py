"""Decides which changes of the sources that items read start a rollout."""

from collections import defaultdict
from collections.abc import Collection, Iterable

from copyhold.policy.rollout.items import MAX_DIGESTS, short_digest
from copyhold.policy.rollout.sections import Items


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
        name = short_digest(source)
        is_shared = self._first_units.setdefault(name, unit) != unit
        if is_shared and len(self._contents) < MAX_DIGESTS:
            self._contents.setdefault(name, short_digest(content))
        if name in self._contents and self._contents[name] != short_digest(content):
            self._changes[short_digest(group)][name] = short_digest(content)
        return name in self._contents

    @property
    def have_changed(self) -> bool:
        """Whether a source has content that no revision covers yet."""
        return bool(self._changes)

    def conclude(self, groups: Collection[str], *, complete: bool) -> None:
        """Compute the revisions, after all units. Only a `complete` rendering shows that a source is no longer read."""
        present = set(map(short_digest, groups))
        self._revisions = {group: revision for group, revision in self._revisions.items() if group in present}
        for group, changes in self._changes.items():
            self._revisions[group] = short_digest([self._revisions.get(group), sorted(changes.items())])
            self._contents |= changes
        self._changes.clear()
        if complete:
            self._contents = {name: content for name, content in self._contents.items() if name in self._first_units}

    def revision(self, group: str) -> str:
        """It is empty until one of the group's sources changes."""
        return self._revisions.get(short_digest(group), "")

    def stored(self, ignored: frozenset[str]) -> Items:
        """The value for the status."""
        return Items(ignored, _format(self._contents), _format(self._revisions))


def _parse(entries: Iterable[str]) -> dict[str, str]:
    return dict(entry.partition("/")[::2] for entry in entries)


def _format(digests: dict[str, str]) -> frozenset[str]:
    return frozenset(map("/".join, digests.items()))
