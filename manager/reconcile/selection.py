"""Selects the units of a reconcile, and divides those of a large parent into batches (ADR 38)."""

from apis.intent import Intent, ScopeKind
from apis.reasons import Reason
from apis.record import SHARED
from manager.common.pacing import paced
from manager.reconcile.plan_context import PlanContext
from manager.reconcile.state import ParentState
from policy.agenda.results import Selected, Units
from policy.plan.batching import LANES, batch_size
from policy.tenancy import select


def requested_units(state: ParentState, triggered: Units) -> Units:
    """The units to begin with. Single units are enough only after a full reconcile of this generation."""
    if triggered is None or not state.is_covered:
        return None
    # After a change of spec.scope, a kept target belongs to none of the units that it waits for.
    kept = {record.unit for record in state.records.with_reason(Reason.REPLACEMENT_PENDING)}
    return triggered | (kept - (state.last_plan.units or set()))


async def divide(plan_ctx: PlanContext, state: ParentState, intent: Intent, units: Units) -> Selected:
    """Divide the units, unless they are few or cannot be planned separately. Raises the problems that block the parent."""
    has_separate_units = state.parent.traits.has_groups and intent.scope.kind != ScopeKind.NONE
    if not has_separate_units or state.has_duplicate:
        return Selected(units)

    divided = all_units(plan_ctx, state, intent) if units is None else units
    size = batch_size(intent, state.records, state.inventory.layout)
    if len(divided) <= LANES * size:
        return Selected(units)

    recorded = state.records.units.keys() & divided
    drifted = [unit async for unit in paced(recorded) if _has_drifted(plan_ctx, state, unit)]
    return Selected(units, divided, new=divided - recorded, drifted=frozenset(drifted), batch_size=size)


def all_units(plan_ctx: PlanContext, state: ParentState, intent: Intent) -> frozenset[str]:
    """The selected units, and those that were selected before."""
    selected = select(intent, plan_ctx.tenancy, reserved=plan_ctx.reserved).units
    return frozenset(selected).union(state.records.units, state.last_plan.units or ()) - {SHARED}


def _has_drifted(plan_ctx: PlanContext, state: ParentState, unit: str) -> bool:
    records = {key: state.records[key] for key in state.records.of((unit,))}
    return any(plan_ctx.index.differing(records, state.parent.manager))
