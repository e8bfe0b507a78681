"""Divides the units of a parent into stages, and the waiting units of each stage into waves."""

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
    """The units that a group is rendered for. Each is a member of the first stage that selects it."""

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
            next(units for stage, units in found.items() if not stage.selector or stage.selector.matches(labels)).append(unit)
        members = {stage: _replace_units(units, planned, found[stage]) for stage, units in self.members.items()}
        return Fleet(self.spec, _replace_units(self.units, planned, served), members)

    @property
    def hints(self) -> tuple[str, ...]:
        """A warning for each selector that has no effect."""
        empty = (stage for stage, units in self.members.items() if stage.name and self.units and not units)
        return tuple(
            f"the stage {stage.name} of spec.rollout.stages has no members: check its selector"
            if stage in self.spec.stages
            else "spec.rollout.canary selects nothing"
            for stage in empty
        )

    def stage_of(self, units: Units) -> Stage:
        """The first stage that has one of these units, or else the last stage."""
        return list(self.members)[self.rank(units)]

    def closed_gate(self, units: Units, promoted: Collection[str]) -> str:
        """The name of the stage whose promotion the first of these units still need, or "".

        That is the last manual stage up to theirs. Otherwise a namespace that its selector misses would need no promotion.
        """
        gates = [stage.name for stage in list(self.members)[: self.rank(units) + 1] if stage.manual]
        return gates[-1] if units and gates and gates[-1] not in promoted else ""

    def rank(self, units: Units) -> int:
        """The position of `stage_of`."""
        found = (at for at, members in enumerate(self.members.values()) if not members.isdisjoint(units))
        return next(found, len(self.members) - 1)

    def batch_size(self, stage: Stage) -> int:
        """The number of units in a wave of this stage."""
        size, of = (stage.batch_size, self.members[stage]) if stage.batch_size else (self.spec.batch_size, self.units)
        return size if isinstance(size, int) else max(ceil(len(of) * int(size.removesuffix("%")) / 100), 1)

    def waves(self, pending: Units, first: Units = frozenset(), overdue: Units = frozenset()) -> Iterator[Units]:
        """Stage by stage: the `first` units in waves of their own, then the `overdue` ones, and then the others by name."""
        for part, size in self._parts(pending, first):
            ordered = sorted(part & overdue) + sorted(part - overdue)
            yield from (frozenset(ordered[at : at + size]) for at in range(0, len(ordered), size))

    def wave_count(self, pending: Units, first: Units = frozenset()) -> int:
        """The number of `waves`, without sorting the units."""
        return sum(ceil(len(part) / size) for part, size in self._parts(pending, first))

    def _parts(self, pending: Units, first: Units) -> Iterator[tuple[Units, int]]:
        for stage, members in self.members.items():
            waiting = members & pending
            size = self.batch_size(stage)
            yield from ((waiting & first, size), (waiting - first, size))


def _replace_units(units: Units, old: Collection[str], new: Collection[str]) -> Units:
    """Replace the `old` units with the `new` ones. The set is copied only if a unit joins or leaves it."""
    return units if units.intersection(old) == set(new) else units.difference(old).union(new)
