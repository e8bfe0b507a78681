"""Finds the parts that a target belongs to.

A part is one item of `forEach` in one unit. A target of one item belongs to one part. A target that several items share has a
digest of each item in place of a name, or no digests if the items are too many (`apis/parts.py`).
"""

from collections.abc import Iterable

from copyhold.apis.parts import is_several, listed_digests, split_part
from copyhold.apis.record import SHARED, Record
from copyhold.policy.ssa.payload import Desired


class PartIndex:
    """Parts, by their items and by their units."""

    def __init__(self, parts: Iterable[str]) -> None:
        self._by_digest: dict[str, list[str]] = {}
        self._by_unit: dict[str, list[str]] = {SHARED: []}
        for name in parts:
            unit, item = split_part(name)
            self._by_unit.setdefault(unit, []).append(name)
            self._by_unit[SHARED].append(name)
            for digest in listed_digests(item):
                self._by_digest.setdefault(digest, []).append(name)

    def listed(self, target: Desired | Record) -> list[str]:
        """The parts that a target certainly belongs to. A target of several items gets only the parts that are in this index."""
        if not is_several(target.item):
            return [target.part]
        return [name for digest in listed_digests(target.item) for name in self._by_digest.get(digest, ())]

    def possible(self, target: Desired | Record) -> list[str]:
        """The parts that a target may belong to. If it has too many items to name them, these are all parts of its unit."""
        return self.listed(target) if listed_digests(target.item) else self._by_unit.get(target.unit, [])

    def has_all(self, target: Desired | Record) -> bool:
        """Whether this index has a part for each item of a target. False if the target has too many items to name them."""
        digests = listed_digests(target.item)
        return bool(digests) and all(digest in self._by_digest for digest in digests)
