"""The step "prune": executes the removals that pass the gates, and requeues the others.

A removal first passes the gates that need no request, then waits briefly so that another parent can adopt its target, and
then passes the gates that read the cluster. Last, the API server confirms that the parent has not changed.
"""

from collections.abc import Callable
from dataclasses import field, replace

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.interruption import Stopped, never
from copyhold.manager.reconcile.plan.orphan_groups import match_orphans
from copyhold.manager.reconcile.plan.without_rendering import propose_nothing
from copyhold.manager.reconcile.prune.consistent_reads import confirm_removals
from copyhold.manager.reconcile.prune.evidence import Judged, gather, pass_gates
from copyhold.manager.reconcile.prune.waits import OUTDATED_DELAY, delay_pruning, requeue_waiting
from copyhold.manager.reconcile.read.objects import read_parent
from copyhold.manager.reconcile.read.plan_context import PlanRequest
from copyhold.manager.reconcile.state.outcome import unit_of
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.manager.reconcile.write.step import ApplyHooks, Save, apply_plan
from copyhold.policy.plan.decision import Decision
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.confirmations import confirmed_records, is_confirmed
from copyhold.policy.prune.evidence import Applies, Evidence
from copyhold.policy.prune.gates import BEFORE_READS, judge
from copyhold.policy.prune.handover import SHORT_WAIT, needs_poll
from copyhold.policy.prune.orphaning import orphan_groups
from copyhold.policy.tenancy import Tenancy


async def record_choices(ctx: ReconcileContext, state: ParentState) -> None:
    """Record the user's choices that need no write to a target: a change to Orphan, and a confirmation."""
    parent = state.parent
    matched, unmatched = await match_orphans(ctx.scheduler.plan_context(parent), parent, state.records, ctx.clock.now())
    state.put_all(matched)
    state.put_all(confirmed_records(parent, state.records))
    state.note_orphans(unmatched, orphan_groups(parent))


async def plan_removals(ctx: ReconcileContext, state: ParentState, stale: frozenset[Key] | None) -> Plan:
    """Plan the removal of all recorded targets. With `stale`, read only these again and plan only them."""
    request = PlanRequest(ctx.clock.now(), fresh=stale or frozenset(), only=stale)
    return (await propose_nothing(ctx.scheduler.plan_context(state.parent), state.parent, state.records, request)).plan


async def prune(
    ctx: ReconcileContext,
    state: ParentState,
    plan: Plan,
    write: Save,
    applies: Applies,
    *,
    stopped: Stopped = never,
    adjust: Callable[[Plan], Plan] | None = None,
    planned_tenancy: Tenancy | None = None,
) -> Result:
    """Execute the removals that the delete budget has counted. Raises the problems of saving, and of reading other parents.

    `write` saves the records, `adjust` edits the plan after the gates, and `planned_tenancy` is the cached tenancy from
    before the plan. People's bindings come first, so that no other removal delays them.
    """
    pruning = await Pruning.of(ctx, state, plan, write, applies, planned_tenancy)
    pruning = replace(pruning, stopped=stopped, adjust=adjust)
    of_people, others = pruning.split(plan)

    # Both executions can concern the same unit. A success in the second must not reset the back-off for a failure in the first.
    earlier = dict(state.retries.attempts)
    if of_people.decisions:
        await pruning.execute(of_people)
    with state.retries.counting_from(earlier, map(unit_of, others.decisions)):
        await pruning.execute(others)
    return pruning.result


