"""Checks an approval against the *terms* of a permit: its approval rules, its longest duration and its latest start.

The snapshot has the terms at the time of the request, and the template's spec has the `present` ones, in the same fields.
An approval must satisfy both, so an edit of the template can only tighten them. `present` is None if the template is deleted.
"""

from collections.abc import Sequence
from datetime import datetime

from copyhold.apis.copyhold.duration import extended_seconds
from copyhold.apis.copyhold.permitstatus import ActorType
from copyhold.apis.meta import Manifest
from copyhold.policy.kube.timestamps import format_time, later, parse_time
from copyhold.policy.permits.approval.approvals import check_rules, is_stated, required_approvals
from copyhold.policy.permits.status.actors import SYSTEM
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.status.fields import time_limit
from copyhold.policy.permits.status.schedule import good_until

AUTOMATIC_START_DELAY = "24h"
"""The default of `approvals.maxStartDelay` for an automatic approval, which relies on the groups at the time of the request."""

TOO_LONG = "status.request.duration: "
"""The prefix of the error for an approval that needs a shorter duration. Clients receive only the message, so they match it."""


def check_approval(permit: Manifest, present: Manifest | None, reviewer: Manifest, now: datetime) -> None:
    """Raise Refused (403, 422) unless the reviewer may approve the snapshot of the permit at `now`."""
    request = permit["status"]["request"]
    if present is not None:
        check_rules(present.get("approvals") or {}, permit, reviewer, now)
    try:
        check_rules(request["approvals"], permit, reviewer, now)
    except Refused:
        if present is None:
            raise
        raise Refused(
            403,
            f'subject "{reviewer["name"]}" cannot approve this request: it was made before its template was changed, '
            "and the earlier rules in status.request.approvals apply too: ask another reviewer, or ask the requester to "
            "request a new permit",
        ) from None
    check_limits(permit, present)


def check_comment(request: Manifest, present: Manifest | None, comment: str | None) -> None:
    """Raise Refused (422) if an approval lacks a required comment. An automatic approval always has one."""
    is_required = any((terms.get("approvals") or {}).get("requireComment") for terms in (request, present or {}))
    if is_required and not is_stated(comment):
        raise Refused(
            422,
            f"status.review.message: template {request['template']['name']} requires a comment with each approval: "
            "add one, or use --message",
        )


def check_limits(permit: Manifest, present: Manifest | None) -> None:
    """Raise Refused (422) unless the duration and the start of the snapshot are within the limits. A reviewer can change both."""
    request, limit = permit["status"]["request"], time_limit(permit["status"]["request"])
    longest = (present or {}).get("maxDuration") or "0"  # the default limit applies only to new requests
    if extended_seconds(longest) and not 0 < extended_seconds(limit or "0") <= extended_seconds(longest):
        raise Refused(
            422,
            f"{TOO_LONG}template {request['template']['name']} now has the maxDuration {longest}, and the "
            f"request is {f'for {limit}' if limit else 'unlimited'}: approve it with --duration {longest}",
        )
    for terms in (request, present or {}):
        check_start(terms.get("approvals") or {}, request, _created(permit), field="status.request")


def check_start(approvals: Manifest, asked: Manifest, created: datetime, *, automatic: bool = False, field: str = "spec") -> None:
    """Raise Refused (422) if the `startTime` of a spec or a snapshot is too late. A follow-up does not choose its start."""
    delay = approvals.get("maxStartDelay") or (AUTOMATIC_START_DELAY if automatic else None)
    if delay is None or not asked.get("startTime") or asked.get("extends"):
        return
    latest = later(created, extended_seconds(delay))
    if parse_time(asked["startTime"]) > latest:
        default = "" if approvals.get("maxStartDelay") else " by default for an automatic approval"
        raise Refused(
            422,
            f"{field}.startTime: {asked['startTime']} is too late, because spec.approvals.maxStartDelay of the template is "
            f"{delay}{default}: choose a start until {format_time(latest)}, or request the permit later",
        )


def check_automatic(permit: Manifest, now: datetime) -> None:
    """Raise Refused (403, 422) unless the rules in the snapshot approve the permit at `now` without a reviewer."""
    request, created = permit["status"]["request"], _created(permit)
    check_rules(request["approvals"], permit, SYSTEM, now)
    check_start(request["approvals"], request, created, automatic=True)
    _check_at_start(request["approvals"], permit, now)
    # A request that was blocked for a long time is as outdated as one that starts late.
    delay = max(request["approvals"].get("maxStartDelay") or "0", AUTOMATIC_START_DELAY, key=extended_seconds)
    if now > later(created, extended_seconds(delay)):
        raise Refused(403, f"the request is too old for an automatic approval, which is limited to {delay}: request a new permit")


def start_objection(permit: Manifest, present: Manifest, now: datetime) -> str:
    """Why an automatic approval does not allow an activation at `now`, which an outage may have delayed. Empty if it does."""
    if all(each["reviewer"]["type"] != ActorType.SYSTEM for each in _approvals(permit)):
        return ""
    try:
        for terms in (permit["status"]["request"], present):
            _check_at_start(terms.get("approvals") or {}, permit, now)
    except Refused as refused:
        return refused.message
    return ""


def _check_at_start(approvals: Manifest, permit: Manifest, now: datetime) -> None:
    asked = permit["status"]["request"].get("startTime")
    start = max(now, parse_time(asked)) if asked else now
    try:
        check_rules(approvals, permit, SYSTEM, start)
    except Refused as refused:
        raise Refused(403, f"at the start, {format_time(start)}, {refused.message}") from None


def counting(permit: Manifest, present: Manifest | None, now: datetime) -> list[Manifest]:
    """The recorded approvals that count at `now`: they are for this digest, not too old, and satisfy the terms."""
    request = permit["status"]["request"]
    valid = [each for each in _approvals(permit) if each["digest"] == request["digest"] and now < good_until(each, request)]
    return [each for each in valid if not _refusal(permit, present, each)]


def quorum(request: Manifest, present: Manifest | None, given: Sequence[Manifest] = ()) -> int:
    """How many approvals the permit needs."""
    rules = (terms.get("approvals") or {} for terms in (request, present or {}))
    return max(required_approvals(each, given) for each in rules)


def objection(permit: Manifest, present: Manifest) -> str:
    """Why the approvals of an Approved permit do not satisfy the current terms. Empty if they do."""
    given = _approvals(permit)
    if refusal := next(filter(None, (_refusal(permit, present, each) for each in given)), ""):
        return refusal
    required = quorum(permit["status"]["request"], present, given)
    return f"it has {len(given)} of the {required} approvals that are required now" if len(given) < required else ""


def _refusal(permit: Manifest, present: Manifest | None, approval: Manifest) -> str:
    try:
        check_approval(permit, present, approval["reviewer"], parse_time(approval["time"]))
        check_comment(permit["status"]["request"], present, approval.get("message"))
    except Refused as refused:
        return refused.message
    return ""


def _approvals(permit: Manifest) -> Sequence[Manifest]:
    return (permit["status"].get("review") or {}).get("approvals") or ()


def _created(permit: Manifest) -> datetime:
    return parse_time(permit["metadata"]["creationTimestamp"])
