"""Reconciles a permit: performs the steps that are due, until the permit waits for a user or for a time.

Each step verifies the audit trail, asks `policy.permits.schedule` for the action by the API server's clock, performs it, and
saves the signed transition with the status and the records. A permit that fails verification is revoked.

A transition is written once, because a concurrent write causes a conflict. Nothing is applied at or after `until`.
Revoking needs no template, source or audit trail.
"""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from datetime import datetime

from apis.copyhold.permitstatus import Phase
from apis.kind import Parent
from apis.meta import FINALIZER, Manifest
from apis.problems import Stale, Unavailable
from apis.reasons import Reason
from manager.kube.interfaces import Resource
from manager.permits.controller.activate import StepOutcome, activate, examine, keep, offered_spec
from manager.permits.controller.context import Permits
from manager.permits.controller.prepare import PrepareOutcome, prepare_permit, retry
from manager.permits.controller.revoke import describe_remaining, revoke
from manager.permits.notifications.notifier import CURSOR
from manager.permits.signing import verify
from manager.permits.signing.keys import Keyring
from manager.permits.snapshot import secrets
from manager.permits.validation.template import TemplateOf, present_spec
from manager.reconcile.apply import finish, retry_delay, set_finalizer
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.inventory import without_inventory
from manager.reconcile.state import ALL_UNITS, WHOLE, ParentState
from policy.kube.timestamps import format_time, parse_time
from policy.permits import annotation, manager_steps
from policy.permits.conditions import OLD_DENIAL, PRUNED, with_ready
from policy.permits.reasons import TransitionReason
from policy.permits.restore import is_copy
from policy.permits.schedule import Action, Due, due, ending, is_old_denial, phase_of
from policy.permits.trail import append, head
from policy.permits.transition import Change, Transition
from policy.permits.waiting import while_waiting
from policy.tenancy import terminating

MAX_STEPS = 12
"""Steps that one pass takes at most: more are a defect, and go on in the next."""

PREPARE_RETRY_DELAY = 30.0
"""Seconds after which a permit that cannot be prepared is looked at again, should no event tell."""

SILENT_ATTEMPTS = 3
"""Attempts that fail before the permit says what it waits for."""

_AWAITED = frozenset({Phase.CREATED, Phase.RETRYING, Phase.APPROVED})
"""Phases that lead on by themselves."""


@dataclass(frozen=True, slots=True)
class PermitReconciler:
    """The `Reconciler` of ResourcePermits."""

    permits: Permits
    now: Callable[[], datetime]

    async def reconcile(self, ctx: ReconcileContext, state: ParentState, _units: frozenset[str] | None) -> Result:
        """A permit is always reconciled as a whole."""
        return await reconcile(ctx, state, self.permits)

    def urgent(self, parent: Parent) -> bool:
        """Revoking access must not wait for other reconciles."""
        return ending(parent.object, self.now())

    async def inventory_lost(self, parent: Parent) -> bool:
        """A status that fails verification cannot prove that the permit has no targets.

        Neither can an interrupted activation: after a failed status write, release 0.1.0 created targets without recording them.
        """
        if phase_of(parent.status) is Phase.APPROVED and parent.status.get("active"):
            return True
        return "observedGeneration" not in parent.status or bool(await verification_errors(self.permits, parent.object))


async def reconcile(ctx: ReconcileContext, state: ParentState, permits: Permits) -> Result:
    """One pass. Raises Stale when somebody else wrote the permit meanwhile, and the problems of writing it."""
    work = _Reconcile(ctx, state, permits)
    for _ in range(MAX_STEPS):
        if not await work.step():
            break
    else:
        work.result.requeue_after(WHOLE, 1.0)
    return work.result


async def verification_errors(permits: Permits, permit: Manifest) -> str:
    """What speaks against a permit, in words; empty when everything is proved. Raises the problems of reading the keys."""
    await permits.keyring.learn(verify.key_ids(permit))
    known = permits.heads.get(permit["metadata"]["uid"], "")
    return "; ".join(str(finding) for finding in verify.check(permit, permits.keyring.public, known=known)[:3])


