"""The controller's transitions in `policy.permits.lifecycle`. Each raises ValueError if it is called in the wrong phase."""

from datetime import datetime

from apis.copyhold.duration import extended_seconds
from apis.copyhold.permitstatus import FailureStage, Phase
from apis.meta import Manifest
from apis.reasons import Reason
from policy.kube.timestamps import format_time, later, parse_time
from policy.permits import reasons, restore
from policy.permits.actors import SYSTEM, requester_of
from policy.permits.conditions import PRUNED, READY_BY_PHASE, enter_phase, with_ready
from policy.permits.reasons import TransitionReason
from policy.permits.review import with_quorum
from policy.permits.schedule import kept_until, phase_of, rules_of, time_limit
from policy.permits.snapshot import Snapshot
from policy.permits.transition import Transition

AFTER_A_FIX = "after a fix in the cluster, run `copyhold permit retry`; after a fix of the template, request a new permit"
"""A retry uses the stored snapshot."""

Stepped = tuple[Manifest, Transition]


def create(permit: Manifest, now: datetime) -> Stepped:
    """The trail begins with who asked. Its time is that of the creation, which the caller passes as `now`. Raises Refused."""
    status = permit.get("status") or {}
    _check(status, None)
    requester = requester_of(permit)
    return enter_phase(status, Phase.CREATED, now), Transition(Phase.CREATED, requester, reasons.created_by(requester))


def block(status: Manifest, reason: str, message: str, now: datetime) -> Manifest:
    """It cannot be prepared: it stays Created and says why, without a step."""
    _check(status, Phase.CREATED)
    return with_ready(status, now, "False", reason, message)


def await_review(status: Manifest, snapshot: Snapshot, now: datetime, message: str = "") -> Stepped:
    """Rendered and tried: it waits for its review. `message` says why `autoIf` did not approve it."""
    _check(status, Phase.CREATED)
    step = Transition(Phase.REQUESTED, SYSTEM, TransitionReason.PENDING_REVIEW, message)
    return _awaiting_review(snapshot.into(status), now), step


def auto_approve(status: Manifest, snapshot: Snapshot, now: datetime) -> Stepped:
    """Rendered and tried, and the template approves by its conditions alone; the caller has asked them."""
    _check(status, Phase.CREATED)
    return _approved(snapshot.into(status), now), Transition(Phase.APPROVED, SYSTEM, reasons.approved_by(SYSTEM), _AUTO)


def fail(status: Manifest, reason: str, message: str, now: datetime, snapshot: Snapshot | None = None) -> Stepped:
    """The trial or the activation went wrong. What was applied is taken back, and what was begun has not been.

    `snapshot` is what was tried; None for the one that is stored.
    """
    phase = _check(status, Phase.CREATED, Phase.RETRYING, Phase.APPROVED)
    stage = FailureStage.ACTIVATION if phase == Phase.APPROVED else FailureStage.PREFLIGHT
    known = status if snapshot is None else snapshot.into(status)
    back = Phase.APPROVED if stage == FailureStage.ACTIVATION or rules_of(known).get("auto") else Phase.REQUESTED
    failure = {"stage": str(stage), "retryPhase": str(back), "reason": reason, "message": message}
    changed = enter_phase(_not_begun(known) | {"failure": failure}, Phase.FAILED, now)
    text = f"{READY_BY_PHASE[Phase.FAILED][2]}: {message}"
    text += f"; {AFTER_A_FIX}" if reason in (Reason.DRY_RUN_FAILED, reasons.APPLY_FAILED) else ""
    return with_ready(changed, now, "False", reason, text), Transition(Phase.FAILED, SYSTEM, reason, message)


def retry(status: Manifest, now: datetime, snapshot: Snapshot | None = None) -> Stepped:
    """The retry leads on: to the phase that the failure kept it from. `snapshot` is as in `failed`."""
    _check(status, Phase.RETRYING)
    failure = status["failure"]
    known = _without(status if snapshot is None else snapshot.into(status), "failure")
    back = Phase(failure["retryPhase"])
    step = Transition(back, SYSTEM, TransitionReason.RETRY_SUCCEEDED)
    if failure["stage"] == FailureStage.ACTIVATION:
        return enter_phase(known, back, now), step
    return (_approved(known, now) if back == Phase.APPROVED else _awaiting_review(known, now)), step


