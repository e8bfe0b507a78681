"""Reconciles a permit: performs the steps that are due, until the permit waits for a user or for a time.

Each step verifies the audit trail, asks `status.schedule` for the action by the API server's clock, performs it, and
saves the signed transition with the status and the records. A permit that fails verification is revoked.

A transition is written once, because a concurrent write causes a conflict. Nothing is applied at or after `until`.
Revoking needs no template, source or audit trail.
"""

import asyncio
from collections.abc import Awaitable, Callable
from datetime import datetime

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.kind import Parent
from copyhold.apis.meta import FINALIZER, Key, Manifest
from copyhold.apis.problems import Problem, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.common.logs import logger
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.permits.controller.activate import StepOutcome, activate, examine, keep, offered_spec
from copyhold.manager.permits.controller.bound_roles import CHECK_RETRY_DELAY, check_roles
from copyhold.manager.permits.controller.context import Permits
from copyhold.manager.permits.controller.prepare import PrepareOutcome, prepare_permit, retry
from copyhold.manager.permits.controller.remains import search
from copyhold.manager.permits.controller.revoke import describe_remaining, revoke
from copyhold.manager.permits.notifications.notifier import CURSOR
from copyhold.manager.permits.signing import verify
from copyhold.manager.permits.signing.keys import Keyring
from copyhold.manager.permits.snapshot import secrets
from copyhold.manager.permits.validation.template import TemplateOf, present_spec
from copyhold.manager.reconcile.context import ReconcileContext, Result
from copyhold.manager.reconcile.state.inventory import without_inventory
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.manager.reconcile.write.backoff import retry_delay
from copyhold.manager.reconcile.write.finalizer import finish, set_finalizer
from copyhold.manager.transport.client import URGENT
from copyhold.policy.fairness import tenant_of
from copyhold.policy.kube.timestamps import format_time, parse_time
from copyhold.policy.permits.approval.template_edits import is_edited
from copyhold.policy.permits.approval.waiting import while_waiting
from copyhold.policy.permits.audit.records import record_of, with_failure
from copyhold.policy.permits.end.outcome import is_open, last_entry, late_entry, overdue_entry, with_findings
from copyhold.policy.permits.end.remains import needs_search, retry_of, with_search
from copyhold.policy.permits.lifecycle import annotation, controller_steps
from copyhold.policy.permits.request.extension import ends_with, extended_name
from copyhold.policy.permits.request.restore import is_copy
from copyhold.policy.permits.status.conditions import CLOSING, KEPT_DENIAL, with_ready
from copyhold.policy.permits.status.fields import active_of, holds, phase_of
from copyhold.policy.permits.status.reasons import TransitionReason
from copyhold.policy.permits.status.schedule import Action, Due, due, ending, is_kept_indefinitely
from copyhold.policy.permits.status.trail import append, end_entry, head
from copyhold.policy.permits.status.transition import StatusChange, Transition
from copyhold.policy.tenancy import Tenancy, terminating

MAX_STEPS = 12
"""The maximum number of steps in one reconcile. More steps indicate a bug, and continue in the next reconcile."""

PREPARE_RETRY_DELAY = 30.0
"""Seconds until a permit that cannot be prepared is reconciled again, unless an event triggers that earlier."""

RECORD_RETRY_DELAY = 10.0
"""Seconds until a PermitRecord that could not be saved is tried again."""

HANDOVER_DELAY = 0.1
"""Seconds until a revoked permit is queued again, for a worker that is not reserved for revocations."""

SILENT_ATTEMPTS = 3
"""The number of failed attempts before the status reports why the permit is blocked."""

_TRANSIENT_PHASES = frozenset({Phase.CREATED, Phase.RETRYING, Phase.APPROVED})
"""Phases that the controller leaves without any action by a user."""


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
        return ending(parent.object, self.now())

    async def inventory_lost(self, parent: Parent) -> bool:
        """A status that fails verification cannot prove that the permit has no targets.

        Neither can an interrupted activation: after a failed status write, release 0.1.0 created targets without recording them.
        """
        if phase_of(parent.status) is Phase.APPROVED and parent.status.get("active"):
            return True
        return "observedGeneration" not in parent.status or bool(await verification_errors(self.permits, parent.object))


