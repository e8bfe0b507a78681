"""The steps of an ended permit without targets: it is kept as a record, and then deleted."""

from datetime import datetime

from copyhold.apis.problems import Problem
from copyhold.manager.common.logs import logger
from copyhold.manager.permits.controller.run import PermitRun, unreported_transitions
from copyhold.manager.permits.notifications.notifier import CURSOR
from copyhold.manager.permits.snapshot import secrets
from copyhold.manager.reconcile.state.parent_state import WHOLE
from copyhold.manager.reconcile.write.finalizer import finish
from copyhold.policy.fairness import tenant_of
from copyhold.policy.permits.audit.records import record_of, with_failure
from copyhold.policy.permits.lifecycle import controller_steps
from copyhold.policy.permits.status.conditions import KEPT_DENIAL, with_ready
from copyhold.policy.permits.status.schedule import Due, is_kept_indefinitely

RECORD_RETRY_DELAY = 10.0
"""Seconds until a PermitRecord that could not be saved is tried again."""


async def retain(run: PermitRun, found: Due, now: datetime) -> bool:
    """Keep the permit until the end of its retention."""
    if is_kept_indefinitely(run.permit):
        await run.write(with_ready(run.status, now, *KEPT_DENIAL))
    else:
        await run.write(controller_steps.retain(run.status, now))
    run.requeue_at(found.at)
    return False


async def delete(run: PermitRun, _: Due, now: datetime) -> bool:
    """Delete a permit that has no targets left and does not need to be kept any longer."""
    parent = run.state.parent

    # The status is the only source of the last Events and notifications, so they come first.
    if unreported_transitions(run.status) or CURSOR in run.status:
        await run.write(run.status if parent.deleting else controller_steps.retain(run.status, now))
    if _awaits_outbox(run, now):
        return False

    if not parent.deleting:  # the deletion triggers the reconcile that continues below
        version = run.state.parent.resource_version
        await run.ctx.cluster.delete(
            await run.resource(), parent.namespace, parent.name, uid=parent.uid, resource_version=version, proof=parent.uid
        )
        return False

    if run.namespace_is_terminating() and await _awaits_record(run, now):
        return False
    await secrets.drop(run.ctx.cluster, run.permits.namespace, run.permit)
    run.result.merge(await finish(run.ctx, run.state))
    run.permits.forget(parent.uid)
    return False


def _awaits_outbox(run: PermitRun, now: datetime) -> bool:
    """Whether a notification of the permit is not in the outboxes yet. The notifier triggers a reconcile once it is."""
    parent = run.state.parent
    notifier = run.permits.notifier
    deadline = None if notifier is None else notifier.deadline(parent.uid)
    if deadline is None:
        return False
    if not parent.deleting:
        return True

    if now >= deadline:  # only a deletion that has already begun limits the wait
        return False
    run.requeue_at(deadline)
    return True


async def _awaits_record(run: PermitRun, now: datetime) -> bool:
    """Copy a retained permit out of its deleted namespace. Returns True if that has failed, and is tried again."""
    parent = run.state.parent
    record = record_of(parent, tenant_of(parent, run.tenancy), run.permits.keep_for, now)
    if record is None:
        return False

    try:
        await run.permits.records.save(run.ctx.cluster, record, now)
    except Problem as problem:
        status, deadline = with_failure(run.status, problem, now)
        if now < deadline:
            await run.write(status)
            run.result.requeue_after(WHOLE, RECORD_RETRY_DELAY)
            run.requeue_at(deadline)
            return True
        logger().error("permit deleted without a record", permit=str(parent), reason=str(problem.reason), message=str(problem))
    return False
