"""Prunes the targets whose `until` has passed. This precedes the reconcile, so that no failure of another target delays it."""

from collections.abc import Sequence
from datetime import datetime

from apis.intent import Group
from apis.meta import Key
from manager.reconcile.apply import ApplyHooks, apply_plan
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.plan_context import PlanContext, PlanRequest
from manager.reconcile.planner import propose_nothing
from manager.reconcile.state import ParentState
from policy.plan.expiry import has_ended, with_ends
from policy.plan.order import Plan


async def note_ends(plan_ctx: PlanContext, state: ParentState, groups: Sequence[Group], now: datetime) -> Plan:
    """Copy the `until` of each group to its records, and return the plan for the targets that have ended. Only reads."""
    state.put_all(with_ends(state.records, groups, now))
    return await _plan(plan_ctx, state, frozenset(key for key, one in state.records.items() if has_ended(one.policy, now)), now)


async def prune_ended(ctx: ReconcileContext, state: ParentState, plan: Plan) -> Result:
    """Execute the plan from `note_ends`. The reconcile saves the records, and reports the targets that remain."""

    async def again(stale: frozenset[Key]) -> Plan:
        return await _plan(ctx.scheduler.plan_context(state.parent), state, stale, ctx.clock.now())

    async def unsaved() -> None:
        """Save nothing, because a removal needs no record in advance."""

    return await apply_plan(ctx, state, plan, ApplyHooks(unsaved, again))


async def _plan(plan_ctx: PlanContext, state: ParentState, keys: frozenset[Key], now: datetime) -> Plan:
    return (await propose_nothing(plan_ctx, state.parent, state.records, PlanRequest(now, only=keys))).plan
