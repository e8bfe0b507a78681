"""Decides when a permit leaves a target to another permit, so that access continues without a gap."""

from datetime import datetime

from apis.kind import Parent
from apis.meta import Manifest, text_at
from policy.plan.ownership.exceptions import grants_access
from policy.upgrade.follow_ups import are_linked_by_name


def succeeds(other: Parent, permit: Parent, now: datetime) -> bool:
    """Whether `other` may keep the targets that it shares with a permit: it has the same template, and still grants access."""
    return _same_template(other, permit, "uid") and grants_access(other, now)


def extends(permit: Parent, other: Parent) -> bool:
    """Whether a permit is a follow-up of `other`, from the same version of the template."""
    return text_at(permit.status, "request", "extends") == other.name and _same_template(other, permit, "uid", "generation")


def first_uid(permit: Parent) -> str:
    """The UID that identifies a permit's chain of follow-ups. Unlike a name, it is not used again after a deletion."""
    return text_at(permit.status, "request", "firstUid") or permit.uid


def request_name(permit: Parent) -> str:
    """The value of `request.name` with which a permit was rendered."""
    return text_at(permit.status, "request", "requestName") or permit.name


def in_one_chain(permit: Parent, other: Parent) -> bool:
    """Whether two permits are a permit and its follow-up, or follow-ups of the same first permit."""
    if permit.namespace != other.namespace:
        return False
    return first_uid(permit) == first_uid(other) or are_linked_by_name(permit, other)


def keeps_data(other: Parent, permit: Parent, now: datetime) -> bool:
    """Whether an unrelated permit keeps an object with data that it shares, as release 0.5.0 allowed.

    A tenant must not prolong a permit of the platform in this way.
    """
    return grants_access(other, now) and (permit.is_local or not other.is_local)


def _same_template(first: Parent, second: Parent, *fields: str) -> bool:
    template = _template_of(first)
    other = _template_of(second)
    if first.namespace != second.namespace:
        return False
    return all(field in template and template[field] == other.get(field) for field in fields)


def _template_of(permit: Parent) -> Manifest:
    return (permit.status.get("request") or {}).get("template") or {}
