"""Performs the steps of the standard reconciler. No step starts another: `policy/agenda` decides their order."""

import asyncio
from collections.abc import Collection
from dataclasses import dataclass, field, replace
from functools import partial

from copyhold.apis.intent import Intent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.interruption import Stopped
from copyhold.manager.reconcile.loop import Loop
from copyhold.manager.reconcile.plan.decisions import owner_of
from copyhold.manager.reconcile.plan.planner import plan_units
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.prune.step import prune
from copyhold.manager.reconcile.prune.unfinished_bindings import (
    UnfinishedBindings,
    replacements_in,
)
from copyhold.manager.reconcile.read.plan_context import NO_UNIT, PlanContext, PlanRequest
from copyhold.manager.reconcile.rollout.waves import Waves
from copyhold.manager.reconcile.state.outcome import unit_of
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.manager.reconcile.state.selection import divide
from copyhold.manager.reconcile.write.backoff import retry, throttle_repairs
from copyhold.manager.reconcile.write.refusals import skip_refused
from copyhold.manager.reconcile.write.step import ApplyHooks, Save, Turns, apply_plan
from copyhold.policy.agenda.batching import batch_size, concerns_budget, is_independent
from copyhold.policy.agenda.results import (
    Batch,
    BudgetChecked,
    Entangled,
    ParentBlocked,
    Planned,
    Pruned,
    Selected,
    StepResult,
    Units,
    Written,
)
from copyhold.policy.agenda.state import Extent
from copyhold.policy.agenda.steps import CheckBudget, CompleteRendering, PlanBatch, Prune, Report, Widen, Work, Write
from copyhold.policy.plan.decision import PRUNES, Decision, Owner
from copyhold.policy.plan.order import Plan, in_apply_order
from copyhold.policy.plan.postponing.target_limit import limit_problems
from copyhold.policy.prune.budget import within_budget
from copyhold.policy.prune.evidence import Applies
from copyhold.policy.render.producers.departure import departures
from copyhold.policy.tenancy import Tenancy


@value_class
class StepsResult:
    """How the steps have ended, and what they leave to the report."""

    report: Report
    requeues: Result
    bindings: UnfinishedBindings
    # The steps have planned only some units and counted no removal, and the status was current before. At most their new targets
    # are then missing from the status, so it can be saved later.
    has_only_added: bool


