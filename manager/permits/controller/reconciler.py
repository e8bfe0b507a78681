"""Reconciles a permit: performs the steps that are due, until the permit waits for a user or for a time.

A transition is written once, because a concurrent write causes a conflict. Nothing is applied at or after `until`.
Revoking needs no template, source or audit trail.
"""

from collections.abc import Awaitable, Callable
from datetime import datetime

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.kind import Parent
from copyhold.apis.meta import FINALIZER, Key
from copyhold.apis.problems import Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.permits.controller.context import Permits
from copyhold.manager.permits.controller.run import PermitRun
from copyhold.manager.permits.controller.steps import activation, approval, end, request, retention
from copyhold.manager.permits.controller.verification import requested_change, verification_errors, verify_current
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.end.outcome import is_open
from copyhold.policy.permits.request.extension import ends_with, extended_name
from copyhold.policy.permits.status.conditions import with_ready
from copyhold.policy.permits.status.fields import active_of, holds, phase_of
from copyhold.policy.permits.status.reasons import TransitionReason
from copyhold.policy.permits.status.schedule import Action, Due, due, needs_revocation
from copyhold.policy.permits.status.transition import StatusChange

MAX_STEPS = 12
"""The maximum number of steps in one reconcile. More steps indicate a bug, and continue in the next reconcile."""

SILENT_ATTEMPTS = 3
"""The number of failed attempts before the status reports why the permit is blocked."""

_TRANSIENT_PHASES = frozenset({Phase.CREATED, Phase.RETRYING, Phase.APPROVED})
"""Phases that the controller leaves without any action by a user."""


_NEEDS_NO_VERIFICATION = frozenset({Action.EXPIRE, Action.TAKE_BACK, Action.RETAIN, Action.DELETE})
"""Revocation must not depend on an audit trail that could be damaged."""


_STEPS: dict[Action, Callable[[PermitRun, Due, datetime], Awaitable[bool]]] = {
    Action.CREATE: request.create,
    Action.PREPARE: request.prepare,
    Action.RETRY: request.retry_failed,
    Action.AWAIT_REVIEW: approval.await_review_or_start,
    Action.AWAIT_START: approval.await_review_or_start,
    Action.ACTIVATE: activation.start,
    Action.KEEP: activation.repair,
    Action.EXPIRE: end.expire,
    Action.TAKE_BACK: end.revoke_remaining,
    Action.RETAIN: retention.retain,
    Action.DELETE: retention.delete,
}


async def reconcile(ctx: ReconcileContext, state: ParentState, permits: Permits) -> Result:
    """Reconcile a permit once. Raises Stale if it was changed concurrently, and the errors of writing it."""
    run = PermitRun(ctx, state, permits)
    for _ in range(MAX_STEPS):
        if not await _take_step(run):
            return run.result
    run.result.requeue_after(WHOLE, 1.0)
    return run.result


async def _take_step(run: PermitRun) -> bool:
    """Perform the one step that is due. Returns True if another step may be due immediately."""
    parent = run.state.parent
    now = run.ctx.clock.now()
    if parent.deleting and FINALIZER not in parent.finalizers:
        run.result.finished = True
        return False

    # 1. Ask the schedule first, by the API server's clock, so that no user's request can postpone the end.
    found = _due_action(run, now)
    _report_phase(run, found, now)

    # 2. Read the transition that a user has requested with the annotation. It must wait for the creation and for a due end.
    requested = None
    if found.action not in (Action.CREATE, Action.EXPIRE):
        requested = await requested_change(run.permits.keyring, parent, now, run.permits.template_of)

    # 3. Verify before anything is granted or signed, because a new signature would make a forged status valid.
    if _needs_verification(parent, found, requested) and (errors := await verify_current(run)):
        return await end.revoke_unverified(run, errors)

    # 4. The user's transition precedes the scheduled action, because it changes which action is due.
    if requested is not None:
        await run.write(requested.status, requested.step, at=now)
        return True

    # 5. An expired permit watches no source. Its audit trail must show what remains before it is retained or deleted.
    if phase_of(run.status) is Phase.EXPIRED:
        run.state.set_sources(())
    if found.action in (Action.RETAIN, Action.DELETE) and is_open(run.status):
        return await end.record_remains(run, now, last=parent.deleting and found.action is Action.DELETE)

    # 6. Perform the action. A follow-up expires instead if the extended permit has ended early, so the access cannot return.
    try:
        if found.action is not Action.EXPIRE and await _ends_with_extended(run):
            found = Due(Action.EXPIRE, None, TransitionReason.EXTENDED_PERMIT_ENDED)
        return await _STEPS[found.action](run, found, now)
    except Unavailable as problem:
        await _report_blocked(run, problem)
        raise


