"""The reconcile of a cordoned parent. It compares the targets with the spec, and changes neither a target nor a record."""

from dataclasses import replace

from copyhold.apis.meta import Key
from copyhold.apis.problems import Invalid, Problem
from copyhold.apis.record import SHARED
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.plan.planner import plan_units
from copyhold.manager.reconcile.prune.withdrawn_access import cordoned_access, end_withdrawn_access
from copyhold.manager.reconcile.read.plan_context import PlanRequest
from copyhold.manager.reconcile.read.sources import Reads
from copyhold.manager.reconcile.run import Run
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.manager.reconcile.state.selection import all_units
from copyhold.policy.agenda.batching import forecast_size
from copyhold.policy.report.drift import Difference, Drift, difference_of


async def reconcile_cordoned(run: Run) -> Result:
    """Report the withdrawn access and the drift."""
    ctx = run.ctx
    state = run.state
    state.was_interrupted = False

    ended = await end_withdrawn_access(ctx, state, await cordoned_access(ctx, state))
    state.revocations = ended.remaining
    result = ended.result
    result.merge(await _compare_if_due(ctx, state, is_requested=bool(run.request)))

    run.answer_request()
    await run.save(cordoned=True)
    return result


async def _compare_if_due(ctx: ReconcileContext, state: ParentState, *, is_requested: bool) -> Result:
    """Update `state.drift` after an edit, for a request to reconcile, and once in each resync period."""
    parent = state.parent
    if not parent.traits.is_resource:
        return Result()
    try:
        resync = parent.intent().resync
    except Invalid:  # the comparison reports it
        resync = 0.0

    if state.drift is None or is_requested or state.drift.is_due(parent.generation, ctx.clock.now(), resync):
        state.drift = await _find_drift(ctx, state, is_requested=is_requested)
    if not resync:
        return Result()
    age = (ctx.clock.now() - state.drift.at).total_seconds()
    return Result({WHOLE: resync - age})


async def _find_drift(ctx: ReconcileContext, state: ParentState, *, is_requested: bool) -> Drift:
    generation = state.parent.generation
    # A request often follows an edit at once, and no later watch event corrects its answer. So it reads all targets again.
    fresh = frozenset(state.records) if is_requested else frozenset()
    found: dict[Key, Difference] = {}
    problems: list[Problem] = []
    try:
        await _compare(ctx, state, fresh, found, problems)
    except Problem as problem:
        problems.insert(0, problem)
    # The time is taken at the end, so that a long comparison is not due again at once.
    return Drift.of(generation, ctx.clock.now(), found, problems)


async def _compare(
    ctx: ReconcileContext, state: ParentState, fresh: frozenset[Key], found: dict[Key, Difference], problems: list[Problem]
) -> None:
    """Plan all units, and add to `found` and `problems`. They keep the results of the earlier batches if one raises."""
    # An optimistic plan takes a target without a record for absent, and its create shows if it is not. No create follows here.
    plan_ctx = replace(ctx.scheduler.plan_context(state.parent), optimistic=False)
    intent = state.parent.intent()
    units = sorted(all_units(plan_ctx, state, intent))
    size = forecast_size(intent, state.records, state.inventory.layout)

    reads = Reads()
    wanted = set[Key]()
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

    # A shared target is unwanted only if no batch renders it, and nothing has failed to render.
    if not problems:
        unrendered = (key for key in state.records.of((SHARED,)) if key not in wanted and not state.is_gone(key))
        found |= dict.fromkeys(unrendered, Difference.UNWANTED)

    # A target that one batch would prune and another renders has only moved between units.
    unwanted = (key for key, difference in found.items() if difference is Difference.UNWANTED)
    for key in wanted.intersection(unwanted):
        found[key] = Difference.DIFFERENT
