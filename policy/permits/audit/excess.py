"""Describes the access of a permit beyond its approval or its end, for lists, banners, reports and `copyhold status`."""

from typing import NamedTuple

from copyhold.apis.meta import Manifest
from copyhold.policy.permits.phases.schedule import active_of
from copyhold.policy.permits.reasons import TransitionReason


class Excess(NamedTuple):
    """One finding. `detail` and `since` come from the audit trail, and are empty if it has no entry about the finding."""

    reason: TransitionReason
    label: str
    summary: str
    remedy: str
    detail: str = ""
    since: str = ""


WIDENED = Excess(
    TransitionReason.GRANTS_WIDENED,
    "role widened",
    "The permit has gained permissions that were not approved.",
    "Check the role, and look up their use in the audit log.",
)
REMAINS = Excess(
    TransitionReason.ACCESS_MAY_REMAIN,
    "access may remain",
    "Objects that can grant access were written during the permit.",
    "Look up their authors in the audit log, and delete the objects that should not stay.",
)
UNCHECKED = Excess(
    TransitionReason.SEARCH_INCOMPLETE,
    "not fully checked",
    "The search for remaining access is incomplete.",
    "Check the listed kinds yourself.",
)


def excess_of(status: Manifest) -> list[Excess]:
    """A signed entry or a field is enough: the fields are not signed, and a broken audit trail gets no more entries."""
    active = active_of(status)
    remains = active.get("remains") or {}
    recorded = {
        WIDENED: active.get("addedGrants"),
        REMAINS: remains.get("count"),
        UNCHECKED: remains.get("unchecked") and not remains.get("count"),
    }
    found = []
    for excess, field in recorded.items():
        if entries := [each for each in status.get("transitions") or () if each["reason"] == excess.reason]:
            detail = "; ".join(each.get("message", "") for each in entries)
            found.append(excess._replace(detail=detail, since=entries[0]["timestamp"]))
        elif field:
            found.append(excess)
    return found
