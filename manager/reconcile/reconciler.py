"""The standard reconciler, which treats each target independently.

1. Check the parent: deletion, cordon, spec, ServiceAccount and dependencies.
2. Plan. This step only reads.
3. Add the finalizer, and record the new targets in the inventory.
4. Execute the plan. Targets that changed concurrently are read and planned again.
5. Write the records and conditions together, if they changed.

For a large parent, `batches.py` repeats the steps 2 to 4 for some units at a time. With `spec.rollout`, `rollout.py` limits
step 4 to the waves that have started.
"""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from itertools import chain

from apis.intent import Intent
from apis.kind import Parent
from apis.meta import Key
from apis.problems import Problem
from apis.reasons import Reason
from apis.record import SHARED
from manager.reconcile.apply import (
    announce_ready,
    plan_targets,
    retry,
    unit_of,
)
from manager.reconcile.batches import Batches
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.finalize import finalize
from manager.reconcile.health import poll_delay
from manager.reconcile.hooks import NATIVE, Hooks
from manager.reconcile.plan_context import Dependencies, PlanContext, PlanRequest
from manager.reconcile.planner import Proposal, check_templates, propose_outside
from manager.reconcile.proposals import accept_proposal, execute_proposal
from manager.reconcile.rollout import advance_and_save, store_start, survey_units
from manager.reconcile.state import WHOLE, ParentState
from manager.reconcile.status import StatusInput, is_waiting, listing
from policy.account import account
from policy.kube.timestamps import format_time
from policy.plan.dependencies import check_dependencies
from policy.plan.hints import ScopeHints, source_hints
from policy.plan.order import Plan
from policy.plan.rollout import Progress


class ResourceReconciler:
    """The `Reconciler` of TenantResources and GlobalTenantResources, and the base class of the others."""

    async def reconcile(self, ctx: ReconcileContext, state: ParentState, units: frozenset[str] | None) -> Result:
        """Run the standard reconcile."""
        return await reconcile(ctx, state, units)

    def urgent(self, parent: Parent) -> bool:  # noqa: ARG002 - the protocol's signature
        """No parent skips the queue."""
        return False

    async def inventory_lost(self, parent: Parent) -> bool:
        """Whether the status was lost, as in a restore from a backup."""
        return "observedGeneration" not in parent.status


async def reconcile(
    ctx: ReconcileContext, state: ParentState, units: frozenset[str] | None = None, hooks: Hooks = NATIVE
) -> Result:
    """Reconcile a parent, or some of its units. Problems of targets are reported in the status.

    Raises the problems of saving the inventory, and Stale if another replica has saved it.
    """
    parent = state.parent
    if state.rollout is not None:
        await state.inventory.confirm()
        state.rollout.progress = Progress.of(state.inventory.status)  # a wave whose save failed has not started
        units = None if units is None else units | state.rollout.progress.due
    if parent.deleting:
        return await finalize(ctx, state, hooks, partial(_save, ctx, state, hooks))
    if parent.cordoned:
        await _save(ctx, state, hooks, cordoned=True)
        return Result()
    try:
        intent = await _prepare(ctx, state, hooks)
    except Problem as problem:
        return await _blocked(ctx, state, hooks, problem)
    partial_ok = units is not None and state.last_plan.covered == parent.generation
    result = await _reconcile_units(ctx, state, hooks, intent, units if partial_ok else None)
    if isinstance(result, Problem):
        return await _blocked(ctx, state, hooks, result)
    result.requeue_after(WHOLE, poll_delay(ctx, state))
    result.merge(await advance_and_save(ctx, state, partial(_save, ctx, state, hooks, working=bool(state.retries.unwanted))))
    state.last_plan = replace(state.last_plan, covered=parent.generation)
    state.use(state.inventory.after(state.parent))  # the next reconcile sees this status even if the watch lags
    return result


