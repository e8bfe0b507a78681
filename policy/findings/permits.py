"""The findings of a permit: access beyond its approval or its end, a failure, or a request that waits for a review."""

from collections.abc import Container, Iterator, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from functools import partial
from typing import NamedTuple

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.policy.findings.finding import GRACE, Action, Finding, Places, Urgency, of_condition, unobserved
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.audit.excess import REMAINS, WIDENED, current_excess, existing_objects
from copyhold.policy.permits.exceptions.recognition import overrides_of
from copyhold.policy.permits.status.fields import ENDED, GIVING, UNDECIDED, active_of
from copyhold.policy.permits.status.reasons import REQUEST_AGAIN, TransitionReason
from copyhold.policy.permits.status.schedule import needs_revocation

REMAINS_URGENT = timedelta(days=1)
"""After this time, remaining objects are only a note. They may be meant to stay, and nothing else would end the finding."""

_NOT_REVOKED = (
    "The permit has ended, but Copyhold has not revoked its access.",
    "Check that the controller runs, and remove what blocks the deletion of the targets.",
)
_NOT_PROCESSED = (
    "The permit is overdue: the controller has not processed its end, so its access may remain.",
    "Check that the controller runs, and read its log.",
)
"""A timer may have deleted the bindings, which only the controller would report."""


class Remains(NamedTuple):
    """What the live permits do not say about remaining access."""

    recorded: Sequence[Parent] | None = ()  # the permits in PermitRecords; None if the user may not list them
    deleted: frozenset[Key] = frozenset()  # the objects that a search has found, and that are known to be deleted now


def permit_findings(permit: Parent, now: datetime, deleted: Container[Key]) -> Iterator[Finding]:
    """The findings of the permit's phase, and those of its access."""
    yield from _phase_findings(permit, now)
    yield from excess_findings(permit, now, deleted)


def excess_findings(permit: Parent, now: datetime, deleted: Container[Key], *, is_recorded: bool = False) -> Iterator[Finding]:
    """The findings of access beyond the approval or the end. They also apply to the permit in a PermitRecord."""
    active = active_of(permit.status)
    for excess in current_excess(permit.object, deleted, is_recorded=is_recorded):
        since = parse_time(excess.since or active["from"])
        is_widened = excess.reason == WIDENED.reason
        can_end = is_widened and permit.status.get("phase") == Phase.ACTIVE
        is_recent = excess.reason == REMAINS.reason and now - since < REMAINS_URGENT
        rows = active.get("addedGrants") if is_widened else existing_objects(permit.object, deleted, is_recorded=is_recorded)
        namespaces = {row.get("namespace", "") for row in rows or ()} or {permit.namespace}
        yield Finding(
            subject=permit,
            urgency=Urgency.ACCESS if can_end or is_recent else Urgency.NOTE,
            reason=excess.reason,
            summary=excess.summary,
            remedy="End the permit with `copyhold permit expire`, and check the role." if can_end else excess.remedy,
            command=_command("show", permit),
            action_command=_command("expire", permit) if can_end else "",
            detail=excess.detail,
            since=since,
            places=Places(tuple(sorted(namespaces - {""})), complete="" not in namespaces),
        )


