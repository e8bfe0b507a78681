"""The steps of a new or retried permit, up to its review."""

from datetime import datetime

from copyhold.apis.meta import FINALIZER
from copyhold.manager.permits.controller.prepare import PrepareOutcome, prepare_permit, retry
from copyhold.manager.permits.controller.run import PermitRun
from copyhold.manager.reconcile.state.parent_state import WHOLE
from copyhold.manager.reconcile.write.backoff import retry_delay
from copyhold.manager.reconcile.write.finalizer import set_finalizer
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.lifecycle import controller_steps
from copyhold.policy.permits.request.restore import is_copy
from copyhold.policy.permits.status.reasons import TransitionReason
from copyhold.policy.permits.status.schedule import Due
from copyhold.policy.permits.status.trail import append

PREPARE_RETRY_DELAY = 30.0
"""Seconds until a permit that cannot be prepared is reconciled again, unless an event triggers that earlier."""


async def create(run: PermitRun, _: Due, now: datetime) -> bool:
    """Start the audit trail. Add the finalizer first, because any later step may create targets that must be revoked."""
    copy = is_copy(run.permit)  # checked before the finalizer is added, because a finalizer is one sign of a copy
    if FINALIZER not in run.state.parent.finalizers:
        await set_finalizer(run.ctx, run.state, present=True)

    at = min(parse_time(run.permit["metadata"]["creationTimestamp"]), now)
    status, step = controller_steps.create(run.permit, at)
    if copy:  # both transitions in one write, so that a crash cannot leave it Created
        status = append(status, run.state.parent.uid, step, at, run.permits.keyring.sign)
        status, step = controller_steps.expire(status, TransitionReason.RESTORED, at)
    await run.write(status, step, at=at)
    return True


async def prepare(run: PermitRun, _: Due, now: datetime) -> bool:
    """Render and dry-run the snapshot, and store it."""
    outcome = await prepare_permit(run.ctx, run.state.parent, run.permits, run.status, now)
    return await _save_outcome(run, outcome, now)


async def retry_failed(run: PermitRun, _: Due, now: datetime) -> bool:
    """Try a failed permit again, because a user has asked for it."""
    outcome = await retry(run.ctx, run.state.parent, run.permits, run.status, now)
    return await _save_outcome(run, outcome, now)


async def _save_outcome(run: PermitRun, outcome: PrepareOutcome, now: datetime) -> bool:
    # Use the time that the approval records, however long the dry run took, because verification relies on that time.
    await run.write(outcome.status, outcome.step, at=now)
    run.state.set_sources(outcome.sources)

    if outcome.problem is not None:
        pause = retry_delay(outcome.problem, run.state.retries.failed(WHOLE))
        run.result.requeue_after(WHOLE, PREPARE_RETRY_DELAY if pause is None else pause)
    else:
        run.state.retries.reset(WHOLE)
    return outcome.step is not None
