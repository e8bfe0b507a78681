"""Decides when a reminder is due: a notification that no transition causes, because a permit stays in its phase.

| Event | Due | While |
| --- | --- | --- |
| reminder | `remindAfter` after the review began | a reviewer can approve the request |
| expiring | `warnBefore` before the end of the access | the permit is Active, and no follow-up continues it |
| blocked | a minute after Ready became False | the request cannot be prepared, approved or activated |
"""

from collections.abc import Iterable
from datetime import datetime

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.kube.timestamps import LATEST, format_time, later, parse_time
from copyhold.policy.permits.audit.summary import summarize
from copyhold.policy.permits.notifications.notification import WHILE_ACTIVE, Event, Notification
from copyhold.policy.permits.notifications.subscription import Subscription
from copyhold.policy.permits.request.extension import ends_with
from copyhold.policy.permits.status.fields import ENDED, GIVING, UNDECIDED
from copyhold.policy.permits.status.reasons import TransitionReason
from copyhold.policy.permits.status.schedule import deadline

BLOCKED_AFTER = 60.0
"""Seconds before a blocked permit is reported. The cause is often brief, as when a template is applied with its permit."""


@value_class
class Reminder:
    """A receiver gets each event once for each `anchor`, which is the transition that began the wait."""

    event: Event
    anchor: Manifest
    due: datetime

    def notification(self, permit: Manifest) -> Notification:
        """The message, with the permit as it is now."""
        status = permit["status"]
        data = summarize(permit, status["transitions"][-1])
        if self.event is Event.BLOCKED:
            data["blocked"] = {key: ready_of(status)[key] for key in ("reason", "message")}
        return Notification(self.event, f"{self.anchor['hash']}-{self.event}", format_time(self.due), data)


def anchor_of(permit: Manifest) -> Manifest | None:
    """The transition that began the permit's current wait. Entries that do not affect the wait are skipped."""
    transitions = reversed((permit.get("status") or {}).get("transitions") or ())
    skipped = (TransitionReason.APPROVAL_RECORDED, *WHILE_ACTIVE)
    return next((each for each in transitions if each["reason"] not in skipped), None)


def is_review_over(permit: Manifest | None, index: int) -> bool:
    """Whether the review that began with this transition needs no reviewer any more. None is a deleted permit."""
    if permit is None or permit["metadata"].get("deletionTimestamp"):
        return True
    return bool((anchor_of(permit) or {}).get("index", 0) > index)


def due_reminder(permit: Manifest, others: Iterable[Manifest], subscription: Subscription, now: datetime) -> Reminder | None:
    """The reminder that is due for a permit. `others` are the permits of its template, and are read only if necessary."""
    anchor, metadata = anchor_of(permit), permit["metadata"]
    if anchor is None or anchor["type"] in (*ENDED, Phase.FAILED) or metadata.get("deletionTimestamp"):
        return None
    ready = ready_of(permit["status"])
    if ready.get("reason") == Reason.TRAIL_BROKEN or not subscription.covers(metadata["namespace"], permit["spec"]["template"]):
        return None
    if anchor["type"] == Phase.ACTIVE:
        event, due = Event.EXPIRING, _expiry_warning_time(permit, others, subscription.delays.get(Event.EXPIRING), now)
    elif ready.get("status") == "False" and ready["reason"] != Reason.PROGRESSING:
        event, due = Event.BLOCKED, later(parse_time(ready["lastTransitionTime"]), BLOCKED_AFTER)
    else:
        event, due = Event.REMINDER, _review_reminder_time(permit, anchor, subscription.delays.get(Event.REMINDER), now)
    return Reminder(event, anchor, due) if event in subscription.events and due is not None and due <= now else None


def continued_by(permit: Manifest, others: Iterable[Manifest], now: datetime) -> str | None:
    """The name of an approved follow-up that continues the access of a permit."""
    link = permit["metadata"]["name"], (permit["status"].get("active") or {}).get("until")
    for other in _same_namespace(permit, others):
        status = other.get("status") or {}
        request = status.get("request") or {}
        follows = (request.get("extends"), request.get("startTime")) == link and not other["metadata"].get("deletionTimestamp")
        if follows and status.get("phase") in GIVING and not ends_with(status, permit, now):
            return str(other["metadata"]["name"])
    return None


def _expiry_warning_time(permit: Manifest, others: Iterable[Manifest], delay: float | None, now: datetime) -> datetime | None:
    """Access that is not longer than the delay gets no warning, which would arrive together with the decision."""
    active = permit["status"]["active"]
    if delay is None or not active.get("until"):
        return None
    until = parse_time(active["until"])
    start = max(parse_time(active["from"]), parse_time(permit["status"]["request"].get("startTime") or active["from"]))
    due = later(until, -delay)
    return due if start < due <= now < until and not continued_by(permit, others, now) else None


def _review_reminder_time(permit: Manifest, anchor: Manifest, delay: float | None, now: datetime) -> datetime | None:
    if delay is None or anchor["type"] not in UNDECIDED or now >= (deadline(permit) or LATEST):
        return None
    return later(parse_time(anchor["timestamp"]), delay)


def _same_namespace(permit: Manifest, others: Iterable[Manifest]) -> Iterable[Manifest]:
    return (other for other in others if other["metadata"]["namespace"] == permit["metadata"]["namespace"])