async def reconcile(ctx: ReconcileContext, state: ParentState, permits: Permits) -> Result:
    """Reconcile a permit once. Raises Stale if it was changed concurrently, and the errors of writing it."""
    work = _Reconcile(ctx, state, permits)
    for _ in range(MAX_STEPS):
        if not await work.step():
            break
    else:
        work.result.requeue_after(WHOLE, 1.0)
    return work.result


async def verification_errors(permits: Permits, permit: Manifest) -> str:
    """Return the verification errors of a permit as text, or "" if it is valid. Raises the errors of reading the keys."""
    await permits.keyring.learn(verify.key_ids(permit))
    known = permits.heads.get(permit["metadata"]["uid"], "")
    return "; ".join(str(finding) for finding in verify.check(permit, permits.keyring.public, known=known)[:3])


async def requested_change(
    keyring: Keyring, permit: Parent, now: datetime, template_of: TemplateOf | None = None
) -> StatusChange | None:
    """The transition that a user has requested with the annotation, if its signature is valid. An approval reads the template."""
    request = annotation.pending(permit.object)
    if request is None:
        return None
    await keyring.learn([str(request.get("key"))])
    present = (
        await present_spec(template_of, permit.object) if template_of and annotation.asks_for(request, Phase.APPROVED) else None
    )
    return annotation.perform(permit.object | {"status": without_inventory(permit.status)}, request, keyring.verify, now, present)


