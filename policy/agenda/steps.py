"""Chooses the next step of a reconcile.

`PlanBatch`, `Write` and `Prune` run in the background, so the caller asks for another step at once, without a result.
"""

from collections.abc import Collection
from dataclasses import replace

from copyhold.apis.values import value_class
from copyhold.policy.agenda.batching import LANES, next_batch
from copyhold.policy.agenda.results import Batch, Entangled, Planned, StepResult, Stop
from copyhold.policy.agenda.state import Agenda, Backlog, Extent, Phase, after
from copyhold.policy.plan.decision import Decision

_WIDER = {
    Extent.REQUESTED: Extent.ALL_IN_BATCHES,
    Extent.ALL_IN_BATCHES: Extent.ALL_AT_ONCE,
    Extent.ALL_AT_ONCE: Extent.ALL_IN_BATCHES,  # the inputs of a rollout have changed, so it is surveyed again
}


class CompleteRendering:
    """The removals of a reconcile that has planned and written all its units, and has checked the delete budget.

    `Prune` accepts only this class, so that no step can prune after an incomplete rendering.
    """

    def __init__(self, agenda: Agenda) -> None:
        has_work = agenda.running or agenda.ready or agenda.backlog != Backlog()
        has_gaps = agenda.urgent_plan_failed or agenda.stop
        if has_work or has_gaps or agenda.phase is not Phase.GROWING:
            raise ValueError("the rendering is incomplete, so nothing may be pruned")
        self.removals: Collection[Decision] = agenda.removals.values()


@value_class
class Widen:
    """Select the units, for the first time or again."""

    extent: Extent


@value_class
class PlanBatch:
    """Render, observe and decide."""

    batch: Batch


@value_class
class Write:
    """Record and apply the targets of a batch."""

    planned: Planned
    following: int  # the number of units that wait behind it

    @property
    def batch(self) -> Batch:
        """The batch."""
        return self.planned.batch


@value_class
class CheckBudget:
    """Count all removals against the delete budget."""

    removals: Collection[Decision]


@value_class
class Prune:
    """Pass the removals through the gates, and execute those that the gates allow."""

    rendering: CompleteRendering


@value_class
class Wait:
    """Wait for the result of a running step."""


@value_class
class Report:
    """End the reconcile."""

    stop: Stop | None = None  # why the steps have ended early, if they have
    repeat: bool = False  # a full reconcile must follow


Work = Widen | PlanBatch | Write | CheckBudget | Prune
Step = Work | Wait | Report


def next_step(agenda: Agenda, result: StepResult | None) -> tuple[Agenda, Step]:
    """The agenda after the last result, and the step to perform."""
    if result is not None:
        agenda = after(agenda, result)

    if agenda.stop is not None:
        return _wind_down(agenda)
    if agenda.phase is Phase.SELECTING:
        return agenda, Widen(agenda.extent)
    if isinstance(agenda.ready, Planned):
        return _write(agenda, agenda.ready)
    if agenda.ready is not None:
        return _plan(agenda, agenda.ready)

    current_is_written = not agenda.running and not agenda.backlog.current
    if current_is_written and agenda.backlog.later:
        backlog = replace(agenda.backlog, later=frozenset()).appended(agenda.backlog.later)
        agenda = replace(agenda, backlog=backlog)
    if batch := _urgent_batch(agenda) or _current_batch(agenda):
        return _plan(agenda, batch)
    return (agenda, Wait()) if _is_busy(agenda) else _next_phase(agenda)


def _plan(agenda: Agenda, batch: Batch) -> tuple[Agenda, Step]:
    backlog = agenda.backlog.without(batch.units or frozenset())
    return replace(agenda, ready=None, running=agenda.running | {batch}, backlog=backlog), PlanBatch(batch)


def _is_busy(agenda: Agenda) -> bool:
    return bool(agenda.running) or agenda.phase is Phase.PRUNING


def _wind_down(agenda: Agenda) -> tuple[Agenda, Step]:
    """After a stop, wait for the running steps. Then start again with more units, or report."""
    if _is_busy(agenda):
        return agenda, Wait()  # so that no response is lost
    if isinstance(agenda.stop, Entangled):
        extent = _WIDER[agenda.extent]
        return Agenda(extent), Widen(extent)
    return agenda, Report(agenda.stop)


def _write(agenda: Agenda, planned: Planned) -> tuple[Agenda, Step]:
    """Write a planned batch. If it is the only one, its plan has all removals, so the budget is checked first."""
    if agenda.phase is Phase.COLLECTING and not agenda.batched_units:
        return agenda, CheckBudget(agenda.removals.values())
    running = agenda.running | {planned.batch}
    return replace(agenda, ready=None, running=running), Write(planned, len(agenda.backlog.current))


def _urgent_batch(agenda: Agenda) -> Batch | None:
    units = frozenset(filter(agenda.is_free, agenda.backlog.urgent))
    if not units or agenda.has_urgent_batch:
        return None
    return Batch(units, urgent=True, is_one_of_several=bool(agenda.batched_units))


def _current_batch(agenda: Agenda) -> Batch | None:
    if sum(not batch.urgent for batch in agenda.running) >= LANES:
        return None
    units = next_batch(filter(agenda.is_free, agenda.backlog.current), agenda.batch_size)
    return Batch(units, is_one_of_several=True) if units else None


def _next_phase(agenda: Agenda) -> tuple[Agenda, Step]:
    """No batch runs or waits: check the budget, then prune, and then report."""
    if agenda.phase is Phase.COLLECTING:
        return agenda, CheckBudget(agenda.removals.values())
    may_prune = agenda.phase is Phase.GROWING and not agenda.urgent_plan_failed
    if may_prune and agenda.removals:
        return replace(agenda, phase=Phase.PRUNING), Prune(CompleteRendering(agenda))
    return agenda, Report(repeat=agenda.repeat)
