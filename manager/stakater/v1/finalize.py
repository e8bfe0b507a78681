"""Finalizes a v1 or legacy instance: Kubernetes deletes the objects that it owns, and Copyhold releases the others."""

from dataclasses import replace

from apis.meta import Key
from apis.reasons import Reason
from manager.reconcile.apply import Save
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.plan_context import PlanRequest
from manager.reconcile.planner import propose_nothing
from manager.reconcile.prune import OUTDATED_DELAY, prune_all
from manager.reconcile.state import WHOLE, ParentState
from policy.plan.decide import Decision
from policy.plan.order import Plan
from policy.stakater.v1deletion import leave


async def finalize(ctx: ReconcileContext, state: ParentState, write: Save) -> Result:
    """Release the targets, using only the inventory. The remaining records are retried."""
    collected: dict[Key, Decision] = {}
    waits = False

    def without_owned(plan: Plan) -> Plan:
        nonlocal waits
        waits = waits or any(decision.reason == Reason.HANDOVER_PENDING for decision in plan.decisions)
        decided = [(planned, leave(planned, state.parent, waits=waits)) for planned in plan.decisions]
        collected.update((planned.key, planned) for planned, decision in decided if decision is None)
        return replace(plan, decisions=tuple(decision for _, decision in decided if decision is not None))

    result = await prune_all(ctx, state, write, fresh=True, adjust=without_owned)
    if not collected:
        return result

    # Another parent may have adopted a target since the plan, and no write would notice that.
    keys = frozenset(collected)
    request = PlanRequest(ctx.clock.now(), fresh=keys, only=keys)
    proposal = await propose_nothing(ctx.scheduler.plan_context(state.parent), state.parent, state.records, request)
    for decision in proposal.plan.decisions:
        if decision.item.held == collected[decision.key].item.held and decision.item.known:
            state.put(decision.key, None)
        else:
            result.requeue_after(WHOLE, OUTDATED_DELAY)
    return result
