"""Takes the units of a parent through the stages in batches, so that only their manifests are in memory (ADR 38).

A small parent is one batch. The next batch is planned and recorded while one is written. Units that are triggered meanwhile are
reconciled first. Removals are collected for the stage "prune". New targets wait for the check of the delete budget, because they
would raise it.
"""

import asyncio
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from functools import partial

from apis.intent import Family, Intent, ScopeKind
from apis.meta import Key
from apis.problems import Invalid, Problem
from apis.reasons import Reason
from apis.record import SHARED
from manager.common.pacing import paced
from manager.reconcile.apply import ApplyHooks, Save, Turns, apply_plan, retry, throttle_repairs, unit_of
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.hooks import Strategy
from manager.reconcile.plan_context import NO_UNIT, PlanRequest
from manager.reconcile.planner import Proposal, owner_of, plan_units
from manager.reconcile.prune import prune
from manager.reconcile.state import WHOLE, AllExcept, ParentState
from policy.inventory import shard_order
from policy.plan.batching import adds_target, batch_size, concerns_budget, is_independent, next_batch
from policy.plan.confirmations import confirmed_records
from policy.plan.decide import PRUNES, Decision
from policy.plan.departure import departures
from policy.plan.order import Plan, in_apply_order
from policy.plan.prune_budget import within_budget
from policy.plan.removal import Facts
from policy.tenancy import select

LANES = 2
"""The number of concurrent batches. A parent that would not have more batches than this is reconciled as one batch."""

Units = frozenset[str] | None
"""Some units of a parent, or None for all."""


class Entangled(Exception):
    """The planned units affect others, so more units must be planned together. Nothing has been pruned."""


class ParentBlocked(Exception):
    """The problem in `args` blocks the whole parent, and is reported in its status. A failed save is not wrapped in this."""


@contextmanager
def blocking() -> Iterator[None]:
    """Convert a Problem to ParentBlocked."""
    try:
        yield
    except Problem as problem:
        raise ParentBlocked(problem) from problem


