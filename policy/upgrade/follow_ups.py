"""Reads the follow-up permits of earlier releases, which stored no `firstUid` or no `extendedUid`."""

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest, text_at


def are_linked_by_name(permit: Parent, other: Parent) -> bool:
    """Whether two permits of one namespace are in one chain, although they have no common `firstUid`."""
    return _follows(permit, other) or _follows(other, permit)


def _follows(permit: Parent, other: Parent) -> bool:
    """Such a follow-up names the extended permit, and starts at the end of that permit."""
    name, start = (text_at(permit.status, "request", field) for field in ("extends", "startTime"))
    if not name or text_at(permit.status, "request", "firstUid"):
        return False
    is_sibling = (name, start) == tuple(text_at(other.status, "request", field) for field in ("extends", "startTime"))
    return is_sibling or (name, start) == (other.name, text_at(other.status, "active", "until"))


def has_started_unlinked(status: Manifest) -> bool:
    """A follow-up that release 0.7.0 has started outlasts an early end of its permit, or the upgrade would delete its data."""
    return bool(status.get("active")) and "extendedUid" not in status["active"]
