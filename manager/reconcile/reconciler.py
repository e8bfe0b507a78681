"""The path: propose, remember, execute, report. One parent, one pass.

1. What holds the parent: deletion, cordon, an invalid spec, its account, its dependencies, its scope.
2. Propose a plan (reads only).
3. Remember: finalizer first, then records that are wider than what will be made.
4. Execute; what turned out to be stale is read and decided again.
5. Report: records and conditions in one write, and only when something differs.
"""

import random

from apis.meta import Key, Manifest
from apis.problems import Invalid, Problem
from apis.reasons import Reason
from apis.record import SHARED
from manager.reconcile.apply import ApplyHooks, apply_plan, delay_pruning, set_finalizer, throttle_repairs, unit_of
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.executor import Between
from manager.reconcile.hooks import NATIVE, Hooks
from manager.reconcile.plan_context import PlanRequest
from manager.reconcile.planner import Proposal, check_templates, propose
from manager.reconcile.state import WHOLE, ParentState
from manager.reconcile.status import StatusInput
from policy.account import account
from policy.kube.timestamps import format_time
from policy.plan.backoff import backoff
from policy.plan.dependencies import check_dependencies
from policy.plan.order import Plan


async def reconcile(
    ctx: ReconcileContext, state: ParentState, units: frozenset[str] | None = None, hooks: Hooks = NATIVE
) -> Result:
    """One pass over a parent, or over some of its units; `course` is what its family does in its own way.

    Raises Stale when another replica wrote its memory, and the problems of writing memory; problems of targets are in the status.
    """
    parent = state.parent
    if parent.deleting:
        return await _finalize(ctx, state, hooks)
    if parent.cordoned:
        await _write(ctx, state, hooks, cordoned=True)
        return Result()
    try:
        await _check(ctx, state)
        await hooks.adopt(ctx, state)
        proposal = await _part(ctx, state, units) if units is not None and state.covered == parent.generation else None
        if proposal is None:
            units, state.covered = None, 0
            proposal = await _propose(ctx, state, units)
    except Problem as problem:
        return await _held(ctx, state, hooks, problem)
    result = await _realize(ctx, state, hooks, proposal, units)
    state.covered = parent.generation
    _learn(state, ended=True)
    return result


async def _realize(
    ctx: ReconcileContext, state: ParentState, hooks: Hooks, proposal: Proposal, units: frozenset[str] | None
) -> Result:
    """Remember, execute, report. A nested pass gives no verdict: the one around it has not ended."""
    _take_in(state, proposal, units)
    ctx.watch(proposal)
    result = Result()
    plan = _paced(ctx, state, proposal.plan, result)
    between = None if state.nested else _yielding(ctx, state, hooks, plan, result)
    await apply_plan(ctx, state, plan, result, _round(ctx, state, hooks, units, between))
    _schedule_troubles(state, proposal, result)
    _note_blocked(state, proposal)
    await _write(ctx, state, hooks, working=state.nested or bool(state.unwanted))
    result.requeue_after(WHOLE, proposal.look_again)
    return result


async def _propose(ctx: ReconcileContext, state: ParentState, units: frozenset[str] | None) -> Proposal:
    request = PlanRequest(ctx.now(), units, recent=state.pruned)
    return await propose(ctx.plan_ctx(state.parent), state.parent, state.records, request)


async def _part(ctx: ReconcileContext, state: ParentState, units: frozenset[str]) -> Proposal | None:
    """The proposal for these units alone; None where they concern others, so that all have to be looked at."""
    if state.shared:
        return None
    proposal = await _propose(ctx, state, units)
    return None if proposal.narrow else proposal


async def _check(ctx: ReconcileContext, state: ParentState) -> None:
    """What holds a parent, in this order: its spec, its account, its dependencies."""
    parent = state.parent
    intent, plan_ctx = parent.intent(), ctx.plan_ctx(parent)
    if state.checked != parent.generation:
        await check_templates(plan_ctx, parent, intent)
        state.checked = parent.generation
    account(intent, parent.namespace, plan_ctx.accounts)
    if intent.depends_on:
        graph, ready = ctx.dependencies(parent)
        check_dependencies(parent.name, intent.depends_on, graph, ready)


