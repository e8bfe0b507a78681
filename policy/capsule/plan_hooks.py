"""The rules of a parent that succeeds a Capsule replication."""

from copyhold.apis.intent import Creation
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.policy.capsule.replications import from_replication, replication_marks
from copyhold.policy.plan.conflicts import repeated_conflict
from copyhold.policy.plan.decision import Decision, Owner, Verb
from copyhold.policy.plan.hooks import PlanHooks
from copyhold.policy.plan.rules import SKIPPED
from copyhold.policy.ssa.field_sets import Fields
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.ssa.transfer import Transfer


class HandOverHooks(PlanHooks):
    """The parent inherits the targets of the replication under any policy."""

    def amend(self, decision: Decision, live: Live, owner: Owner) -> Decision:
        """Adopt a target of the replication. Without its status, the target counts as created unless the policy is Merge."""
        item, predecessor = decision.item, owner.predecessor
        desired = item.desired
        if desired is None or predecessor is None:
            return decision
        is_interrupted = owner.manager in live.pending_owners and not item.managed_by
        if not (predecessor.owns(desired, live) or is_interrupted):
            return decision

        listed = predecessor.targets
        created = desired.policy.creation != Creation.MERGE if listed is None else listed.get(item.key, False)
        if not item.condition:
            return Decision(item, Verb.ADOPT, Reason.CONDITION_NOT_MET, SKIPPED, created=created, metadata_only=True)
        conflict = repeated_conflict(item, desired, live, created=created)
        return conflict or Decision(item, Verb.ADOPT, Reason.FOREIGN, created=created)

    def inherits(self, decision: Decision, owner: Owner) -> bool:
        """Whether the object may have Capsule's metadata."""
        return owner.predecessor is not None and owner.predecessor.has_applied(decision.key, decision.item.live)

    def transfers(self, decision: Decision, owner: Owner, found: Manifest) -> list[Transfer]:
        """The fields of the replication."""
        if owner.predecessor is None or not self.inherits(decision, owner):
            return []
        return [from_replication(found, owner.predecessor.prefix, created=decision.created)]

    def obsolete_fields(self, owner: Owner, found: Manifest) -> Fields:
        """Capsule's labels, and the owner reference to the replication."""
        return frozenset() if owner.predecessor is None else replication_marks(found, owner.predecessor.prefix)
