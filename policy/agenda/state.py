"""The work that remains in a reconcile, and how each result changes it.

An `Agenda` is immutable: `after` returns the next one. A large parent writes its existing units first and collects their
removals. The units with new targets, which are *growing*, wait until the delete budget has counted those removals.
"""

from collections.abc import Iterable, Mapping
from dataclasses import field, replace
from enum import Enum, auto

from copyhold.apis.meta import Key
from copyhold.apis.record import SHARED
from copyhold.apis.values import value_class
from copyhold.policy.agenda.batching import adds_target
from copyhold.policy.agenda.results import (
    Batch,
    BudgetChecked,
    Entangled,
    Failed,
    Interrupted,
    ParentBlocked,
    Planned,
    Pruned,
    Selected,
    StepResult,
    Stop,
    Triggered,
    Written,
)
from copyhold.policy.plan.decision import Decision
from copyhold.policy.state.layout import shard_order

_PRECEDENCE = (Entangled, ParentBlocked, Interrupted, Failed)
"""If there are several causes to stop, a later one in this list replaces an earlier one."""


class Extent(Enum):
    """How many units are planned together."""

    REQUESTED = auto()  # only the units that were triggered
    ALL_IN_BATCHES = auto()  # all units, in several batches if the parent is large
    ALL_AT_ONCE = auto()  # all units in one plan, because the batches have affected each other


class Phase(Enum):
    """The phases of a reconcile, in order."""

    SELECTING = auto()  # the step `Widen` chooses the units
    COLLECTING = auto()  # removals are collected; new targets wait, because they would raise the delete budget
    GROWING = auto()  # the budget has been checked, and new targets are written
    PRUNING = auto()
    DONE = auto()


@value_class
class Backlog:
    """The units that wait for a batch."""

    urgent: frozenset[str] = frozenset()  # a watch has triggered them during this reconcile
    current: tuple[str, ...] = ()  # the next batches are taken from these, in order
    later: frozenset[str] = frozenset()  # they follow when `current` is written
    growing: frozenset[str] = frozenset()  # they have new targets, and follow the check of the budget

    def appended(self, units: Iterable[str]) -> Backlog:
        """Append units to `current`. They are sorted by `shard_order`, so that each batch writes few TargetRecords."""
        current = dict.fromkeys((*self.current, *sorted(units, key=shard_order)))
        return replace(self, current=tuple(current))

    def without(self, units: frozenset[str]) -> Backlog:
        """Without units that are about to be planned."""
        current = tuple(unit for unit in self.current if unit not in units)
        return Backlog(self.urgent - units, current, self.later - units, self.growing - units)


@value_class
class Agenda:
    """The state of one reconcile. If more units must be planned together, the reconcile starts again with an empty agenda."""

    extent: Extent
    phase: Phase = Phase.SELECTING
    batched_units: frozenset[str] = frozenset()  # the selected units, if they are more than one batch
    batch_size: int = 1
    backlog: Backlog = field(default_factory=Backlog)
    ready: Batch | Planned | None = None  # what starts next: a `Batch` is planned, and a `Planned` is written
    running: frozenset[Batch] = frozenset()
    removals: Mapping[Key, Decision] = field(default_factory=dict)  # collected from all batches, for the step `Prune`
    urgent_plan_failed: bool = False  # nothing is pruned then, because its unit may render one of the removals
    repeat: bool = False  # a full reconcile must follow
    stop: Stop | None = None  # why no further batch or removal may start

    @property
    def has_urgent_batch(self) -> bool:
        """Whether an urgent batch is running. There is at most one."""
        return any(batch.urgent for batch in self.running)

    @property
    def accepts_triggers(self) -> bool:
        """Whether more units may become urgent.

        None may while an urgent batch runs, because a chain of urgent batches would delay pruning and the status for ever.
        """
        # After a stop or a failed urgent plan, all units are planned again, including those that were triggered.
        is_ending = self.stop is not None or self.urgent_plan_failed
        return not is_ending and not self.has_urgent_batch

    def is_free(self, unit: str) -> bool:
        """Whether a new batch may take this unit.

        It may not while a running batch has the unit, because an older decision could overwrite the newer one.
        """
        return unit != SHARED and not any(unit in (batch.units or ()) for batch in self.running if batch.is_one_of_several)


def after(agenda: Agenda, result: StepResult) -> Agenda:
    """The agenda with a result taken into account."""
    match result:
        case Selected():
            return _after_selection(agenda, result)
        case Planned():
            return _after_plan(_with_removals(agenda, result), result)
        case Written():
            return replace(agenda, running=agenda.running - {result.batch}, batch_size=result.batch_size)
        case BudgetChecked():
            return _after_budget(agenda, result)
        case Pruned():
            return replace(agenda, phase=Phase.DONE)
        case Triggered():
            return _after_trigger(agenda, result.units)
        case Interrupted():
            return _stopped(agenda, result)
        case _:
            return _after_problem(agenda, result)


