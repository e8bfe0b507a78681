"""Keeps an item of `forEach` out of a Namespace that it requests, but that the parent does not manage."""

from collections.abc import Sequence

from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.decision import Decision, Verb


def outside_foreign_namespaces(decisions: Sequence[Decision]) -> Sequence[Decision]:
    """The decisions, without the new targets of items in such a Namespace. The targets that the parent already has stay."""
    foreign = {decision.key.name for decision in decisions if _may_be_foreign(decision)}
    if not foreign:
        return decisions
    return [_withheld(each) if each.key.namespace in foreign and _is_claim_of_item(each) else each for each in decisions]


def _may_be_foreign(decision: Decision) -> bool:
    item = decision.item
    if item.desired is None or not item.desired.is_requested_namespace:
        return False
    is_recorded = item.record is not None and bool(item.record.uid)
    is_unknown = isinstance(item.condition, Problem) and not is_recorded
    return is_unknown or _is_foreign(decision)


def _is_foreign(decision: Decision) -> bool:
    return decision.verb == Verb.CONFLICT and decision.reason == Reason.FOREIGN


def _is_claim_of_item(decision: Decision) -> bool:
    """A conflict counts too, because its message would advise adopting the object."""
    desired = decision.item.desired
    is_claim = decision.verb in (Verb.CREATE, Verb.ADOPT) or _is_foreign(decision)
    return is_claim and desired is not None and bool(desired.item)


def _withheld(decision: Decision) -> Decision:
    message = f"the target is not applied, because this parent does not manage the requested Namespace {decision.key.namespace}"
    return Decision(decision.item, Verb.SKIP, Reason.WAITING, message)
