"""Finds out, without a write, what a full reconcile would do about the bindings of a parent.

The result shows the withdrawn access of a parent whose steps do not reach their pruning, because it is blocked,
cordoned, queued or slow. The units are planned in batches, and only the decisions about bindings and the removals are kept.
"""

from collections.abc import Callable
from dataclasses import dataclass, field, replace

from copyhold.apis.intent import Intent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, PendingChange, Record
from copyhold.manager.common.logs import logger
from copyhold.manager.common.plan_memory import PlanMemory
from copyhold.manager.reconcile.context import ReconcileContext
from copyhold.manager.reconcile.plan.decisions import owner_of
from copyhold.manager.reconcile.plan.planner import plan_units, with_item_changes
from copyhold.manager.reconcile.plan.without_rendering import propose_nothing
from copyhold.manager.reconcile.prune.unfinished_bindings import has_bindings, unfinished_bindings, unrendered_bindings
from copyhold.manager.reconcile.read.plan_context import PlanRequest, UnitProblem
from copyhold.manager.reconcile.read.sources import Reads
from copyhold.manager.reconcile.rollout.waves import Waves
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.reconcile.state.selection import all_units
from copyhold.policy.agenda.batching import forecast_size
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.plan.changes import with_change, withdrawal
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.access import Unfinished
from copyhold.policy.render.producers.departure import departures
from copyhold.policy.tenancy import Tenancy


@dataclass(slots=True)
class BindingForecast:
    """What a full reconcile would do about the bindings of a parent."""

    owner: Owner
    tenancy: Tenancy
    bindings: list[Decision] = field(default_factory=list)  # for the bindings that differ from their manifests, or have none
    # The removals of all kinds, because the delete budget counts them together. Empty if no binding is among them.
    removals: list[Decision] = field(default_factory=list)
    has_left: Callable[[Record], bool] = lambda _record: False  # whether a target's unit has left the scope
    postponed: Callable[[Decision], bool] = lambda _decision: False  # whether it waits for its wave
    waves: Waves | None = None  # the rollout from which `postponed` comes; a blocked parent continues it with `pace_access`

    def split(self, plan: Plan) -> tuple[Plan, Plan]:
        """Split the plan of a blocked parent in two.

        The first plan has the decisions about the units that have left the scope. The second has the removals that this forecast
        has found in the units that are still selected.
        """
        in_scope = {removal.key for removal in plan.removals if removal.item.record and not self.has_left(removal.item.record)}
        in_scope.intersection_update(removal.key for removal in self.removals)
        others = plan.having(decision for decision in plan.decisions if decision.key not in in_scope)
        return others, plan.having(removal for removal in plan.removals if removal.key in in_scope)

    def unfinished(self, decision: Decision) -> Unfinished:
        """Pair a decision that is not executed now with the reason for the status: its wave, a wait, or its own reason."""
        if self.postponed(decision):
            return Unfinished(decision, Reason.ROLLOUT_PENDING)
        return Unfinished(decision, Reason.WAITING if decision.writes else decision.reason)


async def forecast_bindings(ctx: ReconcileContext, state: ParentState, *, can_render: bool = True) -> BindingForecast:
    """Plan all units without changing a target or a record.

    If the parent cannot be rendered, the forecast shows only which bindings are in units that have left the scope.
    """
    plan_ctx = ctx.scheduler.plan_context(state.parent)
    forecast = BindingForecast(owner_of(state.parent, state.last_plan.identity), plan_ctx.tenancy)
    if not has_bindings(state):
        return forecast
    if state.parent.deleting:
        bindings = frozenset(filter(is_binding, state.records))
        plan = (await propose_nothing(plan_ctx, state.parent, state.records, PlanRequest(ctx.clock.now(), only=bindings))).plan
        return BindingForecast(plan.owner, plan_ctx.tenancy, removals=list(plan.removals))

    try:
        intent = state.parent.intent()
        forecast.has_left = departures(intent, plan_ctx.tenancy, plan_ctx.reserved)
        if can_render:
            return await _plan_all(ctx, state, intent)
    except Problem as problem:
        logger().warning("bindings not planned", parent=str(state.parent), reason=str(problem.reason), message=str(problem))
    forecast.bindings = unrendered_bindings(state.records.values(), forecast.has_left)
    return forecast


