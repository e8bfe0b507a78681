"""The entries that follow the end of a permit in its audit trail, if the access has not simply ended.

They have the phase Expired and no new field, so earlier releases verify them.
"""

from datetime import datetime, timedelta

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.end.remains import MAX_LISTED, needs_search, retry_of, titles
from copyhold.policy.permits.status.actors import SYSTEM
from copyhold.policy.permits.status.fields import active_of, holds
from copyhold.policy.permits.status.reasons import OUTCOMES, TransitionReason
from copyhold.policy.permits.status.transition import Transition
from copyhold.policy.permits.status.wording import join_within, shorten

REVOCATION_GRACE = timedelta(seconds=10)
"""How long a revocation may take before it is recorded as incomplete."""


def is_open(status: Manifest) -> bool:
    """Whether a search or a last entry is due after the revocation."""
    was_overdue = _last(status).get("reason") == TransitionReason.REVOCATION_INCOMPLETE
    return bool(retry_of(status)) or (_is_ending(status) and (was_overdue or needs_search(status)))


def announceable(status: Manifest) -> int:
    """The number of transitions that can be announced. The end waits for the revocation and the first attempt of the search."""
    count = len(status.get("transitions") or ())
    waits = _is_ending(status) and _lacks_outcome(status) and (holds(status) or needs_search(status))
    return count - 1 if waits else count


def overdue_entry(status: Manifest, targets: str, now: datetime) -> Transition | None:
    """The entry for targets that are not revoked, if it is due."""
    if not _lacks_outcome(status) or now < parse_time(_last(status)["timestamp"]) + REVOCATION_GRACE:
        return None
    return _entry(TransitionReason.REVOCATION_INCOMPLETE, f"these targets are not revoked yet: {shorten(targets, 1500, str)}")


def late_entry(status: Manifest, now: datetime) -> Transition | None:
    """The entry for a revocation that has failed at first, and has succeeded too late for the entry of the end to be true."""
    has_failed = ready_of(status).get("reason") == Reason.REVOCATION_INCOMPLETE
    is_late = has_failed and _lacks_outcome(status) and now > parse_time(_last(status)["timestamp"]) + REVOCATION_GRACE
    return _completed() if is_late else None


def with_findings(overdue: Transition, objects: list[Manifest]) -> Transition:
    """The entry of a stuck revocation, with the objects that a first search has found. A holder can keep a volume for ever."""
    if not objects:
        return overdue
    names = join_within(titles(objects[:MAX_LISTED]), 600, len(objects))
    message = f"{shorten(overdue.message, 900, str)}; also check these objects, which were written during the permit: {names}"
    return _entry(TransitionReason.REVOCATION_INCOMPLETE, message)


def last_entry(status: Manifest, reported: int = 0) -> Transition | None:
    """The entry after the revocation and an attempt of the search, or None. Earlier attempts have `reported` some objects."""
    remains = active_of(status).get("remains") or {}
    has_new_objects = remains.get("count", 0) > reported
    parts = []
    if has_new_objects:
        names = join_within(titles(remains["objects"]), 1200, remains["count"])
        parts.append(f"check these objects, which any user may have written during the permit: {names}")
    if remains.get("unchecked") and not retry_of(status):
        parts.append(f"the search for remaining access is incomplete, so check these: {join_within(remains['unchecked'], 400)}")
    if parts:
        reason = TransitionReason.ACCESS_MAY_REMAIN if has_new_objects else TransitionReason.SEARCH_INCOMPLETE
        return _entry(reason, "; ".join(parts))
    if _last(status).get("reason") == TransitionReason.REVOCATION_INCOMPLETE:
        return _completed()
    return None


def _is_ending(status: Manifest) -> bool:
    """A permit that an earlier release has finished is Ready, so an upgrade neither searches for it nor announces it again."""
    return (
        status.get("phase") == Phase.EXPIRED
        and "remains" not in active_of(status)
        and ready_of(status).get("reason") != Phase.EXPIRED
    )


def _lacks_outcome(status: Manifest) -> bool:
    last = _last(status)
    return last.get("type") == Phase.EXPIRED and last["reason"] not in OUTCOMES


def _last(status: Manifest) -> Manifest:
    last: Manifest = (status.get("transitions") or [{}])[-1]
    return last


def _completed() -> Transition:
    return _entry(TransitionReason.REVOCATION_COMPLETED, "all targets are revoked now")


def _entry(reason: TransitionReason, message: str) -> Transition:
    return Transition(Phase.EXPIRED, SYSTEM, reason, message)
