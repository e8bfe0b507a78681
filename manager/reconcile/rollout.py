"""Runs `spec.rollout` inside a reconcile: starts a rollout, withholds the changes of waiting units, and starts the next wave."""

from dataclasses import replace

from apis.intent import Intent, Rollout
from apis.problems import Unavailable
from apis.reasons import Reason
from manager.reconcile.apply import Save
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.plan_context import NO_UNIT, PlanRequest
from manager.reconcile.planner import propose
from manager.reconcile.state import ParentState, RolloutState
from manager.reconcile.survey import Survey
from policy.plan.batching import batch_size
from policy.plan.failures import some
from policy.plan.order import Plan
from policy.plan.rollout import Phase, Progress, advance, next_check, resume_request
from policy.plan.rollout_targets import must_wait, pending_record, unready_units
from policy.tenancy import select


async def survey_units(ctx: ReconcileContext, state: ParentState, intent: Intent, spec: Rollout) -> RolloutState:
    """Plan all units without writing, and decide whether a new rollout starts. Raises the problems that block the parent."""
    plan_ctx, survey = ctx.scheduler.plan_context(state.parent), Survey(intent, spec)
    units = list(select(intent, plan_ctx.tenancy, reserved=plan_ctx.reserved).units) or [NO_UNIT]
    size = batch_size(intent, state.records, state.inventory.layout)
    for at in range(0, len(units), size):
        request = PlanRequest(ctx.clock.now(), frozenset(units[at : at + size]), batch={}, pinned=survey.pinned)
        proposal = await propose(plan_ctx, state.parent, state.records, request, intent)
        for each in proposal.problems:
            if isinstance(each.problem, Unavailable):  # an outage must not look like a change, which would end a halt
                raise each.problem
        survey.add(proposal)
    return RolloutState(
        survey.begin(Progress.of(state.inventory.status), state.rollout.survey if state.rollout else None), survey
    )


async def store_start(ctx: ReconcileContext, state: ParentState, save: Save) -> None:
    """Store a rollout that the survey has started, before its first write."""
    if state.rollout is None:
        return
    progress = state.rollout.progress
    if progress.due and progress.revision != Progress.of(state.inventory.status).revision:
        await save()
        _announce_wave(ctx, state, progress)


def withhold(state: ParentState, plan: Plan) -> Plan:
    """The plan without the changes that wait for a later wave. Their records show that."""
    if state.rollout is None or not state.rollout.progress.pending:
        return plan
    pending, units, decisions = state.rollout.progress.pending, state.rollout.survey.fleet.units, []
    for decision in plan.decisions:
        if must_wait(decision, pending, units):
            state.put(decision.key, pending_record(decision, plan.owner))
            state.retries.unwanted.pop(decision.key, None)
            state.health.pop(decision.key, None)
        else:
            decisions.append(decision)
    return replace(plan, decisions=tuple(decisions))


async def advance_and_save(ctx: ReconcileContext, state: ParentState, save: Save) -> Result:
    """End a reconcile. If a wave starts, the next reconcile applies it, so it is stored first."""
    result, rollout, now = Result(), state.rollout, ctx.clock.now()
    if rollout is None:
        await save()
        return result
    before, problems = rollout.progress, ((each.unit, each.problem.reason) for each in state.last_plan.all_problems())
    unready = unready_units(state.records, state.leaving, problems, state.retries.unwanted.keys(), before.recovering)
    after = advance(before, rollout.survey.fleet, unready, resume_request(state.parent.annotations), now)
    rollout.progress = replace(after, rendered=rollout.survey.digest(after.unproven))
    await save()
    if before.phase is Phase.HALTED and after.phase is Phase.PROGRESSING:
        ctx.observer.event(state.parent, "Normal", Reason.ROLLOUT_RESUMED, f"resumed in wave {before.wave}")
    if after.due:
        _announce_wave(ctx, state, after)
    elif before.phase is not Phase.COMPLETE and after.phase is Phase.COMPLETE:
        note = f"{after.updated} of {after.total} updated, {len(after.failures)} failed"
        ctx.observer.event(state.parent, "Normal", Reason.ROLLOUT_COMPLETED, note)
    result.requeue_after(NO_UNIT, next_check(after, rollout.survey.fleet.spec, ctx.clock.now()))
    return result


def _announce_wave(ctx: ReconcileContext, state: ParentState, progress: Progress) -> None:
    note = f"wave {progress.wave} of {progress.waves}: {some(sorted(progress.current))}"
    ctx.observer.event(state.parent, "Normal", Reason.WAVE_STARTED, note)
