"""Finalizes a v1 or legacy instance: Kubernetes deletes the objects that it owns, and Copyhold releases the others."""

from dataclasses import replace

from apis.meta import Key
from apis.reasons import Reason
from manager.reconcile.apply import Save
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.prune import prune_all
from manager.reconcile.state import ParentState
from policy.plan.order import Plan
from policy.stakater.v1deletion import leave


async def finalize(ctx: ReconcileContext, state: ParentState, write: Save) -> Result:
    """Release the targets, using only the inventory. The remaining records are retried."""
    collected: set[Key] = set()
    waits = False

    def without_owned(plan: Plan) -> Plan:
        nonlocal waits
        waits = waits or any(decision.reason == Reason.HANDOVER_PENDING for decision in plan.decisions)
        decided = [(decision.key, leave(decision, state.parent, waits=waits)) for decision in plan.decisions]
        collected.update(key for key, decision in decided if decision is None)
        return replace(plan, decisions=tuple(decision for _, decision in decided if decision is not None))

    result = await prune_all(ctx, state, write, fresh=True, adjust=without_owned)
    for key in collected:
        state.put(key, None)
    return result
