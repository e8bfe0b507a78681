"""The rules of ownership that differ for a permit."""

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.plan.decision import Decision, Item, Owner, Verb
from copyhold.policy.plan.hooks import PlanHooks
from copyhold.policy.plan.ownership.provenance import is_managed, without_unproven
from copyhold.policy.plan.peers import Proof
from copyhold.policy.plan.rules import delete
from copyhold.policy.ssa.ownership import Live

_OF_RIVAL = (
    "has created the object, and shares it only with its follow-ups, or, unless it is data,"
    " with permits of its template that render it equally:"
    " extend that permit, wait for its end, or request a permit with another name or other parameters"
)


class PermitHooks(PlanHooks):
    """A permit shares the objects that it creates only with permits that continue them, so that its end revokes the access."""

    def without_unproven(self, live: Live, key: Key, record: Record | None, parent: Parent) -> Live:
        """A pending record may replace a missing origin."""
        if record is not None and record.pending and parent.uid in live.permits_without_origin:
            return live
        return without_unproven(live, key, record, parent)

    def amend(self, decision: Decision, live: Live, owner: Owner) -> Decision:
        """Refuse the object of an unrelated permit, and delete a shared object at the end."""
        item = decision.item
        if item.desired is None:
            is_shared = decision.reason == Reason.HELD_BY_ANOTHER
            return delete(item, owner) if is_shared and not _outlasts_permit(item) else decision
        rivals = item.proving(Proof.RIVAL)
        if rivals and item.condition and not is_managed(item, owner):
            return Decision(item, Verb.CONFLICT, Reason.FOREIGN, f"{rivals[0].title} {_OF_RIVAL}")
        return decision


def _outlasts_permit(item: Item) -> bool:
    """Whether a successor or the platform keeps the object. Any parent keeps a volume, which grants nothing."""
    return bool(item.proving(Proof.SUCCESSOR) or item.proving(Proof.ADOPTED)) or _is_volume(item.key)


def _is_volume(key: Key) -> bool:
    return key[:2] in (("", "PersistentVolumeClaim"), ("", "PersistentVolume"))
