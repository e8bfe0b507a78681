"""What the most recent plans of a parent have found. The triggers and the status read it.

A reconcile often plans only a few units, or one batch at a time. `LastPlan.merged` replaces the findings about those units,
and keeps the findings about all others.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from dataclasses import dataclass, field, replace
from itertools import chain
from typing import Any, Protocol

from copyhold.apis.intent import Identity
from copyhold.apis.meta import Key
from copyhold.apis.parts import is_part, split_part
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.manager.reconcile.read.sources import Source
from copyhold.policy.render.scope_hints import ScopeHints
from copyhold.policy.render.source_hints import Finding

EVERY_UNIT = ""
"""Among the units that read a source, in `LastPlan.sources`: a change of the source concerns all units of the parent."""


def read_by_every_unit(sources: Iterable[Source]) -> dict[Source, frozenset[str]]:
    """The entries of `LastPlan.sources` for sources that concern all units."""
    return dict.fromkeys(sources, frozenset({EVERY_UNIT}))


class _OfItem(Protocol):
    """A problem or a finding. `item` is empty if it concerns a whole unit."""

    @property
    def item(self) -> str: ...


@dataclass(frozen=True, slots=True, eq=False)
class AllExcept(Set[Key]):
    """The recorded targets, except the few that are no longer wanted. A set of all keys would be copied in each reconcile."""

    records: Mapping[Key, Record]
    unwanted: frozenset[Key]

    def __contains__(self, key: object) -> bool:
        return key in self.records and key not in self.unwanted

    def __iter__(self) -> Iterator[Key]:
        return (key for key in self.records if key not in self.unwanted)

    def __len__(self) -> int:
        return len(self.records) - len(self.records.keys() & self.unwanted)

    @classmethod
    def _from_iterable(cls, keys: Iterable[Any]) -> frozenset[Any]:
        return frozenset(keys)  # `Set` builds the results of its operators with this method


@value_class
class LastPlan:
    """The results of the most recent plans of a parent."""

    problems: Mapping[str, Sequence[UnitProblem]] = field(default_factory=dict)  # by unit
    sources: Mapping[Source, frozenset[str]] = field(default_factory=dict)  # the units that read each source
    units: frozenset[str] | None = None  # the selected units; None until the scope has been evaluated
    tenants: tuple[str, ...] | None = None
    identity: Identity | None = None  # the ServiceAccount
    wanted: Set[Key] = frozenset()  # the targets that must not be pruned
    instances: Mapping[str, RenderedInstance] = field(default_factory=dict)  # by unit
    budget_message: str = ""  # the message of the delete budget, while it blocks removals
    hints: ScopeHints = field(default_factory=ScopeHints)
    findings: Mapping[str, Sequence[Finding]] = field(default_factory=dict)  # by unit
    unmatched: Mapping[Key, str] = field(default_factory=dict)  # the targets whose group may now orphan them, and why
    orphan_groups: str = ""  # the digest of the groups with Orphan, if all records are matched
    reconciled_generation: int = 0  # the generation of the last full reconcile; a partial reconcile requires it to be current

    def all_problems(self) -> Iterator[UnitProblem]:
        """The problems of all units."""
        return chain.from_iterable(self.problems.values())

    def merged(self, proposal: Proposal, units: frozenset[str] | None, wanted: Set[Key]) -> LastPlan:
        """A copy in which the proposal replaces the earlier results for these units, or for all if `units` is None."""
        if units is None:
            kept = LastPlan()
            selected = frozenset(proposal.selection.units)
            planned = selected.union(self.instances)
        else:
            kept = self
            selected = frozenset(unit for unit in units if unit in proposal.selection.units)
            planned = units

        problems: dict[str, list[UnitProblem]] = {}
        for problem in proposal.problems:
            problems.setdefault(problem.unit, []).append(problem)

        sources = dict(kept.sources)
        for source, readers in proposal.sources.items():
            sources[source] = _union(sources.get(source), readers)

        # A planned unit that is not selected has left the scope. The plan of a single item does not show that.
        deselected = {unit for unit in planned - selected if not is_part(unit)}
        remaining = kept.units
        if remaining and deselected:
            remaining -= deselected

        replanned = planned - proposal.frozen  # a frozen unit is not rendered now, so it keeps its instance
        return replace(
            self,
            problems=_replaced(kept.problems, planned, problems),
            sources=sources,
            wanted=wanted,
            instances=_without(self.instances, replanned) | dict(proposal.instances),
            units=_union(remaining, selected),
            tenants=proposal.selection.tenants,
            identity=proposal.identity,
            hints=proposal.hints,
            findings=_replaced(kept.findings, planned, proposal.findings),
        )


def _replaced[Entry: _OfItem](
    by_unit: Mapping[str, Sequence[Entry]], planned: Set[str], new: Mapping[str, Sequence[Entry]]
) -> dict[str, Sequence[Entry]]:
    """The entries, with the `new` ones in place of those of the planned units and parts."""
    result = _without(by_unit, planned)

    # If only one item was planned, its unit keeps the entries of the other items.
    for unit, item in map(split_part, filter(is_part, planned)):
        if others := [entry for entry in result.pop(unit, ()) if entry.item != item]:
            result[unit] = others

    for unit, entries in new.items():
        combined = (*result.get(unit, ()), *entries)
        result[unit] = tuple(dict.fromkeys(combined))  # without duplicates
    return result


def _without[T](by_unit: Mapping[str, T], units: Iterable[str]) -> dict[str, T]:
    rest = dict(by_unit)
    for unit in units:
        rest.pop(unit, None)
    return rest


def _union(known: frozenset[str] | None, units: frozenset[str]) -> frozenset[str]:
    """The union. It is `known` itself if nothing is new, so that the triggers can compare by identity."""
    if known is None:
        return units
    return known if units <= known else known | units