async def _held(ctx: ReconcileContext, state: ParentState, hooks: Hooks, problem: Problem) -> Result:
    """Something holds the whole parent: say so, and come back when that may have changed."""
    result = Result()
    state.problems.clear()
    state.covered = 0
    result.requeue_after(WHOLE, backoff(problem, state.attempt(WHOLE), random.random()))  # noqa: S311 - spreads load
    await _write(ctx, state, hooks, hold=problem)
    return result


def _take_in(state: ParentState, proposal: Proposal, units: frozenset[str] | None) -> None:
    """What the proposal showed becomes what the tenure knows; a partial pass replaces only its part."""
    looked_at = frozenset(proposal.selection.units) if units is None else units
    if units is None:
        state.problems.clear()
        state.sources = dict(proposal.sources)
        state.wanted.clear()
    else:
        for unit in looked_at:
            state.problems.pop(unit, None)
        for source, of in proposal.sources.items():
            state.sources[source] = state.sources.get(source, frozenset()) | of
        state.wanted -= {key for key, record in state.records.items() if record.unit in looked_at}
    for unit_problem in proposal.problems:
        state.problems[unit_problem.unit] = (*state.problems.get(unit_problem.unit, ()), unit_problem)
    state.records.update(proposal.noted)
    state.wanted.update(proposal.noted)
    state.wanted.update(decision.key for decision in proposal.plan.decisions if decision.item.desired is not None)
    if proposal.frozen:
        still = proposal.frozen | {SHARED}
        state.wanted.update(key for key, record in state.records.items() if record.unit in still)
    kept = proposal.selection.units.keys() - (looked_at - proposal.frozen)
    state.made = {unit: made for unit, made in state.made.items() if unit in kept} | dict(proposal.made)
    state.units = frozenset(proposal.selection.units)
    state.tenants = proposal.selection.tenants
    state.identity = proposal.identity
    state.attempts.pop(WHOLE, None)


def _paced(ctx: ReconcileContext, state: ParentState, plan: Plan, result: Result) -> Plan:
    return delay_pruning(ctx, state, throttle_repairs(ctx, state, plan, result), result)


def _round(
    ctx: ReconcileContext, state: ParentState, hooks: Hooks, units: frozenset[str] | None, between: Between | None
) -> ApplyHooks:
    async def again(stale: frozenset[Key]) -> Plan:
        request = PlanRequest(ctx.now(), units, fresh=stale, only=stale)
        return (await propose(ctx.plan_ctx(state.parent), state.parent, state.records, request)).plan

    return ApplyHooks(lambda: _write(ctx, state, hooks, working=True), again, between)


def _yielding(ctx: ReconcileContext, state: ParentState, hooks: Hooks, plan: Plan, result: Result) -> Between:
    """A full pass yields to single units: a namespace that joins waits for nobody.

    A unit in which the plan has still to write waits for that, or the older decision would be carried out after the newer one.
    """
    writes: dict[str, list[Key]] = {}
    for decision in plan.writes:
        writes.setdefault(unit_of(decision), []).append(decision.key)

    def free(unit: str) -> bool:
        return state.in_flight.isdisjoint(writes.get(unit, ()))

    async def between() -> None:
        if state.nested:
            return
        units = ctx.urgent(state.parent, free)
        if not units:
            return
        state.nested = True
        try:
            result.merge(await _nested(ctx, state, hooks, units))
        finally:
            state.nested = False

    return between


async def _nested(ctx: ReconcileContext, state: ParentState, hooks: Hooks, units: frozenset[str]) -> Result:
    """A pass over some units in the middle of another. What concerns the whole parent is left to a full pass after both."""
    try:
        await _check(ctx, state)
        await hooks.adopt(ctx, state)
        proposal = await _part(ctx, state, units)
    except Problem:
        proposal = None  # the full pass meets it again, and reports it
    return Result({WHOLE: 0.0}) if proposal is None else await _realize(ctx, state, hooks, proposal, units)


