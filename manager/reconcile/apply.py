"""Carrying out a plan: remember, execute, settle, and decide again about what was stale. The pass that asks writes the status."""

import random
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, replace
from datetime import UTC, datetime

from apis.kind import Parent
from apis.meta import Key
from apis.problems import Forbidden, Problem, Stale, Unavailable
from apis.reasons import Reason
from apis.record import Record
from manager.kube.interfaces import WRITE_TIMEOUT
from manager.reconcile.context import ReconcileContext, Result, Wait
from manager.reconcile.executor import Between, ExecuteOptions, Outcome, execute
from manager.reconcile.live import resource_of
from manager.reconcile.plan_context import PlanRequest
from manager.reconcile.planner import propose_nothing
from manager.reconcile.state import WHOLE, ParentState
from policy.kube.timestamps import format_time
from policy.plan.backoff import backoff, repair_delay
from policy.plan.decide import PRUNES, Decision, Verb
from policy.plan.order import Plan
from policy.plan.records import announce

TIMER_SLACK = 0.01
"""Seconds by which a timer may be early."""

MAX_ATTEMPTS = 3
"""How often one pass decides again about targets that changed under its hands."""


@dataclass(frozen=True, slots=True)
class ApplyHooks:
    """What carrying out asks of the pass that it is a part of.

    `write` puts the records into memory, `again` decides anew about targets that changed meanwhile, `between` lets others in,
    and from `until` on nothing is applied. `whole`: what stands on a target that failed is not applied.
    """

    write: Callable[[], Awaitable[None]]
    again: Callable[[frozenset[Key]], Awaitable[Plan]]
    between: Between | None = None
    until: datetime | None = None
    whole: bool = False


async def apply_plan(ctx: ReconcileContext, state: ParentState, plan: Plan, result: Result, work: ApplyHooks) -> None:
    """Remember, execute, and decide again about what was stale. When to look again goes into `following`."""
    for attempt in range(MAX_ATTEMPTS):
        await _remember(ctx, state, plan, work)
        stale = await _execute(ctx, state, plan, result, work, last=attempt == MAX_ATTEMPTS - 1)
        if not stale:
            return
        plan = await work.again(stale)


async def prune_all(ctx: ReconcileContext, state: ParentState, result: Result, write: Callable[[], Awaitable[None]]) -> None:
    """Nothing is wanted any more: everything is taken back, from memory alone."""

    async def nothing(stale: frozenset[Key] | None) -> Plan:
        request = PlanRequest(ctx.now(), fresh=stale or frozenset(), only=stale)
        return (await propose_nothing(ctx.plan_ctx(state.parent), state.parent, state.records, request)).plan

    state.wanted.clear()
    await apply_plan(ctx, state, await nothing(None), result, ApplyHooks(write, nothing))


async def _remember(ctx: ReconcileContext, state: ParentState, plan: Plan, work: ApplyHooks) -> None:
    """The wider memory first: finalizer, then a record of all that is about to be made."""
    if plan.writes and state.parent.kind.finalizer not in state.parent.finalizers:
        await set_finalizer(ctx, state, present=True)
    announced = {d.key: record for d in plan.decisions if (record := announce(d, plan.owner)) is not None}
    if announced:
        state.records.update(announced)
        await work.write()


async def _execute(
    ctx: ReconcileContext, state: ParentState, plan: Plan, result: Result, work: ApplyHooks, *, last: bool
) -> frozenset[Key]:
    """Carry out a plan. Answers the targets that must be read and decided again."""
    stale: set[Key] = set()
    pruned = 0
    failed: dict[str, list[Problem]] = {}
    uid = state.parent.uid
    plan_ctx = ctx.plan_ctx(state.parent)
    options = ExecuteOptions(
        ctx.cluster,
        ctx.now,
        exists=plan_ctx.exists,
        holds=lambda: ctx.holds(uid),
        between=work.between,
        until=work.until,
        whole=work.whole,
        width=ctx.width,
    )
    state.in_flight.update(decision.key for decision in plan.writes)
    before = {decision.key: state.records.get(decision.key) for decision in plan.decisions}
    try:
        async for outcome in execute(options, plan):
            decision = outcome.decision
            # What a nested pass has settled meanwhile stands unless we wrote after it.
            if outcome.wrote or state.records.get(decision.key) is before[decision.key]:
                settle_outcome(ctx, state, outcome, result)
            pruned += outcome.wrote and decision.verb in PRUNES
            if outcome.stale and not last:
                stale.add(outcome.decision.key)
            elif (problem := outcome.problem or _unseen(decision)) is not None:
                failed.setdefault(unit_of(decision), []).append(problem)
            if outcome.wrote and decision.reason == Reason.DRIFTED:
                state.repaired(decision.key, ctx.monotonic())
    finally:
        state.in_flight.difference_update(decision.key for decision in plan.writes)
    state.prune(pruned, ctx.now().timestamp())
    _schedule_failures(state, plan, failed, result)
    return frozenset(stale)


def throttle_repairs(ctx: ReconcileContext, state: ParentState, plan: Plan, result: Result) -> Plan:
    """A target that somebody else keeps changing is left alone for a while."""
    now = ctx.monotonic()
    decisions = []
    for decision in plan.decisions:
        wait = repair_delay(state.repairs.get(decision.key, ()), now) if decision.reason == Reason.DRIFTED else 0.0
        if wait > 0:
            message = f"somebody keeps changing what we apply to {decision.key}: repairs are slowed down"
            decision = replace(decision, verb=Verb.SKIP, reason=Reason.CONTESTED, message=message)
            result.requeue_after(unit_of(decision), wait)
        decisions.append(decision)
    return replace(plan, decisions=tuple(decisions))