class Pipeline:
    """One attempt to reconcile the requested units. Call `apply`, and then `prune`. Raises ParentBlocked."""

    def __init__(
        self,
        ctx: ReconcileContext,
        state: ParentState,
        intent: Intent,
        strategy: Strategy,
        save: Save,
        units: Units,
        *,
        divide: bool = True,
    ) -> None:
        self._ctx, self._state, self._intent = ctx, state, intent
        self._strategy, self._save, self._requested = strategy, save, units
        with blocking():
            self._divided = self._divide(units) if divide else frozenset()
        self._waiting: dict[str, None] = {}  # in order
        self._growing: set[str] = set()  # the units whose new targets wait for the check of the budget
        self._busy: set[str] = set()
        self._removals: dict[Key, Decision] = {}
        self._attempts, self._result = dict(state.retries.attempts), Result()
        self._turns = Turns(writers=asyncio.Semaphore(ctx.width))
        self._budgeted = self._interleaving = self._stopped = self._entangled = False

    def _divide(self, units: Units) -> frozenset[str]:
        """The units to divide into batches. There are none if they are few, or cannot be planned separately."""
        state, intent = self._state, self._intent
        if intent.family is not Family.NATIVE or intent.scope.kind == ScopeKind.NONE or state.has_duplicate:
            return frozenset()
        if units is None:
            plan_ctx = self._ctx.scheduler.plan_context(state.parent)
            selected = select(intent, plan_ctx.tenancy, reserved=plan_ctx.reserved).units
            units = frozenset(selected).union(state.records.units, state.last_plan.units or ()) - {SHARED}
        return units if len(units) > LANES * self._size else frozenset()

    @property
    def _size(self) -> int:
        return batch_size(self._intent, self._state.records, self._state.inventory.layout)

    async def apply(self) -> None:
        """Plan and apply each batch, those with drifted targets first. Raises Entangled and ParentBlocked."""
        state = self._state
        if not self._divided:
            return await self._batch(self._requested)
        if self._requested is None:
            state.note(sources={}, wanted=AllExcept(state.records, frozenset()))
        records, recorded = state.records, state.records.units.keys() & self._divided
        self._growing = set(self._divided - recorded)
        differing = partial(self._ctx.scheduler.plan_context(state.parent).index.differing, manager=state.parent.manager)
        drifted = {unit async for unit in paced(recorded) if any(differing({key: records[key] for key in records.of((unit,))}))}
        try:
            await self._run_batches(drifted)
            await self._run_batches(recorded - drifted - self._growing)
            self._check_budget()
            return await self._run_batches(self._growing)
        finally:
            state.inventory.expected = 0

    async def prune(self) -> Result:
        """Pass the collected removals to the removal rule. Returns the result of all stages."""
        ctx, state = self._ctx, self._state
        if self._removals and not self._entangled:
            plan, attempts, self._removals = self._removal_plan(), state.retries.attempts, {}
            failed = dict(attempts)  # the success of one stage must not reset the back-off of the other
            attempts |= {unit: self._attempts[unit] for unit in map(unit_of, plan.decisions) if unit in self._attempts}
            plan_ctx = ctx.scheduler.plan_context(state.parent)
            has_left = departures(self._intent, plan_ctx.tenancy, plan_ctx.reserved)
            facts = Facts(
                state.parent, state.records, ctx.clock.now(), state.last_plan.units or (), has_left, self._strategy.postpones
            )
            self._result.merge(await prune(ctx, state, plan, self._save, facts=facts, between=self._interleave))
            attempts |= failed
            # The server may have refused a target as invalid because of a pruned object. Such a refusal is not retried otherwise.
            pruned = {unit_of(each) for each in plan.removals if (left := state.records.get(each.key)) is None or left.gone}
            for unit in pruned.intersection(record.unit for record in state.records.with_reason(Reason.INVALID)):
                self._result.requeue_after(unit, 0.0)
        if confirmed_records(state.parent, state.records):  # the annotation came together with the change
            self._result.requeue_after(WHOLE, 0.0)
        return self._result

    @property
    def unfinished(self) -> bool:
        """Whether removals are delayed, or another reconcile follows at once."""
        return bool(self._state.retries.unwanted) or self._result.after.get(WHOLE) == 0.0

    async def _run_batches(self, units: Iterable[str]) -> None:
        """Run the batches of these units. After a failure, the other lane finishes its batch, so that no response is lost."""
        self._enqueue(units)
        for outcome in await asyncio.gather(*(self._lane() for _ in range(LANES)), return_exceptions=True):
            if outcome is not None:
                raise outcome

    def _enqueue(self, units: Iterable[str]) -> None:
        self._waiting |= dict.fromkeys(sorted(units, key=shard_order))  # a batch then writes few TargetRecords

    async def _lane(self) -> None:
        try:
            while self._waiting and not self._stopped:
                await self._batch(next_batch(self._waiting, self._size))
                await self._interleave()
        except Exception:
            self._stopped = True
            raise

    async def _batch(self, units: Units, *, urgent: bool = False) -> None:
        taken = units if units and self._divided else frozenset()
        for unit in taken:
            self._waiting.pop(unit, None)
        self._busy |= taken
        with blocking():
            proposal = await self._plan(units)
        if proposal is None or proposal.narrow or (taken and not is_independent(proposal.plan, self._intent.scope.kind)):
            raise Entangled
        plan = self._accept(proposal, units)
        if not self._divided and not urgent:
            self._check_budget()
        added = [] if self._budgeted else [unit_of(decision) for decision in plan.decisions if adds_target(decision)]
        if added and not (urgent and self._divided.isdisjoint(added)):  # a namespace that has just joined does not wait
            self._growing |= taken
        elif not self._stopped:
            self._growing -= taken
            await self._write(plan, proposal, units, urgent=urgent)
        self._busy -= taken

    async def _plan(self, units: Units, stale: frozenset[Key] | None = None) -> Proposal | None:
        """Render, observe and decide.

        With `stale`, only these targets are planned. Returns None if a full reconcile is needed.
        """
        state, request = self._state, PlanRequest(self._ctx.clock.now(), units, stale or frozenset(), only=stale)
        if units is not None and (state.shared if self._intent.instance else state.has_duplicate):
            return None
        plan_ctx = self._ctx.scheduler.plan_context(state.parent)
        proposal = await plan_units(plan_ctx, state.parent, self._intent, state.records, request, self._strategy.reads)
        return proposal if await self._strategy.admits(proposal) else None

    def _accept(self, proposal: Proposal, units: Units) -> Plan:
        """Record the proposal, and return its plan without the removals. They replace the earlier removals of these units."""
        state, scheduler = self._state, self._ctx.scheduler
        # Only a parent that has hints is triggered by every namespace, so its first hints may have missed a change.
        first_hints = proposal.hints.unmatched and not state.last_plan.hints.unmatched
        if first_hints and proposal.tenancy is not scheduler.plan_context(state.parent).tenancy:
            self._result.requeue_after(NO_UNIT, 0.0)
        state.accept(proposal, units)
        state.retries.reset(WHOLE)
        self._strategy.accept(proposal, units)
        scheduler.watch(proposal)
        removals = {decision.key: decision for decision in proposal.plan.removals}
        staying = [key for key in state.records.of(units) if key not in removals]
        wanted_again = [self._removals.pop(key) for key in staying if key in self._removals]
        for key in state.retries.unwanted.keys() & staying:
            del state.retries.unwanted[key]
        if not self._budgeted:
            self._removals |= removals
        elif wanted_again or not removals.keys() <= self._removals.keys():
            self._result.requeue_after(WHOLE, 0.0)  # the next reconcile checks the new set against the budget
        return _without_removals(proposal.plan)

    async def _write(self, plan: Plan, proposal: Proposal, units: Units, *, urgent: bool) -> None:
        ctx, state, result = self._ctx, self._state, self._result

        async def again(stale: frozenset[Key]) -> Plan:
            fresh = await self._plan(units, stale)
            if fresh is None or fresh.plan.removals:
                result.requeue_after(WHOLE, 0.0)
            return self._strategy.withhold(_without_removals(fresh.plan)) if fresh else plan.having(())

        if units and self._divided and not urgent and (new := sum(each.item.record is None for each in plan.decisions)):
            expected = len(state.records) + new * (len(self._waiting) + len(units)) // len(units)
            state.inventory.expected = max(state.inventory.expected, expected)
        if recheck := ctx.scheduler.plan_context(state.parent).recheck:
            plan = await recheck(plan)
        plan, throttled = throttle_repairs(ctx, state, self._strategy.withhold(plan))
        result.merge(throttled)
        turns = Turns(self._turns.recording) if urgent else self._turns
        result.merge(await apply_plan(ctx, state, plan, ApplyHooks(self._save, again, self._interleave, turns=turns)))
        for each in proposal.problems:
            if not isinstance(each.problem, Invalid):
                result.merge(retry(state, each.unit, [each.problem]))
        result.requeue_after(WHOLE, proposal.requeue_after)

    async def _interleave(self) -> None:
        """Reconcile the newly triggered units between two writes, so that a new namespace does not wait."""
        if self._interleaving or self._stopped or not (units := self._ctx.scheduler.urgent(self._state.parent, self._is_free)):
            return
        if self._waiting and len(units) > self._size:
            self._enqueue(units)
            return
        self._interleaving, waiting = True, self._waiting.keys() & units
        try:
            await self._batch(units, urgent=True)
        except (Entangled, ParentBlocked):  # the next reconcile plans all units, or reports the problem
            self._result.requeue_after(WHOLE, 0.0)
            self._enqueue(waiting)
            self._entangled = True
        finally:
            self._interleaving = False

    def _is_free(self, unit: str) -> bool:
        """Whether a unit has no pending writes. Otherwise it must wait, or the older decision would overwrite the newer one."""
        idle = unit != SHARED and unit not in self._busy
        return idle and self._state.in_flight.isdisjoint(self._state.records.of((unit, SHARED)))

    def _removal_plan(self) -> Plan:
        state, accounts = self._state, self._ctx.scheduler.plan_context(self._state.parent).accounts
        return Plan(owner_of(state.parent, state.last_plan.identity, accounts), in_apply_order(self._removals.values()))

    def _check_budget(self) -> None:
        """Apply the delete budget. The records of blocked removals are saved together with those of the first new targets."""
        state = self._state
        limited = within_budget(self._removal_plan(), state.parent, state.records, state.pruned, self._ctx.clock.now())
        if self._requested is None:
            state.put_all(limited.records)
            state.note(blocked=limited.message)
        elif concerns_budget(limited, state.records, self._requested):
            raise Entangled
        self._budgeted, self._removals = True, {decision.key: decision for decision in limited.plan.decisions}


def _without_removals(plan: Plan) -> Plan:
    return plan.having(decision for decision in plan.decisions if decision.verb not in PRUNES)
