"""Compares the period of a *booking*, a permit with a later start, with the periods of the permits that have its targets now."""

from dataclasses import replace
from datetime import datetime

from copyhold.apis.kind import Parent
from copyhold.apis.meta import text_at
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.activation.succession import grants_access, in_one_chain
from copyhold.policy.permits.status.schedule import OVERLAP
from copyhold.policy.plan.decision import Decision
from copyhold.policy.plan.ownership.ranking import ParentOf
from copyhold.policy.plan.peers import Proof


def ending_before(decision: Decision, permit: Parent, parent_of: ParentOf, now: datetime) -> list[Parent]:
    """The unrelated permits of a target that end before a booking is activated. There are none once its start has come."""
    start_time = text_at(permit.status, "request", "startTime")
    if not start_time:
        return []
    start = parse_time(start_time)
    if text_at(permit.status, "request", "extends"):
        start -= OVERLAP
    if start <= now:
        return []
    others = (parent_of(hold.parent) for hold in decision.item.managed_by)
    permits = (other for other in others if other is not None and other.traits.temporary)
    return [other for other in permits if not grants_access(other, start) and not in_one_chain(permit, other)]


def after_their_end(decision: Decision, ending: list[Parent]) -> Decision:
    """The decision in which the exceptions of these permits do not block the booking."""
    uids = {other.uid for other in ending}
    overrides = (
        replace(override, continues=True) if override.hold.parent in uids else override for override in decision.item.overrides
    )
    return replace(decision, item=replace(decision.item, overrides=tuple(overrides)))


def is_freed(decision: Decision, ending: list[Parent]) -> bool:
    """Whether the object is deleted before the booking starts, because only these permits have it."""
    uids = {other.uid for other in ending}
    return bool(decision.item.proving(Proof.RIVAL)) and all(hold.parent in uids for hold in decision.item.managed_by)


def awaits_revocation(decision: Decision, parent_of: ParentOf, now: datetime) -> bool:
    """Whether the permit that has created the object has reached its end, and has not deleted the object yet."""
    rivals = (parent_of(hold.parent) for hold in decision.item.proving(Proof.RIVAL))
    return any(rival is not None and not grants_access(rival, now) for rival in rivals)