@value_class
class Pruning:
    """Judges and executes the removals of one plan. `result` collects the requeues."""

    ctx: ReconcileContext
    state: ParentState
    write: Save
    evidence: Evidence
    planned_tenancy: Tenancy
    stopped: Stopped = never
    adjust: Callable[[Plan], Plan] | None = None
    result: Result = field(default_factory=Result)

    @classmethod
    async def of(
        cls, ctx: ReconcileContext, state: ParentState, plan: Plan, write: Save, applies: Applies, planned_tenancy: Tenancy | None
    ) -> Pruning:
        """Gather the evidence. The arguments are those of `prune`."""
        plan_ctx = ctx.scheduler.plan_context(state.parent)
        evidence = await gather(plan_ctx, plan, state.for_gates(), applies, ctx.clock.now())
        return cls(ctx, state, write, evidence, planned_tenancy or plan_ctx.tenancy)

    def split(self, plan: Plan) -> tuple[Plan, Plan]:
        """The removals of people's bindings, and the other decisions."""
        of_people = plan.having(decision for decision in plan.decisions if decision.key in self.evidence.people)
        return of_people, plan.having(decision for decision in plan.decisions if decision.key not in self.evidence.people)

    async def execute(self, plan: Plan) -> None:
        """Execute those removals that pass the gates, and record why the others wait."""
        ctx = self.ctx
        state = self.state
        executed: list[Decision] = []
        skipping_wave = {decision.key for decision in plan.decisions if decision.skips_wave}

        async def again(stale: frozenset[Key]) -> Plan:
            fresh = await plan_removals(ctx, state, stale)
            # That plan renders nothing, so only the first plan knows which removals need not wait for their wave.
            fresh = fresh.having(replace(removal, skips_wave=removal.key in skipping_wave) for removal in fresh.decisions)
            fresh = self._adjusted(await self._pass_gates(judge(fresh, self.evidence, BEFORE_READS)))
            executed.extend(fresh.decisions)
            return fresh

        state.put_removals(plan.having(removal for removal in plan.removals if _is_newly_confirmed(state, removal)))

        # The gates that take requests come after the delay, during which the other parents may be edited.
        plan = judge(plan, self.evidence, BEFORE_READS)
        plan, delays = delay_pruning(ctx, state, plan)
        plan = self._adjusted(await self._pass_gates(plan))
        plan = self._without_started(plan)

        executed.extend(plan.decisions)
        self.result.merge(delays)
        self.result.merge(await apply_plan(ctx, state, plan, ApplyHooks(self.write, again, stopped=self.stopped)))
        self.result.merge(requeue_waiting(ctx, state, executed))

    def _without_started(self, plan: Plan) -> Plan:
        """Drop the bindings that the early revocation has reached. In a slow reconcile, it runs beside the step "prune"."""
        started = {key for key in self.evidence.people if key in self.state.in_flight or key not in self.state.records}
        if not started:
            return plan
        return plan.having(decision for decision in plan.decisions if decision.key not in started)

    def _adjusted(self, plan: Plan) -> Plan:
        return self.adjust(plan) if self.adjust else plan

    async def _pass_gates(self, plan: Plan) -> Plan:
        """Pass all gates, with the current state of the cluster, of the other parents and of this one."""
        if not plan.removals:
            return plan
        state = self.state
        parent = self.evidence.parent
        plan_ctx = self.ctx.scheduler.plan_context(parent)
        if parent.traits.hands_over:  # a permit, for example, prunes without these confirmations
            plan_ctx, still_wanted = await confirm_removals(plan_ctx, parent, plan, self.planned_tenancy, self.evidence.now)
            plan = self._postpone(plan, still_wanted)
        evidence = replace(self.evidence, inventory=self.evidence.inventory._replace(leaving=state.leaving))
        plan = self._follow_claims(await pass_gates(plan_ctx, plan, evidence))

        must_be_current = parent.traits.hands_over and not state.deleted_without_finalizer
        if must_be_current and not await _is_current(self.ctx, parent):
            return self._postpone(plan, {removal.key for removal in plan.removals})

        # A Namespace or CRD that contains an orphan stays too. Save that first.
        if orphaned := [removal for removal in plan.removals if removal.reason == Reason.CONTAINS_ORPHAN]:
            state.put_removals(plan.having(orphaned))
            await self.write()  # after a crash, the records of their contents would be missing
        return plan

    def _postpone(self, plan: Plan, outdated: set[Key]) -> Plan:
        """Leave these removals to a reconcile for which the watches have caught up."""
        if not outdated:
            return plan
        self.result.requeue_after(WHOLE, OUTDATED_DELAY)
        since = self.ctx.clock.monotonic() - self.ctx.settings.patience  # backdated, because their delay has passed already
        self.state.retries.postpone(outdated, since=since)
        return plan.having(decision for decision in plan.decisions if decision.key not in outdated)

    def _follow_claims(self, judged: Judged) -> Plan:
        """Return the judged plan, and arrange for a reconcile when a claim of another parent ends."""
        evidence = judged.evidence
        if not any(evidence.claims.values()):
            return judged.plan

        # The other parent may copy the target from a source (`claim.via`) that this parent removes too.
        # The claim ends once that source is removed, so the removal of the target waits until the removal of the source is due.
        losing_source = set[Key]()
        for key, claims in evidence.claims.items():
            if any(self._is_delayed(claim.via) for claim in claims):
                losing_source.add(key)
        plan = self._postpone(judged.plan, losing_source.difference(evidence.people))

        if any(needs_poll(decision, evidence) for decision in plan.decisions):
            self.result.requeue_after(WHOLE, SHORT_WAIT)
        self.state.add_sources(judged.sources)
        return plan

    def _is_delayed(self, key: Key | None) -> bool:
        """Whether a removal still waits for its brief delay, or for the reconcile that follows the delay.

        A removal that has waited longer than that no longer counts, so that it cannot hold back others.
        """
        since = None if key is None else self.state.retries.unwanted.get(key)
        return since is not None and self.ctx.clock.monotonic() < since + self.ctx.settings.patience + SHORT_WAIT


def _is_newly_confirmed(state: ParentState, removal: Decision) -> bool:
    """Whether the delete budget has accepted a confirmation that the inventory does not have yet."""
    stored = state.records.get(removal.key)
    is_missing = stored is not None and not is_confirmed(stored, Reason.PRUNE_BLOCKED)
    return is_missing and is_confirmed(removal.item.record, Reason.PRUNE_BLOCKED)


async def _is_current(ctx: ReconcileContext, parent: Parent) -> bool:
    """Whether the API server still has the parent in this generation."""
    live = await read_parent(ctx.cluster, parent)
    return live is not None and live.generation == parent.generation
