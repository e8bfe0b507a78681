"""Describes how a permit has ended, and what remains of it, for lists, reports and the console."""

from datetime import datetime
from typing import NamedTuple

from copyhold.apis.copyhold.permitstatus import ActorType, Phase
from copyhold.apis.meta import Key, Manifest
from copyhold.policy.kube.timestamps import parse_time, span
from copyhold.policy.permits.end.outcome import REVOCATION_GRACE
from copyhold.policy.permits.end.remains import describe_remains
from copyhold.policy.permits.status.actors import same
from copyhold.policy.permits.status.fields import ENDED, GIVING, UNDECIDED, active_of, holds
from copyhold.policy.permits.status.period import period_of
from copyhold.policy.permits.status.reasons import TransitionReason
from copyhold.policy.permits.status.schedule import seconds_left

_CAUSES: dict[str, str] = {
    TransitionReason.EXPIRED: "ended on time",
    TransitionReason.DENIED: "denied",
    TransitionReason.DELETED: "deleted",
    TransitionReason.WITHDRAWN: "withdrawn",
    TransitionReason.RESTORED: "restored from a backup",
    TransitionReason.EXTENDED_PERMIT_ENDED: "ended with the extended permit",
    TransitionReason.TEMPLATE_CHANGED: "template changed",
    TransitionReason.SIGNING_KEY_UNKNOWN: "signing key unknown",
    TransitionReason.DEADLINE_EXCEEDED: "not reviewed in time",
    TransitionReason.APPROVAL_LAPSED: "not started in time",
}


class Ending(NamedTuple):
    """The end of a permit. Everything is empty while it has not ended, and is not overdue."""

    summary: str = ""  # such as `revoked by bob`
    by: str = ""  # empty if the controller has ended it
    reason: str = ""
    message: str = ""
    remains: tuple[str, ...] = ()  # the targets that are not revoked, and the objects that the search has found
    unchecked: tuple[str, ...] = ()

    def __str__(self) -> str:
        return f"{self.summary}: {self.message}" if self.message else self.summary


def is_overdue(permit: Manifest, now: datetime) -> bool:
    """Whether the permit's time is over, and the controller should have recorded its end by now."""
    status = permit.get("status") or {}
    has_end = status.get("phase") in GIVING and bool(active_of(status).get("until"))
    return has_end and seconds_left(permit, now - REVOCATION_GRACE) is None


def ending_of(permit: Manifest, now: datetime | None = None) -> Ending:
    """The end is the first entry with a final phase. Later entries only report its outcome.

    Pass `now` only for a live permit. One in an export may have ended on time since then.
    """
    status = permit.get("status") or {}
    entries = status.get("transitions") or ()
    index = next((index for index, each in enumerate(entries) if each["type"] in ENDED), None)
    if index is None:
        return Ending("overdue, end not recorded") if now and is_overdue(permit, now) else Ending()
    entry, search = entries[index], active_of(status).get("remains") or {}
    by = "" if entry["actor"].get("type") == ActorType.SYSTEM else str(entry["actor"]["name"])
    summary = _cause(permit, entry, entries[index - 1]["type"] if index else Phase.CREATED) + (by and f" by {by}")
    if entry["reason"] == TransitionReason.EXPIRED:
        summary = _lateness(status) or summary
    return Ending(
        summary=f"targets not revoked yet, {summary}" if holds(status) else summary,
        by=by,
        reason=str(entry["reason"]),
        message=str(entry.get("message") or ""),
        remains=(*_unrevoked(status), *describe_remains(search)),
        unchecked=tuple(map(str, search.get("unchecked") or ())),
    )


def _cause(permit: Manifest, entry: Manifest, phase_before: str) -> str:
    if entry["reason"] in _CAUSES or entry["actor"].get("type") == ActorType.SYSTEM:
        return _CAUSES.get(entry["reason"], str(entry["reason"]))
    is_undecided = phase_before in (Phase.CREATED, *UNDECIDED)
    if same(permit["spec"].get("requester") or {}, entry["actor"]):
        return "withdrawn" if is_undecided else "ended"
    return "ended" if is_undecided else "revoked"


def _lateness(status: Manifest) -> str:
    """The audit trail shows when the controller found the access revoked. A timer may have revoked it earlier."""
    until, end = active_of(status).get("until"), period_of(status).end
    if not until or not end:
        return "time over" if until else ""
    delay = parse_time(end) - parse_time(until)
    return f"overdue, revocation confirmed {span(delay)} late" if delay > REVOCATION_GRACE else ""


def _unrevoked(status: Manifest) -> list[str]:
    """A large inventory is stored outside the permit, which then has only its size."""
    if count := (status.get("records") or {}).get("count"):
        return [f"{count} targets (not revoked)"]
    keys = (Key("", each["kind"], each.get("namespace", ""), each["name"]) for each in status.get("processedItems") or ())
    return [f"{key} (not revoked)" for key in keys]
