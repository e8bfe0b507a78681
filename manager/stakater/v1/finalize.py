"""Finalizes a v1 or legacy instance: Kubernetes deletes the objects that it owns, and Copyhold releases the others."""

from collections.abc import Mapping

from copyhold.apis.meta import Key
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.plan.without_rendering import propose_nothing
from copyhold.manager.reconcile.prune.all_targets import prune_all
from copyhold.manager.reconcile.read.plan_context import PlanRequest
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.write.step import Save
from copyhold.policy.plan.decision import Decision
from copyhold.policy.plan.order import Plan
from copyhold.policy.stakater.v1deletion import has_same_parents, leave


async def finalize(ctx: ReconcileContext, state: ParentState, write: Save) -> Result:
    """Release the targets, using only the inventory. If anything delays the garbage collector, Copyhold deletes its targets."""
    owned: dict[Key, Decision] = {}

    def without_owned(plan: Plan) -> Plan:
        decided = [(planned, leave(planned, state.parent)) for planned in plan.decisions]
        owned.update((planned.key, planned) for planned, decision in decided if decision is None)
        return plan.having(decision for _, decision in decided if decision is not None)

    def only_owned(plan: Plan) -> Plan:
        return plan.having(leave(planned, state.parent) or planned for planned in plan.decisions if planned.key in owned)

    result = await prune_all(ctx, state, write, fresh=True, adjust=without_owned)
    for key in [key for key, planned in owned.items() if not planned.writes]:  # it is terminating
        del owned[key]
        state.put(key, None)

    if not owned:
        return result
    if state.records.keys() <= owned.keys() and await _are_unchanged(ctx, state, owned):
        for key in owned:
            state.put(key, None)
    else:
        result.merge(await prune_all(ctx, state, write, fresh=True, adjust=only_owned))
    return result


async def _are_unchanged(ctx: ReconcileContext, state: ParentState, planned: Mapping[Key, Decision]) -> bool:
    """Another parent may have adopted a target since the plan, and no write would notice that."""
    request = PlanRequest(ctx.clock.now(), fresh=frozenset(planned))
    proposal = await propose_nothing(ctx.scheduler.plan_context(state.parent), state.parent, state.records, request)
    return all(has_same_parents(planned[decision.key].item, decision.item) for decision in proposal.plan.decisions)