def _due_action(run: PermitRun, now: datetime) -> Due:
    found = due(run.permit, now, namespace_terminating=run.namespace_is_terminating())
    if run.state.records and found.action in (Action.RETAIN, Action.DELETE):
        return Due(Action.TAKE_BACK)  # the status was wiped, and the records were recovered from the targets
    return found


def _report_phase(run: PermitRun, found: Due, now: datetime) -> None:
    """Tell the observer the phase, and whether the permit is overdue: it has targets although its access has ended."""
    until = active_of(run.status).get("until")
    is_revoking = found.action in (Action.EXPIRE, Action.TAKE_BACK)
    overdue = run.has_targets() and (is_revoking or bool(until and now >= parse_time(until)))
    run.permits.observer.stands(run.permit, str(phase_of(run.status) or ""), overdue)


def _needs_verification(parent: Parent, found: Due, requested: StatusChange | None) -> bool:
    """Whether the step depends on the audit trail. No step that ends or deletes the permit does."""
    if parent.deleting:
        return False
    if requested is not None:
        return phase_of(requested.status) is not Phase.EXPIRED
    return found.action not in _NEEDS_NO_VERIFICATION


async def _ends_with_extended(run: PermitRun) -> bool:
    """Whether the permit is a follow-up that must end now. It reads the extended permit live, because the end deletes data."""
    if not (name := extended_name(run.status)):
        return False
    extended = await run.read_permit(name)
    return ends_with(run.status, extended, run.ctx.clock.now())


async def _report_blocked(run: PermitRun, problem: Unavailable) -> None:
    """Report in the status why the permit is blocked, unless the problem lasts only a few attempts."""
    if phase_of(run.status) in _TRANSIENT_PHASES and run.state.retries.attempts.get(WHOLE, 0) >= SILENT_ATTEMPTS:
        message = f"the request is blocked, and will be retried: {problem}"
        await run.write(with_ready(run.status, run.ctx.clock.now(), "False", Reason.UNAVAILABLE, message))


@value_class
class PermitReconciler:
    """The `Reconciler` of ResourcePermits."""

    permits: Permits
    now: Callable[[], datetime]
    find: Callable[[Key], Parent | None]  # in the cache

    async def reconcile(self, ctx: ReconcileContext, state: ParentState, _units: frozenset[str] | None) -> Result:
        """A permit is always reconciled as a whole."""
        return await reconcile(ctx, state, self.permits)

    def urgent(self, parent: Parent) -> bool:
        """Revoking access must not wait for other reconciles."""
        if holds(parent.status) and (name := extended_name(parent.status)):
            extended = self.find(parent.ref.key._replace(name=name))
            if ends_with(parent.status, None if extended is None else extended.object, self.now()):
                return True
        return needs_revocation(parent.object, self.now())

    async def inventory_lost(self, parent: Parent) -> bool:
        """A status that fails verification cannot prove that the permit has no targets.

        Neither can an interrupted activation: after a failed status write, release 0.1.0 created targets without recording them.
        """
        if phase_of(parent.status) is Phase.APPROVED and parent.status.get("active"):
            return True
        return "observedGeneration" not in parent.status or bool(await verification_errors(self.permits, parent.object))
