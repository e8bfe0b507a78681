"""The standard reconciler: checks a parent, runs the loop of steps, and reports how it has ended."""

from functools import partial

from copyhold.apis.intent import Family, Intent
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Blocked, Problem, Stale
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.drift import compare_if_due
from copyhold.manager.reconcile.finalize import finalize
from copyhold.manager.reconcile.hooks import NATIVE, Hooks
from copyhold.manager.reconcile.interruption import Interruption
from copyhold.manager.reconcile.loop import Loop
from copyhold.manager.reconcile.plan.planner import check_parent, check_templates, propose_outside
from copyhold.manager.reconcile.prune.step import poll_removals, prune, record_choices, remaining_bindings
from copyhold.manager.reconcile.prune.subjects import revoke
from copyhold.manager.reconcile.prune.withdrawn_access import (
    forecast_bindings,
    prune_bindings_of_people,
    report_cordoned_access,
    revoke_early,
    revoking_if_slow,
)
from copyhold.manager.reconcile.read.plan_context import NO_UNIT, PlanRequest
from copyhold.manager.reconcile.report.step import save_status
from copyhold.manager.reconcile.requests import accept_request
from copyhold.manager.reconcile.rollout.waves import Waves
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.manager.reconcile.state.selection import requested_units
from copyhold.manager.reconcile.steps import Steps
from copyhold.manager.reconcile.write.backoff import retry
from copyhold.manager.reconcile.write.health import poll_delay
from copyhold.policy.account import Accounts, account, impersonation_denial
from copyhold.policy.agenda.interruption import is_deleted
from copyhold.policy.agenda.results import Failed, ParentBlocked, Units
from copyhold.policy.agenda.state import Extent
from copyhold.policy.agenda.steps import Report
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.prune.budget import Pruned, interrupted_removals
from copyhold.policy.prune.confirmations import confirmed_records
from copyhold.policy.prune.evidence import NO_APPLIES

_CAN_STILL_RENDER = (Reason.DEPENDENCY_NOT_READY, Reason.DEPENDENCY_CYCLE, Reason.IMPERSONATION_FAILED)
"""A parent that is blocked for one of these reasons is still rendered, to find its withdrawn access."""


class ResourceReconciler:
    """The `Reconciler` of TenantResources and GlobalTenantResources, and the base class of the others."""

    async def reconcile(self, ctx: ReconcileContext, state: ParentState, units: frozenset[str] | None) -> Result:
        """Run the standard reconcile."""
        return await reconcile(ctx, state, units)

    def urgent(self, parent: Parent) -> bool:  # noqa: ARG002 - the protocol's signature
        """No parent of this kind is urgent."""
        return False

    async def inventory_lost(self, parent: Parent) -> bool:
        """Whether the status was lost, as in a restore from a backup."""
        return "observedGeneration" not in parent.status


async def reconcile(
    ctx: ReconcileContext, state: ParentState, units: frozenset[str] | None = None, hooks: Hooks = NATIVE
) -> Result:
    """Reconcile a parent, or some of its units. Problems of targets are reported in the status.

    Raises the problems of saving the inventory, and Stale if another replica has saved it.
    """
    interruption = Interruption(ctx.scheduler, state)
    async with revoking_if_slow(ctx, state, interruption) as revoked:
        request_retry = await accept_request(ctx, state)
        result = await _reconcile(ctx, state, None if state.request.running else units, hooks, interruption)
    result.merge(request_retry)
    result.merge(revoked)
    return result


async def _reconcile(ctx: ReconcileContext, state: ParentState, units: Units, hooks: Hooks, interruption: Interruption) -> Result:
    parent = state.parent
    waves = Waves(ctx, state)
    units = await waves.resume(units)
    if units is None or not state.is_fully_reconciled:
        await record_choices(ctx, state)

    if parent.deleting or not parent.cordoned:
        state.drift = None
    if parent.deleting:
        state.note_answered()
        return await finalize(ctx, state, hooks, partial(save_status, ctx, state, hooks.report))
    if parent.cordoned:
        state.note_completed()
        result = await report_cordoned_access(ctx, state)
        result.merge(await compare_if_due(ctx, state))
        state.note_answered()
        await save_status(ctx, state, hooks.report, cordoned=True)
        return result
    return await _run_steps(ctx, state, hooks, waves, units, interruption)


async def _run_steps(
    ctx: ReconcileContext, state: ParentState, hooks: Hooks, waves: Waves, units: Units, interruption: Interruption
) -> Result:
    async def save() -> None:
        await save_status(ctx, state, hooks.report, working=True)
        interruption.see(state.inventory.after(state.parent))  # the response can be ahead of the watch

    denial = await _impersonation_problem(ctx, state) if units is None or not state.is_fully_reconciled else None
    try:
        intent = await _prepare(ctx, state, hooks, denial)
    except Problem as problem:
        return await _report_blocked(ctx, state, hooks, problem, interruption)

    requested = requested_units(state, intent, ctx.scheduler.plan_context(state.parent).tenancy, units)
    status_lagged, pruned = state.status_lags, state.pruned
    steps = Steps(ctx, state, intent, waves, save, requested)
    extent = Extent.ALL_IN_BATCHES if steps.requested is None else Extent.REQUESTED
    report = await Loop(ctx.scheduler, state, steps.perform, interruption.is_due, extent).run()
    state.inventory.expected = 0
    if _may_never_prune(report) and any(map(is_binding, state.leaving)):
        steps.result.merge(await revoke_early(ctx, state, save, interruption.is_due))

    match report.stop:
        case None:
            await steps.revoke()
            if report.repeat:
                steps.result.requeue(WHOLE)
            if not status_lagged and ctx.scheduler.has_backlog(state.parent) and _has_only_grown(steps, pruned):
                steps.result.requeue(NO_UNIT)  # the status is written later, after the other parents' targets
                return steps.result
            return await _report_completed(ctx, state, hooks, waves, steps.result)
        case Failed(error):
            raise error
        case ParentBlocked(cause):
            return await _report_blocked(ctx, state, hooks, cause, interruption)
        case _:
            return await _report_interrupted(ctx, state, hooks)


