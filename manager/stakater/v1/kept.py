"""Removes the owner references from the targets that must outlive their instance, if it `needs_reference_check`."""

import structlog

from copyhold.apis.problems import Problem
from copyhold.manager.common.pacing import gathered
from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.manager.reconcile.plan.without_rendering import propose_nothing
from copyhold.manager.reconcile.read.plan_context import PlanRequest
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.write.ssa import patch, read_unchanged_metadata
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.ssa.entries import pinned
from copyhold.policy.ssa.ownership import without_owner
from copyhold.policy.stakater.kept import REFERENCES_CHECKED, is_kept, needs_reference_check, own_controller

log = structlog.get_logger("copyhold")


async def disown_kept(ctx: ReconcileContext, state: ParentState) -> None:
    """Check each target once, also in frozen namespaces. After a failure, the next reconcile repeats the check."""
    parent = state.parent
    if not needs_reference_check(parent):
        return
    created = {key: record for key, record in state.records.items() if record.created}
    plan = (await propose_nothing(ctx.scheduler.plan_context(parent), parent, created, PlanRequest(ctx.clock.now()))).plan
    if all(await gathered(_disown(ctx, plan.owner, decision) for decision in plan.decisions)):
        state.inventory.catch_up_with(parent)
        await state.inventory.amend({REFERENCES_CHECKED: True})
        state.use_saved_parent()


async def _disown(ctx: ReconcileContext, owner: Owner, decision: Decision) -> bool:
    """Returns False if the target could not be checked."""
    item = decision.item
    try:
        if isinstance(item.condition, Problem) and not item.known:
            raise item.condition
        if item.live is not None and item.live.controller and is_kept(item, owner):
            found = await read_unchanged_metadata(ctx.cluster, owner, decision)
            await patch(ctx.cluster, owner, decision, pinned(found, without_owner(found, own_controller(found, owner))))
    except Problem as problem:
        log.warning("owner reference not checked", target=str(item.key), reason=str(problem.reason), message=str(problem))
        return False
    return True
