"""The controller's transitions in the state machine. Each raises ValueError if it is called in the wrong phase."""

from datetime import datetime

from copyhold.apis.copyhold.duration import extended_seconds
from copyhold.apis.copyhold.permitstatus import FailureStage, Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.policy.kube.conditions import cut
from copyhold.policy.kube.timestamps import format_time, later, parse_time
from copyhold.policy.permits.approval.review import with_quorum
from copyhold.policy.permits.approval.template_edits import with_review
from copyhold.policy.permits.end.sessions import session_warning
from copyhold.policy.permits.end.untraceable import untraceable_note
from copyhold.policy.permits.request import restore
from copyhold.policy.permits.status import reasons
from copyhold.policy.permits.status.actors import SYSTEM, requester_of
from copyhold.policy.permits.status.conditions import PRUNED, READY_BY_PHASE, enter_phase, with_ready
from copyhold.policy.permits.status.fields import ENDED, active_of, phase_of, rules_of, time_limit, with_active
from copyhold.policy.permits.status.period import period_of
from copyhold.policy.permits.status.reasons import TransitionReason
from copyhold.policy.permits.status.schedule import KEEP_DENIED, is_kept_indefinitely, kept_until
from copyhold.policy.permits.status.snapshot import Snapshot
from copyhold.policy.permits.status.transition import Transition

AFTER_A_FIX = "after a fix in the cluster, run `copyhold permit retry`; after a fix of the template, request a new permit"
"""A retry uses the stored snapshot."""

Stepped = tuple[Manifest, Transition]


def create(permit: Manifest, now: datetime) -> Stepped:
    """Start the audit trail, with the requester as the actor. `now` must be the permit's creation time. Raises Refused."""
    status = permit.get("status") or {}
    _require_phase(status, None)
    requester = requester_of(permit)
    return enter_phase(status, Phase.CREATED, now), Transition(Phase.CREATED, requester, reasons.created_by(requester))


def block(status: Manifest, reason: str, message: str, now: datetime) -> Manifest:
    """Report why the permit cannot be prepared. It stays Created, and there is no transition."""
    _require_phase(status, Phase.CREATED)
    return with_ready(status, now, "False", reason, message)


def await_review(status: Manifest, snapshot: Snapshot, now: datetime, message: str = "") -> Stepped:
    """Move a prepared permit to Requested. `message` explains why `autoIf` did not approve it."""
    _require_phase(status, Phase.CREATED)
    step = Transition(Phase.REQUESTED, SYSTEM, TransitionReason.PENDING_REVIEW, message)
    return _awaiting_review(snapshot.into(status), now), step


def auto_approve(status: Manifest, snapshot: Snapshot, now: datetime) -> Stepped:
    """Approve a prepared permit automatically. The caller must have checked the template's conditions."""
    _require_phase(status, Phase.CREATED)
    return _with_auto_approval(snapshot.into(status), now), Transition(Phase.APPROVED, SYSTEM, reasons.approved_by(SYSTEM), _AUTO)


def fail(status: Manifest, reason: str, message: str, now: datetime, snapshot: Snapshot | None = None) -> Stepped:
    """Move the permit to Failed after a failed dry run or activation, and clear `active` and `keepUntil`.

    `snapshot` is the snapshot that failed, or None to keep the stored one.
    """
    phase = _require_phase(status, Phase.CREATED, Phase.RETRYING, Phase.APPROVED)
    stage = FailureStage.ACTIVATION if phase == Phase.APPROVED else FailureStage.PREFLIGHT
    known = status if snapshot is None else snapshot.into(status)
    back = Phase.APPROVED if stage == FailureStage.ACTIVATION or rules_of(known).get("auto") else Phase.REQUESTED
    failure = {"stage": str(stage), "retryPhase": str(back), "reason": reason, "message": message}
    changed = enter_phase(_without_activation(known) | {"failure": failure}, Phase.FAILED, now)
    text = f"{READY_BY_PHASE[Phase.FAILED][2]}: {message}"
    text += f"; {AFTER_A_FIX}" if reason in (Reason.DRY_RUN_FAILED, reasons.APPLY_FAILED) else ""
    return with_ready(changed, now, "False", reason, text), Transition(Phase.FAILED, SYSTEM, reason, message)


