"""Gathers the evidence by which a wave ends or a rollout halts: the render problems, and the health of the targets.

A unit is *pending* while it waits for its wave. A target's health is *outdated* if its status may still describe the spec
from before the last apply. A failure that is older than the rollout does not halt it.
"""

from datetime import datetime

from copyhold.apis.meta import Key
from copyhold.apis.problems import Problem
from copyhold.apis.record import SHARED, Record
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.plan.decisions import owner_of
from copyhold.manager.reconcile.read.plan_context import UnitProblem
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState, RolloutState
from copyhold.manager.reconcile.write.health import POLL_PERIOD, HealthChecks
from copyhold.manager.reconcile.write.restarts import Restarts
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.restart.progress import is_due_since, is_new_and_idle, is_tested, is_unready
from copyhold.policy.rollout.advance import Evidence
from copyhold.policy.rollout.progress import Phase, Progress, WaitingFor
from copyhold.policy.rollout.readiness import affects_wave, unready_units

SOON = 1.0
"""The minimum seconds between two reads of a target. A unit is also read once more this long before its timeout."""


def _failed_before(rollout: RolloutState, failure: Record | UnitProblem) -> bool:
    """Whether a running rollout ignores a failure that is older than it. A complete one keeps reporting its own failures."""
    return rollout.progress.phase is not Phase.COMPLETE and rollout.survey.failed_before(failure)


def render_problems(state: ParentState, rollout: RolloutState) -> list[UnitProblem]:
    """The render problems that affect the rollout. The problem of a pending unit is ignored until its wave starts."""
    survey = rollout.survey
    pending = rollout.progress.pending
    found = []
    for failure in state.last_plan.all_problems():
        skips_waves = survey.is_immediate(failure.group.path)  # its group has `policy.rollout: Immediate`
        if skips_waves or not survey.can_halt(failure, state.records.parts):
            continue
        awaits_its_wave = failure.unit in pending and failure.unit not in rollout.progress.failures
        if not _failed_before(rollout, failure) and not awaits_its_wave:
            found.append(failure)
    return found


def wave_evidence(state: ParentState, rollout: RolloutState) -> Evidence:
    """The units that are not Ready, and those whose health is not confirmed since their last apply."""
    progress = rollout.progress

    def is_outdated(key: Key) -> bool:
        return key in state.health and state.health[key].outdated

    def may_recover(record: Record) -> bool:
        return record.unit in progress.health.recovering or is_outdated(record.key)

    problems = ((failure.unit, failure.problem.reason) for failure in render_problems(state, rollout))
    leaving = state.leaving
    # A unit that has not rendered since before the rollout cannot prune its unwanted targets.
    cannot_prune = {failure.unit for failure in state.last_plan.all_problems() if _failed_before(rollout, failure)}

    def is_ignored(record: Record) -> bool:
        """Whether a target cannot halt the rollout.

        It cannot if it restarts workloads that are not awaited, if its failure is older than the rollout, or if its item is
        the cause.
        """
        if rollout.survey.current_groups.restarts_without_wait(record) and not is_unready(record):
            return True
        is_left_over = record.unit in cannot_prune and not rollout.survey.is_rendered(record)
        return is_left_over or _failed_before(rollout, record) or rollout.survey.is_ignored(record, leaving)

    unready = unready_units(state.records, leaving, problems, state.retries.unwanted.keys(), may_recover, is_ignored)
    current = progress.position.current
    if not current or not (state.health or rollout.survey.current_groups.has_restarts):
        return Evidence(unready)

    # A status from before the apply proves nothing, and a restart may still be delayed. For each unit, find the time of the last
    # apply among such targets. The list is sorted by time, so the last one stays in the dictionary.
    in_wave = [record for key in state.records.of((*current, SHARED)) if affects_wave(record := state.records[key])]
    unconfirmed = (each for each in in_wave if is_outdated(each.key) or is_due_since(each, progress.position.applied_at))
    applies = sorted((record.last_apply, record.unit) for record in unconfirmed if record.last_apply)
    return Evidence(
        unready,
        {unit: parse_time(time) for time, unit in applies},
        tested=any(map(is_tested, in_wave)),
        needs_interval=not in_wave or not all(map(is_new_and_idle, in_wave)),
    )


async def read_health_again(ctx: ReconcileContext, state: ParentState, progress: Progress, result: Result) -> dict[str, Problem]:
    """Read the health of the current wave again. For the earlier waves, a watch is enough. Returns the problems by unit."""
    checks = HealthChecks(ctx, state, owner_of(state.parent, state.last_plan.identity))
    checks.repeat(state.records.of((*progress.position.current, SHARED)), trust_watch=False)
    checks.repeat(state.records.of(progress.position.earlier - progress.position.current), trust_watch=True)
    restarts = Restarts(ctx, state)
    restarts.repeat(state.records.of(progress.position.current))

    health_problems = await checks.run()
    restart_problems = await restarts.run(result)
    return dict((*health_problems, *restart_problems))


def health_polls(ctx: ReconcileContext, state: ParentState, progress: Progress, evidence: Evidence, now: datetime) -> Result:
    """The requeues that replace a watch, if the controller may not watch the kind of a target.

    An awaited unit is read often at first, and then less often. In the interval between two waves, the whole parent is polled.
    """
    result = Result()
    awaits_health = progress.phase is Phase.PROGRESSING and state.health
    if not awaits_health or not ctx.scheduler.unwatched(state):
        return result

    unconfirmed = {unit: evidence.unconfirmed[unit] for unit in evidence.seconds_for_status(progress, now)}
    for unit, since in (unconfirmed | dict(progress.health.unhealthy)).items():
        waited = (now - since).total_seconds()
        result.requeue_after(unit, min(max(waited / 2, SOON), POLL_PERIOD))
    if progress.waiting_for == WaitingFor.INTERVAL:
        result.requeue_after(WHOLE, POLL_PERIOD)
    return result
