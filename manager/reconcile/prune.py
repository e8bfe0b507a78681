"""The step "prune": gathers the facts for the removal rule, and executes the removals that it allows."""

from collections.abc import Callable
from dataclasses import replace

from apis.kind import Parent
from apis.meta import Key, older
from apis.reasons import Reason
from manager.reconcile.actions.outcome import Stopped, never
from manager.reconcile.apply import ApplyHooks, Save, apply_plan, read_parent, unit_of
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.orphans import match_orphans
from manager.reconcile.peers import Peers
from manager.reconcile.plan_context import PlanRequest
from manager.reconcile.planner import propose_nothing
from manager.reconcile.state import WHOLE, ParentState
from policy.plan.confirmations import confirmed_records
from policy.plan.decide import PRUNES, Decision
from policy.plan.order import Plan
from policy.plan.orphaning import orphan_groups
from policy.plan.removal import SHORT_WAIT, Facts, judge, needs_poll

OUTDATED_DELAY = 1.0
"""Seconds until the next reconcile, if the watch has not delivered the latest edit of the parent yet."""


async def record_choices(ctx: ReconcileContext, state: ParentState) -> None:
    """Record the user's choices that need no write to a target: a change to Orphan, and a confirmation."""
    parent = state.parent
    matched, unmatched = await match_orphans(ctx.scheduler.plan_context(parent), parent, state.records, ctx.clock.now())
    state.put_all(matched)
    state.put_all(confirmed_records(parent, state.records))
    state.note_orphans(unmatched, orphan_groups(parent))


async def prune_all(
    ctx: ReconcileContext, state: ParentState, write: Save, *, fresh: bool = False, adjust: Callable[[Plan], Plan] | None = None
) -> Result:
    """Prune every target in the inventory. `fresh` reads the targets first, and `adjust` edits each plan."""
    state.want(frozenset())
    plan = await _plan(ctx, state, frozenset(state.records) if fresh else None)
    return await prune(replace(ctx, patience=0.0), state, plan, write, adjust=adjust)


async def _plan(ctx: ReconcileContext, state: ParentState, stale: frozenset[Key] | None) -> Plan:
    request = PlanRequest(ctx.clock.now(), fresh=stale or frozenset(), only=stale)
    return (await propose_nothing(ctx.scheduler.plan_context(state.parent), state.parent, state.records, request)).plan


async def prune(
    ctx: ReconcileContext,
    state: ParentState,
    plan: Plan,
    write: Save,
    *,
    facts: Facts | None = None,
    stopped: Stopped = never,
    adjust: Callable[[Plan], Plan] | None = None,
) -> Result:
    """Execute the removals that the delete budget has counted. Raises the problems of saving, and of reading other parents."""
    given = facts or Facts(state.parent, state.records, ctx.clock.now())
    known = replace(given, unmatched=state.last_plan.unmatched)
    executed: list[Decision] = []

    def judged(proposed: Plan) -> Plan:
        return judge(adjust(proposed) if adjust else proposed, known)

    async def again(stale: frozenset[Key]) -> Plan:
        fresh = await _plan(ctx, state, stale)
        fresh = await _with_claims(ctx, state, judged(fresh), known, result)
        executed.extend(fresh.decisions)
        return fresh

    # The other parents are checked last, because that takes requests, and they may be edited during the delay.
    plan, result = delay_pruning(ctx, state, judged(plan))
    plan = await _with_claims(ctx, state, plan, known, result)
    executed.extend(plan.decisions)
    result.merge(await apply_plan(ctx, state, plan, ApplyHooks(write, again, stopped=stopped)))
    result.merge(_requeue_waiting(ctx, state, executed))
    return result


def _requeue_waiting(ctx: ReconcileContext, state: ParentState, decisions: list[Decision]) -> Result:
    """Requeue the postponed removals whose wait can end without an event."""
    result = Result()
    index = ctx.scheduler.plan_context(state.parent).index
    for decision in decisions:
        if decision.reason == Reason.ORPHAN_UNMATCHED:
            result.requeue_after(WHOLE, SHORT_WAIT)
        if decision.reason != Reason.HANDOVER_PENDING or decision.item.live is None:
            continue

        key = decision.key
        if not index.synced(key.group, key.kind) or not state.parent.traits.native_status:
            result.requeue_after(WHOLE, SHORT_WAIT)
        if (live := index.live(key)) and older(decision.item.live.version, live.version):
            result.requeue_after(unit_of(decision), 0.0)  # the target changed before its record was set to wait for a change
    return result


async def _with_claims(ctx: ReconcileContext, state: ParentState, plan: Plan, facts: Facts, result: Result) -> Plan:
    """Apply the removal rule again, with the current state of this parent and of the other parents."""
    if not plan.removals or not plan.owner.traits.hands_over:
        return plan
    peers = Peers(ctx.scheduler.plan_context(state.parent), state.parent, facts.now)
    claims = await peers.claims(plan)

    if not state.unguarded and not await _is_current(ctx, facts.parent):
        result.requeue_after(WHOLE, OUTDATED_DELAY)
        state.retries.postpone((removal.key for removal in plan.removals), since=ctx.clock.monotonic() - ctx.patience)
        return plan.having(decision for decision in plan.decisions if decision.verb not in PRUNES)

    plan = judge(plan, replace(facts, claims=claims))
    if any(needs_poll(decision, claims.get(decision.key, ()), facts.parent) for decision in plan.decisions):
        result.requeue_after(WHOLE, SHORT_WAIT)
    state.add_sources(peers.sources)
    return plan


async def _is_current(ctx: ReconcileContext, parent: Parent) -> bool:
    live = await read_parent(ctx, parent)
    return live is not None and live.generation == parent.generation


def delay_pruning(ctx: ReconcileContext, state: ParentState, plan: Plan) -> tuple[Plan, Result]:
    """Postpone removals briefly, so that a target can move between two parents that are edited in either order."""
    now = ctx.clock.monotonic()
    result = Result()
    decisions = []
    for decision in plan.decisions:
        if wait := state.retries.removal_wait(decision, now, ctx.patience):
            result.requeue_after(unit_of(decision), wait)
        else:
            decisions.append(decision)
    return plan.having(decisions), result
