"""The stage "prune": gathers the facts for the removal rule, and executes the removals that it allows."""

from collections.abc import Callable
from dataclasses import replace

from apis.meta import Key, older
from apis.reasons import Reason
from manager.reconcile.apply import ApplyHooks, Save, apply_plan, read_parent, unit_of
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.executor import Between
from manager.reconcile.orphans import match_orphans
from manager.reconcile.peers import Peers
from manager.reconcile.plan_context import PlanRequest
from manager.reconcile.planner import propose_nothing
from manager.reconcile.state import ALL_UNITS, WHOLE, ParentState
from policy.plan.confirmations import confirmed_records
from policy.plan.decide import PRUNES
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
    state.note(unmatched=unmatched, orphan_groups="" if unmatched else orphan_groups(parent))


async def prune_all(
    ctx: ReconcileContext, state: ParentState, write: Save, *, fresh: bool = False, adjust: Callable[[Plan], Plan] | None = None
) -> Result:
    """Prune every target in the inventory. `fresh` reads the targets first, and `adjust` edits each plan."""
    state.note(wanted=frozenset())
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
    between: Between | None = None,
    adjust: Callable[[Plan], Plan] | None = None,
) -> Result:
    """Execute the removals that the delete budget has counted. Raises the problems of saving, and of reading other parents."""
    known = replace(facts or Facts(state.parent, state.records, ctx.clock.now()), unmatched=state.last_plan.unmatched)
    judged: list[Plan] = []

    async def again(stale: frozenset[Key]) -> Plan:
        fresh = await _plan(ctx, state, stale)
        judged.append(await _with_claims(ctx, state, judge(adjust(fresh) if adjust else fresh, known), known, result))
        return judged[-1]

    # The other parents are checked last, because that takes requests, and they may be edited during the delay.
    plan, result = delay_pruning(ctx, state, judge(adjust(plan) if adjust else plan, known))
    judged.append(await _with_claims(ctx, state, plan, known, result))
    result.merge(await apply_plan(ctx, state, judged[-1], ApplyHooks(write, again, between)))
    index = ctx.scheduler.plan_context(state.parent).index
    for each in (decision for one in judged for decision in one.decisions):
        if each.reason == Reason.ORPHAN_UNMATCHED:
            result.requeue_after(WHOLE, SHORT_WAIT)
        elif each.reason == Reason.HANDOVER_PENDING and each.item.live is not None:
            if not index.synced(each.key.group, each.key.kind) or not state.parent.traits.native_status:
                result.requeue_after(WHOLE, SHORT_WAIT)
            if (live := index.live(each.key)) and older(each.item.live.version, live.version):
                result.requeue_after(unit_of(each), 0.0)  # the target changed before its record was set to wait for a change
    return result


async def _with_claims(ctx: ReconcileContext, state: ParentState, plan: Plan, facts: Facts, result: Result) -> Plan:
    """Apply the removal rule again, with the current state of this parent and of the other parents."""
    if not plan.removals or not plan.owner.traits.hands_over:
        return plan
    peers = Peers(ctx.scheduler.plan_context(state.parent), state.parent, facts.now)
    claims = await peers.claims(plan)
    live = None if state.unguarded else await read_parent(ctx, state.parent)
    if not state.unguarded and (live is None or live.generation != facts.parent.generation):
        result.requeue_after(WHOLE, OUTDATED_DELAY)
        state.retries.unwanted |= dict.fromkeys((each.key for each in plan.removals), ctx.clock.monotonic() - ctx.patience)
        return plan.having(each for each in plan.decisions if each.verb not in PRUNES)
    plan = judge(plan, replace(facts, claims=claims))
    if any(needs_poll(each, claims.get(each.key, ()), facts.parent) for each in plan.decisions):
        result.requeue_after(WHOLE, SHORT_WAIT)
    state.note(sources={**state.last_plan.sources, **dict.fromkeys(peers.sources, ALL_UNITS)})
    return plan


def delay_pruning(ctx: ReconcileContext, state: ParentState, plan: Plan) -> tuple[Plan, Result]:
    """Postpone removals briefly, so that a target can move between two parents that are edited in either order."""
    now, result, decisions = ctx.clock.monotonic(), Result(), []
    for decision in plan.decisions:
        if wait := state.retries.removal_wait(decision, now, ctx.patience):
            result.requeue_after(unit_of(decision), wait)
        else:
            decisions.append(decision)
    return plan.having(decisions), result
