"""Decides which changes of the sources that items read start a rollout.

The items of many namespaces read the same ConfigMap. An edit of that ConfigMap must reach them in waves. But if one team's item
begins to read it, that must start no rollout for all teams. So each group gets a *revision*: a digest that changes only when
the content of such a source changes. Names and contents are stored as short digests.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable

from copyhold.policy.rollout.items import MAX_DIGESTS, short_digest
from copyhold.policy.rollout.sections import Items


class ItemSources:
    """The sources that the items of several units read. Call `note` for each read, and then `conclude`."""

    def __init__(self, stored: Items) -> None:
        self._contents = _parse(stored.item_sources)  # by source: the content that the revisions cover
        self._revisions = _parse(stored.item_revisions)  # by group
        self._first_units: dict[str, str] = {}  # by source: the first unit that has read it
        self._changes: dict[str, dict[str, str]] = defaultdict(dict)  # by group and source: the new content

    def note(self, source: str, content: str, unit: str, group: str) -> bool:
        """Record that an item has read a source. Returns whether the changes of that source follow the waves."""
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
        """The revision of a group. It is empty until one of the group's sources changes."""
        return self._revisions.get(short_digest(group), "")

    def stored(self, ignored: frozenset[str]) -> Items:
        """The value for the status, which also has the list of `ignored` failures (`items.py`)."""
        return Items(ignored, _format(self._contents), _format(self._revisions))


def _parse(entries: Iterable[str]) -> dict[str, str]:
    """Read entries of the form `KEY/VALUE`."""
    split_entries = (entry.partition("/") for entry in entries)
    return {key: value for key, _, value in split_entries}


def _format(digests: dict[str, str]) -> frozenset[str]:
    return frozenset(map("/".join, digests.items()))