async def _reconcile_units(
    ctx: ReconcileContext, state: ParentState, hooks: Hooks, intent: Intent, units: frozenset[str] | None
) -> Result | Problem:
    """Plan and apply these units, or all if they affect others. Returns a problem that blocks the whole parent."""
    save = partial(_save, ctx, state, hooks, working=True)
    try:
        if units is None:
            state.last_plan = replace(state.last_plan, covered=0)
            state.rollout = await survey_units(ctx, state, intent, intent.rollout) if intent.rollout else None
        batches = Batches(ctx, state, intent, units, save)
    except Problem as problem:
        return problem
    await store_start(ctx, state, save)
    if batches.needed:
        if await batches.run(partial(_Interleaver, ctx, state, hooks, batches.result)) or batches.problem:
            return batches.problem or batches.result
        if units is not None:
            return await _reconcile_units(ctx, state, hooks, intent, None)
    try:
        proposal = await _plan_units(ctx, state, intent, units)
    except Problem as problem:
        return problem
    if proposal is None:
        return await _reconcile_units(ctx, state, hooks, intent, None)
    return await _apply(ctx, state, hooks, proposal, units)


def check_parent(plan_ctx: PlanContext, parent: Parent, intent: Intent, dependencies: Callable[[Parent], Dependencies]) -> None:
    """Raise the first problem of the parent's ServiceAccount or dependencies. It blocks the whole parent."""
    account(intent, parent.namespace, plan_ctx.accounts)
    if intent.depends_on:
        check_dependencies(parent.name, intent.depends_on, *dependencies(parent))


async def _prepare(ctx: ReconcileContext, state: ParentState, hooks: Hooks) -> Intent:
    parent, plan_ctx = state.parent, ctx.scheduler.plan_context(state.parent)
    intent = parent.intent()
    if state.last_plan.checked != parent.generation:  # once for each generation, even if a later check fails
        await check_templates(plan_ctx, parent, intent)
        state.last_plan = replace(state.last_plan, checked=parent.generation)
    check_parent(plan_ctx, parent, intent, ctx.scheduler.dependencies)
    await hooks.adopt(ctx, state)
    return intent


async def _blocked(ctx: ReconcileContext, state: ParentState, hooks: Hooks, problem: Problem) -> Result:
    """Report a problem that blocks the whole parent. Its targets in the namespaces of a former tenant are pruned even so."""

    async def plan_outside(stale: frozenset[Key] | None) -> Proposal:
        request = PlanRequest(ctx.clock.now(), fresh=stale or frozenset(), recent=state.pruned, only=stale)
        return await propose_outside(ctx.scheduler.plan_context(state.parent), state.parent, state.records, request)

    proposal, state.rollout = await plan_outside(None), None
    state.last_plan = replace(state.last_plan, problems={}, covered=0, blocked=proposal.prune_message, hints=ScopeHints())
    save = partial(_save, ctx, state, hooks, hold=problem, outside=frozenset(each.key for each in proposal.plan.decisions))
    result = retry(state, WHOLE, [problem])
    result.merge(await execute_proposal(ctx, state, proposal, plan_outside, save))
    await save()
    return result


async def _plan_units(ctx: ReconcileContext, state: ParentState, intent: Intent, units: frozenset[str] | None) -> Proposal | None:
    """Plan only these units. Returns None if they affect other units, so that a full reconcile is needed."""
    if units is not None and (state.shared if intent.instance else state.has_duplicate):
        return None
    proposal = await plan_targets(ctx, state, units=units, intent=intent)
    return None if proposal.narrow else proposal


async def _apply(
    ctx: ReconcileContext,
    state: ParentState,
    hooks: Hooks,
    proposal: Proposal,
    units: frozenset[str] | None,
    *,
    nested: bool = False,
) -> Result:
    """Apply a proposal. The caller writes the final status."""
    result = accept_proposal(ctx, state, proposal, units)
    replan, save = partial(plan_targets, ctx, state, units=units), partial(_save, ctx, state, hooks, working=True)
    interleave = None if nested else partial(_Interleaver, ctx, state, hooks, result)
    result.merge(await execute_proposal(ctx, state, proposal, replan, save, interleave))
    return result


