"""The waves of a plan, and the notes about a rollout that does not continue by itself."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from copyhold.apis.kind import Parent
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED
from copyhold.manager.client.planner.plan_report import PlannedTarget, PlannedWave, PlanReport, Wait
from copyhold.manager.client.planner.waits import waiting
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.plan.survey import Survey
from copyhold.policy.plan.changes import with_record
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.rollout.halt_causes import halted_target_test, with_blocked_changes
from copyhold.policy.rollout.progress import Phase, Progress, Requests
from copyhold.policy.rollout.revision import begin
from copyhold.policy.rollout.steering import command
from copyhold.policy.rollout.targets import Slot, Waiting
from copyhold.policy.rollout.waves import Fleet

RESUMED = Wait("when the rollout is resumed", is_rollout=True)
PROMOTED = Wait("after a promotion", is_rollout=True)


def with_waves(report: PlanReport, proposal: Proposal, records: RecordIndex, survey: Survey) -> PlanReport:
    """The report with its waves, and with the wave of each change that waits for one."""
    parent = report.parent
    stored = Progress.of(parent.status)
    requests = Requests.of(parent.annotations)
    progress = with_blocked_changes(survey, begin(stored, survey.fleet, survey.revision(stored), requests))
    waves = tuple(planned_waves(progress, survey.fleet))
    is_stopped = requests.paused or (progress.phase is Phase.HALTED and not progress.is_resumed_by(requests.resume))
    by_unit = _waits_by_unit(waves)

    creates: set[Slot] = set()
    changing: set[str] = set()  # the units in which an apply waits; the removals follow the applies
    tenants = proposal.selection.tenants or (proposal.tenancy.tenants if proposal.tenancy else ())
    halted = halted_target_test(survey, progress, records)
    waits = Waiting(progress, survey.fleet.units, tenants, survey.changing(progress), survey.current_groups, creates, halted)
    withdrawn = {record.key: record for record in survey.withdrawn(stored)}

    def in_wave(target: PlannedTarget) -> PlannedTarget:
        decision = target.outcome.decision
        record = withdrawn.get(decision.key, decision.item.record)
        follows = record is not None and record.reason == Reason.REPLACEMENT_PENDING and record.unit in changing
        if not follows and not waits(with_record(decision, record) if record else decision):
            return target
        if decision.item.desired is not None:
            changing.add(decision.source.unit)
            if record is None or not record.uid:
                creates.add(Slot.of(decision.source))
        ends = (*by_unit.get(decision.source.unit, ()), *([RESUMED] if is_stopped else ()))
        return waiting(target, ends)

    notes = (*report.notes, *survey.fleet.hints, *rollout_notes(progress, parent))
    return replace(report, targets=tuple(map(in_wave, report.targets)), notes=notes, waves=waves)


def _waits_by_unit(waves: Sequence[PlannedWave]) -> dict[str, list[Wait]]:
    """A shared target is removed with the last wave."""
    by_unit: dict[str, list[Wait]] = {}
    is_gated = False
    for wave in waves:
        is_gated |= wave.promotion
        waits = [Wait(f"in wave {wave.number}", is_indefinite=False, is_rollout=True), *([PROMOTED] if is_gated else ())]
        by_unit |= dict.fromkeys((*wave.units, SHARED), waits)
    return by_unit


def planned_waves(progress: Progress, fleet: Fleet) -> Iterator[PlannedWave]:
    """The current wave and the later ones. One promotion covers all waves of its stage."""
    promoted = set(progress.handled.promoted_stages)
    position = progress.position
    backlog = progress.backlog
    if position.current:
        stage = fleet.stage_of(position.current)
        is_named = fleet.spec.stages and position.current <= fleet.members[stage]
        yield PlannedWave(position.wave, tuple(sorted(position.current)), stage.name if is_named else "", False)
    if backlog.reverting:
        yield PlannedWave(position.wave + 1, tuple(sorted(backlog.reverting)), "", False)

    waves = fleet.waves(backlog.pending - backlog.reverting, backlog.first, backlog.overdue)
    for number, units in enumerate(waves, position.wave + bool(backlog.reverting) + 1):
        gate = "" if progress.is_fully_promoted else fleet.closed_gate(units, promoted)
        promoted.add(gate)
        yield PlannedWave(number, tuple(sorted(units)), fleet.stage_of(units).name if fleet.spec.stages else "", bool(gate))


def rollout_notes(progress: Progress, parent: Parent) -> Iterator[str]:
    """The notes about a halt and a pause."""
    if progress.phase is Phase.HALTED:
        yield f"the rollout is halted in wave {progress.position.wave}: see the Ready condition"
    if Requests.of(parent.annotations).paused:
        yield f"the rollout is paused: no wave starts until you run `{command('resume', parent)}`"
