"""Reads a permit's phase, digest, approvals and remaining time for display. Any status field may be missing. Pure."""

from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Any, NamedTuple

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.kube.timestamps import parse_time, span
from copyhold.policy.permits.approval.approvals import required_approvals
from copyhold.policy.permits.status.actors import same
from copyhold.policy.permits.status.fields import UNDECIDED, holds, rules_of
from copyhold.policy.permits.status.reasons import NOT_APPROVABLE
from copyhold.policy.permits.status.schedule import deadline
from copyhold.policy.permits.status.snapshot import Snapshot


def status_of(permit: Manifest) -> Manifest:
    """The status. It is empty until the controller has reconciled the permit."""
    status = permit.get("status")
    return status if isinstance(status, dict) else {}  # an archive may contain anything


def phase_of(permit: Manifest) -> str:
    """The phase. It is empty until the controller has reconciled the permit."""
    return str(status_of(permit).get("phase") or "")


def digest_of(permit: Manifest) -> str:
    """The digest of the snapshot; empty while there is none."""
    return str((status_of(permit).get("request") or {}).get("digest") or "")


def place_of(permit: Manifest) -> str:
    """`namespace/name`."""
    metadata = permit["metadata"]
    return f"{metadata.get('namespace', '')}/{metadata.get('name', '')}"


def who(actor: Mapping[str, Any] | None) -> str:
    """The name of an actor, followed by its type if it is not a user."""
    actor = actor or {}
    name, kind = actor.get("name") or "nobody", actor.get("type") or "User"
    return str(name) if kind == "User" else f"{name} ({kind})"


class Approved(NamedTuple):
    """The number of approvals for the current snapshot, and the number that is required."""

    given: int
    required: int

    def __str__(self) -> str:
        return f"{self.given} of {self.required}"


def count_approvals(permit: Manifest) -> Approved:
    """Count the approvals of the current snapshot."""
    status = status_of(permit)
    review = status.get("review") or {}
    given = sum(each.get("digest") == digest_of(permit) for each in review.get("approvals") or ())
    return Approved(given, review.get("required") or required_approvals(rules_of(status)))


def approval_objection(permit: Manifest, wanted: str | None) -> str:
    """Why a client must not approve the permit. `wanted` is the digest that the reviewer has seen. Empty if it may."""
    shown = digest_of(permit)
    if phase_of(permit) not in UNDECIDED or not shown:
        return f"status.phase is {phase_of(permit) or 'empty'}: only a Requested permit can be approved"
    if Snapshot.of(status_of(permit)).digest != shown:
        return "status.request.digest does not match the manifests: the snapshot was changed, so deny the permit"
    if wanted and wanted != shown:
        return f"status.request.digest is now {shown}, not {wanted}: review the permit again"
    return ""


def obstacle(permit: Manifest) -> str:
    """The reason and the message of a Ready condition that requires action by a user. Empty if there is none."""
    ready = ready_of(status_of(permit))
    blocked = ready.get("status") == "False" and ready.get("reason") not in (Reason.PROGRESSING, Phase.DENIED, Phase.EXPIRED)
    return f"{ready.get('reason', '')}: {ready.get('message', '')}" if blocked else ""


def awaits_review(permit: Manifest) -> bool:
    """Whether the permit is undecided, and the rules of its template allow an approval."""
    return phase_of(permit) in UNDECIDED and ready_of(status_of(permit)).get("reason") != NOT_APPROVABLE


def was_withdrawn(permit: Manifest) -> bool:
    """Whether the requester ended the permit while it was waiting for a decision."""
    transitions: list[Manifest] = [{}, {}, *(status_of(permit).get("transitions") or ())]
    before, last = transitions[-2:]
    undecided = before.get("type") in (None, Phase.CREATED, *UNDECIDED)
    return last.get("type") == Phase.EXPIRED and undecided and is_requester(permit, last.get("actor") or {})


def is_requester(permit: Manifest, actor: Mapping[str, Any]) -> bool:
    """Whether this actor requested the permit."""
    return same((permit.get("spec") or {}).get("requester") or {}, actor)


def grants_access(permit: Manifest) -> bool:
    """Whether the permit is Active, or has targets that are not revoked yet."""
    return phase_of(permit) == Phase.ACTIVE or holds(status_of(permit))


def is_recent(permit: Manifest, seconds: float, now: datetime) -> bool:
    """Whether the permit still grants access, or was created or had a transition in the last `seconds`."""
    status = status_of(permit)
    if grants_access(permit):
        return True
    times = [permit["metadata"]["creationTimestamp"], *(each["timestamp"] for each in status.get("transitions") or ())]
    return any((now - parse_time(time)).total_seconds() <= seconds for time in times)


# Times.


def phase_end(permit: Manifest, now: datetime) -> datetime | None:
    """When the current phase ends: the access, the wait for its start, or the wait for reviewers. None if it has no limit."""
    status = status_of(permit)
    match phase_of(permit):
        case Phase.ACTIVE if until := (status.get("active") or {}).get("until"):
            return parse_time(until)
        case Phase.APPROVED if start := (status.get("request") or {}).get("startTime"):
            return parse_time(start) if parse_time(start) > now else None
        case Phase.REQUESTED | Phase.PENDING:
            return deadline(permit)
        case _:
            return None


def time_left(permit: Manifest, now: datetime) -> str:
    """The remaining time of the current phase, as text. Empty for a wait without a limit."""
    phase, end = phase_of(permit), phase_end(permit, now)
    if end is None:
        return "no end" if phase == Phase.ACTIVE else ""
    left = _format_remaining(end - now)
    return left if phase == Phase.ACTIVE else f"starts in {left}" if phase == Phase.APPROVED else f"{left} to decide"


def _format_remaining(length: timedelta) -> str:
    return f"overdue for {span(-length)}" if length < timedelta() else span(length)
