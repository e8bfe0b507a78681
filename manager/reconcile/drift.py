"""Compares the targets of a cordoned parent with its spec. It changes neither a target nor a record."""

from dataclasses import replace

from copyhold.apis.meta import Key
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.record import SHARED
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.plan.planner import plan_units
from copyhold.manager.reconcile.read.plan_context import PlanRequest
from copyhold.manager.reconcile.read.sources import Reads
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.manager.reconcile.state.selection import all_units
from copyhold.policy.agenda.batching import forecast_size
from copyhold.policy.report.drift import Difference, Drift, difference_of


async def compare_if_due(ctx: ReconcileContext, state: ParentState) -> Result:
    """Update `state.drift` after an edit, for a request, and once in each resync period."""
    parent = state.parent
    if not parent.traits.is_resource:
        return Result()
    try:
        resync = parent.intent().resync
    except Invalid:  # the comparison reports it
        resync = 0.0
    if state.drift is None or state.request.running or state.drift.is_due(parent.generation, ctx.clock.now(), resync):
        found: dict[Key, Difference] = {}
        problems: list[Problem] = []
        try:
            await _compare(ctx, state, found, problems)
        except Problem as problem:
            problems.insert(0, problem)
        state.drift = Drift.of(parent.generation, ctx.clock.now(), found, problems)  # a long comparison must not follow itself
    return Result({WHOLE: resync - (ctx.clock.now() - state.drift.at).total_seconds()} if resync else {})


async def _compare(ctx: ReconcileContext, state: ParentState, found: dict[Key, Difference], problems: list[Problem]) -> None:
    # No create will show that an object without a record exists.
    plan_ctx, intent = replace(ctx.scheduler.plan_context(state.parent), optimistic=False), state.parent.intent()
    units, reads, wanted = sorted(all_units(plan_ctx, state, intent)), Reads(), set[Key]()
    size = forecast_size(intent, state.records, state.inventory.layout)
    # A request often follows an edit at once, and no later watch event corrects its answer.
    fresh = frozenset(state.records if state.request.running else ())
    for at in range(0, len(units), size):
        request = PlanRequest(ctx.clock.now(), frozenset(units[at : at + size]), fresh)
        proposal = await plan_units(plan_ctx, state.parent, intent, state.records, request, reads)
        wanted |= proposal.wanted
        problems += (failure.problem for failure in proposal.problems)
        found |= dict.fromkeys((removal.key for removal in proposal.plan.removals), Difference.UNWANTED)
        for decision in proposal.plan.decisions:
            if isinstance(decision.item.condition, Problem):
                problems.append(decision.item.condition)
            elif decision.item.desired is not None and (difference := difference_of(decision)):
                found[decision.key] = difference

    # No single batch shows that a target is unwanted if another unit may render it.
    shared = () if problems else (key for key in state.records.of((SHARED,)) if not state.is_gone(key))
    found |= dict.fromkeys((key for key in shared if key not in wanted), Difference.UNWANTED)
    for key in wanted.intersection(key for key, difference in found.items() if difference is Difference.UNWANTED):
        found[key] = Difference.DIFFERENT
