"""Reconciles a large parent some units at a time, so that only the manifests of those units are in memory.

1. Plan the units that have records, drifted ones first. Update their targets, and collect their removals.
2. Check all removals against the delete budget. No new target has raised the budget yet.
3. Plan and apply the units that get new targets.
4. Execute the removals.

One batch is planned and recorded while the previous one is written. Units that are triggered meanwhile skip the line.
"""

import asyncio
from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import partial
from itertools import islice

from apis.intent import Family, Intent, ScopeKind
from apis.meta import Key
from apis.problems import Problem
from apis.record import SHARED
from manager.pacing import paced
from manager.reconcile.apply import Save, Turns, unit_of
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.executor import Between
from manager.reconcile.plan_context import PlanRequest
from manager.reconcile.planner import Proposal, owner_of, propose, propose_removals
from manager.reconcile.proposals import accept_proposal, execute_proposal
from manager.reconcile.sources import Reads
from manager.reconcile.state import WHOLE, AllExcept, ParentState
from policy.inventory import shard_order
from policy.plan.batching import adds_target, batch_size, is_independent
from policy.plan.decide import PRUNES, Decision
from policy.plan.order import Plan, in_apply_order
from policy.tenancy import select

LANES = 2
"""Batches that are in progress at a time. A parent that has no more batches than this is planned at once."""


