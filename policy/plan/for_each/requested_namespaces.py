"""Keeps an item of `forEach` out of a Namespace that it requests, but that the parent does not manage.

For example, each item renders a Namespace and a RoleBinding in it. If an item names the existing Namespace of another team,
that Namespace is a conflict. The RoleBinding must then not be created either.
"""

from collections.abc import Sequence

from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.decision import Decision, Verb


def outside_foreign_namespaces(decisions: Sequence[Decision]) -> Sequence[Decision]:
    """The decisions, without the new targets of items in such a Namespace. The targets that the parent already has stay."""
    foreign = {decision.key.name for decision in decisions if _may_be_foreign(decision)}
    if not foreign:
        return decisions

    result = []
    for decision in decisions:
        must_wait = decision.key.namespace in foreign and _is_new_target_of_item(decision)
        result.append(_wait_for_namespace(decision) if must_wait else decision)
    return result


def _may_be_foreign(decision: Decision) -> bool:
    """Whether the target is a requested Namespace that the parent does not manage, or is not known to manage."""
    item = decision.item
    if item.desired is None or not item.desired.is_requested_namespace:
        return False
    is_recorded = item.record is not None and bool(item.record.uid)
    is_unknown = isinstance(item.condition, Problem) and not is_recorded
    return is_unknown or _is_foreign(decision)


def _is_foreign(decision: Decision) -> bool:
    return decision.verb == Verb.CONFLICT and decision.reason == Reason.FOREIGN


def _is_new_target_of_item(decision: Decision) -> bool:
    """Whether an item would create or adopt the target. A conflict counts too, because its message would advise adopting."""
    desired = decision.item.desired
    is_new = decision.verb in (Verb.CREATE, Verb.ADOPT) or _is_foreign(decision)
    return is_new and desired is not None and bool(desired.item)


def _wait_for_namespace(decision: Decision) -> Decision:
    message = f"the target is not applied, because this parent does not manage the requested Namespace {decision.key.namespace}"
    return Decision(decision.item, Verb.SKIP, Reason.WAITING, message)
