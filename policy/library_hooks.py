"""The rules of ownership that differ for an owner of the Python library."""

from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.decision import Decision, Item, Owner, Verb
from copyhold.policy.plan.hooks import PlanHooks
from copyhold.policy.plan.ownership.provenance import is_managed, was_created
from copyhold.policy.plan.rules import TAKING, join_metadata
from copyhold.policy.ssa.ownership import Live


class LibraryHooks(PlanHooks):
    """An owner takes over the children that its operator has created without Copyhold, under any policy."""

    def amend(self, decision: Decision, live: Live, owner: Owner) -> Decision:
        """Take over an earlier child. If the condition is false, its content stays."""
        item = decision.item
        if item.desired is None or not _is_earlier_child(item, live, owner):
            return decision
        if not item.condition:
            return decision if was_created(item, owner) else join_metadata(item, owner)
        return Decision(item, Verb.APPLY if is_managed(item, owner) else Verb.ADOPT, Reason.TAKE_OVER, TAKING, created=True)

    def former_owners(self, decision: Decision, owner: Owner, found: Manifest) -> set[str]:
        """An orphan loses the reference to its owner."""
        return {owner.parent} if decision.verb == Verb.ORPHAN else set()


def _is_earlier_child(item: Item, live: Live, owner: Owner) -> bool:
    """Whether the operator of a library's owner has created the object without Copyhold, and its takeover is not complete.

    A reference that only the owner's own apply has set proves nothing: it may have merged into the object.
    """
    if live.controller != owner.parent:
        return False
    taken = item.record is not None and item.record.created and bool(item.record.payload)
    return not is_managed(item, owner) or (live.foreign_reference and not taken)