def retry(status: Manifest, now: datetime, snapshot: Snapshot | None = None) -> Stepped:
    """Move the permit to `failure.retryPhase` after a successful retry. `snapshot` is the same as in `fail`."""
    _require_phase(status, Phase.RETRYING)
    failure = status["failure"]
    known = _without(status if snapshot is None else snapshot.into(status), "failure")
    back = Phase(failure["retryPhase"])
    step = Transition(back, SYSTEM, TransitionReason.RETRY_SUCCEEDED)
    if failure["stage"] == FailureStage.ACTIVATION:
        return enter_phase(known, back, now), step
    return (_with_auto_approval(known, now) if back == Phase.APPROVED else _awaiting_review(known, now)), step


def begin(status: Manifest, now: datetime) -> Stepped:
    """Begin the activation, before the first target is written. This fixes the end of the access and of the retention."""
    _require_phase(status, Phase.APPROVED)
    if status.get("active"):
        raise ValueError("the permit has begun already")
    request = status["request"]
    active = {"from": format_time(now)}
    length = _duration_seconds(request)
    if length is not None:
        # The start is rounded down to a second, so that the access is never longer than approved.
        start = parse_time(active["from"])
        if request.get("extends"):  # the overlap with the extended permit does not count
            start = max(start, parse_time(request["startTime"]))
        active["until"] = format_time(later(start, length))
    changed = status | {"active": active}
    if "until" in active and request.get("keepFor"):
        changed["keepUntil"] = format_time(later(parse_time(active["until"]), extended_seconds(request["keepFor"])))
    return changed, Transition(Phase.APPROVED, SYSTEM, TransitionReason.ACTIVATION_BEGUN, until=active.get("until", ""))


def activate(status: Manifest, now: datetime) -> Stepped:
    """Move the permit to Active after every target is applied."""
    _require_phase(status, Phase.APPROVED)
    if not status.get("active"):
        raise ValueError("the permit has not begun")
    until = status["active"].get("until", "")
    return enter_phase(status, Phase.ACTIVE, now), Transition(Phase.ACTIVE, SYSTEM, TransitionReason.ACTIVATED, until=until)


def supersede(status: Manifest, message: str) -> Transition | None:
    """The entry for the first value that another client has changed. Later ones get none, so a client cannot fill the trail."""
    _require_phase(status, Phase.ACTIVE)
    if any(entry["reason"] == TransitionReason.SUPERSEDED for entry in status["transitions"]):
        return None
    return Transition(Phase.ACTIVE, SYSTEM, TransitionReason.SUPERSEDED, cut(message, 2000), active_of(status).get("until", ""))


def send_back(status: Manifest, reason: str, message: str, snapshot: Snapshot, now: datetime) -> Stepped:
    """Return the permit to review because its approval is no longer valid. All earlier approvals are discarded."""
    _require_phase(status, Phase.APPROVED)
    known = _without_activation(snapshot.into(status))
    return _awaiting_review(known, now), Transition(Phase.REQUESTED, SYSTEM, reason, message)


def expire(status: Manifest, reason: str, now: datetime, message: str = "", *, actor: Manifest = SYSTEM) -> Stepped:
    """End the permit. Retention counts from its fixed end, or from now. A deleted permit is kept only if it granted access."""
    if phase_of(status) == Phase.EXPIRED:
        raise ValueError("the permit is Expired already")
    keep = (status.get("request") or {}).get("keepFor")
    if reason in (TransitionReason.SIGNING_KEY_UNKNOWN, TransitionReason.TEMPLATE_CHANGED):
        keep = keep or KEEP_DENIED  # the requester must be able to read why, and an administrator to export the permit
    changed = status
    deleted = reason in (TransitionReason.DELETED, TransitionReason.WITHDRAWN)
    if keep and not status.get("keepUntil") and (not deleted or _ever_begun(status)):
        changed = status | {"keepUntil": format_time(later(now, extended_seconds(keep)))}
    return enter_phase(changed, Phase.EXPIRED, now), Transition(
        Phase.EXPIRED, actor, reason, message or _MESSAGES.get(reason, "")
    )