class Batches:
    """One reconcile in batches, of these units or of all. The constructor raises the problems of selecting them."""

    def __init__(
        self, ctx: ReconcileContext, state: ParentState, intent: Intent, units: frozenset[str] | None, save: Save
    ) -> None:
        self._ctx, self._state, self._intent, self._requested, self._save = ctx, state, intent, units, save
        divisible = intent.family is Family.NATIVE and intent.scope.kind != ScopeKind.NONE
        self._units = (self._all_units() if units is None else units) if divisible else frozenset()
        self._waiting: dict[str, None] = {}  # the units of the current step, in order
        self._growing: set[str] = set()  # the units of step 3
        self._busy: set[str] = set()
        self._removals: dict[Key, Decision] = {}
        self._reads: Reads = {}
        self._turns = Turns()
        self._budgeted = self._interleaving = self._stopped = False
        self.problem: Problem | None = None  # what blocked the parent during the reconcile
        self.result = Result()

    def _all_units(self) -> frozenset[str]:
        state, plan_ctx = self._state, self._ctx.scheduler.plan_context(self._state.parent)
        selected = select(self._intent, plan_ctx.tenancy, reserved=plan_ctx.reserved).units
        return frozenset(selected).union(state.records.units, state.last_plan.units or ()) - {SHARED}

    @property
    def needed(self) -> bool:
        """Whether there are too many units for one plan, and they can be planned separately."""
        return len(self._units) > LANES * self._size and not self._state.has_duplicate

    @property
    def _size(self) -> int:
        return batch_size(self._intent, self._state.records, self._state.inventory.layout)

    async def run(self, interleave: Callable[[Plan], Between]) -> bool:
        """Returns False after a `problem`, or if the units affect each other. Nothing has been pruned then."""
        state, attempts = self._state, dict(self._state.retries.attempts)
        if self._requested is None:
            state.last_plan = replace(state.last_plan, sources={}, wanted=AllExcept(state.records, frozenset()))
        recorded = state.records.units.keys() & self._units
        self._growing = set(self._units - recorded)
        drifted = await self._drifted(recorded)
        try:
            await self._work_off(drifted)
            await self._work_off(recorded - drifted - self._growing)
            if not self._stopped:
                self._check_budget()
            await self._work_off(self._growing)
        finally:
            state.inventory.expected = 0
        if self._removals and not self._stopped:
            await self._prune(attempts, interleave)
        return not self._stopped

    async def _drifted(self, units: set[str]) -> set[str]:
        parent, records = self._state.parent, self._state.records
        differing = partial(self._ctx.scheduler.plan_context(parent).index.differing, manager=parent.manager)
        return {unit async for unit in paced(units) if any(differing({key: records[key] for key in records.of((unit,))}))}

    async def _work_off(self, units: Iterable[str]) -> None:
        """After a failure, the other lane finishes its batch. Cancelling it would lose the responses to its writes."""
        self._line_up(units)
        for outcome in await asyncio.gather(*(self._lane() for _ in range(LANES)), return_exceptions=True):
            if outcome is not None:
                raise outcome

    def _line_up(self, units: Iterable[str]) -> None:
        self._waiting |= dict.fromkeys(sorted(units, key=shard_order))  # a batch then writes few TargetRecords

    async def _lane(self) -> None:
        try:
            while self._waiting and not self._stopped:
                await self._batch(frozenset(islice(self._waiting, self._size)), self._turns)
                await self._interleave()
        except Exception:
            self._stopped = True
            raise

    async def _interleave(self) -> None:
        """A unit that is in progress must wait. Otherwise the older decision would overwrite the newer one."""
        if self._interleaving or self._stopped:
            return
        units = self._ctx.scheduler.urgent(self._state.parent, lambda unit: unit not in self._busy and unit != SHARED)
        if len(units) > self._size:
            self._line_up(units)
        elif units:
            self._interleaving = True
            try:
                await self._batch(units, Turns(self._turns.recording), urgent=True)
            finally:
                self._interleaving = False

    async def _plan(self, units: frozenset[str], stale: frozenset[Key] | None = None) -> Proposal:
        ctx, state = self._ctx, self._state
        request = PlanRequest(ctx.clock.now(), units, stale or frozenset(), only=stale, batch=self._reads, pinned=state.pinned)
        return await propose(ctx.scheduler.plan_context(state.parent), state.parent, state.records, request, self._intent)

    async def _batch(self, units: frozenset[str], turns: Turns, *, urgent: bool = False) -> None:
        for unit in units:
            self._waiting.pop(unit, None)
        self._busy |= units
        try:
            proposal = await self._plan(units)
        except Problem as problem:
            self.problem, self._stopped = problem, True
            return
        self._stopped |= proposal.narrow or not is_independent(proposal.plan, self._intent.scope.kind)
        if self._stopped:
            return
        self.result.merge(accept_proposal(self._ctx, self._state, proposal, units))
        proposal = self._collect_removals(proposal, units)
        added = [unit_of(decision) for decision in proposal.plan.decisions if adds_target(decision)]
        # Before step 2, only a namespace that has just joined gets new targets.
        if added and not self._budgeted and not (urgent and self._units.isdisjoint(added)):
            self._growing |= units
        else:
            self._growing -= units
            if not urgent:
                self._expect(proposal.plan, len(units))
            replan, between = partial(self._plan, units), lambda _plan: self._interleave
            self.result.merge(await execute_proposal(self._ctx, self._state, proposal, replan, self._save, between, turns))
        self._busy -= units

    def _expect(self, plan: Plan, units: int) -> None:
        """Estimate the final number of records from the plan for this many units."""
        if new := sum(decision.item.record is None for decision in plan.decisions):
            expected = len(self._state.records) + new * (len(self._waiting) + units) // units
            self._state.inventory.expected = max(self._state.inventory.expected, expected)

    def _collect_removals(self, proposal: Proposal, units: frozenset[str]) -> Proposal:
        """The proposal without its removals. They replace those of an earlier plan of the same units."""
        removals = {decision.key: decision for decision in proposal.plan.removals}
        withdrawn = [
            self._removals.pop(key) for key in self._state.records.of(units) if key in self._removals and key not in removals
        ]
        if not self._budgeted:
            self._removals |= removals
        elif withdrawn or not removals.keys() <= self._removals.keys():
            self.result.requeue_after(WHOLE, 0.0)  # the next reconcile checks the new set against the budget
        rest = tuple(decision for decision in proposal.plan.decisions if decision.verb not in PRUNES)
        return replace(proposal, plan=replace(proposal.plan, decisions=rest))

    def _removal_plan(self) -> Plan:
        state, accounts = self._state, self._ctx.scheduler.plan_context(self._state.parent).accounts
        return Plan(owner_of(state.parent, state.last_plan.identity, accounts), in_apply_order(self._removals.values()))

    def _check_budget(self) -> None:
        """The records of blocked removals are saved together with those of the first new targets."""
        state = self._state
        request = PlanRequest(self._ctx.clock.now(), self._requested, recent=state.pruned)
        limited = propose_removals(self._removal_plan(), state.parent, state.records, request)
        self._budgeted, self._stopped = True, limited.narrow
        self._removals = {decision.key: decision for decision in limited.plan.decisions}
        if self._requested is None:
            state.put_all(limited.budgeted)
            state.last_plan = replace(state.last_plan, blocked=limited.prune_message)

    async def _prune(self, earlier: dict[str, int], interleave: Callable[[Plan], Between]) -> None:
        """`earlier` has the failure counts from before this reconcile. The success of one step must not reset a back-off."""

        async def replan(stale: frozenset[Key]) -> Proposal:
            return await self._plan(frozenset(unit_of(self._removals[key]) for key in stale), stale)

        attempts = self._state.retries.attempts
        failed = dict(attempts)
        attempts |= {unit: earlier[unit] for unit in map(unit_of, self._removals.values()) if unit in earlier}
        proposal = Proposal(self._removal_plan())
        self.result.merge(await execute_proposal(self._ctx, self._state, proposal, replan, self._save, interleave))
        attempts |= failed
