"""Summarizes one transition of a permit for Events, the log and notifications: who wants what, for how long and why."""

from collections.abc import Callable, Sequence

from apis.copyhold.permitstatus import ActorType, Phase
from apis.meta import Manifest
from policy.kube.canonical import canonical
from policy.permits.reasons import TransitionReason, approved_by
from policy.permits.schedule import time_limit

MAX_PARAMS = 16 << 10
"""Bytes of parameters beyond which a summary omits them."""

_ELLIPSIS = "..."


def summarize(permit: Manifest, transition: Manifest) -> Manifest:
    """The permit as of one transition, which need not be its last. A value that is unknown at that point is None.

    The duration and the grants come from the snapshot only if the transition was signed with its digest.
    """
    spec, status = permit.get("spec") or {}, permit.get("status") or {}
    trail = [*(status.get("transitions") or ())[: transition["index"]], transition]
    current = bool(transition.get("digest")) and transition["digest"] == (status.get("request") or {}).get("digest")
    request = status["request"] if current else spec
    start, end = _period(trail)
    params = spec.get("params") or {}
    return {
        "permit": {key: permit["metadata"][key] for key in ("namespace", "name", "uid")},
        "transition": {key: value for key, value in transition.items() if key != "eventTime"},
        "template": spec.get("template") or {},
        "requester": (spec.get("requester") or {}).get("name"),
        "reason": spec.get("reason"),
        "params": params if len(canonical(params)) <= MAX_PARAMS else None,
        "extends": spec.get("extends"),
        "duration": request.get("duration"),
        "reviewers": _reviewers(trail),
        "grants": list(status.get("grants") or ()) if current else None,
        "start": start or request.get("startTime"),
        "end": end,
    }


def length_of(summary: Manifest) -> str:
    """The requested duration as a phrase, such as `for 30m`."""
    if time_limit(summary):
        return f"for {summary['duration']}"
    return "for the template's default duration" if summary["grants"] is None else "without a time limit"


def shorten(text: str, limit: int, escape: Callable[[str], str]) -> str:
    """One printable line of at most `limit` bytes. `escape` is applied to each printable character, and is never cut in half."""
    pieces = [escape(char) if char.isprintable() else char.encode("unicode_escape").decode() for char in text[: limit + 1]]
    size = len("".join(pieces).encode())
    if size <= limit:
        return "".join(pieces)
    while size > limit - len(_ELLIPSIS):
        size -= len(pieces.pop().encode())
    return "".join(pieces) + _ELLIPSIS


def _reviewers(trail: Sequence[Manifest]) -> list[str]:
    """The users who approved or denied since the last review began."""
    names: list[str] = []
    for entry in trail:
        actor = entry["actor"]
        if entry["reason"] in (TransitionReason.APPROVAL_RECORDED, TransitionReason.DENIED, approved_by(actor)):
            names += [] if actor["type"] == ActorType.SYSTEM else [actor["name"]]
        elif entry["type"] == Phase.REQUESTED:
            names = []
    return list(dict.fromkeys(names))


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
