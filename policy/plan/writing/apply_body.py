"""Builds the body of an apply, with the preconditions that its decision needs."""

from apis.meta import Manifest
from apis.reasons import Reason
from policy.plan.decision import Decision, Owner, Verb
from policy.ssa.payload import payload


def to_apply(decision: Decision, owner: Owner, *, pinned: bool) -> Manifest:
    """Build the payload of a Create, Adopt or Apply. It is bound to the observed object's UID, or else create-only.

    `pinned` also binds it to the observed resourceVersion if the target has a condition or is taken over. Of two parents
    that share a field manager, the second then sees that the first has adopted the object. It does the same if the parent's
    managedFields entry was just rebuilt, because a restore may overwrite that entry before the apply arrives. The version
    also ties the apply to the fields that it has inherited, and limits a forced apply to the conflicts with parents that agree.
    In a cycle, it keeps `force` from undoing an edit that the plan has not seen.
    """
    desired = decision.item.desired
    live = decision.item.live
    assert desired is not None  # noqa: S101 - only desired targets are applied
    if live is None:
        return payload(desired, owner.parent, owner.account, created=decision.created, version="1", title=owner.title)
    takes = (desired.write_options.take and decision.verb == Verb.ADOPT) or decision.reason == Reason.TAKE_OVER
    inherits = owner.predecessor or decision.item.offered_by or decision.has_inherited
    binding = desired.policy.condition or decision.may_be_restored or takes or inherits or desired.peers or decision.may_undo_edit
    version = live.version if pinned and binding else ""
    return payload(
        desired, owner.parent, owner.account, created=decision.created, uid=live.uid, version=version, title=owner.title
    )
