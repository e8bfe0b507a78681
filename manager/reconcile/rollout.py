"""Plugs `spec.rollout` into a reconcile: starts a rollout, withholds the changes of waiting units, and starts the next wave."""

from dataclasses import replace

from apis.intent import Intent
from apis.problems import Unavailable
from apis.reasons import Reason
from manager.reconcile.apply import Save
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.pipeline import blocking
from manager.reconcile.plan_context import NO_UNIT, PlanRequest
from manager.reconcile.planner import Proposal, plan_units
from manager.reconcile.sources import Reads
from manager.reconcile.state import ParentState, RolloutState
from manager.reconcile.survey import Survey
from policy.plan.batching import batch_size
from policy.plan.decide import Decision
from policy.plan.failures import some
from policy.plan.order import Plan
from policy.plan.rollout import Phase, Progress, advance, next_check, resume_request
from policy.plan.rollout_targets import must_wait, pending_record, unready_units
from policy.tenancy import select


class Waves:
    """The `Strategy` of one reconcile. Without `spec.rollout`, it withholds nothing."""

    def __init__(self, ctx: ReconcileContext, state: ParentState) -> None:
        self._ctx, self._state, self.reads = ctx, state, Reads()

    async def resume(self, units: frozenset[str] | None) -> frozenset[str] | None:
        """The requested units and those of a wave that has just started. A wave whose save failed has not started."""
        if (rollout := self._state.rollout) is None:
            return units
        await self._state.inventory.confirm()
        rollout.progress = Progress.of(self._state.inventory.status)
        return None if units is None else units | rollout.progress.due

    async def start(self, intent: Intent, save: Save) -> None:
        """Plan all units without writing, and store a new rollout before its first write. Raises ParentBlocked."""
        ctx, state, self.reads = self._ctx, self._state, {}
        previous, state.rollout = state.rollout, None
        if intent.rollout is None:
            return
        plan_ctx, survey = ctx.scheduler.plan_context(state.parent), Survey(intent, intent.rollout)
        with blocking():
            units = list(select(intent, plan_ctx.tenancy, reserved=plan_ctx.reserved).units) or [NO_UNIT]
            size = batch_size(intent, state.records, state.inventory.layout)
            for at in range(0, len(units), size):
                request = PlanRequest(ctx.clock.now(), frozenset(units[at : at + size]))
                proposal = await plan_units(plan_ctx, state.parent, intent, state.records, request, self.reads)
                for each in proposal.problems:
                    if isinstance(each.problem, Unavailable):  # an outage must not look like a change, which would end a halt
                        raise each.problem
                await survey.add(state.parent, proposal, self.reads)
        stored = Progress.of(state.inventory.status)
        state.rollout = RolloutState(progress := survey.begin(stored, previous.survey if previous else None), survey)
        if progress.due and progress.revision != stored.revision:
            await save()
            _announce_wave(ctx, state, progress)

    async def admits(self, proposal: Proposal) -> bool:
        """Whether the plan is made from the inputs that the rollout distributes."""
        return self._state.rollout is None or await self._state.rollout.survey.admits(self._state.parent, proposal, self.reads)

    def accept(self, proposal: Proposal, units: frozenset[str] | None) -> None:
        """Follow the units that join, leave or change."""
        if self._state.rollout is not None:
            self._state.rollout.survey.update(proposal, units)

    def postpones(self, decision: Decision) -> bool:
        """Whether a write waits for a later wave."""
        rollout = self._state.rollout
        return rollout is not None and must_wait(decision, rollout.progress.pending, rollout.survey.fleet.units)

    def withhold(self, plan: Plan) -> Plan:
        """The plan without the changes that wait for a later wave. Their records show that."""
        state = self._state
        if state.rollout is None or not state.rollout.progress.pending:
            return plan
        decisions = []
        for decision in plan.decisions:
            if self.postpones(decision):
                state.put(decision.key, pending_record(decision, plan.owner))
                state.health.pop(decision.key, None)
            else:
                decisions.append(decision)
        return plan.having(decisions)

    async def report(self, save: Save) -> Result:
        """End a reconcile. If a wave starts, the next reconcile applies it, so it is stored first."""
        ctx, state = self._ctx, self._state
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


def progress_of(state: ParentState) -> Progress | None:
    """A parent that is blocked or cordoned keeps its stored rollout."""
    parent, stored = state.parent, state.inventory.status
    if parent.deleting or "rollout" not in (parent.object.get("spec") or {}):
        return None
    return state.rollout.progress if state.rollout else Progress.of(stored) if "rollout" in stored else None
