"""Containers that are updated one entry at a time, so that a lookup or a change costs the same in a cluster of any size."""

from collections.abc import Hashable, Iterable, Mapping, MutableMapping, Set
from typing import TYPE_CHECKING

from copyhold.apis.selector import Requirement, Selector

Label = tuple[str, ...]
"""A label as (key, value), any value of a key as (key,), or any labels at all as ()."""


class Tracked[K: Hashable, V](dict[K, V]):
    """A dict that records which keys were set or removed, so that an index of it can be updated later."""

    __slots__ = ("changed",)

    def __init__(self, entries: Mapping[K, V] | None = None) -> None:
        self.changed: set[K] = set()
        self.update(entries or {})

    def __setitem__(self, key: K, value: V) -> None:
        super().__setitem__(key, value)
        self.changed.add(key)

    def __delitem__(self, key: K) -> None:
        super().__delitem__(key)
        self.changed.add(key)

    def drain(self) -> set[K]:
        """The keys that have changed since the last call."""
        changed, self.changed = self.changed, set()
        return changed

    if not TYPE_CHECKING:  # the methods of dict, with the same signatures, would bypass the two above
        update, setdefault = MutableMapping.update, MutableMapping.setdefault
        popitem, clear = MutableMapping.popitem, MutableMapping.clear

        def pop(self, key, *default):
            """Like `dict.pop`."""
            if key not in self:
                return super().pop(key, *default)
            value = self[key]
            del self[key]
            return value

        def __ior__(self, other):
            self.update(other)
            return self


def tracked[K: Hashable, V](entries: Mapping[K, V]) -> Tracked[K, V]:
    """These entries if they are tracked, and otherwise a tracked copy."""
    return entries if isinstance(entries, Tracked) else Tracked(entries)


class Index[T: Hashable]:
    """An inverted index from terms to names, such as the UIDs of parents."""

    def __init__(self) -> None:
        self._terms: dict[str, tuple[T, ...]] = {}
        self._names: dict[T, str | set[str]] = {}  # most terms have one name, and a set would take 200 bytes

    def put(self, name: str, terms: Iterable[T]) -> None:
        """Set the terms of a name. An empty list removes the name."""
        before, after = set(self._terms.pop(name, ())), set(terms)
        if after:
            self._terms[name] = tuple(after)
        for term in before - after:
            if isinstance(names := self._names[term], str) or len(names) == 1:
                del self._names[term]
            else:
                names.remove(name)
        for term in after - before:
            if isinstance(others := self._names.get(term), set):
                others.add(name)
            else:
                self._names[term] = name if others is None else {others, name}

    def terms(self, name: str) -> tuple[T, ...]:
        """The terms of a name."""
        return self._terms.get(name, ())

    def get(self, term: T) -> Set[str]:
        """The names under a term. The next `put` may change the result."""
        names = self._names.get(term)
        return {names} if isinstance(names, str) else names or frozenset()

    def find(self, terms: Iterable[T]) -> set[str]:
        """The names under any of these terms."""
        return set().union(*map(self.get, self._names.keys() & terms))


def label_terms(labels: Mapping[str, str]) -> list[Label]:
    """The terms of an object with these labels."""
    return [(), *labels.items(), *((key,) for key in labels)]


def selector_terms(selector: Selector | None, index: Index[Label]) -> list[Label]:
    """Terms of which every matching object has at least one. If there is a choice, it takes the rarest ones in `index`."""
    choices = [_required(each) for each in (selector.requirements if selector else ()) if each.operator in ("In", "Exists")]
    return min(choices, key=lambda terms: sum(len(index.get(term)) for term in terms)) if choices else [()]


def _required(requirement: Requirement) -> list[Label]:
    return [(requirement.key, value) for value in requirement.values] if requirement.operator == "In" else [(requirement.key,)]
