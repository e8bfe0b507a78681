"""Selects the units of a reconcile, and divides those of a large parent into batches (ADR 38).

A watch event triggers single units or items. These are planned by themselves only if the others cannot change the result.
Otherwise `requested_units` widens the work: from an item to its unit, or to all units, which it returns as None.
"""

from collections.abc import Callable

from copyhold.apis.intent import Intent, ScopeKind
from copyhold.apis.parts import is_part, split_part
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED
from copyhold.manager.common.pacing import paced
from copyhold.manager.reconcile.read.plan_context import PlanContext
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.policy.agenda.batching import LANES, batch_size
from copyhold.policy.agenda.results import Selected, Units
from copyhold.policy.agenda.work import Coupling, names_of, widen, work_of
from copyhold.policy.plan.changes import withdrawal
from copyhold.policy.render.producers.kept_by_failures import has_one_unit, may_be_kept_elsewhere
from copyhold.policy.rollout.progress import Phase
from copyhold.policy.tenancy import Tenancy, select


def requested_units(state: ParentState, intent: Intent, world: Tenancy, triggered: Units) -> Units:
    """The units to begin with. Single units are enough only after a full reconcile of this generation."""
    if triggered is None or not state.is_fully_reconciled:
        return None
    selected = state.last_plan.units or frozenset()
    awaiting_replacement = state.records.with_reason(Reason.REPLACEMENT_PENDING)
    coupling = Coupling(
        all_units=_waits_for_another_unit(state, intent, world),
        common_items=state.shared or state.rollout is not None,
        all_items=state.shared or _needs_whole_units(state),
        is_entangled=_entangled_units(state),
        selected=selected,
        waiting={record.unit for record in awaiting_replacement if record.unit not in selected},
    )
    # The delete budget counts the removals of one plan. So include the parts whose removals only wait for a missing source,
    # because their data is about to be deleted too.
    counted = (record.part for record in state.records.with_reason(Reason.SOURCE_PENDING))
    return names_of(widen(work_of(triggered.union(counted)), coupling))


def _waits_for_another_unit(state: ParentState, intent: Intent, world: Tenancy) -> bool:
    """Whether a render failure in one unit may keep a leaving target of another unit, because it might render that target too.

    Only a full reconcile prunes such a target after the failure has ended.
    """
    problems = list(state.last_plan.all_problems())
    if not problems:
        return False
    failed_units = {problem.unit for problem in problems if not problem.item and problem.only is None}
    leaving = (state.records[key] for key in state.leaving)
    of_others = (record for record in leaving if record.unit not in failed_units or not has_one_unit(record, intent))
    return any(may_be_kept_elsewhere(record, intent, world) for record in of_others)


def _needs_whole_units(state: ParentState) -> bool:
    """Whether the rollout forbids a plan of single items.

    A running rollout compares whole units. A complete one must see the whole list of items, to notice that the next one begins.
    """
    rollout = state.rollout
    if rollout is None:
        return False
    return rollout.progress.phase is not Phase.COMPLETE or any(source.has_items for source in rollout.survey.shared_sources)


def _entangled_units(state: ParentState) -> Callable[[str], bool]:
    """A function that tests whether the items of a unit must be planned together.

    They must if the unit as a whole has a problem, if it has a target of several items, or if the spec has withdrawn a target.
    """
    failed = {problem.part for problem in state.last_plan.all_problems()}
    units = {name for name in failed if not is_part(name)}
    for key in state.leaving:
        record = state.records[key]
        change = withdrawal(record)
        follows_own_namespace = change and change.follows  # an object there has changed, and not the spec
        if record.part not in failed and not follows_own_namespace:
            units.add(record.unit)
    # `records.parts` has the name of a unit if several items render one of its targets.
    return lambda unit: unit in units or unit in state.records.parts


async def divide(plan_ctx: PlanContext, state: ParentState, intent: Intent, units: Units) -> Selected:
    """Divide the units, unless they are few or cannot be planned separately. Raises the problems that block the parent."""
    has_separate_units = state.parent.traits.has_groups and intent.scope.kind != ScopeKind.NONE
    if not has_separate_units or state.has_duplicate:
        return Selected(units)

    divided = all_units(plan_ctx, state, intent) if units is None else units
    size = batch_size(intent, state.records, state.inventory.layout)
    if sum(not is_part(name) for name in divided) <= LANES * size:
        return Selected(units)

    divided = frozenset(split_part(name)[0] for name in divided)  # a batch has whole units
    if units:  # None stays, because it stands for a full reconcile
        units = divided
    recorded = state.records.units.keys() & divided
    drifted = [unit async for unit in paced(recorded) if _has_drifted(plan_ctx, state, unit)]
    return Selected(units, divided, new=divided - recorded, drifted=frozenset(drifted), batch_size=size)


def all_units(plan_ctx: PlanContext, state: ParentState, intent: Intent) -> frozenset[str]:
    """The selected units, and those that were selected before."""
    selected = select(intent, plan_ctx.tenancy, reserved=plan_ctx.reserved).units
    return frozenset(selected).union(state.records.units, state.last_plan.units or ()) - {SHARED}


def _has_drifted(plan_ctx: PlanContext, state: ParentState, unit: str) -> bool:
    """Whether the watches show that a target of the unit differs from its record."""
    records = {key: state.records[key] for key in state.records.of((unit,))}
    return any(plan_ctx.index.possibly_drifted(records, state.parent.manager))