def _schedule_troubles(state: ParentState, proposal: Proposal, result: Result) -> None:
    for unit_problem in proposal.problems:
        if not isinstance(unit_problem.problem, Invalid):
            attempt = state.attempt(unit_problem.unit)
            result.requeue_after(unit_problem.unit, backoff(unit_problem.problem, attempt, random.random()))  # noqa: S311 - spreads load


def _note_blocked(state: ParentState, proposal: Proposal) -> None:
    """The condition PruneBlocked stands for as long as a removal is held, whatever part of the parent was looked at."""
    held = any(record.reason == Reason.PRUNE_BLOCKED for record in state.records.values())
    state.blocked = (proposal.prune_message or state.blocked) if held else ""


def _warnings(ctx: ReconcileContext, state: ParentState) -> tuple[tuple[Reason, str], ...]:
    """What a user should know although it is no failure."""
    found: list[tuple[Reason, str]] = []
    if state.blocked:
        found.append((Reason.PRUNE_BLOCKED, state.blocked))
    unwatched = ctx.unwatched(state)
    if unwatched:
        message = (
            f"the manager may not watch {', '.join(unwatched)}: changes of these targets are only seen at the resync; give it "
            'list and watch with a ClusterRole labelled rbac.copyhold.dev/aggregate-to-watch: "true"'
        )
        found.append((Reason.WATCH_FORBIDDEN, message))
    return tuple(found)


# Taking down.


async def _finalize(ctx: ReconcileContext, state: ParentState, hooks: Hooks) -> Result:
    """The parent is being deleted: everything is taken back, from memory alone; the finalizer goes last."""
    result = Result()
    if state.parent.kind.finalizer not in state.parent.finalizers:
        return Result(finished=True)
    await hooks.finalize(ctx, state, result, lambda: _write(ctx, state, hooks, working=True))
    if state.records:
        await _write(ctx, state, hooks)
        return result
    await state.inventory.forget()
    await set_finalizer(ctx, state, present=False)
    return Result(finished=True)


# Writing down.


async def _write(
    ctx: ReconcileContext,
    state: ParentState,
    hooks: Hooks,
    *,
    hold: Problem | None = None,
    cordoned: bool = False,
    working: bool = False,
) -> None:
    """Records and conditions, if they differ from what is written."""
    status_input = StatusInput(
        parent=state.parent,
        records=state.records,
        now=format_time(ctx.now()),
        hold=hold,
        cordoned=cordoned,
        working=working,
        problems=tuple(state.all_troubles()),
        identity=state.identity,
        tenants=state.tenants,
        pruned=state.pruned,
        warnings=_warnings(ctx, state),
        leaving=frozenset(key for key in state.records if key not in state.wanted),
        units=state.units,
        made=state.made,
        spaces=ctx.plan_ctx(state.parent).tenancy.namespaces,
    )
    status = hooks.report(status_input)
    state.inventory.see(state.parent)
    await state.inventory.write(state.records, status)
    _learn(state)
    _announce_ready(ctx, state, status)


def _learn(state: ParentState, *, ended: bool = False) -> None:
    """What was just written is what comes next stands on (of Templates: what is frozen), however far behind the watch is.

    A spec that is newer than the one of this pass is the next one's: this pass says of which generation it speaks.
    """
    latest = state.inventory.after(state.parent)
    if ended or latest.generation == state.parent.generation:
        state.parent = latest


def _announce_ready(ctx: ReconcileContext, state: ParentState, status: Manifest) -> None:
    """An Event when the state of the parent changed, not when it was merely looked at."""
    ready = next(condition for condition in status["conditions"] if condition["type"] == "Ready")
    told = (ready["status"], ready["message"])
    if ready["status"] == "Unknown" or told == state.told:
        return
    state.told = told
    ctx.tell(state.parent, "Normal" if ready["status"] == "True" else "Warning", Reason(ready["reason"]), ready["message"])
