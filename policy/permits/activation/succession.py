"""Decides which permits share a target, and when one leaves it to another, so that access continues without a gap."""

from collections.abc import Callable, Iterable
from datetime import datetime

from copyhold.apis.copyhold.duration import extended_seconds
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, Ref, text_at
from copyhold.policy.kube.canonical import canonical
from copyhold.policy.kube.contents import is_generated, is_stateless
from copyhold.policy.kube.timestamps import later, parse_time
from copyhold.policy.permits.activation.fail_safe import without_timer_references
from copyhold.policy.permits.status.fields import time_limit
from copyhold.policy.permits.status.schedule import Action, due
from copyhold.policy.ssa.payload import Desired


def grants_access(permit: Parent, now: datetime) -> bool:
    """Whether a permit is Active or is being activated, and has not reached its end. An invalid end time counts as passed."""
    status = permit.status
    if not permit.traits.temporary or permit.deleting:
        return False
    if status.get("phase") not in ("Approved", "Active") or not status.get("active"):
        return False

    until = text_at(status, "active", "until")
    try:
        return not until or now < parse_time(until)
    except ValueError:
        return False


def succeeds(other: Parent, permit: Parent, now: datetime) -> bool:
    """Whether `other` may keep the targets that it shares with a permit: it has the same template, and still grants access."""
    return _same_template(other, permit, "uid") and grants_access(other, now)


def extends(permit: Parent, other: Parent) -> bool:
    """Whether a permit is a follow-up of `other`, from the same version of the template."""
    is_named = (permit.namespace, text_at(permit.status, "request", "extends")) == (other.namespace, other.name)
    return is_named and _same_template(other, permit, "uid", "generation")


def is_starting_follow_up(other: Parent, permit: Parent, now: datetime) -> bool:
    """Whether `other` follows a permit, and is due but not Active yet, as after an outage of the controller."""
    is_follow_up = text_at(other.status, "request", "extends") == permit.name and in_one_chain(other, permit)
    return is_follow_up and due(other.object, now).action is Action.ACTIVATE


def continues_exception(follow_up: Parent, key: Key, now: datetime) -> bool:
    """Whether a follow-up has this target, and is within its booked time. One that cannot start must not prolong the access."""
    request = follow_up.status["request"]
    if all(Ref.of(target).key != key for group in request["resources"] for target in group["targets"]):
        return False
    length = time_limit(request)
    return not length or now < later(parse_time(request["startTime"]), extended_seconds(length))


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
    return first_uid(permit) == first_uid(other) or _follows(permit, other) or _follows(other, permit)


def _follows(permit: Parent, other: Parent) -> bool:
    """Whether a follow-up without a `firstUid` extends `other`, or the same permit as `other`.

    Such a follow-up names the extended permit, and starts at the end of that permit.
    """
    name, start = (text_at(permit.status, "request", field) for field in ("extends", "startTime"))
    if not name or text_at(permit.status, "request", "firstUid"):
        return False
    is_sibling = (name, start) == tuple(text_at(other.status, "request", field) for field in ("extends", "startTime"))
    return is_sibling or (name, start) == (other.name, text_at(other.status, "active", "until"))


def extended_owner(permit: Parent, managers: Iterable[str], parent_of: Callable[[str], Parent | None]) -> Parent | None:
    """The earlier permit in the chain of a follow-up that is one of these field managers, if any."""
    owners = (parent_of(manager.rpartition("/")[2]) for manager in sorted(managers))
    return next((owner for owner in owners if owner and owner.traits.temporary and in_one_chain(permit, owner)), None)


def may_share(other: Parent, permit: Parent, desired: Desired) -> bool:
    """Whether two permits have the same template, and a target is data for neither. They must also render it equally."""
    groups = (other.status.get("request") or {}).get("resources") or ()
    conditional = (target for group in groups if text_at(group, "policy", "condition") for target in group.get("targets") or ())
    has_condition = any(Ref.of(target).key == desired.key for target in conditional)
    is_data = desired.generated or is_generated(desired.key, has_condition=has_condition) or not is_stateless(desired.key)
    return not is_data and _same_template(other, permit, "uid")


def renders_equally(desired: Desired, snapshot: Iterable[Manifest]) -> bool:
    """Whether another permit's snapshot has the same manifest. Neither permit then gets more than its reviewers have seen."""
    mine = canonical(without_timer_references(desired.manifest))
    return any(Ref.of(target).key == desired.key and canonical(without_timer_references(target)) == mine for target in snapshot)


def keeps_data(other: Parent, permit: Parent, now: datetime) -> bool:
    """Whether an unrelated permit keeps an object with data that it shares, as release 0.5.0 allowed.

    A tenant must not prolong a permit of the platform in this way.
    """
    return grants_access(other, now) and (permit.is_local or not other.is_local)


def _same_template(first: Parent, second: Parent, *fields: str) -> bool:
    template = _template_of(first)
    other = _template_of(second)
    return all(field in template and template[field] == other.get(field) for field in fields)


def _template_of(permit: Parent) -> Manifest:
    return (permit.status.get("request") or {}).get("template") or {}
