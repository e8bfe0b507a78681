"""Describes the access of a permit beyond its approval or its end, for lists, banners, reports and `copyhold status`."""

from collections.abc import Container
from typing import NamedTuple

from copyhold.apis.meta import Key, Manifest
from copyhold.policy.permits.end.remains import describe_remains, listed_objects, needs_search, queries
from copyhold.policy.permits.status.fields import active_of
from copyhold.policy.permits.status.reasons import TransitionReason
from copyhold.policy.permits.status.wording import join_within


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


def existing_objects(permit: Manifest, deleted: Container[Key], *, is_recorded: bool) -> list[Manifest]:
    """The listed objects that may still exist. The namespace of a permit in a PermitRecord was deleted with all its objects."""
    home = permit["metadata"]["namespace"] if is_recorded else None
    return [
        each for key, each in listed_objects(permit.get("status") or {}).items() if key not in deleted and key.namespace != home
    ]


def current_excess(permit: Manifest, deleted: Container[Key] = (), *, is_recorded: bool = False) -> list[Excess]:
    """Like `excess_of`, without the objects that have been deleted since the search."""
    status = permit.get("status") or {}
    found = {each.reason: each for each in excess_of(status)}
    if is_recorded and needs_search(status) and {each.namespace for each in queries(permit)} == {permit["metadata"]["namespace"]}:
        return [each for each in found.values() if each.reason == WIDENED.reason]
    existing = existing_objects(permit, deleted, is_recorded=is_recorded)
    if REMAINS.reason not in found or not (fewer := len(listed_objects(status)) - len(existing)):
        return list(found.values())
    search, before = active_of(status)["remains"], found.pop(REMAINS.reason)
    if names := describe_remains({"objects": existing, "count": search["count"] - fewer}):
        found[REMAINS.reason] = before._replace(detail=f"check these objects, which may still exist: {join_within(names, 1200)}")
    if unchecked := search.get("unchecked"):  # the earlier detail has named them
        found.setdefault(UNCHECKED.reason, UNCHECKED._replace(detail=join_within(unchecked, 400), since=before.since))
    return list(found.values())