def delay_pruning(ctx: ReconcileContext, state: ParentState, plan: Plan, result: Result) -> Plan:
    """What we made is removed a moment after it is not wanted any more.

    A target that moves to another parent is taken over meanwhile, whichever of the two parents was edited first.
    """
    now = ctx.monotonic()
    waiting: dict[Key, float] = {}
    for decision in plan.decisions:
        since = state.unwanted.pop(decision.key, now)
        left = since + ctx.patience - now
        if decision.verb == Verb.REMOVE and left > TIMER_SLACK:
            waiting[decision.key] = since
            result.requeue_after(unit_of(decision), left)
    state.unwanted.update(waiting)
    return replace(plan, decisions=tuple(decision for decision in plan.decisions if decision.key not in waiting))


def settle_outcome(ctx: ReconcileContext, state: ParentState, outcome: Outcome, result: Result) -> None:
    """The outcome goes into the records; what is waited for, into the watches."""
    decision, record = outcome.decision, outcome.record
    key = decision.key
    former = decision.item.record
    if record is None and former is not None and decision.item.desired is None:
        record = _unsure(ctx, state, former, result)
    if record is None:
        state.records.pop(key, None)
    else:
        state.records[key] = record
    desired = decision.item.desired
    if record is None and desired is not None and outcome.wrote:
        result.requeue_after(desired.unit, 0.0)  # let go of because somebody deleted it, and wanted
    if record is not None and desired is not None and _waits(state, decision, record.reason):
        result.waits.add(Wait(resource_of(desired), desired.ref.namespace, desired.ref.name, desired.unit))
    ctx.settled(state, outcome)


def _waits(state: ParentState, decision: Decision, reason: Reason) -> bool:
    """Does a target wait for its object, and does no other watch show how that changes?"""
    if reason in (Reason.CONDITION_NOT_MET, Reason.CONDITION_FAILED):
        live = decision.item.live
        return live is None or live.held_by(state.parent.manager) is None
    return reason in (Reason.FOREIGN, Reason.FIELD_TAKEN, Reason.TAKEN_OVER, Reason.CONTROLLER_TAKEN)


def _unseen(decision: Decision) -> Problem | None:
    """Why a target could not be looked at, where no event tells that it can be now."""
    problem = decision.item.condition
    return problem if isinstance(problem, Forbidden | Unavailable | Stale) else None


def _unsure(ctx: ReconcileContext, state: ParentState, former: Record, result: Result) -> Record | None:
    """A write that may still land keeps its record for a while: its answer was lost, or another replica was in charge."""
    grace = max(ctx.grace(state.parent.uid), WRITE_TIMEOUT if former.pending else 0.0)
    if not grace or not former.resource:
        return None
    now = ctx.now()
    since = _moment(former.gone) if former.gone else now
    left = grace - (now - since).total_seconds()
    if left <= 0:
        return None
    result.requeue_after(former.unit, left)
    return replace(former, gone=format_time(since), ok=True, reason=Reason.ABSENT, message="")


def _moment(text: str) -> datetime:
    return datetime.strptime(text, "%Y-%m-%dT%H:%M:%SZ").replace(tzinfo=UTC)


def unit_of(decision: Decision) -> str:
    """The unit that renders the target of a decision, or that did."""
    source = decision.item.desired or decision.item.record
    return source.unit if source is not None else WHOLE


def _schedule_failures(state: ParentState, plan: Plan, failed: Mapping[str, list[Problem]], result: Result) -> None:
    for unit in {unit_of(decision) for decision in plan.decisions} - failed.keys():
        state.attempts.pop(unit, None)
    for unit, problems in failed.items():
        attempt = state.attempt(unit)
        for problem in problems:
            result.requeue_after(unit, backoff(problem, attempt, random.random()))  # noqa: S311 - spreads load


async def set_finalizer(ctx: ReconcileContext, state: ParentState, *, present: bool) -> None:
    """Put our finalizer on the parent, or take it off. An edit that shows on the way is left to the next pass."""
    parent = state.parent
    resource = await ctx.cluster.resource(parent.kind.api_version, parent.kind.kind)
    proof = parent.uid if parent.kind.gated else ""
    for _ in range(MAX_ATTEMPTS):
        others = [name for name in parent.finalizers if name != parent.kind.finalizer]
        wanted = [*others, parent.kind.finalizer] if present else others
        if present and parent.deleting:
            raise Stale(f"{parent} is being deleted")
        metadata = {"resourceVersion": parent.resource_version, "uid": parent.uid, "finalizers": wanted}
        try:
            changed = await ctx.cluster.merge_patch(resource, parent.namespace, parent.name, {"metadata": metadata}, proof=proof)
        except Stale:
            found = await ctx.cluster.get(resource, parent.namespace, parent.name)
            if found is None or found["metadata"]["uid"] != parent.uid:
                return
            parent = Parent(parent.kind, found)
            continue
        if parent.generation != state.parent.generation:
            changed = state.parent.object | {"metadata": state.parent.object["metadata"] | {"finalizers": wanted}}
        state.parent = Parent(parent.kind, changed)
        return
    raise Unavailable(f"{parent} changes faster than its finalizer can be set")
