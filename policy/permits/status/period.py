"""The real start and end of a permit's access, from its audit trail. `status.active.until` is only the planned end."""

from typing import NamedTuple

from copyhold.apis.meta import Manifest
from copyhold.policy.permits.status.fields import GIVING, holds
from copyhold.policy.permits.status.reasons import TransitionReason


class Period(NamedTuple):
    """`start` is empty if no activation has begun, and `end` is empty until all targets are revoked."""

    start: str = ""
    end: str = ""


def period_of(status: Manifest) -> Period:
    """Read the period from the audit trail.

    A failed activation counts, because it may have applied some targets. A delayed revocation extends the period.
    """
    start = end = ""
    for entry in status.get("transitions") or ():
        if entry["reason"] == TransitionReason.ACTIVATION_BEGUN:
            start, end = start or entry["timestamp"], ""
        elif entry["reason"] == TransitionReason.REVOCATION_INCOMPLETE:
            end = ""
        elif entry["reason"] == TransitionReason.REVOCATION_COMPLETED and start:
            end = entry["timestamp"]
        elif start and entry["type"] not in GIVING:
            end = end or entry["timestamp"]
    return Period(start, "" if holds(status) else end)  # the entry about a stuck revocation comes only after a second attempt