def _phase_findings(permit: Parent, now: datetime) -> Iterator[Finding]:
    """An Active permit is a finding only if it is an exception, which is listed until its values have returned."""
    ready = ready_of(permit.status)
    phase = permit.status.get("phase")
    created = parse_time(permit.object["metadata"]["creationTimestamp"])
    finding = partial(Finding, subject=permit, places=Places((permit.namespace,)))
    is_blocked = ready.get("status") == "False" and ready.get("reason") not in (Reason.PROGRESSING, *ENDED)
    is_superseded = ready.get("reason") == Reason.SUPERSEDED
    overridden = overrides_of(permit.status)

    if not phase:
        yield unobserved(permit, created, now)
    elif needs_revocation(permit.object, now):
        ended = _ended_at(permit) or created
        if (is_blocked and not is_superseded) or now - ended >= GRACE:
            summary, remedy = _NOT_REVOKED if ready.get("reason") == Reason.REVOCATION_INCOMPLETE else _NOT_PROCESSED
            yield finding(
                urgency=Urgency.ACCESS,
                reason=Reason.REVOCATION_INCOMPLETE,
                summary=summary,
                remedy=remedy,
                command=_command("show", permit),
                detail=_overridden_fields(permit) if phase in GIVING else ready.get("message", ""),
                since=ended,
                places=Places(tuple(sorted({permit.namespace, *_overridden_namespaces(permit)}))),
            )
        elif overridden:
            summary = "The exception has ended, but its earlier values have not returned yet."
            yield _exception(permit, summary, "Check that the controller runs.")
    elif is_blocked:
        urgency = Urgency.NOTE if is_superseded else Urgency.FAILED  # the other client's value is meant to win
        failure = of_condition(permit, ready, urgency, _command("show", permit), Places((permit.namespace,)))
        remedy = "Correct the cause and retry the permit, or end it." if phase == Phase.FAILED else ""
        yield replace(failure, remedy=REQUEST_AGAIN if is_superseded else remedy)
    elif phase in UNDECIDED:
        spec = permit.object["spec"]
        requester = (spec.get("requester") or {}).get("name", "A user")
        yield finding(
            urgency=Urgency.WAITING,
            reason=Reason.REVIEW_NEEDED,
            summary=f"{requester} requests {spec['template']['name']}.",
            remedy="Approve or deny the request.",
            command=_command("approve", permit),
            detail=f"The requester's reason: {spec['reason']}" if spec.get("reason") else "",
            since=created,
            action=Action.REVIEW,
        )
    elif phase == Phase.APPROVED and ready.get("reason") == TransitionReason.TEMPLATE_CHANGED:
        yield finding(
            urgency=Urgency.NOTE,
            reason=TransitionReason.TEMPLATE_CHANGED,
            summary="The permit is approved, and keeps its snapshot of an earlier version of the template.",
            remedy="End it with `copyhold permit expire` if it must not start.",
            command=_command("show", permit),
            action_command=_command("expire", permit),
            since=created,
        )
    elif phase == Phase.ACTIVE and overridden:
        until = active_of(permit.status).get("until") or "it is ended"
        remedy = "End it with `copyhold permit expire` when it is no longer needed."
        exception = _exception(permit, f"The permit is an exception until {until}.", remedy)
        yield replace(exception, action_command=_command("expire", permit))


def _exception(permit: Parent, summary: str, remedy: str) -> Finding:
    start = active_of(permit.status).get("from")
    return Finding(
        subject=permit,
        urgency=Urgency.NOTE,
        reason=Reason.OVERRIDDEN,
        summary=summary,
        remedy=remedy,
        command=_command("show", permit),
        detail=_overridden_fields(permit),
        since=parse_time(start) if start else None,
        places=Places(tuple(sorted(_overridden_namespaces(permit)))),
    )


def _overridden_fields(permit: Parent) -> str:
    return "; ".join(f"{key} {text}" for key, texts in overrides_of(permit.status).items() for text in texts)


def _overridden_namespaces(permit: Parent) -> set[str]:
    return {key.namespace or permit.namespace for key in overrides_of(permit.status)}


def _command(verb: str, permit: Parent) -> str:
    return f"copyhold permit {verb} {permit.name} -n {permit.namespace}"


def _ended_at(permit: Parent) -> datetime | None:
    """The earliest of the planned end, the deletion and a recorded end."""
    times = [active_of(permit.status).get("until"), permit.object["metadata"].get("deletionTimestamp")]
    if permit.status["phase"] not in GIVING:
        times.append(ready_of(permit.status).get("lastTransitionTime"))
    return min(map(parse_time, filter(None, times)), default=None)