class _Interleaver:
    """Reconciles newly triggered units between the writes of a long reconcile, so that a new namespace does not wait."""

    def __init__(self, ctx: ReconcileContext, state: ParentState, hooks: Hooks, result: Result, plan: Plan) -> None:
        self._ctx, self._state, self._hooks, self._result = ctx, state, hooks, result
        self._running = False
        self._spends_budget = state.parent.kind.prune_budget and bool(plan.removals)  # they are counted only when all are done
        self._writes: dict[str, list[Key]] = {}
        for decision in plan.writes:
            self._writes.setdefault(unit_of(decision), []).append(decision.key)

    def _free(self, unit: str) -> bool:
        """A unit with pending writes must wait. Otherwise the older decision would overwrite the newer one."""
        return self._state.in_flight.isdisjoint(chain(self._writes.get(unit, ()), self._writes.get(SHARED, ())))

    async def __call__(self) -> None:
        if self._running or not (units := self._ctx.scheduler.urgent(self._state.parent, self._free)):
            return
        self._running = True
        try:
            self._result.merge(await self._reconcile(units))
        finally:
            self._running = False

    async def _reconcile(self, units: frozenset[str]) -> Result:
        try:
            intent = await _prepare(self._ctx, self._state, self._hooks)
            proposal = await _plan_units(self._ctx, self._state, intent, units)
        except Problem:
            proposal = None  # the following full reconcile reports the problem
        if proposal is None or (self._spends_budget and proposal.plan.removals):
            return Result({WHOLE: 0.0})
        result = await _apply(self._ctx, self._state, self._hooks, proposal, units, nested=True)
        await _save(self._ctx, self._state, self._hooks, working=True)
        return result


async def _save(
    ctx: ReconcileContext,
    state: ParentState,
    hooks: Hooks,
    *,
    hold: Problem | None = None,
    cordoned: bool = False,
    working: bool = False,
    outside: frozenset[Key] = frozenset(),
) -> None:
    last = state.last_plan
    facts = StatusInput(
        parent=state.parent,
        records=state.records,
        now=format_time(ctx.clock.now()),
        hold=hold,
        cordoned=cordoned,
        working=working,
        problems=tuple(last.all_problems()),
        identity=last.identity,
        tenants=last.tenants,
        pruned=state.pruned,
        warnings=_warnings(ctx, state),
        leaving=state.leaving,
        outside=outside,
        hints=(*last.hints.unexpected, *last.hints.unmatched, *source_hints(chain.from_iterable(last.findings.values()))),
        units=last.units,
        instances=last.instances,
        spaces=ctx.scheduler.plan_context(state.parent).tenancy.namespaces,
        rollout=_rollout(state),
        rollout_hints=state.rollout.survey.fleet.hints if state.rollout else (),
    )
    status = hooks.report(facts)
    await state.save(status, keep_generation=True)
    announce_ready(ctx, state, status)
    if is_waiting(facts) and status["conditions"][0]["status"] == "Unknown":
        state.note_ready("Unknown", "")  # a wait can be long, so the metrics must not keep showing Ready


def _rollout(state: ParentState) -> Progress | None:
    """A parent that is blocked or cordoned keeps its stored rollout."""
    parent, stored = state.parent, state.inventory.status
    if parent.deleting or "rollout" not in (parent.object.get("spec") or {}):
        return None
    return state.rollout.progress if state.rollout else Progress.of(stored) if "rollout" in stored else None


def _warnings(ctx: ReconcileContext, state: ParentState) -> tuple[tuple[Reason, str], ...]:
    """The additional conditions that warn without failing the parent."""
    # If the last plan could not decide about the blocked targets, only their records have the message.
    blocked = next(state.records.with_reason(Reason.PRUNE_BLOCKED), None)
    found = [(Reason.PRUNE_BLOCKED, state.last_plan.blocked or blocked.message)] if blocked else []
    if left_out := state.last_plan.hints.left_out:
        found.append((Reason.NAMESPACES_LEFT_OUT, listing(left_out)))
    if unwatched := ctx.scheduler.unwatched(state):
        message = (
            f"the controller may not watch {', '.join(unwatched)}, so it detects changes only at the resync: grant it "
            'list and watch with a ClusterRole labelled rbac.copyhold.dev/aggregate-to-watch: "true"'
        )
        found.append((Reason.WATCH_FORBIDDEN, message))
    return tuple(found)
