"""The points at which a kind of parent changes the planner's rules. The planner imports none of these kinds."""

from functools import cache
from pkgutil import resolve_name

from apis.meta import Manifest
from policy.plan.decision import Decision, Owner
from policy.plan.writing.apply_body import Draft
from policy.ssa.ownership import Live
from policy.ssa.payload import Desired

_HAND_OVER = "policy.capsule.plan_hooks:HandOverHooks"


class PlanHooks:
    """The rules of TenantResource and GlobalTenantResource. Another kind names its subclass in `Traits.plan_hooks`."""

    def amend(self, decision: Decision, live: Live, owner: Owner) -> Decision:
        """The decision about an existing object, in place of the one from the table."""
        return decision

    def draft_apply(self, decision: Decision, desired: Desired, owner: Owner, found: Manifest) -> Draft:
        """The manifest to apply to an object that has been read, and a patch to send first."""
        return Draft(desired, found, decision.created)

    def former_owners(self, decision: Decision, owner: Owner, found: Manifest) -> set[str]:
        """The UIDs of the owner references that an orphan loses. Raises Stale if the object must be planned again."""
        return set()


def hooks_of(owner: Owner) -> PlanHooks:
    """The hooks of a parent. They are loaded at their first use, so no caller can forget to register them."""
    return _load(_HAND_OVER if owner.predecessor else owner.traits.plan_hooks)


@cache
def _load(name: str) -> PlanHooks:
    hooks: PlanHooks = resolve_name(name)()
    return hooks
