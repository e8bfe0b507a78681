"""Prunes every target of a parent, as at its deletion or at the end of a permit."""

from collections.abc import Callable

from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.prune.step import plan_removals, prune
from copyhold.manager.reconcile.prune.unfinished_bindings import remaining_bindings
from copyhold.manager.reconcile.prune.withdrawn_access import WithdrawnAccess, end_withdrawn_access
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.write.step import Save
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.evidence import NO_APPLIES


async def prune_all(
    ctx: ReconcileContext, state: ParentState, write: Save, *, fresh: bool = False, adjust: Callable[[Plan], Plan] | None = None
) -> Result:
    """Prune every target in the inventory, and end the access in the bindings that remain.

    `write` saves the records. `fresh` reads the targets first, and `adjust` edits the plan after the gates.
    """
    state.want(frozenset())
    plan = await plan_removals(ctx, state, frozenset(state.records) if fresh else None)
    result = await prune(ctx.without_delay(), state, plan, write, NO_APPLIES, adjust=adjust)

    ended = await end_withdrawn_access(ctx, state, WithdrawnAccess(plan.owner, remaining_bindings(state, plan)))
    state.revocations = ended.remaining
    result.merge(ended.result)
    return result
