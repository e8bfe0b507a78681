"""Merges a proposal into the state of its parent, and executes it."""

from collections.abc import Awaitable, Callable, Iterable, Mapping
from dataclasses import replace
from typing import TypeVar

from apis.meta import Key
from apis.problems import Invalid
from apis.record import SHARED
from manager.reconcile.apply import ApplyHooks, Save, Turns, apply_plan, delay_pruning, retry, throttle_repairs
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.executor import Between
from manager.reconcile.plan_context import NO_UNIT
from manager.reconcile.planner import Proposal
from manager.reconcile.rollout import withhold
from manager.reconcile.state import WHOLE, AllExcept, LastPlan, ParentState
from policy.plan.order import Plan

T = TypeVar("T")


def accept_proposal(ctx: ReconcileContext, state: ParentState, proposal: Proposal, units: frozenset[str] | None) -> Result:
    """Note what the planner found for these units, or for all, and watch the kinds of their targets."""
    # Only a parent that has hints is triggered by every namespace, so its first hints may have missed a change.
    first_hints = proposal.hints.unmatched and not state.last_plan.hints.unmatched
    outdated = first_hints and proposal.tenancy is not ctx.scheduler.plan_context(state.parent).tenancy
    state.last_plan = _updated(state, proposal, units)
    if state.rollout is not None:
        state.rollout.survey.update(proposal, units)
    state.put_all(proposal.noted)
    state.retries.reset(WHOLE)
    ctx.scheduler.watch(proposal)
    return Result({NO_UNIT: 0.0} if outdated else {})


async def execute_proposal(
    ctx: ReconcileContext,
    state: ParentState,
    proposal: Proposal,
    replan: Callable[[frozenset[Key]], Awaitable[Proposal]],
    save: Save,
    interleave: Callable[[Plan], Between] | None = None,
    turns: Turns | None = None,
) -> Result:
    """Execute the plan of a proposal, within the rollout, the throttles and the delete budget."""
    state.put_all(proposal.budgeted)
    plan, result = throttle_repairs(ctx, state, withhold(state, proposal.plan))
    plan, delayed = delay_pruning(ctx, state, plan)
    counted = {decision.key for decision in plan.removals}

    async def again(stale: frozenset[Key]) -> Plan:
        fresh = withhold(state, (await replan(stale)).plan)
        uncounted = {decision.key for decision in fresh.removals} - counted
        if not uncounted or not state.parent.kind.prune_budget:
            return fresh
        result.requeue_after(WHOLE, 0.0)  # the next reconcile checks these removals against the budget
        return replace(fresh, decisions=tuple(each for each in fresh.decisions if each.key not in uncounted))

    hooks = ApplyHooks(save, again, interleave(plan) if interleave else None, turns=turns or Turns())
    result.merge(await apply_plan(ctx, state, plan, hooks))
    result.merge(delayed)
    for each in proposal.problems:
        if not isinstance(each.problem, Invalid):
            result.merge(retry(state, each.unit, [each.problem]))
    result.requeue_after(WHOLE, proposal.requeue_after)
    return result


def _updated(state: ParentState, proposal: Proposal, units: frozenset[str] | None) -> LastPlan:
    """Merge a proposal into the last plan. A partial proposal replaces only its own units."""
    last, records, selection = state.last_plan, state.records, proposal.selection
    selected = frozenset(selection.units if units is None else (unit for unit in units if unit in selection.units))
    kept, planned = (LastPlan(), selected.union(last.instances)) if units is None else (last, units)
    problems = _without(kept.problems, planned)
    for each in proposal.problems:
        problems[each.unit] = (*problems.get(each.unit, ()), each)
    untouched = records.of(proposal.frozen | {SHARED}) if proposal.frozen else ()
    unwanted = frozenset(records) if units is None else state.leaving.union(records.of(units))
    return replace(
        last,
        problems=problems,
        sources={**kept.sources, **{one: _with(kept.sources.get(one), of) for one, of in proposal.sources.items()}},
        wanted=AllExcept(records, unwanted.difference(proposal.wanted, proposal.noted, untouched)),
        instances=_without(last.instances, planned - proposal.frozen) | dict(proposal.instances),
        units=_with(kept.units - left if kept.units and (left := planned - selected) else kept.units, selected),
        tenants=selection.tenants,
        identity=proposal.identity,
        blocked=proposal.prune_message or kept.blocked,
        hints=proposal.hints,
        findings=_without(kept.findings, planned) | dict(proposal.findings),
    )


def _without(by_unit: Mapping[str, T], units: Iterable[str]) -> dict[str, T]:
    rest = dict(by_unit)
    for unit in units:
        rest.pop(unit, None)
    return rest


def _with(known: frozenset[str] | None, units: frozenset[str]) -> frozenset[str]:
    """The union. It is `known` itself if nothing is new, which spares the triggers a comparison."""
    return units if known is None else known if units <= known else known | units
