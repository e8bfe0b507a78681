"""Taking down an instance of version 1, or of the legacy group: garbage collection has what it controls, the rest is let go."""

from collections.abc import Awaitable, Callable
from dataclasses import replace

from apis.meta import Key
from manager.reconcile.apply import ApplyHooks, apply_plan
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.plan_context import PlanRequest
from manager.reconcile.planner import propose_nothing
from manager.reconcile.state import ParentState
from policy.plan.order import Plan
from policy.stakater.v1deletion import leave


async def finalize(ctx: ReconcileContext, state: ParentState, result: Result, write: Callable[[], Awaitable[None]]) -> None:
    """Let go of everything, from memory alone; what `tenure.records` has left afterwards is tried again."""
    collected: set[Key] = set()

    async def nothing(stale: frozenset[Key] | None) -> Plan:
        request = PlanRequest(ctx.now(), fresh=stale or frozenset(state.records), only=stale)
        plan = (await propose_nothing(ctx.plan_ctx(state.parent), state.parent, state.records, request)).plan
        decided = [(decision.key, leave(decision, state.parent)) for decision in plan.decisions]
        collected.update(key for key, decision in decided if decision is None)
        return replace(plan, decisions=tuple(decision for _, decision in decided if decision is not None))

    state.wanted.clear()
    await apply_plan(ctx, state, await nothing(None), result, ApplyHooks(write, nothing))
    for key in collected:
        state.records.pop(key, None)