@dataclass(slots=True)
class Steps:
    """The steps of one reconcile."""

    ctx: ReconcileContext
    state: ParentState
    intent: Intent
    waves: Waves
    save: Save
    requested: Units  # None in a full reconcile
    _result: Result = field(default_factory=Result)
    _turns: Turns = field(init=False)
    _earlier_failures: dict[str, int] = field(init=False)  # by unit, before this reconcile
    _tenancy_at_start: Tenancy = field(init=False)
    _bindings: UnfinishedBindings = field(init=False)

    def __post_init__(self) -> None:
        self._turns = Turns(writers=asyncio.Semaphore(self.ctx.settings.width))
        self._earlier_failures = dict(self.state.retries.attempts)
        self._tenancy_at_start = self._plan_ctx.tenancy
        self._bindings = UnfinishedBindings(self.state)

    @property
    def _plan_ctx(self) -> PlanContext:
        return self.ctx.scheduler.plan_context(self.state.parent)

    async def perform(self, step: Work, stopped: Stopped) -> StepResult:
        """Perform one step. Raises the problems of saving the inventory, and of reading other parents."""
        match step:
            case Widen():
                return await self._widen(step.extent)
            case PlanBatch():
                return await self._plan(step.batch)
            case Write():
                return await self._write(step, stopped)
            case CheckBudget():
                return self._check_budget(step.removals)
            case Prune():
                return await self._prune(step.rendering, stopped)

    async def run(self, is_interrupted: Stopped) -> StepsResult:
        """Perform all steps up to the report, in the order that the agenda chooses."""
        state = self.state
        status_lagged = state.status_lags
        earlier_removals = state.pruned

        extent = Extent.ALL_IN_BATCHES if self.requested is None else Extent.REQUESTED
        report = await Loop(self.ctx.scheduler, state, self.perform, is_interrupted, extent).run()
        state.inventory.expected = 0

        has_only_added = self.requested is not None and not status_lagged and state.pruned == earlier_removals
        return StepsResult(report, self._result, self._bindings, has_only_added=has_only_added)

    async def _widen(self, extent: Extent) -> Selected | ParentBlocked:
        """Select the units of this extent, and divide them into batches. A full reconcile first surveys its rollout."""
        if extent is not Extent.REQUESTED:
            self.requested = None
            self._result = Result()
            self.state.require_full_reconcile()
        if extent is Extent.ALL_AT_ONCE:
            return Selected(None)

        try:
            if extent is Extent.ALL_IN_BATCHES:
                await self.waves.start(self.intent)
            selected = await divide(self._plan_ctx, self.state, self.intent, self.requested)
        except Problem as problem:
            return ParentBlocked(problem)

        self.requested = selected.units
        if extent is Extent.ALL_IN_BATCHES:
            await self.waves.store(self.save)
            if selected.batched_units:
                self.state.begin_batches()
        return selected

    async def _plan(self, batch: Batch) -> Planned | Entangled | ParentBlocked:
        """Plan one batch. There are three results:

        - `Planned` has the decisions. It lists the removals separately, because they wait for the step "prune".
        - `Entangled` means that these units cannot be planned without the others.
        - `ParentBlocked` has a problem that concerns the whole parent.
        """
        try:
            proposal = await self._propose(batch.units)
        except Problem as problem:
            return ParentBlocked(problem, batch)
        if proposal is None or proposal.needs_full_reconcile:
            return Entangled(batch)
        if batch.is_one_of_several and not is_independent(proposal.plan, self.intent.scope.kind):
            return Entangled(batch)

        self._accept(proposal, batch.units)
        removals = proposal.plan.removals
        staying = set(self.state.records.of(batch.units)).difference(removal.key for removal in removals)
        self.state.retries.keep(staying)
        # Only an edit can fix an Invalid problem.
        to_retry = [(found.part, found.problem) for found in proposal.problems if not isinstance(found.problem, Invalid)]
        return Planned(batch, _without_removals(proposal.plan), removals, staying, to_retry)

    async def _propose(self, units: Units, stale: frozenset[Key] | None = None) -> Proposal | None:
        """Plan these units, or only their `stale` targets.

        Returns None if a full reconcile is needed: only one plan of all units can decide about a target, or an input that the
        rollout has pinned has changed.
        """
        state = self.state
        # An instance needs one plan for any target of several units. Other parents need it only if two renderings clash.
        needs_one_plan = state.shared if self.intent.instance else state.has_duplicate
        if units is not None and needs_one_plan:
            return None
        request = PlanRequest(self.ctx.clock.now(), units, stale or frozenset(), only=stale)
        proposal = await plan_units(self._plan_ctx, state.parent, self.intent, state.records, request, self.waves.reads)
        return proposal if await self.waves.pin_inputs(proposal) else None

    def _accept(self, proposal: Proposal, units: Units) -> None:
        """Take a proposal into the state of the parent, the rollout, the watches and the unfinished bindings."""
        # An `unmatched` hint says why the scope or a filter selects nothing. Only a parent that has such hints is
        # triggered by every namespace. If the tenancy has changed during the plan of its first hints, no trigger has reported
        # that change, so the hints are computed again.
        first_hints = proposal.hints.unmatched and not self.state.last_plan.hints.unmatched
        if first_hints and proposal.tenancy is not self._plan_ctx.tenancy:
            self._result.requeue(NO_UNIT)
        self._result.requeue_after(WHOLE, proposal.requeue_after)

        self.state.accept(proposal, units)
        self.state.retries.reset(WHOLE)
        self.waves.accept(proposal, units)
        if self.state.is_watched:  # otherwise the first list of a kind would delay the targets of `apply_new_namespaces`
            self.ctx.scheduler.watch(proposal)
        self._bindings.after_plan(proposal, units, self.waves.postpones)

    async def _write(self, step: Write, stopped: Stopped) -> Written:
        """Execute the plan of a batch, without the writes that wait for a wave, would be refused again, or are throttled."""
        state = self.state
        self._expect_records(step)
        plan = self._plan_ctx.limit(self.waves.withhold(step.planned.plan))
        plan, refusals = await skip_refused(self.ctx.cluster, plan)
        plan, throttled = throttle_repairs(self.ctx, state, plan)
        self._result.merge(throttled)

        # An urgent batch shares the lock for recording, but does not wait for the write slots of the others.
        turns = Turns(self._turns.recording) if step.batch.urgent else self._turns
        again = partial(self._plan_again, step.planned)
        hooks = ApplyHooks(self.save, again, turns=turns, stopped=stopped, is_partial=self.requested is not None)
        self._result.merge(await apply_plan(self.ctx, state, plan, hooks))

        self._bindings.after_write(step.planned.plan)
        self._retry([*step.planned.problems, *refusals, *limit_problems(plan)])
        state.retries.reset_unchanged(self._earlier_failures, step.batch.units or ())
        return Written(step.batch, batch_size(self.intent, state.records, state.inventory.layout))

    def _retry(self, problems: list[tuple[str, Problem]]) -> None:
        """Requeue the units whose problems the executor has not seen, such as a failed rendering.

        The executor has reset the back-off of these units, so they count their failures from before this reconcile.
        """
        by_unit: dict[str, list[Problem]] = {}
        for unit, problem in problems:
            by_unit.setdefault(unit, []).append(problem)
        with self.state.retries.counting_from(self._earlier_failures, by_unit):
            for unit, found in by_unit.items():
                self._result.merge(retry(self.state, unit, found))

    def _expect_records(self, step: Write) -> None:
        """Estimate the size of the inventory after all batches, so that it is divided into TargetRecords only once."""
        if step.batch.urgent or not step.batch.is_one_of_several:
            return
        if new := sum(decision.item.record is None for decision in step.planned.plan.decisions):
            # Assume that each following unit adds as many targets as those of this batch.
            units = len(step.batch.units or ())
            expected = len(self.state.records) + new * (step.following + units) // units
            self.state.inventory.expected = max(self.state.inventory.expected, expected)

    async def _plan_again(self, planned: Planned, stale: frozenset[Key]) -> Plan:
        """Plan the stale targets of a batch again. A removal among them is left to a full reconcile."""
        proposal = await self._propose(planned.batch.units, stale)
        if proposal is None or proposal.plan.removals:
            self._result.requeue(WHOLE)
        if proposal is None:
            return planned.plan.having(())
        return self.waves.withhold(_without_removals(proposal.plan))

    def _check_budget(self, removals: Collection[Decision]) -> BudgetChecked | Entangled:
        """Count the removals against the delete budget. The records of the blocked ones are saved with the first new targets."""
        state = self.state
        has_left = departures(self.intent, self._plan_ctx.tenancy, self._plan_ctx.reserved)
        plan = self._removal_plan(removals)
        limited = within_budget(plan, state.parent, state.records, state.pruned, self.ctx.clock.now(), has_left)
        if self.requested is None:
            state.put_all(limited.records)
            state.last_plan = replace(state.last_plan, budget_message=limited.message)
        elif concerns_budget(limited, state.records, self.requested):
            return Entangled()
        return BudgetChecked(limited.plan.decisions)

    async def _prune(self, rendering: CompleteRendering, stopped: Stopped) -> Pruned:
        """Execute the removals of all batches."""
        state = self.state
        # The early revocation may have pruned some of them.
        plan = self._removal_plan([removal for removal in rendering.removals if removal.key in state.records])
        has_left = departures(self.intent, self._plan_ctx.tenancy, self._plan_ctx.reserved)
        selected = state.last_plan.units or ()
        applies = Applies(selected, has_left, self.waves.postpones, replacements_in(state, self._bindings.found.values()))

        with state.retries.counting_from(self._earlier_failures, map(unit_of, plan.decisions)):
            self._result.merge(
                await prune(self.ctx, state, plan, self.save, applies, stopped=stopped, planned_tenancy=self._tenancy_at_start)
            )
        self._bindings.after_prune(plan)

        # The server may have refused a target as invalid because of a pruned object. Such a refusal is not retried otherwise.
        pruned_units = {removal.source.unit for removal in plan.removals if state.is_gone(removal.key)}
        for record in state.records.with_reason(Reason.INVALID):
            if record.unit in pruned_units:
                self._result.requeue(record.part)
        return Pruned()

    def _removal_plan(self, removals: Collection[Decision]) -> Plan:
        return Plan(current_owner(self.ctx, self.state), in_apply_order(removals))


def current_owner(ctx: ReconcileContext, state: ParentState) -> Owner:
    """The parent with the ServiceAccount of its last plan."""
    return owner_of(state.parent, state.last_plan.identity, ctx.scheduler.plan_context(state.parent).accounts)


def _without_removals(plan: Plan) -> Plan:
    return plan.having(decision for decision in plan.decisions if decision.verb not in PRUNES)