def begin(status: Manifest, now: datetime) -> Stepped:
    """Before the first write: from now on there may be access, and its end and that of the record are fixed."""
    _check(status, Phase.APPROVED)
    if status.get("active"):
        raise ValueError("the permit has begun already")
    request = status["request"]
    active = {"from": format_time(now)}
    length = _length(request)
    if length is not None:
        # A begun second counts as its beginning: never longer than what was approved.
        start = parse_time(active["from"])
        if request.get("extends"):  # the overlap with the extended permit does not count
            start = max(start, parse_time(request["startTime"]))
        active["until"] = format_time(later(start, length))
    changed = status | {"active": active}
    if "until" in active and request.get("keepFor"):
        changed["keepUntil"] = format_time(later(parse_time(active["until"]), extended_seconds(request["keepFor"])))
    return changed, Transition(Phase.APPROVED, SYSTEM, TransitionReason.ACTIVATION_BEGUN, until=active.get("until", ""))


def activate(status: Manifest, now: datetime) -> Stepped:
    """Every target is applied."""
    _check(status, Phase.APPROVED)
    if not status.get("active"):
        raise ValueError("the permit has not begun")
    until = status["active"].get("until", "")
    return enter_phase(status, Phase.ACTIVE, now), Transition(Phase.ACTIVE, SYSTEM, TransitionReason.ACTIVATED, until=until)


def send_back(status: Manifest, reason: str, message: str, snapshot: Snapshot, now: datetime) -> Stepped:
    """What was approved is not what would happen: it must be reviewed again, and nothing that was said of it counts any more."""
    _check(status, Phase.APPROVED)
    known = _not_begun(snapshot.into(status))
    return _awaiting_review(known, now), Transition(Phase.REQUESTED, SYSTEM, reason, message)


def expire(status: Manifest, reason: str, now: datetime, message: str = "", *, actor: Manifest = SYSTEM) -> Stepped:
    """End the permit. Retention counts from its fixed end, or from now. A deleted permit is kept only if it granted access."""
    if phase_of(status) == Phase.EXPIRED:
        raise ValueError("the permit is Expired already")
    keep = (status.get("request") or {}).get("keepFor")
    changed = status
    deleted = reason in (TransitionReason.DELETED, TransitionReason.WITHDRAWN)
    if keep and not status.get("keepUntil") and (not deleted or _ever_begun(status)):
        changed = status | {"keepUntil": format_time(later(now, extended_seconds(keep)))}
    return enter_phase(changed, Phase.EXPIRED, now), Transition(
        Phase.EXPIRED, actor, reason, message or _MESSAGES.get(reason, "")
    )


def retain(status: Manifest, now: datetime) -> Manifest:
    """The status of an ended permit whose targets are deleted. This is no transition."""
    if phase_of(status) is not Phase.DENIED:
        return with_ready(status, now, *PRUNED)
    kept = kept_until(status)
    return status if kept is None else status | {"keepUntil": format_time(kept)}


_AUTO = "Auto Approved"

_MESSAGES: dict[str, str] = {
    TransitionReason.RESTORED: restore.MESSAGE,
    TransitionReason.EXTENDED_PERMIT_ENDED: "the permit in spec.extends was ended early: request a new permit instead",
}


def _ever_begun(status: Manifest) -> bool:
    return any(each["reason"] == TransitionReason.ACTIVATION_BEGUN for each in status.get("transitions") or ())


def _check(status: Manifest, *phases: Phase | None) -> Phase | None:
    phase = phase_of(status)
    if phase not in phases:
        raise ValueError(f"no step leads there from the phase {phase}")
    return phase


def _awaiting_review(status: Manifest, now: datetime) -> Manifest:
    return enter_phase(status | {"review": {"verdict": "Pending"}}, Phase.REQUESTED, now)


def _approved(status: Manifest, now: datetime) -> Manifest:
    """Approved by nobody but the manager; recorded like any other approval, so that it grows old like one."""
    digest = status["request"]["digest"]
    approval = {"reviewer": SYSTEM, "time": format_time(now), "digest": digest, "message": _AUTO}
    review = {"verdict": "Approved", "reviewer": SYSTEM, "message": _AUTO, "digest": digest, "approvals": [approval]}
    return enter_phase(status | {"review": with_quorum(review, status["request"], 1)}, Phase.APPROVED, now)


def _length(request: Manifest) -> float | None:
    """Seconds of access; None for no end."""
    limit = time_limit(request)
    return extended_seconds(limit) if limit else None


def _not_begun(status: Manifest) -> Manifest:
    return _without(status, "active", "keepUntil")


def _without(status: Manifest, *fields: str) -> Manifest:
    return {field: value for field, value in status.items() if field not in fields}
