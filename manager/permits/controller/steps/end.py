"""The steps that end a permit: they revoke its targets, and record in the audit trail what remains."""

from datetime import datetime

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.manager.permits.controller.remains import search
from copyhold.manager.permits.controller.revoke import describe_remaining, revoke
from copyhold.manager.permits.controller.run import PermitRun
from copyhold.manager.permits.controller.verification import lacks_only_keys, verify_current
from copyhold.manager.reconcile.state.parent_state import WHOLE
from copyhold.manager.transport.client import URGENT
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.end.outcome import is_open, last_entry, late_entry, overdue_entry, with_findings
from copyhold.policy.permits.end.remains import needs_search, retry_of, with_search
from copyhold.policy.permits.lifecycle import controller_steps
from copyhold.policy.permits.status.conditions import CLOSING, with_ready
from copyhold.policy.permits.status.fields import active_of, phase_of
from copyhold.policy.permits.status.reasons import TransitionReason
from copyhold.policy.permits.status.schedule import Action, Due
from copyhold.policy.permits.status.trail import end_entry, head
from copyhold.policy.permits.status.transition import Transition

HANDOVER_DELAY = 0.1
"""Seconds until a revoked permit is queued again, for a worker that is not reserved for revocations."""


async def expire(run: PermitRun, found: Due, _: datetime) -> bool:
    """Revoke the access first, and then record the expiry."""
    revoked_at = await _revoke_targets(run)
    status, step = controller_steps.expire(run.status, found.reason, run.ctx.clock.now())
    await run.write(_with_revocation_result(run, status), step)
    _measure_removal(run, revoked_at)
    return True


async def revoke_unverified(run: PermitRun, errors: str) -> bool:
    """Revoke the targets of a permit that fails verification. End it if that is safe to sign, or else report the errors."""
    if head(run.status) and lacks_only_keys(run):
        return await expire(run, Due(Action.EXPIRE, None, TransitionReason.SIGNING_KEY_UNKNOWN), run.ctx.clock.now())

    run.result.merge(await revoke(run.ctx, run.state, run.save_inventory))
    message = f"nothing is applied, because verification failed: {errors}; expire the permit, and request a new one"
    await run.write(with_ready(run.status, run.ctx.clock.now(), "False", Reason.TRAIL_BROKEN, message))
    return False


async def revoke_remaining(run: PermitRun, found: Due, _: datetime) -> bool:
    """Revoke the recorded targets, and report those that remain in the status."""
    if not run.state.records:
        return await _wait_until(run, found.at)

    revoked_at = await _revoke_targets(run)
    entry = await _entry_if_verified(run, await _revocation_entry(run))
    await run.write(_with_revocation_result(run, run.status), entry)
    _measure_removal(run, revoked_at)
    return not run.state.records


async def record_remains(run: PermitRun, now: datetime, *, last: bool) -> bool:
    """Record what remains after the revocation. The search must not take a worker or a connection from other revocations.

    With `last`, a failed list is not repeated, because that would delay the deletion of the permit or its namespace.
    """
    if not last and (retry := retry_of(run.status)):
        next_attempt = parse_time(retry["next"])
        if now < next_attempt:
            return await _wait_until(run, next_attempt)
    if URGENT.get():
        run.result.requeue_after(WHOLE, HANDOVER_DELAY)
        return False

    status = run.status
    reported = (active_of(status).get("remains") or {}).get("count", 0)
    if needs_search(status):
        objects, failed = await search(run.ctx.cluster, run.permit)
        status = with_search(status, objects, failed, run.ctx.clock.now(), last=last)

    entry = await _entry_if_verified(run, last_entry(status, reported))
    await run.write(controller_steps.retain(status, run.ctx.clock.now()), entry)
    return True


async def _wait_until(run: PermitRun, at: datetime | None) -> bool:
    await run.write(run.status)
    run.requeue_at(at)
    return False


async def _revoke_targets(run: PermitRun) -> datetime | None:
    """Revoke the targets. Returns the current time if this call removed the last one, otherwise None."""
    had_targets = run.has_targets()
    run.result.merge(await revoke(run.ctx, run.state, run.save_inventory))
    return run.ctx.clock.now() if had_targets and not run.has_targets() else None


async def _revocation_entry(run: PermitRun) -> Transition | None:
    """The entry that is due after an attempt to revoke, which may have taken long."""
    now = run.ctx.clock.now()
    if not run.has_targets():
        return late_entry(run.status, now)
    overdue = overdue_entry(run.status, describe_remaining(run.state.records), now)
    return None if overdue is None else await _with_first_search(run, overdue)


async def _with_first_search(run: PermitRun, overdue: Transition) -> Transition:
    """Add the findings of a search to the entry of an overdue revocation, unless it could delay the retry of a deletion."""
    only_waits = all(record.gone or record.reason == Reason.TERMINATING for record in run.state.records.values())
    if not only_waits or not needs_search(run.status):
        return overdue

    token = URGENT.set(False)
    try:
        objects, _ = await search(run.ctx.cluster, run.permit)
        return with_findings(overdue, objects)
    finally:
        URGENT.reset(token)


async def _entry_if_verified(run: PermitRun, entry: Transition | None) -> Transition | None:
    """Return the entry if it is safe to sign.

    An ended permit is not verified before a step, and a new signature must not make a forged status valid.
    """
    if entry is None or not await verify_current(run):
        return entry
    return entry if lacks_only_keys(run) else None


def _with_revocation_result(run: PermitRun, status: Manifest) -> Manifest:
    """Return the status with a Ready condition that says how far the revocation is."""
    now = run.ctx.clock.now()
    if run.has_targets():
        message = f"the permit has ended, but these targets are not revoked yet: {describe_remaining(run.state.records)}"
        return with_ready(status, now, "False", Reason.REVOCATION_INCOMPLETE, message)
    if is_open(status):
        return with_ready(status, now, *CLOSING)
    return controller_steps.retain(status, now) if phase_of(status) is Phase.EXPIRED else status


def _measure_removal(run: PermitRun, revoked_at: datetime | None) -> None:
    """Report the seconds from the end of the permit to the removal of its last target."""
    if revoked_at is None or not (entry := end_entry(run.status)):
        return
    end = parse_time(entry["timestamp"])
    if until := active_of(run.status).get("until"):
        end = min(end, parse_time(until))
    run.permits.observer.removed(max((revoked_at - end).total_seconds(), 0.0))
