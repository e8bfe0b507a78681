"""The points at which a kind of parent changes the planner's rules. The planner imports none of these kinds."""

from functools import cache
from pkgutil import resolve_name

from policy.plan.decision import Decision, Owner
from policy.ssa.ownership import Live

_HAND_OVER = "policy.capsule.plan_hooks:HandOverHooks"


class PlanHooks:
    """The rules of TenantResource and GlobalTenantResource. Another kind names its subclass in `Traits.plan_hooks`."""

    def amend(self, decision: Decision, live: Live, owner: Owner) -> Decision:  # noqa: ARG002 - subclasses use them
        """The decision about an existing object, in place of the one from the table."""
        return decision


def hooks_of(owner: Owner) -> PlanHooks:
    """The hooks of a parent. They are loaded at their first use, so no caller can forget to register them."""
    return _load(_HAND_OVER if owner.predecessor else owner.traits.plan_hooks)


@cache
def _load(name: str) -> PlanHooks:
    hooks: PlanHooks = resolve_name(name)()
    return hooks