def _has_only_grown(steps: Steps, pruned: tuple[Pruned, ...]) -> bool:
    """Whether a Ready parent has created recorded targets, and has nothing else to report. `pruned` is from before the steps."""
    state = steps.state
    is_plain = steps.requested is not None and state.rollout is None and state.ready[0] == "True"
    has_problems = state.records.failed or state.revocations or any(state.last_plan.all_problems())
    has_removals = state.leaving or state.pruned != pruned
    return state.status_lags and is_plain and not (has_problems or has_removals or steps.result.after)


def _may_never_prune(report: Report) -> bool:
    """Whether the steps may have ended before their pruning, for a cause that the next reconcile can have too."""
    if isinstance(report.stop, Failed):
        return isinstance(report.stop.error, Problem) and not isinstance(report.stop.error, Stale)
    return report.repeat


async def _report_completed(ctx: ReconcileContext, state: ParentState, hooks: Hooks, waves: Waves, result: Result) -> Result:
    if confirmed_records(state.parent, state.records):  # the annotation came together with the change
        result.requeue(WHOLE)
    result.requeue_after(WHOLE, poll_delay(ctx, state))
    result.merge(poll_removals(ctx, state))

    unfinished = bool(state.retries.unwanted) or result.is_repeated
    if not result.is_repeated:
        state.note_answered()
    result.merge(await waves.report(partial(save_status, ctx, state, hooks.report, working=unfinished)))
    state.note_fully_reconciled()
    state.note_completed()
    state.use_saved_parent()
    return result


async def _report_interrupted(ctx: ReconcileContext, state: ParentState, hooks: Hooks) -> Result:
    """End an interrupted reconcile. The status records that no spec is applied completely."""
    state.note_interrupted()
    state.put_all(interrupted_removals(state.parent, state.records))
    versions = (ctx.scheduler.latest(state.parent), state.inventory.after(state.parent))
    if not any(map(is_deleted, versions)):
        await save_status(ctx, state, hooks.report, working=True)
    state.use_saved_parent()
    result = Result()
    result.requeue(WHOLE)
    return result


async def _impersonation_problem(ctx: ReconcileContext, state: ParentState) -> Problem | None:
    """The problem of a parent whose ServiceAccount the controller may not impersonate. Raises Unavailable."""
    if ctx.impersonation is None:
        return None
    parent = state.parent
    accounts = ctx.scheduler.plan_context(parent).accounts
    try:
        identity = account(parent.intent(), parent.namespace, accounts)
    except Problem:  # `_prepare` reports it
        return None
    fresh = bool(state.request.running) or state.ready[0] == "False"
    if not accounts.refuses(identity) and await ctx.impersonation.is_allowed(identity, ctx.clock.monotonic(), fresh=fresh):
        return None
    choices = accounts if parent.kind.family is Family.NATIVE else Accounts()  # an instance cannot name a ServiceAccount
    message = impersonation_denial(identity, parent.namespace, choices, "spec.serviceAccount")
    return Blocked(Reason.IMPERSONATION_FAILED, message)


async def _prepare(ctx: ReconcileContext, state: ParentState, hooks: Hooks, denial: Problem | None) -> Intent:
    parent = state.parent
    plan_ctx = ctx.scheduler.plan_context(parent)
    intent = parent.intent()
    if state.last_plan.validated_generation != parent.generation:  # once for each generation, even if a later check fails
        await check_templates(plan_ctx, parent, intent)
        state.note_checked()
    if denial is not None:
        raise denial
    check_parent(plan_ctx, parent, intent, ctx.scheduler.dependencies)
    await hooks.adopt(ctx, state)
    return intent


async def _report_blocked(
    ctx: ReconcileContext, state: ParentState, hooks: Hooks, problem: Problem, interruption: Interruption
) -> Result:
    """Report a problem that blocks the whole parent.

    Targets in namespaces that have left the scope are still pruned. Neither a dependency nor a denied impersonation delays
    withdrawn access, which the controller may be able to revoke itself.
    """
    forecast = await forecast_bindings(ctx, state, can_render=problem.reason in _CAN_STILL_RENDER)
    request = PlanRequest(ctx.clock.now(), recent=state.pruned)
    plan_ctx = ctx.scheduler.plan_context(state.parent)
    proposal = await propose_outside(plan_ctx, state.parent, state.records, request, forecast.removals)
    state.accept_blocked(proposal)

    outside, inside = forecast.split(proposal.plan)
    keys = frozenset(decision.key for decision in outside.decisions)
    save = partial(save_status, ctx, state, hooks.report, parent_problem=problem, outside=keys)
    result = retry(state, WHOLE, [problem])
    unfinished, requeues = await prune_bindings_of_people(ctx, state, forecast, inside, save, interruption.is_due)
    result.merge(requeues)
    result.merge(
        await prune(ctx, state, outside, save, NO_APPLIES, stopped=interruption.is_due, planned_tenancy=plan_ctx.tenancy)
    )
    if interruption.is_due():
        return await _report_interrupted(ctx, state, hooks)

    waiting, requeues = await revoke(ctx, state, outside.owner, [*unfinished, *remaining_bindings(state, outside)])
    result.merge(requeues)
    result.merge(poll_removals(ctx, state))
    state.note_revocations(waiting)
    result.merge((forecast.waves or Waves(ctx, state)).pace_access())
    state.note_completed()
    state.note_answered()
    await save()
    return result
