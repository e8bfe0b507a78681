"""The standard reconciler. `_reconcile` shows the whole order."""

from functools import partial

from copyhold.apis.kind import Parent
from copyhold.apis.problems import Problem, Stale
from copyhold.manager.reconcile.blocked import reconcile_blocked
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.cordoned import reconcile_cordoned
from copyhold.manager.reconcile.early_revocation import revoking_if_slow
from copyhold.manager.reconcile.finalize import finalize
from copyhold.manager.reconcile.hooks import NATIVE, Hooks
from copyhold.manager.reconcile.interruption import Interruption
from copyhold.manager.reconcile.preconditions import check_preconditions
from copyhold.manager.reconcile.prune.step import record_choices
from copyhold.manager.reconcile.prune.waits import poll_removals
from copyhold.manager.reconcile.prune.withdrawn_access import WithdrawnAccess, end_withdrawn_access, forecast_access
from copyhold.manager.reconcile.read.plan_context import NO_UNIT
from copyhold.manager.reconcile.requests import accept_request
from copyhold.manager.reconcile.rollout.waves import Waves
from copyhold.manager.reconcile.run import Run
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.manager.reconcile.state.selection import requested_units
from copyhold.manager.reconcile.steps import Steps, StepsResult, current_owner
from copyhold.manager.reconcile.write.health import poll_delay
from copyhold.policy.agenda.results import Failed, ParentBlocked, Units
from copyhold.policy.agenda.steps import Report
from copyhold.policy.kube.contents import is_binding
from copyhold.policy.prune.confirmations import confirmed_records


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
        request = await accept_request(ctx, state)
        run = Run(ctx, state, hooks, interruption, request.token)
        triggered = None if request.token else units  # a user's request to reconcile covers all units
        result = await _reconcile(run, triggered)
    result.merge(request.retry)
    result.merge(revoked)
    return result


async def _reconcile(run: Run, triggered: Units) -> Result:
    """Reconcile the `triggered` units, or all units if None."""
    ctx = run.ctx
    state = run.state
    parent = state.parent

    # 1. Add the units of a wave that the last reconcile has saved.
    waves = Waves(ctx, state)
    triggered = await waves.resume(triggered)
    is_full = triggered is None or not state.is_fully_reconciled

    # 2. Record a change to Orphan and a confirmation first, because every later branch can prune.
    if is_full:
        await record_choices(ctx, state)

    # 3. A deleted or cordoned parent applies nothing.
    if parent.is_paused:
        return await reconcile_cordoned(run)
    state.drift = None
    if parent.deleting:
        run.answer_request()
        return await finalize(run)

    # 4. Check what would fail for every unit, so that it is reported once.
    intent = await check_preconditions(run, is_full=is_full)
    if isinstance(intent, Problem):
        return await reconcile_blocked(run, intent)

    # 5. Read, render, plan and write in batches. Pruning comes last, because only all batches together show what is unwanted.
    units = requested_units(state, intent, ctx.scheduler.plan_context(state.parent).tenancy, triggered)
    steps = await Steps(ctx, state, intent, waves, run.save_progress, units).run(run.interruption.is_due)

    # 6. Withdrawn access must not wait for steps that may never reach their pruning.
    if _may_never_prune(steps.report) and any(map(is_binding, state.leaving)):
        access = await forecast_access(ctx, state)
        ended = await end_withdrawn_access(ctx, state, access, run.save_progress, run.interruption.is_due)
        steps.requeues.merge(ended.result)

    # 7. Report how the steps have ended.
    match steps.report.stop:
        case None:
            return await _complete(run, waves, steps)
        case Failed(error):
            raise error
        case ParentBlocked(cause):
            return await reconcile_blocked(run, cause)
        case _:  # interrupted
            return await run.end_interrupted()


def _may_never_prune(report: Report) -> bool:
    """Whether the steps may have ended before their pruning, for a cause that the next reconcile can have too.

    Such causes are a problem other than Stale, and changes during the steps that require a full reconcile to follow.
    """
    if isinstance(report.stop, Failed):
        return isinstance(report.stop.error, Problem) and not isinstance(report.stop.error, Stale)
    return report.repeat


async def _complete(run: Run, waves: Waves, steps: StepsResult) -> Result:
    """After the last step, end the access in the bindings that remain, advance the rollout, and save the final status."""
    ctx = run.ctx
    state = run.state
    result = steps.requeues

    # 1. End the withdrawn access in the bindings that the steps have neither applied nor removed.
    if steps.bindings.found or state.revocations:
        access = WithdrawnAccess(current_owner(ctx, state), list(steps.bindings.found.values()))
        ended = await end_withdrawn_access(ctx, state, access)
        # This reconcile knows nothing new about the bindings that no batch has planned, so their revocations stay.
        unchanged = {key: state.revocations[key] for key in steps.bindings.unplanned if key in state.records}
        state.revocations = {**unchanged, **ended.remaining}
        result.merge(ended.result)

    # 2. If only new targets were added, and other parents wait, leave the status to a later reconcile without units.
    if steps.report.repeat:
        result.requeue(WHOLE)
    if steps.has_only_added and ctx.scheduler.has_backlog(state.parent) and _can_report_later(state, result):
        result.requeue(NO_UNIT)
        return result

    # 3. Schedule what no watch event will trigger.
    if confirmed_records(state.parent, state.records):  # the annotation already confirms a deletion that has just begun to wait
        result.requeue(WHOLE)
    result.requeue_after(WHOLE, poll_delay(ctx, state))
    result.merge(poll_removals(ctx, state))

    # 4. Save the status, together with the next wave.
    has_delayed_removals = bool(state.retries.unwanted)
    is_unfinished = has_delayed_removals or result.is_repeated
    if not result.is_repeated:
        run.answer_request()
    result.merge(await waves.report(partial(run.save, working=is_unfinished)))
    state.note_fully_reconciled()
    state.was_interrupted = False
    state.use_saved_parent()
    return result


def _can_report_later(state: ParentState, result: Result) -> bool:
    """Whether a Ready parent has recorded its new targets in TargetRecords, and has nothing else to report."""
    is_settled = state.rollout is None and state.ready[0] == "True" and not result.after
    has_problems = state.records.failed or state.revocations or any(state.last_plan.all_problems())
    return state.status_lags and is_settled and not has_problems and not state.leaving