def _after_selection(agenda: Agenda, selected: Selected) -> Agenda:
    """A small parent is one batch. Of a large one, the drifted units come first, and the new units last."""
    if not selected.batched_units:
        return replace(agenda, phase=Phase.COLLECTING, ready=Batch(selected.units))

    others = selected.batched_units - selected.new - selected.drifted
    backlog = Backlog(later=others, growing=selected.new).appended(selected.drifted)
    return replace(
        agenda, phase=Phase.COLLECTING, batched_units=selected.batched_units, batch_size=selected.batch_size, backlog=backlog
    )


def _with_removals(agenda: Agenda, planned: Planned) -> Agenda:
    """The removals of a batch replace the earlier removals of its units."""
    found = {removal.key: removal for removal in planned.removals}
    wanted_again = agenda.removals.keys() & planned.staying
    if not found and not wanted_again:
        return agenda

    removals = dict(agenda.removals)
    for key in wanted_again:
        del removals[key]
    if agenda.phase is Phase.COLLECTING:
        return replace(agenda, removals=removals | found)

    # The budget has not counted a new removal, so only the next reconcile may execute it.
    has_changed = bool(wanted_again) or not found.keys() <= removals.keys()
    return replace(agenda, removals=removals, repeat=agenda.repeat or has_changed)


def _after_plan(agenda: Agenda, planned: Planned) -> Agenda:
    """Make the batch ready for its write, or put its units back until the delete budget is checked."""
    running = agenda.running - {planned.batch}
    if not _waits_for_budget(agenda, planned):
        return replace(agenda, running=running, ready=planned)

    # The batch is planned again later, so that its manifests need no memory until then.
    growing = agenda.backlog.growing.union(planned.batch.units or ())
    return replace(agenda, running=running, backlog=replace(agenda.backlog, growing=growing))


def _waits_for_budget(agenda: Agenda, planned: Planned) -> bool:
    """Whether a batch adds targets before the budget is checked. A unit that joined during this reconcile need not wait."""
    if agenda.phase is not Phase.COLLECTING or not agenda.batched_units:
        return False
    growing = {decision.source.unit for decision in planned.plan.decisions if adds_target(decision)}
    has_just_joined = planned.batch.urgent and agenda.batched_units.isdisjoint(growing)
    return bool(growing) and not has_just_joined


def _after_budget(agenda: Agenda, checked: BudgetChecked) -> Agenda:
    backlog = replace(agenda.backlog, later=agenda.backlog.growing, growing=frozenset())
    removals = {removal.key: removal for removal in checked.removals}
    return replace(agenda, phase=Phase.GROWING, backlog=backlog, removals=removals)


def _after_trigger(agenda: Agenda, units: frozenset[str]) -> Agenda:
    """Triggered units are urgent. If they are more than one batch, they join the current units, while there are any."""
    backlog = agenda.backlog
    if backlog.current and len(units) > agenda.batch_size:
        return replace(agenda, backlog=backlog.appended(units))
    return replace(agenda, backlog=replace(backlog, urgent=backlog.urgent | units))


def _after_problem(agenda: Agenda, result: Entangled | ParentBlocked | Failed) -> Agenda:
    """A problem stops the reconcile, unless only the plan of an urgent batch was entangled or blocked."""
    batch = result.batch
    # The step was `Widen`, `CheckBudget` or `Prune`. `DONE` keeps the reconcile from waiting for a `Prune` that has failed.
    if batch is None:
        return _stopped(replace(agenda, phase=Phase.DONE), result)

    agenda = replace(agenda, running=agenda.running - {batch})
    if not batch.urgent or isinstance(result, Failed):
        return _stopped(agenda, result)

    # The other batches continue. The next reconcile plans all units, or reports the problem.
    agenda = replace(agenda, urgent_plan_failed=True, repeat=True)
    if agenda.phase in (Phase.PRUNING, Phase.DONE):
        return agenda
    selected = agenda.batched_units.intersection(batch.units or ())  # they may not have had their turn yet
    return replace(agenda, backlog=replace(agenda.backlog, later=agenda.backlog.later | selected))


def _stopped(agenda: Agenda, cause: Stop) -> Agenda:
    causes = (agenda.stop or cause, cause)
    return replace(agenda, stop=max(causes, key=lambda stop: _PRECEDENCE.index(type(stop))))