async def requested_change(
    keyring: Keyring, permit: Parent, now: datetime, template_of: TemplateOf | None = None
) -> Change | None:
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
    """The permit in hand. Each action answers whether there may be more to do at once."""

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
        """Its status, without what memory writes."""
        return without_inventory(self.state.parent.status)

    async def step(self) -> bool:
        """Do what is due. False: nothing more now."""
        parent, now = self.state.parent, self.ctx.clock.now()
        if parent.deleting and FINALIZER not in parent.finalizers:
            self.result.finished = True
            return False
        found = due(self.permit, now, namespace_terminating=self._going())
        if self.state.records and found.action in (Action.RETAIN, Action.DELETE):
            found = Due(Action.TAKE_BACK)  # the status was wiped, and the records were recovered from the targets
        self._stands(found, now)
        automatic = found.action in (Action.CREATE, Action.EXPIRE)
        asked = None if automatic else await requested_change(self.permits.keyring, parent, now, self.permits.template_of)
        needs_proof = found.action not in _NEEDS_NO_PROOF if asked is None else phase_of(asked.status) is not Phase.EXPIRED
        if not parent.deleting and needs_proof and (doubt := await self._doubt()):
            return await self._distrust(doubt)
        if asked is not None:
            await self._write(asked.status, asked.step, at=now)
            return True
        try:
            return await _ACTIONS[found.action](self, found, now)
        except Unavailable as problem:
            await self._tell_held(problem)
            raise

    async def _tell_held(self, problem: Unavailable) -> None:
        """Who waits for the permit is told what holds it up, unless that passes at once."""
        if phase_of(self.status) in _AWAITED and self.state.retries.attempts.get(WHOLE, 0) >= SILENT_ATTEMPTS:
            message = f"the request is blocked, and will be retried: {problem}"
            await self._write(with_ready(self.status, self.ctx.clock.now(), "False", Reason.UNAVAILABLE, message))

    async def _doubt(self) -> str:
        """Why the permit is not to be believed; empty when everything is proved.

        Raises Stale when it is only our copy that is behind.
        """
        findings = await verification_errors(self.permits, self.permit)
        if not findings:
            self.permits.heads[self.state.parent.uid] = head(self.status)
            return ""
        live = await self.ctx.cluster.get(await self._resource(), self.state.parent.namespace, self.state.parent.name)
        if live is None or live["metadata"]["resourceVersion"] != self.state.parent.resource_version:
            raise Stale(f"{self.state.parent} changed while it was reconciled")
        return findings

    async def _distrust(self, doubt: str) -> bool:
        """Nothing is applied, what was given is taken back, and somebody has to look."""
        self.result.merge(await revoke(self.ctx, self.state, self._remember))
        message = f"nothing is applied, because verification failed: {doubt}; expire the permit, and request a new one"
        await self._write(with_ready(self.status, self.ctx.clock.now(), "False", Reason.TRAIL_BROKEN, message))
        return False

    async def _create(self, _: Due, now: datetime) -> bool:
        """The finalizer first: from here on there may be something to take back."""
        copy = is_copy(self.permit)  # before the finalizer is added, which is one of the signs
        if FINALIZER not in self.state.parent.finalizers:
            await set_finalizer(self.ctx, self.state, present=True)
        at = min(parse_time(self.permit["metadata"]["creationTimestamp"]), now)
        status, step = manager_steps.create(self.permit, at)
        if copy:  # both transitions in one write, so that a crash cannot leave it Created
            status = append(status, self.state.parent.uid, step, at, self.permits.keyring.sign)
            status, step = manager_steps.expire(status, TransitionReason.RESTORED, at)
        await self._write(status, step, at=at)
        return True

    async def _prepare(self, _: Due, now: datetime) -> bool:
        made = await prepare_permit(self.ctx, self.state.parent, self.permits, self.status, now)
        return await self._made(made, now)

    async def _retry(self, _: Due, now: datetime) -> bool:
        return await self._made(await retry(self.ctx, self.state.parent, self.permits, self.status, now), now)

    async def _made(self, made: PrepareOutcome, now: datetime) -> bool:
        # The time that its approval says, however long the trial took: the trail proves approvals by it.
        await self._write(made.status, made.step, at=now)
        self.state.note(sources=dict.fromkeys(made.sources, ALL_UNITS))
        if made.problem is not None:
            pause = retry_delay(made.problem, self.state.retries.failed(WHOLE))
            self.result.requeue_after(WHOLE, PREPARE_RETRY_DELAY if pause is None else pause)
        else:
            self.state.retries.reset(WHOLE)
        return made.step is not None

    async def _wait(self, found: Due, _: datetime) -> bool:
        await self._write(self.status)
        self._look_at(found.at)
        return False

    async def _await(self, found: Due, now: datetime) -> bool:
        """Wait for the review or the start, and report whether the template still allows it."""
        present = await offered_spec(self.ctx, self.state.parent, self.permits)
        # The conditions are a tenant's CEL, so other work goes on meanwhile.
        await self._write(await asyncio.to_thread(while_waiting, self.permit | {"status": self.status}, present, now))
        self._look_at(found.at)
        return False

    async def _activate(self, found: Due, now: datetime) -> bool:
        if not self.status.get("active"):
            examined = await examine(self.ctx, self.state, self.permits, self.status, now)
            await self._write(examined.status, examined.step, at=now)
            return self._after(examined, found)
        outcome, result = await activate(self.ctx, self.state, self.permits, self._remember)
        self.result.merge(result)
        if outcome.step is not None and outcome.step.type != "Active":
            self.result.merge(await revoke(self.ctx, self.state, self._remember))
        await self._write(outcome.status, outcome.step)
        return self._after(outcome, found)

    async def _keep(self, found: Due, _: datetime) -> bool:
        """Repair drift, and try again what was left out by its condition."""
        outcome, result = await keep(self.ctx, self.state, self.permits, self._remember)
        self.result.merge(result)
        await self._write(outcome.status, outcome.step)
        return self._after(outcome, found)

    def _after(self, outcome: StepOutcome, found: Due) -> bool:
        self.result.requeue_after(WHOLE, outcome.again)
        self._look_at(found.at)
        return outcome.step is not None

    async def _expire(self, found: Due, _: datetime) -> bool:
        """The access goes first: that it is over is written down afterwards."""
        gone = await self._revoke()
        status, step = manager_steps.expire(self.status, found.reason, self.ctx.clock.now())
        await self._write(self._told_left(status), step)
        self._measure_removal(gone)
        return True

    async def _take_back(self, found: Due, now: datetime) -> bool:
        """Nothing is desired: what is recorded goes, and the permit says what does not."""
        if not self.state.records:
            return await self._wait(found, now)
        gone = await self._revoke()
        await self._write(self._told_left(self.status))
        self._measure_removal(gone)
        return not self.state.records

    async def _revoke(self) -> datetime | None:
        """Take back; answers when the last of it went, None unless that was now."""
        there = self._stays()
        self.result.merge(await revoke(self.ctx, self.state, self._remember))
        return self.ctx.clock.now() if there and not self._stays() else None

    def _stays(self) -> bool:
        """Is anything still there? What went is only remembered, for a write of a replica before us that may still land."""
        return any(not record.gone for record in self.state.records.values())

    def _told_left(self, status: Manifest) -> Manifest:
        now = self.ctx.clock.now()
        if self._stays():
            message = f"the permit has ended, but these targets still exist: {describe_remaining(self.state.records)}"
            return with_ready(status, now, "False", Reason.REVOCATION_INCOMPLETE, message)
        return with_ready(status, now, *PRUNED) if phase_of(status) is Phase.EXPIRED else status

    async def _retain(self, found: Due, now: datetime) -> bool:
        await self._write(
            with_ready(self.status, now, *OLD_DENIAL) if is_old_denial(self.permit) else manager_steps.retain(self.status, now)
        )
        self._look_at(found.at)
        return False

    async def _delete(self, _: Due, now: datetime) -> bool:
        """Everything is gone, and the record need not be kept any longer."""
        parent, permits = self.state.parent, self.permits
        if self._untold() or CURSOR in self.status:
            await self._write(self.status if parent.deleting else manager_steps.retain(self.status, now))
        if self._awaits_outbox(now):
            return False
        if not parent.deleting:
            version = self.state.parent.resource_version
            await self.ctx.cluster.delete(
                await self._resource(), parent.namespace, parent.name, uid=parent.uid, resource_version=version, proof=parent.uid
            )
            return False
        await secrets.drop(self.ctx.cluster, permits.namespace, self.permit)
        self.result.merge(await finish(self.ctx, self.state))
        permits.forget(parent.uid)
        return False

    def _awaits_outbox(self, now: datetime) -> bool:
        """Whether the permit is the only copy of a notification. The notifier triggers a reconcile when it is not any more."""
        parent, notifier = self.state.parent, self.permits.notifier
        deadline = None if notifier is None else notifier.deadline(parent.uid)
        if deadline is None or (parent.deleting and now >= deadline):
            return False
        if parent.deleting:
            self._look_at(deadline)
        return True

    async def _remember(self) -> None:
        await self._write(self.status)

    async def _write(self, status: Manifest, step: Transition | None = None, *, at: datetime | None = None) -> None:
        """One write, if anything differs: the step, signed, with status and records. What was written is told afterwards."""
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

    def _untold(self) -> bool:
        return any(not each.get("eventTime") for each in self.status.get("transitions") or ())

    def _stands(self, found: Due, now: datetime) -> None:
        until = (self.status.get("active") or {}).get("until")
        overdue = self._stays() and (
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
        if gone is None or phase_of(self.status) is not Phase.EXPIRED:
            return
        ended = parse_time(self.status["transitions"][-1]["timestamp"])
        until = (self.status.get("active") or {}).get("until")
        end = min(ended, parse_time(until)) if until else ended
        self.permits.observer.removed(max((gone - end).total_seconds(), 0.0))

    def _look_at(self, at: datetime | None) -> None:
        if at is not None:
            self.result.requeue_after(WHOLE, max((at - self.ctx.clock.now()).total_seconds(), 0.0))

    def _going(self) -> bool:
        return terminating(self.ctx.scheduler.plan_context(self.state.parent).tenancy.namespaces.get(self.state.parent.namespace))

    async def _resource(self) -> Resource:
        kind = self.state.parent.kind
        return await self.ctx.cluster.resource(kind.api_version, kind.kind)


_NEEDS_NO_PROOF = frozenset({Action.EXPIRE, Action.TAKE_BACK, Action.RETAIN, Action.DELETE})
"""Taking back must not depend on what could be damaged."""

_ACTIONS: dict[Action, Callable[[_Reconcile, Due, datetime], Awaitable[bool]]] = {
    Action.CREATE: _Reconcile._create,
    Action.PREPARE: _Reconcile._prepare,
    Action.RETRY: _Reconcile._retry,
    Action.AWAIT_REVIEW: _Reconcile._await,
    Action.AWAIT_START: _Reconcile._await,
    Action.ACTIVATE: _Reconcile._activate,
    Action.KEEP: _Reconcile._keep,
    Action.EXPIRE: _Reconcile._expire,
    Action.TAKE_BACK: _Reconcile._take_back,
    Action.RETAIN: _Reconcile._retain,
    Action.DELETE: _Reconcile._delete,
}
