"""Applies the targets of new namespaces before the first reconcile of a large parent.

After a start of the controller, the first reconcile of a large parent checks all its targets, which takes long.
The namespaces that were created meanwhile get their targets first. The full reconcile is then queued behind the other
parents, and moves ahead if a watch finds drift.
"""

from copyhold.apis.problems import Problem
from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.manager.reconcile.early_revocation import revoking_if_slow
from copyhold.manager.reconcile.interruption import Interruption
from copyhold.manager.reconcile.plan.checks import check_parent
from copyhold.manager.reconcile.rollout.waves import Waves
from copyhold.manager.reconcile.state.inventory import without_inventory
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.steps import Steps
from copyhold.policy.agenda.batching import batch_size
from copyhold.policy.agenda.new_namespaces import new_namespaces
from copyhold.policy.agenda.results import Batch, Planned
from copyhold.policy.agenda.steps import PlanBatch, Write


def find_new_namespaces(ctx: ReconcileContext, state: ParentState) -> frozenset[str]:
    """The namespaces without a record, for a Ready parent that was just loaded. Empty if they are more than one batch."""
    parent = state.parent
    if not parent.traits.has_groups or parent.cordoned:
        return frozenset()
    plan_ctx = ctx.scheduler.plan_context(parent)
    try:
        intent = parent.intent()
        check_parent(plan_ctx, parent, intent, ctx.scheduler.dependencies)
        units = new_namespaces(intent, plan_ctx.tenancy, state.records.units.keys(), reserved=plan_ctx.reserved)
    except Problem:  # the reconcile reports it
        return frozenset()
    return units if len(units) <= batch_size(intent, state.records, state.inventory.layout) else frozenset()


async def apply_new_namespaces(ctx: ReconcileContext, state: ParentState, units: frozenset[str]) -> None:
    """Record and apply these units. It changes no condition, so a full reconcile must follow.

    It prunes nothing, apart from the early revocation that runs beside any slow reconcile.
    Raises the problems of saving the inventory.
    """

    async def save() -> None:
        await state.save(without_inventory(state.inventory.status), keep_generation=True)

    interruption = Interruption(ctx.scheduler, state)
    steps = Steps(ctx, state, state.parent.intent(), Waves(ctx, state), save, units)
    state.begin_batches()
    async with revoking_if_slow(ctx, state, interruption):
        batch = Batch(units, urgent=True, is_one_of_several=True)
        planned = await steps.perform(PlanBatch(batch), interruption.is_due)
        if isinstance(planned, Planned):
            await steps.perform(Write(planned, following=0), interruption.is_due)
    state.use_saved_parent()