class _Reconcile:
    """One reconcile of a permit. Each action returns True if another step may be due immediately."""

    def __init__(self, ctx: ReconcileContext, state: ParentState, permits: Permits) -> None:
        self.ctx = ctx
        self.state = state
        self.permits = permits
        self.result = Result()

    @property
    def permit(self) -> Manifest:
        """The object as it was last read or written."""
        return self.state.parent.object

    @property
    def status(self) -> Manifest:
        """The permit's status without the inventory fields."""
        return without_inventory(self.state.parent.status)

    async def step(self) -> bool:
        """Perform the action that is due. Returns False if nothing more is due now."""
        parent, now = self.state.parent, self.ctx.clock.now()
        if parent.deleting and FINALIZER not in parent.finalizers:
            self.result.finished = True
            return False
        found = due(self.permit, now, namespace_terminating=self._namespace_is_terminating())
        if self.state.records and found.action in (Action.RETAIN, Action.DELETE):
            found = Due(Action.TAKE_BACK)  # the status was wiped, and the records were recovered from the targets
        self._report_phase(found, now)
        automatic = found.action in (Action.CREATE, Action.EXPIRE)
        asked = None if automatic else await requested_change(self.permits.keyring, parent, now, self.permits.template_of)
        needs_proof = found.action not in _NEEDS_NO_VERIFICATION if asked is None else phase_of(asked.status) is not Phase.EXPIRED
        if not parent.deleting and needs_proof and (doubt := await self._verify()):
            return await self._revoke_unverified(doubt)
        if asked is not None:
            await self._write(asked.status, asked.step, at=now)
            return True
        if phase_of(self.status) is Phase.EXPIRED:
            self.state.set_sources(())
        if found.action in (Action.RETAIN, Action.DELETE) and is_open(self.status):
            return await self._close(now, last=parent.deleting and found.action is Action.DELETE)
        try:
            if found.action is not Action.EXPIRE and await self._ends_with_extended():
                found = Due(Action.EXPIRE, None, TransitionReason.EXTENDED_PERMIT_ENDED)
            return await _ACTIONS[found.action](self, found, now)
        except Unavailable as problem:
            await self._report_blocked(problem)
            raise

    async def _ends_with_extended(self) -> bool:
        """Reads the extended permit live, because the end deletes the data of the follow-up."""
        if not (name := extended_name(self.status)):
            return False
        extended = await self.ctx.cluster.get(await self._resource(), self.state.parent.namespace, name)
        return ends_with(self.status, extended, self.ctx.clock.now())

    async def _report_blocked(self, problem: Unavailable) -> None:
        """Report in the status why the permit is blocked, unless the problem lasts only a few attempts."""
        if phase_of(self.status) in _TRANSIENT_PHASES and self.state.retries.attempts.get(WHOLE, 0) >= SILENT_ATTEMPTS:
            message = f"the request is blocked, and will be retried: {problem}"
            await self._write(with_ready(self.status, self.ctx.clock.now(), "False", Reason.UNAVAILABLE, message))

    async def _verify(self) -> str:
        """Return the verification errors, or "" if there are none. Raises Stale if the cached permit is outdated."""
        findings = await verification_errors(self.permits, self.permit)
        if not findings:
            self.permits.heads[self.state.parent.uid] = head(self.status)
            return ""
        live = await self.ctx.cluster.get(await self._resource(), self.state.parent.namespace, self.state.parent.name)
        if live is None or live["metadata"]["resourceVersion"] != self.state.parent.resource_version:
            raise Stale(f"{self.state.parent} changed while it was reconciled")
        return findings

    def _lacks_only_keys(self) -> bool:
        known = self.permits.heads.get(self.state.parent.uid, "")
        return verify.lacks_only_keys(self.permit, self.permits.keyring.public, known=known)

    async def _revoke_unverified(self, doubt: str) -> bool:
        """Revoke the targets of a permit that fails verification. End it if that is safe to sign, or else report the errors."""
        if head(self.status) and self._lacks_only_keys():
            return await self._expire(Due(Action.EXPIRE, None, TransitionReason.SIGNING_KEY_UNKNOWN), self.ctx.clock.now())
        self.result.merge(await revoke(self.ctx, self.state, self._save_inventory))
        message = f"nothing is applied, because verification failed: {doubt}; expire the permit, and request a new one"
        await self._write(with_ready(self.status, self.ctx.clock.now(), "False", Reason.TRAIL_BROKEN, message))
        return False

    async def _create(self, _: Due, now: datetime) -> bool:
        """Add the finalizer first, because any later step may create targets that must be revoked."""
        copy = is_copy(self.permit)  # checked before the finalizer is added, because a finalizer is one sign of a copy
        if FINALIZER not in self.state.parent.finalizers:
            await set_finalizer(self.ctx, self.state, present=True)
        at = min(parse_time(self.permit["metadata"]["creationTimestamp"]), now)
        status, step = controller_steps.create(self.permit, at)
        if copy:  # both transitions in one write, so that a crash cannot leave it Created
            status = append(status, self.state.parent.uid, step, at, self.permits.keyring.sign)
            status, step = controller_steps.expire(status, TransitionReason.RESTORED, at)
        await self._write(status, step, at=at)
        return True

    async def _prepare(self, _: Due, now: datetime) -> bool:
        made = await prepare_permit(self.ctx, self.state.parent, self.permits, self.status, now)
        return await self._save_prepared(made, now)

    async def _retry(self, _: Due, now: datetime) -> bool:
        return await self._save_prepared(await retry(self.ctx, self.state.parent, self.permits, self.status, now), now)

    async def _save_prepared(self, made: PrepareOutcome, now: datetime) -> bool:
        # Use the time that the approval records, however long the dry run took, because verification relies on that time.
        await self._write(made.status, made.step, at=now)
        self.state.set_sources(made.sources)
        if made.problem is not None:
            pause = retry_delay(made.problem, self.state.retries.failed(WHOLE))
            self.result.requeue_after(WHOLE, PREPARE_RETRY_DELAY if pause is None else pause)
        else:
            self.state.retries.reset(WHOLE)
        return made.step is not None

    async def _wait(self, found: Due, _: datetime) -> bool:
        await self._write(self.status)
        self._requeue_at(found.at)
        return False

    async def _await_review_or_start(self, found: Due, now: datetime) -> bool:
        """Wait for the review or the start, and report whether the template still allows it. An edit ends a request."""
        present = await offered_spec(self.ctx, self.state.parent, self.permits)
        if found.action is Action.AWAIT_REVIEW and is_edited(self.status, present):
            return await self._expire(Due(Action.EXPIRE, None, TransitionReason.TEMPLATE_CHANGED), now)
        # The conditions are CEL written by a tenant and may be slow, so they run in a thread.
        await self._write(await asyncio.to_thread(while_waiting, self.permit | {"status": self.status}, present, now))
        self._requeue_at(found.at)
        return False

    async def _activate(self, found: Due, now: datetime) -> bool:
        if not self.status.get("active"):
            examined = await examine(self.ctx, self.state, self.permits, self.status, now)
            await self._write(examined.status, examined.step, at=now)
            return self._schedule_next(examined, found)
        outcome, result = await activate(self.ctx, self.state, self.permits, self._save_inventory)
        self.result.merge(result)
        if outcome.step is not None and outcome.step.type != "Active":
            self.result.merge(await revoke(self.ctx, self.state, self._save_inventory))
        await self._write(outcome.status, outcome.step)
        return self._schedule_next(outcome, found)

    async def _repair(self, found: Due, _: datetime) -> bool:
        """Repair drift, evaluate the conditions of skipped targets again, and record the growth of roles."""
        outcome, result = await keep(self.ctx, self.state, self.permits, self._save_inventory)
        self.result.merge(result)
        await self._write(outcome.status, outcome.step)
        change = await check_roles(self.ctx, self.state, self.status)
        if change is None:
            self.result.requeue_after(WHOLE, CHECK_RETRY_DELAY)
        elif change.status != self.status:
            await self._write(change.status, change.step)
        return self._schedule_next(outcome, found)

    def _schedule_next(self, outcome: StepOutcome, found: Due) -> bool:
        self.result.requeue_after(WHOLE, outcome.again)
        self._requeue_at(found.at)
        return outcome.step is not None

    async def _expire(self, found: Due, _: datetime) -> bool:
        """Revoke the access first, and then record the expiry."""
        gone = await self._revoke()
        status, step = controller_steps.expire(self.status, found.reason, self.ctx.clock.now())
        await self._write(self._with_revocation_result(status), step)
        self._measure_removal(gone)
        return True

    async def _revoke_remaining(self, found: Due, now: datetime) -> bool:
        """Revoke the recorded targets, and report those that remain in the status."""
        if not self.state.records:
            return await self._wait(found, now)
        gone = await self._revoke()
        entry = await self._if_verified(await self._revocation_entry())
        await self._write(self._with_revocation_result(self.status), entry)
        self._measure_removal(gone)
        return not self.state.records

    async def _revocation_entry(self) -> Transition | None:
        """The entry that is due after an attempt to revoke, which may have taken long."""
        now = self.ctx.clock.now()
        if not self._has_targets():
            return late_entry(self.status, now)
        overdue = overdue_entry(self.status, describe_remaining(self.state.records), now)
        return None if overdue is None else await self._with_first_search(overdue)

    async def _with_first_search(self, overdue: Transition) -> Transition:
        """Search already, unless that could delay the retry of a deletion."""
        only_waits = all(record.gone or record.reason == Reason.TERMINATING for record in self.state.records.values())
        if not only_waits or not needs_search(self.status):
            return overdue
        token = URGENT.set(False)
        try:
            objects, _ = await search(self.ctx.cluster, self.permit)
            return with_findings(overdue, objects)
        finally:
            URGENT.reset(token)

    async def _close(self, now: datetime, *, last: bool) -> bool:
        """Record what remains after the revocation. The search must not take a worker or a connection from other revocations.

        With `last`, a failed list is not repeated, because that would delay the deletion of the permit or its namespace.
        """
        if (retry := retry_of(self.status)) and not last and now < (at := parse_time(retry["next"])):
            return await self._wait(Due(Action.RETAIN, at), now)
        if URGENT.get():
            self.result.requeue_after(WHOLE, HANDOVER_DELAY)
            return False
        status = self.status
        reported = (active_of(status).get("remains") or {}).get("count", 0)
        if needs_search(status):
            objects, failed = await search(self.ctx.cluster, self.permit)
            status = with_search(status, objects, failed, self.ctx.clock.now(), last=last)
        entry = await self._if_verified(last_entry(status, reported))
        await self._write(controller_steps.retain(status, self.ctx.clock.now()), entry)
        return True

    async def _if_verified(self, step: Transition | None) -> Transition | None:
        """An ended permit is not verified before a step, and a new signature must not make a forged status valid."""
        if step is None or not await self._verify():
            return step
        return step if self._lacks_only_keys() else None

    async def _revoke(self) -> datetime | None:
        """Revoke the targets. Returns the current time if this call removed the last one, otherwise None."""
        there = self._has_targets()
        self.result.merge(await revoke(self.ctx, self.state, self._save_inventory))
        return self.ctx.clock.now() if there and not self._has_targets() else None

    def _has_targets(self) -> bool:
        """Whether any target still exists.

        The record of a deleted target is kept only because a write of the previous replica may still arrive.
        """
        return any(not record.gone for record in self.state.records.values())

    def _with_revocation_result(self, status: Manifest) -> Manifest:
        now = self.ctx.clock.now()
        if self._has_targets():
            message = f"the permit has ended, but these targets are not revoked yet: {describe_remaining(self.state.records)}"
            return with_ready(status, now, "False", Reason.REVOCATION_INCOMPLETE, message)
        if is_open(status):
            return with_ready(status, now, *CLOSING)
        return controller_steps.retain(status, now) if phase_of(status) is Phase.EXPIRED else status

    async def _retain(self, found: Due, now: datetime) -> bool:
        await self._write(
            with_ready(self.status, now, *KEPT_DENIAL)
            if is_kept_indefinitely(self.permit)
            else controller_steps.retain(self.status, now)
        )
        self._requeue_at(found.at)
        return False

    async def _delete(self, _: Due, now: datetime) -> bool:
        """Delete a permit that has no targets left and does not need to be kept any longer."""
        parent, permits = self.state.parent, self.permits
        if self._has_unreported_transitions() or CURSOR in self.status:
            await self._write(self.status if parent.deleting else controller_steps.retain(self.status, now))
        if self._awaits_outbox(now):
            return False
        if not parent.deleting:
            version = self.state.parent.resource_version
            await self.ctx.cluster.delete(
                await self._resource(), parent.namespace, parent.name, uid=parent.uid, resource_version=version, proof=parent.uid
            )
            return False
        if self._namespace_is_terminating() and await self._awaits_record(now):
            return False
        await secrets.drop(self.ctx.cluster, permits.namespace, self.permit)
        self.result.merge(await finish(self.ctx, self.state))
        permits.forget(parent.uid)
        return False

    async def _awaits_record(self, now: datetime) -> bool:
        """Copy a retained permit out of its deleted namespace. Returns True if that has failed, and is tried again."""
        parent = self.state.parent
        record = record_of(parent, tenant_of(parent, self._tenancy()), self.permits.keep_for, now)
        try:
            if record is not None:
                await self.permits.records.save(self.ctx.cluster, record, now)
        except Problem as problem:
            status, deadline = with_failure(self.status, problem, now)
            if now < deadline:
                await self._write(status)
                self.result.requeue_after(WHOLE, RECORD_RETRY_DELAY)
                self._requeue_at(deadline)
                return True
            logger().error(
                "permit deleted without a record", permit=str(parent), reason=str(problem.reason), message=str(problem)
            )
        return False

    def _awaits_outbox(self, now: datetime) -> bool:
        """Whether a notification of the permit is not in the outboxes yet. The notifier triggers a reconcile once it is."""
        parent, notifier = self.state.parent, self.permits.notifier
        deadline = None if notifier is None else notifier.deadline(parent.uid)
        if deadline is None or (parent.deleting and now >= deadline):
            return False
        if parent.deleting:
            self._requeue_at(deadline)
        return True

    async def _save_inventory(self) -> None:
        await self._write(self.status)

    async def _write(self, status: Manifest, step: Transition | None = None, *, at: datetime | None = None) -> None:
        """Save the signed transition, the status and the records in one write, if anything has changed.

        New transitions are reported to the observer after the write.
        """
        now = self.ctx.clock.now()
        if step is not None:
            status = append(status, self.state.parent.uid, step, at or now, self.permits.keyring.sign)
        notifier = self.permits.notifier
        cursor = None if notifier is None else notifier.cursor(self.state.parent.uid, status)
        status = {key: value for key, value in status.items() if key != CURSOR} | ({} if cursor is None else {CURSOR: cursor})
        untold = [each for each in status.get("transitions") or () if not each.get("eventTime")]
        if untold:
            marked = [each if each.get("eventTime") else each | {"eventTime": format_time(now)} for each in status["transitions"]]
            status = status | {"transitions": marked}
        account = (status.get("request") or {}).get("impersonation")
        if account:
            status = status | {"serviceAccount": account}
        await self.state.save(status)
        if notifier is not None:
            notifier.submit(self.permit)
        if step is not None:
            self.permits.heads[self.state.parent.uid] = head(self.status)
        for each in untold:
            self.permits.observer.transition(self.permit, each)
            self._measure_approval(each)

    def _has_unreported_transitions(self) -> bool:
        return any(not each.get("eventTime") for each in self.status.get("transitions") or ())

    def _report_phase(self, found: Due, now: datetime) -> None:
        until = (self.status.get("active") or {}).get("until")
        overdue = self._has_targets() and (
            found.action in (Action.EXPIRE, Action.TAKE_BACK) or bool(until and now >= parse_time(until))
        )
        self.permits.observer.stands(self.permit, str(phase_of(self.status) or ""), overdue)

    def _measure_approval(self, transition: Manifest) -> None:
        if transition["type"] != "Approved" or not transition["reason"].startswith("ApprovedBy"):
            return
        asked = [each for each in self.status["transitions"][: transition["index"]] if each["reason"] == "PendingReview"]
        if asked:
            self.permits.observer.approved(
                (parse_time(transition["timestamp"]) - parse_time(asked[-1]["timestamp"])).total_seconds()
            )

    def _measure_removal(self, gone: datetime | None) -> None:
        if gone is None or not (entry := end_entry(self.status)):
            return
        ended = parse_time(entry["timestamp"])
        until = (self.status.get("active") or {}).get("until")
        end = min(ended, parse_time(until)) if until else ended
        self.permits.observer.removed(max((gone - end).total_seconds(), 0.0))

    def _requeue_at(self, at: datetime | None) -> None:
        if at is not None:
            self.result.requeue_after(WHOLE, max((at - self.ctx.clock.now()).total_seconds(), 0.0))

    def _namespace_is_terminating(self) -> bool:
        return terminating(self._tenancy().namespaces.get(self.state.parent.namespace))

    def _tenancy(self) -> Tenancy:
        return self.ctx.scheduler.plan_context(self.state.parent).tenancy

    async def _resource(self) -> Resource:
        kind = self.state.parent.kind
        return await self.ctx.cluster.resource(kind.api_version, kind.kind)


_NEEDS_NO_VERIFICATION = frozenset({Action.EXPIRE, Action.TAKE_BACK, Action.RETAIN, Action.DELETE})
"""Revocation must not depend on an audit trail that could be damaged."""

_ACTIONS: dict[Action, Callable[[_Reconcile, Due, datetime], Awaitable[bool]]] = {
    Action.CREATE: _Reconcile._create,
    Action.PREPARE: _Reconcile._prepare,
    Action.RETRY: _Reconcile._retry,
    Action.AWAIT_REVIEW: _Reconcile._await_review_or_start,
    Action.AWAIT_START: _Reconcile._await_review_or_start,
    Action.ACTIVATE: _Reconcile._activate,
    Action.KEEP: _Reconcile._repair,
    Action.EXPIRE: _Reconcile._expire,
    Action.TAKE_BACK: _Reconcile._revoke_remaining,
    Action.RETAIN: _Reconcile._retain,
    Action.DELETE: _Reconcile._delete,
}
