"""Says which targets of a deleted parent the controller deletes with its own permissions, if the ServiceAccount may not."""

from copyhold.policy.kube.contents import has_data, has_values, is_binding
from copyhold.policy.plan.decision import Decision, Owner, Verb


def controller_may_delete(decision: Decision, owner: Owner) -> bool:
    """Whether a decision that has passed the gates deletes a binding or a Secret that only this parent has, and that is no data.

    Only a TenantResource or a GlobalTenantResource qualifies (`is_resource`). The Secret of a Template instance may have
    a generated password, and users can edit the inventory of a library's owner.
    """
    item = decision.item
    if decision.verb != Verb.REMOVE or not owner.traits.is_resource:
        return False
    if item.record is None or not item.record.created:
        return False
    if has_data(item.record) or item.managed_by:  # `managed_by` has the other parents of the object
        return False
    return is_binding(item.key) or (has_values(item.key) and item.key.kind == "Secret")
