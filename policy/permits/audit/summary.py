"""Summarizes one transition of a permit for Events, the log and notifications: the requester, access, duration and reason."""

from collections.abc import Iterable, Sequence

from copyhold.apis.copyhold.permitstatus import ActorType, Phase
from copyhold.apis.meta import Manifest
from copyhold.policy.kube.canonical import canonical
from copyhold.policy.permits.activation.fail_safe import without_timers
from copyhold.policy.permits.end.sessions import session_warning
from copyhold.policy.permits.status.fields import active_of, time_limit
from copyhold.policy.permits.status.reasons import OUTCOMES, TransitionReason, approved_by
from copyhold.policy.permits.status.trail import end_entry

MAX_PARAMS = 16 << 10
"""Bytes of parameters beyond which a summary omits them."""


def summarize(permit: Manifest, transition: Manifest) -> Manifest:
    """The permit as of one transition, which need not be its last. A value that is unknown at that point is None.

    The duration, the grants, the roles and the kinds come from the snapshot only if the transition was signed with its digest.
    """
    spec, status = permit.get("spec") or {}, permit.get("status") or {}
    trail = [*(status.get("transitions") or ())[: transition["index"]], transition]
    current = bool(transition.get("digest")) and transition["digest"] == (status.get("request") or {}).get("digest")
    request = status["request"] if current else spec
    start, end = _period(trail)
    params = spec.get("params") or {}
    return {
        "permit": {key: permit["metadata"][key] for key in ("namespace", "name", "uid")},
        "transition": _signed_fields(transition),
        "previousPhase": trail[-2]["type"] if len(trail) > 1 else None,
        "template": spec.get("template") or {},
        "requester": (spec.get("requester") or {}).get("name"),
        "reason": spec.get("reason"),
        "params": params if len(canonical(params)) <= MAX_PARAMS else None,
        "extends": spec.get("extends"),
        "duration": request.get("duration"),
        "reviewers": _names(_verdicts(trail)),
        "approvers": _approvers(trail, status),
        "roles": [_role(role) for role in status.get("roles") or ()] if current else None,
        "grants": list(status.get("grants") or ()) if current else None,
        "kinds": _kinds(without_timers(status)["request"]) if current else None,
        "start": start or request.get("startTime"),
        "end": end,
    } | _findings(status, transition)


def length_of(summary: Manifest) -> str:
    """The requested duration as a phrase, such as `for 30m`."""
    if time_limit(summary):
        return f"for {summary['duration']}"
    return "for the template's default duration" if summary["grants"] is None else "without a time limit"


def _signed_fields(transition: Manifest) -> Manifest:
    return {key: value for key, value in transition.items() if key != "eventTime"}


def _findings(status: Manifest, transition: Manifest) -> Manifest:
    """The fields about access beyond the approved grants or the end."""
    if transition["reason"] == TransitionReason.GRANTS_WIDENED:
        return {"addedGrants": active_of(status).get("addedGrants")}
    if transition["type"] != Phase.EXPIRED:
        return {}
    later = (status.get("transitions") or ())[transition["index"] :]
    outcome = next((_signed_fields(entry) for entry in later if entry["reason"] in OUTCOMES), None)
    return {
        "ending": _signed_fields(end_entry(status) or transition),
        "outcome": outcome,
        "remains": active_of(status).get("remains"),
        "openSessions": bool(session_warning(status)),
    }


def _role(role: Manifest) -> Manifest:
    return {key: role[key] for key in ("kind", "namespace", "name") if role.get(key)}


def _kinds(request: Manifest) -> list[str]:
    return sorted({str(target.get("kind")) for group in request.get("resources") or () for target in group["targets"]})


def _verdicts(trail: Sequence[Manifest]) -> list[Manifest]:
    """The approvals and the denial by users since the last review began."""
    found: list[Manifest] = []
    for entry in trail:
        actor = entry["actor"]
        if entry["reason"] in (TransitionReason.APPROVAL_RECORDED, TransitionReason.DENIED, approved_by(actor)):
            found += [] if actor["type"] == ActorType.SYSTEM else [entry]
        elif entry["type"] == Phase.REQUESTED:
            found = []
    return found


def _names(entries: Iterable[Manifest]) -> list[str]:
    return list(dict.fromkeys(entry["actor"]["name"] for entry in entries))


def _approvers(trail: Sequence[Manifest], status: Manifest) -> list[str]:
    """The users whose approvals count. The status lacks the discarded ones, and all of them once another review has begun."""
    given = [
        entry for entry in _verdicts(trail) if entry["type"] != Phase.DENIED and entry.get("digest") == trail[-1].get("digest")
    ]
    counted = [(approval["reviewer"], approval["time"]) for approval in (status.get("review") or {}).get("approvals") or ()]
    return _names([entry for entry in given if (entry["actor"], entry["timestamp"]) in counted] or given)


def _period(trail: Sequence[Manifest]) -> tuple[str | None, str | None]:
    """The start and the end of the access. A permit that is ended early has the time of that transition as its end."""
    start = end = None
    for entry in trail:
        if entry["reason"] == TransitionReason.ACTIVATION_BEGUN:
            start, end = entry["timestamp"], entry.get("until")
        elif entry["type"] in (Phase.FAILED, Phase.REQUESTED):
            start = end = None
        elif entry["type"] == Phase.EXPIRED and start:
            end = min(end or entry["timestamp"], entry["timestamp"])
    return start, end
