"""The points at which a kind of parent changes the planner's rules. The planner imports none of these kinds."""

from copyhold.apis.kind import Kind, Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.record import Record
from copyhold.apis.traits import Variant, wired
from copyhold.policy.plan.apply_body import Draft
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.plan.ownership.provenance import without_unproven
from copyhold.policy.ssa.field_sets import Fields
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.ssa.transfer import Transfer


class PlanHooks:
    """The rules of TenantResource and GlobalTenantResource. `copyhold/_wiring.py` names the subclass of another kind."""

    def without_unproven(self, live: Live, key: Key, record: Record | None, parent: Parent) -> Live:
        """The object without the parent's holding, if a user may have forged it."""
        return without_unproven(live, key, record, parent)

    def amend(self, decision: Decision, live: Live, owner: Owner) -> Decision:
        """The decision about an existing object, in place of the one from the table."""
        return decision

    def inherits(self, decision: Decision, owner: Owner) -> bool:
        """Whether the object must be read for `transfers`."""
        return False

    def transfers(self, decision: Decision, owner: Owner, found: Manifest) -> list[Transfer]:
        """The fields that the parent inherits from another controller before its apply."""
        return []

    def obsolete_fields(self, owner: Owner, found: Manifest) -> Fields:
        """The inherited fields that are removed even by an apply that keeps the content."""
        return frozenset()

    def draft_apply(self, decision: Decision, desired: Desired, owner: Owner, found: Manifest) -> Draft:
        """The manifest to apply to an object that has been read, and a patch to send first."""
        return Draft(desired, found, decision.created)

    def former_owners(self, decision: Decision, owner: Owner, found: Manifest) -> set[str]:
        """The UIDs of the owner references that an orphan loses. Raises Stale if the object must be planned again."""
        return set()


def hooks_of(owner: Owner) -> PlanHooks:
    """The hooks of a parent."""
    hooks: PlanHooks = wired("plan_hooks", Variant.SUCCESSOR if owner.predecessor else owner.traits.variant)
    return hooks


def hooks_of_kind(kind: Kind) -> PlanHooks:
    """The hooks for reading the live targets, when there is no `Owner` yet."""
    hooks: PlanHooks = wired("plan_hooks", kind.traits.variant)
    return hooks
