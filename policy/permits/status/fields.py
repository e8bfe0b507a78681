"""Reads the fields of a permit's status that every stage needs, and groups its phases."""

from copyhold.apis.copyhold.duration import extended_seconds
from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest

UNDECIDED = frozenset({Phase.REQUESTED, Phase.PENDING})
"""The phases in which a review is awaited."""


ENDED = frozenset({Phase.EXPIRED, Phase.DENIED})
"""The phases after which a permit never grants access, and is kept only as a record."""


GIVING = frozenset({Phase.APPROVED, Phase.ACTIVE})
"""The only phases in which a permit may have targets."""


def phase_of(status: Manifest) -> Phase | None:
    """The phase of a permit, or None until the controller has reconciled it."""
    return Phase(status["phase"]) if status.get("phase") else None


def time_limit(request: Manifest) -> str:
    """The duration of the access; empty for no end. 0 means no end too, unless the template has a `maxDuration`."""
    duration, longest = str(request.get("duration") or "0"), str(request.get("maxDuration") or "")
    try:
        length = extended_seconds(duration)
    except ValueError:  # a forged status must still be shown, with its failed verification
        return duration
    return duration if 0 < length <= extended_seconds(longest or duration) else longest


def holds(status: Manifest) -> bool:
    """Whether any target is recorded. A target is recorded from before its creation until its deletion is confirmed."""
    return bool(status.get("processedItems") or (status.get("records") or {}).get("count"))


def is_finished(status: Manifest) -> bool:
    """Whether a permit has ended permanently and has revoked all targets that it recorded."""
    return status.get("phase") in ENDED and not holds(status)


def rules_of(status: Manifest) -> Manifest:
    """The approval rules in the snapshot. Empty if there is no snapshot yet."""
    return (status.get("request") or {}).get("approvals") or {}


def active_of(status: Manifest) -> Manifest:
    """The period of the access, with the findings about it. Empty before the activation, and after a failed one."""
    return status.get("active") or {}


def with_active(status: Manifest, fields: Manifest) -> Manifest:
    """Return the status with these fields in `active`."""
    return status | {"active": status["active"] | fields}
