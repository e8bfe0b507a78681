"""Decides the next action for a permit and when to reconcile it again. All time-based rules are in this module.

| Phase | Until | Then |
| --- | --- | --- |
| none, Created | - | CREATE, PREPARE |
| Requested, Pending | `approvals.deadline` after the creation | EXPIRE DeadlineExceeded |
| Approved | `startTime` (AWAIT_START); five minutes earlier for a follow-up | ACTIVATE |
| Approved, not begun | `approvals.validFor` after the approvals, or after `startTime` | EXPIRE ApprovalLapsed |
| Approved and begun, Active | `active.until` | EXPIRE ExpiredBySystem |
| Retrying | - | RETRY |
| Failed | `approvals.deadline` if it is NotApprovable (TAKE_BACK) | EXPIRE DeadlineExceeded |
| Denied, Expired | all targets are deleted (TAKE_BACK), then `keepUntil` (RETAIN) | DELETE |

Recorded targets that the phase does not allow are revoked before any other action. Deleting a permit that has not ended
causes an EXPIRE (Withdrawn or Deleted), so that the audit trail shows it. Deadlines are inclusive: at `until`, access has ended.
"""

from collections.abc import Mapping
from datetime import datetime, timedelta
from enum import StrEnum
from typing import Any

from copyhold.apis.copyhold.duration import extended_seconds
from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.copyhold.permittemplate import Approvals
from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.policy.delays import exponential
from copyhold.policy.kube.timestamps import EARLIEST, later, parse_time
from copyhold.policy.permits.status.fields import ENDED, GIVING, UNDECIDED, holds, phase_of, rules_of
from copyhold.policy.permits.status.reasons import NOT_APPROVABLE, TransitionReason
from copyhold.policy.upgrade.permits import is_kept_denial

_VALID_FOR = Approvals().valid_for


KEEP_DENIED = "24h"
"""How long a denied permit without `keepFor` is kept, so that the requester can read why."""

OVERLAP = timedelta(minutes=5)
"""How long before its start a follow-up is activated. A restart of the controller in that time causes no gap."""


class Action(StrEnum):
    """The controller's next action for a permit."""

    CREATE = "Create"  # start the audit trail
    PREPARE = "Prepare"  # render, dry-run and store the snapshot
    AWAIT_REVIEW = "AwaitReview"
    AWAIT_START = "AwaitStart"
    ACTIVATE = "Activate"  # apply all targets, or none
    KEEP = "Keep"  # Active: repair drift
    RETRY = "Retry"
    EXPIRE = "Expire"
    TAKE_BACK = "TakeBack"
    RETAIN = "Retain"  # all targets are deleted; the permit is kept as a record
    DELETE = "Delete"


@value_class
class Due:
    """The action that is due. `at` is when the next one is due, or None. `reason` is why the permit expires."""

    action: Action
    at: datetime | None = None
    reason: str = ""


def due(permit: Manifest, now: datetime, *, namespace_terminating: bool = False) -> Due:
    """The action that is due for a permit at `now` (UTC). A retained permit does not block a terminating namespace."""
    status = permit.get("status") or {}
    phase = phase_of(status)
    deleting = bool(permit["metadata"].get("deletionTimestamp"))
    if is_kept_indefinitely(permit) and not holds(status):
        return Due(Action.DELETE if deleting else Action.RETAIN)
    if phase in ENDED or (deleting and phase is None):
        return _due_after_end(status, now, None if namespace_terminating else kept_until(status, deleting=deleting))
    if deleting:
        return Due(Action.EXPIRE, None, _reason_of_deleted(permit))
    if phase not in GIVING and holds(status):
        return Due(Action.TAKE_BACK)
    match phase:
        case None:
            return Due(Action.CREATE)
        case Phase.CREATED:
            return Due(Action.PREPARE)
        case Phase.REQUESTED | Phase.PENDING:
            return _act_or_expire(deadline(permit), now, TransitionReason.DEADLINE_EXCEEDED, Action.AWAIT_REVIEW)
        case Phase.APPROVED if not status.get("active"):
            return _due_before_activation(status, now)
        case Phase.APPROVED:
            return _act_or_expire(_until(status), now, TransitionReason.EXPIRED, Action.ACTIVATE)
        case Phase.ACTIVE:
            return _act_or_expire(_until(status), now, TransitionReason.EXPIRED, Action.KEEP)
        case Phase.RETRYING:
            return Due(Action.RETRY)
        case _:
            undecided = (status.get("failure") or {}).get("reason") == NOT_APPROVABLE
            return _act_or_expire(
                deadline(permit) if undecided else None, now, TransitionReason.DEADLINE_EXCEEDED, Action.TAKE_BACK
            )