def kept_after_deletion(permit: Manifest, now: datetime) -> datetime | None:
    """The time until which the controller would retain the permit if a user deleted it now."""
    status = permit.get("status") or {}
    if is_kept_indefinitely(permit) or phase_of(status) is None:
        return None
    if phase_of(status) not in ENDED:
        status, _ = expire(status, TransitionReason.DELETED, now)
    return kept_until(status, deleting=True)


def retain(status: Manifest, now: datetime) -> Manifest:
    """The status of an ended permit whose targets are deleted. This is not a transition."""
    if phase_of(status) is not Phase.DENIED:
        value, reason, message = PRUNED
        remains = active_of(status).get("remains") or {}
        if remains.get("count") or remains.get("unchecked"):
            message += ", but access may remain: see status.active.remains"
        if session_warning(status):
            message += "; open sessions continue until you delete their Pods"
        if note := untraceable_note(status):
            message += f"; {note}"
        return with_ready(_with_end(status), now, value, reason, message)
    kept = kept_until(status)
    return status if kept is None else status | {"keepUntil": format_time(kept)}


_AUTO = "Auto Approved"

_MESSAGES: dict[str, str] = {
    TransitionReason.RESTORED: restore.MESSAGE,
    TransitionReason.SIGNING_KEY_UNKNOWN: "a key that signed the permit was replaced, or is unknown: request a new permit",
    TransitionReason.TEMPLATE_CHANGED: "spec.resources or spec.approvals of the template has changed: request a new permit",
    TransitionReason.EXTENDED_PERMIT_ENDED: "the permit in spec.extends was ended early: request a new permit instead",
}


def _with_end(status: Manifest) -> Manifest:
    """Add the real end as `active.ended`, for kubectl. `active.until` is signed, so it cannot change."""
    end = period_of(status).end
    return with_active(status, {"ended": end}) if end and active_of(status) else status


def _ever_begun(status: Manifest) -> bool:
    return any(entry["reason"] == TransitionReason.ACTIVATION_BEGUN for entry in status.get("transitions") or ())


def _require_phase(status: Manifest, *phases: Phase | None) -> Phase | None:
    phase = phase_of(status)
    if phase not in phases:
        raise ValueError(f"this transition is not allowed in the phase {phase}")
    return phase


def _awaiting_review(status: Manifest, now: datetime) -> Manifest:
    return enter_phase(with_review(status, {"verdict": "Pending"}), Phase.REQUESTED, now)


def _with_auto_approval(status: Manifest, now: datetime) -> Manifest:
    """Record the controller's approval like any other, so that it expires in the same way."""
    digest = status["request"]["digest"]
    approval = {"reviewer": SYSTEM, "time": format_time(now), "digest": digest, "message": _AUTO}
    review = {"verdict": "Approved", "reviewer": SYSTEM, "message": _AUTO, "digest": digest, "approvals": [approval]}
    return enter_phase(with_review(status, with_quorum(review, status["request"], 1)), Phase.APPROVED, now)


def _duration_seconds(request: Manifest) -> float | None:
    """The length of the access, or None if it has no end."""
    limit = time_limit(request)
    return extended_seconds(limit) if limit else None


def _without_activation(status: Manifest) -> Manifest:
    return _without(status, "active", "keepUntil")


def _without(status: Manifest, *fields: str) -> Manifest:
    return {field: value for field, value in status.items() if field not in fields}
