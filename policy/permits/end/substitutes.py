"""When the ServiceAccount of a parent may release the target of a permit whose runner cannot."""

from copyhold.apis.copyhold.globaltenantresource import KIND as GLOBAL
from copyhold.apis.kind import Parent
from copyhold.apis.record import Record
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.plan.peers import Proof


def may_have_substitute(permit: Parent, record: Record) -> bool:
    """Whether the platform has defined the permit, and the permit has only changed the object."""
    return not permit.is_local and not record.created


def can_substitute(parent: Parent) -> bool:
    """Whether a parent's ServiceAccount may be used. No tenant can write the inventory of this kind."""
    return parent.kind is GLOBAL


def may_release_as_parent(decision: Decision, theirs: Record) -> bool:
    """Whether a decision keeps the object, and the parent has recorded this very object.

    A release to a successor deletes the object if it is rejected.
    """
    live = decision.item.live
    keeps_object = decision.verb in (Verb.RELEASE, Verb.ORPHAN) and not decision.item.proving(Proof.SUCCESSOR)
    return keeps_object and live is not None and live.uid == theirs.uid