async def _plan_all(ctx: ReconcileContext, state: ParentState, intent: Intent) -> BindingForecast:
    """Plan all units in batches, and combine their decisions. Raises the problems that block the parent."""
    plan_ctx = ctx.scheduler.plan_context(state.parent)
    if plan_ctx.memory is not None:  # take the same memory limit, but do not wait for other plans to free it
        plan_ctx = replace(plan_ctx, memory=PlanMemory(plan_ctx.memory.most))
    units = sorted(all_units(plan_ctx, state, intent))
    size = forecast_size(intent, state.records, state.inventory.layout)

    # 1. Plan the batches.
    reads = Reads()
    wanted = set[Key]()
    bindings = []
    removals: list[Decision] = []
    item_digests: dict[tuple[str, str], str] = {}
    problems: list[UnitProblem] = []
    # The targets of several units that may be pruned if no batch renders them: no invalid Tenant or failure can hide them.
    certain_shared = set[Key]()
    if not plan_ctx.tenancy.unclear and not plan_ctx.tenancy.unknown:
        certain_shared.update(state.records.of((SHARED,)))
    for at in range(0, len(units), size):
        request = PlanRequest(ctx.clock.now(), frozenset(units[at : at + size]))
        proposal = await plan_units(plan_ctx, state.parent, intent, state.records, request, reads)
        state.add_sources(proposal.sources.keys() - state.last_plan.sources.keys())
        wanted |= proposal.wanted
        item_digests |= proposal.item_digests
        bindings += unfinished_bindings(proposal)
        removals += proposal.plan.removals
        problems += proposal.problems
        certain_shared -= proposal.unresolved

    # 2. Plan the removal of the shared targets that no batch has rendered, because no single batch shows that they are unwanted.
    # The uncertain ones are kept. A concurrent reconcile may also have added one that no batch has seen.
    shared = {key: state.records[key] for key in state.records.of((SHARED,)) if key not in wanted}
    kept = [shared.pop(key) for key in sorted(shared.keys() - certain_shared)]
    proposal = await propose_nothing(plan_ctx, state.parent, shared, PlanRequest(ctx.clock.now()))

    # 3. Mark the decisions that skip their wave because of an item, and separate the bindings from the removals again.
    together = proposal.plan.having((*bindings, *proposal.plan.removals))  # a replacement may have to skip its wave too
    with_items = with_item_changes(together, state.parent, intent, item_digests, problems).decisions
    bindings = [decision for decision in with_items if decision.key not in shared] + unrendered_bindings(kept)
    removals += [decision for decision in with_items if decision.key in shared]

    # 4. The removals matter only if a binding is among them. A rollout may postpone any of the decisions.
    forecast = BindingForecast(proposal.plan.owner, plan_ctx.tenancy, bindings)
    forecast.has_left = departures(intent, plan_ctx.tenancy, plan_ctx.reserved)
    removals = [removal for removal in removals if removal.key not in wanted]
    if any(is_binding(removal.key) for removal in removals):
        forecast.removals = [_with_recorded_number(state, removal) for removal in removals]
    if forecast.bindings or forecast.removals:
        forecast.waves = Waves(ctx, state)
        forecast.postponed = await forecast.waves.forecast(intent, reads)
    return forecast


def _with_recorded_number(state: ParentState, removal: Decision) -> Decision:
    """The removal with the change number that its record already has.

    Each withdrawal has the number of the plan that made it. A forecast applies nothing, so it must not assign a new one.
    """
    stored = withdrawal(state.records.get(removal.key)) or PendingChange()
    planned = withdrawal(removal.item.record) or stored
    return with_change(removal, planned._replace(number=stored.number))
