"""Divides the units of a parent into stages, and the waiting units of each stage into waves.

A *stage* selects units by their labels: first the canaries, then each entry of `spec.rollout.stages`, and then a nameless stage
with all the rest. A *wave* is up to `batchSize` units of one stage, which get a change together.
A *manual* stage starts only after a user has promoted it.
"""

from collections.abc import Collection, Iterator, Mapping
from math import ceil

from copyhold.apis.intent import Rollout, Stage
from copyhold.apis.values import value_class

Units = frozenset[str]

CANARY = "canary"
"""The name of the stage that `spec.rollout.canary` selects."""


def _stages(spec: Rollout) -> tuple[Stage, ...]:
    canary = (Stage(CANARY, spec.canary, "100%"),) if spec.canary else ()
    return (*canary, *spec.stages, Stage("", None))


@value_class
class Fleet:
    """All units that a rollout covers, divided into stages. Each is a member of the first stage that selects it."""

    spec: Rollout
    units: Units
    members: Mapping[Stage, Units]  # in the order of the stages

    @classmethod
    def empty(cls, spec: Rollout) -> Fleet:
        """The fleet before the first plan."""
        return cls(spec, frozenset(), dict.fromkeys(_stages(spec), frozenset()))

    def updated(self, planned: Collection[str], served: Mapping[str, Mapping[str, str]]) -> Fleet:
        """The fleet after a plan of some units. `served` has the labels of those that a group is rendered for."""
        found: dict[Stage, list[str]] = {stage: [] for stage in self.members}
        for unit, labels in served.items():
            for stage, stage_units in found.items():
                if not stage.selector or stage.selector.matches(labels):
                    stage_units.append(unit)
                    break
        members = {stage: _replace_units(units, planned, found[stage]) for stage, units in self.members.items()}
        return Fleet(self.spec, _replace_units(self.units, planned, served), members)

    @property
    def hints(self) -> tuple[str, ...]:
        """A warning for each selector that has no effect."""
        hints = []
        for stage, units in self.members.items():
            selects_nothing = stage.name and self.units and not units
            if not selects_nothing:
                continue
            if stage in self.spec.stages:
                hints.append(f"the stage {stage.name} of spec.rollout.stages has no members: check its selector")
            else:
                hints.append("spec.rollout.canary selects nothing")
        return tuple(hints)

    def stage_of(self, units: Units) -> Stage:
        """The first stage that has one of these units, or else the last stage."""
        return list(self.members)[self.rank(units)]

    def closed_gate(self, units: Units, promoted: Collection[str]) -> str:
        """The name of the stage whose promotion the first of these units still need, or "".

        That is the last manual stage at or before the stage of these units. An earlier stage counts too, because a namespace
        that the selector of a manual stage misses would otherwise need no promotion.
        """
        manual = [stage.name for stage in list(self.members)[: self.rank(units) + 1] if stage.manual]
        if not units or not manual:
            return ""
        return "" if manual[-1] in promoted else manual[-1]

    def rank(self, units: Units) -> int:
        """The index of the first stage that has one of these units, or else of the last stage."""
        found = (at for at, members in enumerate(self.members.values()) if not members.isdisjoint(units))
        return next(found, len(self.members) - 1)

    def batch_size(self, stage: Stage) -> int:
        """The number of units in a wave of this stage."""
        size = stage.batch_size or self.spec.batch_size
        if isinstance(size, int):
            return size
        base = self.members[stage] if stage.batch_size else self.units  # what the percentage refers to
        return max(ceil(len(base) * int(size.removesuffix("%")) / 100), 1)

    def waves(self, pending: Units, first: Units = frozenset(), overdue: Units = frozenset()) -> Iterator[Units]:
        """Stage by stage: the `first` units in waves of their own, then the `overdue` ones, and then the others by name."""
        for segment, size in self._segments(pending, first):
            ordered = sorted(segment & overdue) + sorted(segment - overdue)
            yield from (frozenset(ordered[at : at + size]) for at in range(0, len(ordered), size))

    def wave_count(self, pending: Units, first: Units = frozenset()) -> int:
        """The number of `waves`, without sorting the units."""
        return sum(ceil(len(segment) / size) for segment, size in self._segments(pending, first))

    def _segments(self, pending: Units, first: Units) -> Iterator[tuple[Units, int]]:
        """The sets of pending units that never share a wave, in order, each with the size of its waves."""
        for stage, members in self.members.items():
            waiting = members & pending
            size = self.batch_size(stage)
            yield from ((waiting & first, size), (waiting - first, size))


def _replace_units(units: Units, old: Collection[str], new: Collection[str]) -> Units:
    """Replace the `old` units with the `new` ones. The set is copied only if a unit joins or leaves it."""
    return units if units.intersection(old) == set(new) else units.difference(old).union(new)
