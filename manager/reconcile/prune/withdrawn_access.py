"""Ends withdrawn access: a live binding names a user or a group that its parent no longer renders.

`end_withdrawn_access` is the only function that does so outside the step "prune". A *forecast* is a plan of all units
that writes nothing. The callers differ in what they know:

| When | The `WithdrawnAccess` comes from |
| --- | --- |
| after the steps, or after a parent's deletion | the bindings that the steps have left |
| beside a slow reconcile, for a queued parent, or after failed steps | `forecast_access` |
| while the parent is blocked | `blocked_access` |
| while the parent is cordoned, which only reports it | `cordoned_access` |
"""

from collections.abc import Mapping, Sequence
from dataclasses import field, replace

from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.interruption import Stopped, never
from copyhold.manager.reconcile.prune.forecast import BindingForecast, forecast_bindings
from copyhold.manager.reconcile.prune.step import Pruning, prune
from copyhold.manager.reconcile.prune.subjects import remove_withdrawn_people
from copyhold.manager.reconcile.prune.unfinished_bindings import remaining_bindings, replacements_in
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.write.step import Save, unsaved
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.plan.decision import Owner
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.access import Revocation, Unfinished
from copyhold.policy.prune.budget import within_budget
from copyhold.policy.prune.evidence import NO_APPLIES, Applies
from copyhold.policy.tenancy import Tenancy


@value_class
class DueRemovals:
    """Removals from a forecast that the delete budget has counted. Only those of people's bindings are executed."""

    forecast: BindingForecast
    plan: Plan


@value_class
class DepartedTargets:
    """The removals in units that have left the scope, and the cached tenancy from before their plan."""

    plan: Plan
    tenancy: Tenancy


@value_class
class WithdrawnAccess:
    """The bindings that may still grant withdrawn access."""

    owner: Owner
    staying: Sequence[Unfinished]  # they are neither applied nor removed now
    due: DueRemovals | None = None  # the removals that a forecast has found
    departed: DepartedTargets | None = None  # only for a blocked parent
    # The units to requeue, because a binding there needs an apply. A concurrent step may have had a newer manifest of it.
    units_to_apply: frozenset[str] = frozenset()


@value_class
class EndedAccess:
    """The access that remains, and the requeues. If the work was stopped, nothing is known about the remaining access."""

    result: Result
    remaining: Mapping[Key, Revocation] = field(default_factory=dict)
    was_stopped: bool = False


async def end_withdrawn_access(
    ctx: ReconcileContext, state: ParentState, access: WithdrawnAccess, save: Save = unsaved, stopped: Stopped = never
) -> EndedAccess:
    """End the access that need not wait. Raises the problems of saving, and of reading other parents."""
    result = Result()
    staying = list(access.staying)
    for unit in access.units_to_apply:
        result.requeue(unit)

    # 1. Delete the bindings of people. They come first, so that no other removal delays them.
    if access.due is not None:
        undeleted, requeues = await _delete_bindings(ctx, state, access.due, staying, save, stopped)
        staying += undeleted
        result.merge(requeues)

    # 2. Prune the units that have left the scope, because their bindings need no edit once they are deleted.
    if (departed := access.departed) is not None:
        result.merge(await prune(ctx, state, departed.plan, save, NO_APPLIES, stopped=stopped, planned_tenancy=departed.tenancy))
        staying += remaining_bindings(state, departed.plan)

    # 3. Remove the withdrawn people from each binding that stays, unless a newer spec may name them again.
    if stopped():
        return EndedAccess(result, was_stopped=True)
    remaining, requeues = await remove_withdrawn_people(ctx, state, access.owner, staying)
    result.merge(requeues)
    return EndedAccess(result, remaining)


async def _delete_bindings(
    ctx: ReconcileContext, state: ParentState, due: DueRemovals, staying: Sequence[Unfinished], save: Save, stopped: Stopped
) -> tuple[list[Unfinished], Result]:
    """Execute the due removals of people's bindings. Returns the due bindings that still exist."""
    forecast = due.forecast
    plan = due.plan.having(decision for decision in due.plan.decisions if is_binding(decision.key))
    applies = Applies((), forecast.has_left, forecast.postponed, replacements_in(state, staying))

    pruning = await Pruning.of(ctx, state, plan, save, applies, forecast.tenancy)
    pruning = replace(pruning, stopped=stopped)
    of_people, others = pruning.split(plan)
    await pruning.execute(of_people)
    return [*remaining_bindings(state, of_people), *map(forecast.unfinished, others.decisions)], pruning.result


async def forecast_access(ctx: ReconcileContext, state: ParentState) -> WithdrawnAccess:
    """Plan all units, to find the withdrawn access that the steps have not reached."""
    forecast = await forecast_bindings(ctx, state)
    removals = Plan(forecast.owner, tuple(forecast.removals))
    if not state.parent.deleting:
        removals = within_budget(removals, state.parent, state.records, state.pruned, ctx.clock.now(), forecast.has_left).plan

    # The steps record the removals that wait. These decisions may be older, and would overwrite those records.
    due = removals.having(removal for removal in removals.decisions if not forecast.postponed(removal))
    updates = (decision for decision in forecast.bindings if decision.writes and decision.item.record)
    return WithdrawnAccess(
        forecast.owner,
        staying=list(map(forecast.unfinished, forecast.bindings)),
        due=DueRemovals(forecast, due),
        units_to_apply=frozenset(update.source.unit for update in updates if not forecast.postponed(update)),
    )


def blocked_access(forecast: BindingForecast, departed: DepartedTargets, in_scope: Plan) -> WithdrawnAccess:
    """The access of a blocked parent. `in_scope` has the removals in the units that it still selects."""
    staying = list(map(forecast.unfinished, forecast.bindings))
    return WithdrawnAccess(departed.plan.owner, staying, DueRemovals(forecast, in_scope), departed)


async def cordoned_access(ctx: ReconcileContext, state: ParentState) -> WithdrawnAccess:
    """The access of a cordoned parent. All of it waits, so nothing is written."""
    forecast = await forecast_bindings(ctx, state)
    decisions = (*forecast.bindings, *forecast.removals)
    return WithdrawnAccess(
        forecast.owner, [Unfinished(decision, Reason.CORDONED) for decision in decisions if is_binding(decision.key)]
    )