def needs_revocation(permit: Manifest, now: datetime) -> bool:
    """Whether the permit still has targets although its access has ended. Revoking them is urgent."""
    status = permit.get("status") or {}
    until = _until(status)
    over = status.get("phase") not in GIVING or bool(permit["metadata"].get("deletionTimestamp"))
    return holds(status) and (over or (until is not None and now >= until))


def seconds_left(permit: Manifest, now: datetime) -> float | None:
    """The seconds until the access of a permit ends. None if it has no end, or if that has passed."""
    until = _until(permit.get("status") or {})
    return (until - now).total_seconds() if until is not None and now < until else None


def standby_delay(attempts: int) -> float:
    """The seconds before a replica revokes an overdue permit of another shard. The first wait is for that shard's own replica."""
    return 1.5 if not attempts else exponential(attempts - 1, 1.0, 60.0)


def deadline(permit: Manifest) -> datetime | None:
    """The deadline for approving a permit, or None if it has none."""
    wait = rules_of(permit.get("status") or {}).get("deadline")
    return later(parse_time(permit["metadata"]["creationTimestamp"]), extended_seconds(wait)) if wait else None


def good_until(approval: Mapping[str, Any], request: Manifest) -> datetime:
    """The time when an approval lapses: `validFor` after the approval or after the start time, whichever is later."""
    given = parse_time(approval["time"])
    start = parse_time(request["startTime"]) if request.get("startTime") else given
    return later(max(given, start), extended_seconds((request.get("approvals") or {}).get("validFor") or _VALID_FOR))


def is_kept_indefinitely(permit: Manifest) -> bool:
    """Whether a denied permit has no end of its retention, so that it stays until a user ends it."""
    return is_kept_denial(permit)


def kept_until(status: Manifest, *, deleting: bool = False) -> datetime | None:
    """The end of an ended permit's retention. For a denied permit, it is `keepFor` after the denial.

    The default `KEEP_DENIED` does not delay a deletion by a user.
    """
    if deleting and "request" in status and not status["request"].get("keepFor"):
        return None
    if status.get("keepUntil"):
        return parse_time(status["keepUntil"])
    keep = (status.get("request") or {}).get("keepFor") or KEEP_DENIED
    if status.get("phase") == Phase.DENIED and status.get("transitions"):
        return later(parse_time(status["transitions"][-1]["timestamp"]), extended_seconds(keep))
    return None


def _act_or_expire(end: datetime | None, now: datetime, reason: TransitionReason, action: Action) -> Due:
    """Return `action` before `end`, and EXPIRE from then on."""
    return Due(Action.EXPIRE, None, reason) if end is not None and now >= end else Due(action, end)


def _reason_of_deleted(permit: Manifest) -> TransitionReason:
    """Why a deleted permit expires. After an outage, both the end and the deletion may have passed: the earlier one counts."""
    status = permit["status"]
    if phase_of(status) in (Phase.CREATED, *UNDECIDED):
        return TransitionReason.WITHDRAWN
    until = _until(status)
    was_over = until is not None and until <= parse_time(permit["metadata"]["deletionTimestamp"])
    return TransitionReason.EXPIRED if was_over else TransitionReason.DELETED


def _due_before_activation(status: Manifest, now: datetime) -> Due:
    """The action for an approved permit that has not begun. Every approval must still be valid when the activation begins."""
    request = status["request"]
    approvals = (status.get("review") or {}).get("approvals") or ()
    lapse = min((good_until(approval, request) for approval in approvals), default=EARLIEST)  # no approvals: it has lapsed
    start = parse_time(request["startTime"]) if request.get("startTime") else EARLIEST
    if request.get("extends"):
        start -= OVERLAP
    if now < min(start, lapse):
        return Due(Action.AWAIT_START, start)
    return _act_or_expire(lapse, now, TransitionReason.APPROVAL_LAPSED, Action.ACTIVATE)


def _until(status: Manifest) -> datetime | None:
    """The end of the access. A malformed time counts as past, so that a bug cannot extend the access."""
    until = (status.get("active") or {}).get("until")
    if not until:
        return None
    try:
        return parse_time(until)
    except ValueError:
        return EARLIEST


def _due_after_end(status: Manifest, now: datetime, kept: datetime | None) -> Due:
    if holds(status):
        return Due(Action.TAKE_BACK)
    if kept is not None and now < kept:
        return Due(Action.RETAIN, kept)
    return Due(Action.DELETE)
