"""Performs the steps of the standard reconciler. No step starts another: `policy/agenda` decides their order."""

import asyncio
from collections.abc import Collection
from dataclasses import dataclass, field
from functools import partial

from copyhold.apis.intent import Intent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.interruption import Stopped
from copyhold.manager.reconcile.plan.planner import Proposal, owner_of, plan_units
from copyhold.manager.reconcile.prune.step import prune, remaining_bindings
from copyhold.manager.reconcile.prune.subjects import replacements_in, revoke, unfinished_bindings
from copyhold.manager.reconcile.prune.withdrawn_access import has_bindings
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
from copyhold.policy.agenda.steps import CheckBudget, CompleteRendering, PlanBatch, Prune, Widen, Work, Write
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.plan.decision import PRUNES, Decision
from copyhold.policy.plan.order import Plan, in_apply_order
from copyhold.policy.plan.postponing.target_limit import limit_problems
from copyhold.policy.prune.access import Unfinished, is_unapplied
from copyhold.policy.prune.budget import within_budget
from copyhold.policy.prune.evidence import Applies
from copyhold.policy.render.producers.departure import departures
from copyhold.policy.tenancy import Tenancy


@dataclass(slots=True)
class Steps:
    """The steps of one reconcile. `result` collects their requeues."""

    ctx: ReconcileContext
    state: ParentState
    intent: Intent
    waves: Waves
    save: Save
    requested: Units
    result: Result = field(default_factory=Result)
    _turns: Turns = field(init=False)
    _earlier_failures: dict[str, int] = field(init=False)  # by unit, before this reconcile
    _tenancy_at_start: Tenancy = field(init=False)
    _bindings: dict[Key, Unfinished] = field(default_factory=dict)  # those that are neither applied nor removed
    _unplanned: set[Key] = field(init=False)  # the bindings with withdrawn access that no batch has planned

    def __post_init__(self) -> None:
        self._turns = Turns(writers=asyncio.Semaphore(self.ctx.settings.width))
        self._earlier_failures = dict(self.state.retries.attempts)
        self._tenancy_at_start = self._plan_ctx.tenancy
        self._unplanned = set(self.state.revocations)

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

    async def revoke(self) -> None:
        """After the last step, end or report the withdrawn access in the bindings that remain."""
        if self._bindings or self.state.revocations:
            waiting, retries = await revoke(self.ctx, self.state, self._removal_plan(()).owner, list(self._bindings.values()))
            self.state.note_revocations(waiting, self._unplanned)
            self.result.merge(retries)

    async def _widen(self, extent: Extent) -> Selected | ParentBlocked:
        if extent is not Extent.REQUESTED:
            self.requested = None
            self.result = Result()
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
        to_retry = [(found.part, found.problem) for found in proposal.problems if not isinstance(found.problem, Invalid)]
        return Planned(batch, _without_removals(proposal.plan), removals, staying, to_retry)

    async def _propose(self, units: Units, stale: frozenset[Key] | None = None) -> Proposal | None:
        """Plan these units, or only their `stale` targets. Returns None if a full reconcile is needed."""
        state = self.state
        needs_one_plan = state.shared if self.intent.instance else state.has_duplicate
        if units is not None and needs_one_plan:
            return None
        request = PlanRequest(self.ctx.clock.now(), units, stale or frozenset(), only=stale)
        proposal = await plan_units(self._plan_ctx, state.parent, self.intent, state.records, request, self.waves.reads)
        return proposal if await self.waves.pin_inputs(proposal) else None

    def _accept(self, proposal: Proposal, units: Units) -> None:
        # Only a parent that has hints is triggered by every namespace, so its first hints may have missed a change.
        first_hints = proposal.hints.unmatched and not self.state.last_plan.hints.unmatched
        if first_hints and proposal.tenancy is not self._plan_ctx.tenancy:
            self.result.requeue(NO_UNIT)
        self.result.requeue_after(WHOLE, proposal.requeue_after)

        self.state.accept(proposal, units)
        self.state.retries.reset(WHOLE)
        self.waves.accept(proposal, units)
        if self.state.is_watched:  # otherwise the first list of a kind would delay the targets of `apply_joined`
            self.ctx.scheduler.watch(proposal)
        if has_bindings(self.state):
            self._note_unrendered(proposal, units)

    def _note_unrendered(self, proposal: Proposal, units: Units) -> None:
        for key in self.state.records.of(units):
            self._bindings.pop(key, None)
            self._unplanned.discard(key)
        for decision in unfinished_bindings(proposal):
            if decision.item.desired is None or decision.key in proposal.withheld:
                cause = Reason.ROLLOUT_PENDING if self.waves.postpones(decision) else decision.reason
                self._bindings[decision.key] = Unfinished(decision, cause)

    async def _write(self, step: Write, stopped: Stopped) -> Written:
        state = self.state
        plan = step.planned.plan
        self._expect_records(step)
        plan, refusals = await skip_refused(self.ctx.cluster, self._plan_ctx.limit(self.waves.withhold(plan)))
        plan, throttled = throttle_repairs(self.ctx, state, plan)
        self.result.merge(throttled)

        turns = Turns(self._turns.recording) if step.batch.urgent else self._turns
        again = partial(self._plan_again, step.planned)
        hooks = ApplyHooks(self.save, again, turns=turns, stopped=stopped, is_partial=self.requested is not None)
        self.result.merge(await apply_plan(self.ctx, state, plan, hooks))
        if has_bindings(state):
            self._note_unapplied(step.planned.plan)
        self._retry([*step.planned.problems, *refusals, *limit_problems(plan)])
        state.retries.reset_unchanged(self._earlier_failures, step.batch.units or ())
        return Written(step.batch, batch_size(self.intent, state.records, state.inventory.layout))

    def _retry(self, problems: list[tuple[str, Problem]]) -> None:
        """Requeue the units whose problems the executor has not seen. It has reset their back-off."""
        by_unit: dict[str, list[Problem]] = {}
        for unit, problem in problems:
            by_unit.setdefault(unit, []).append(problem)
        with self.state.retries.counting_from(self._earlier_failures, by_unit):
            for unit, found in by_unit.items():
                self.result.merge(retry(self.state, unit, found))

    def _note_unapplied(self, written: Plan) -> None:
        for decision in written.decisions:
            record = self.state.records.get(decision.key) if is_binding(decision.key) else None
            if record is None or not is_unapplied(decision):
                continue
            is_applied = record.last_apply and record.reason in (Reason.SUCCEEDED, Reason.PROGRESSING, Reason.UNHEALTHY)
            if not is_applied:
                self._bindings[decision.key] = Unfinished(decision, record.reason)

    def _expect_records(self, step: Write) -> None:
        """Estimate the size of the inventory after a fan-out, so that it is divided into TargetRecords only once."""
        if step.batch.urgent or not step.batch.is_one_of_several:
            return
        if new := sum(decision.item.record is None for decision in step.planned.plan.decisions):
            units = len(step.batch.units or ())
            expected = len(self.state.records) + new * (step.following + units) // units
            self.state.inventory.expected = max(self.state.inventory.expected, expected)

    async def _plan_again(self, planned: Planned, stale: frozenset[Key]) -> Plan:
        proposal = await self._propose(planned.batch.units, stale)
        if proposal is None or proposal.plan.removals:
            self.result.requeue(WHOLE)
        return self.waves.withhold(_without_removals(proposal.plan)) if proposal else planned.plan.having(())

    def _check_budget(self, removals: Collection[Decision]) -> BudgetChecked | Entangled:
        """Count the removals against the delete budget. The records of the blocked ones are saved with the first new targets."""
        state = self.state
        has_left = departures(self.intent, self._plan_ctx.tenancy, self._plan_ctx.reserved)
        plan = self._removal_plan(removals)
        limited = within_budget(plan, state.parent, state.records, state.pruned, self.ctx.clock.now(), has_left)
        if self.requested is None:
            state.accept_budget(limited)
        elif concerns_budget(limited, state.records, self.requested):
            return Entangled()
        return BudgetChecked(limited.plan.decisions)

    async def _prune(self, rendering: CompleteRendering, stopped: Stopped) -> Pruned:
        state = self.state
        # `revoke_early` may have pruned some of them.
        plan = self._removal_plan([removal for removal in rendering.removals if removal.key in state.records])
        has_left = departures(self.intent, self._plan_ctx.tenancy, self._plan_ctx.reserved)
        selected = state.last_plan.units or ()
        applies = Applies(selected, has_left, self.waves.postpones, replacements_in(state, self._bindings.values()))

        with state.retries.counting_from(self._earlier_failures, map(unit_of, plan.decisions)):
            self.result.merge(
                await prune(self.ctx, state, plan, self.save, applies, stopped=stopped, planned_tenancy=self._tenancy_at_start)
            )
        still_leaving = state.leaving  # an urgent batch may have rendered one again
        remaining = (binding for binding in remaining_bindings(state, plan) if binding.decision.key in still_leaving)
        self._bindings |= {binding.decision.key: binding for binding in remaining}

        # The server may have refused a target as invalid because of a pruned object. Such a refusal is not retried otherwise.
        pruned_units = {removal.source.unit for removal in plan.removals if state.is_gone(removal.key)}
        for record in state.records.with_reason(Reason.INVALID):
            if record.unit in pruned_units:
                self.result.requeue(record.part)
        return Pruned()

    def _removal_plan(self, removals: Collection[Decision]) -> Plan:
        owner = owner_of(self.state.parent, self.state.last_plan.identity, self._plan_ctx.accounts)
        return Plan(owner, in_apply_order(removals))


def _without_removals(plan: Plan) -> Plan:
    return plan.having(decision for decision in plan.decisions if decision.verb not in PRUNES)
