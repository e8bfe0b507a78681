"""Builds the body of an apply, with the preconditions that its decision needs."""

from collections.abc import Callable

from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.policy.plan.decision import Decision, Owner, Verb
from copyhold.policy.ssa.payload import Desired, payload


@value_class
class PreparedApply:
    """An apply (`body`) and the JSON patch to send `before` it, if any. `decision.created` reflects the live object."""

    decision: Decision
    body: Manifest
    before: tuple[Manifest, ...] = ()
    merged: frozenset[str] = frozenset()  # the paths of merged lists, which are taken over even without `force`
    previous: frozenset[str] = frozenset()  # the field managers whose values the apply may overwrite
    whole: Manifest | None = None  # the body with the values that `before` writes to a permit's record; it must be valid too
    end_patch: Callable[[Manifest], list[Manifest]] | None = None  # a permit's end, given the result of `whole`; likewise
    record_annotation: Callable[[Manifest], tuple[str, str]] | None = None  # a permit's record, given the result of a dry run


@value_class
class Draft:
    """An apply to an existing object, before its ignored paths and merged lists are filled in."""

    desired: Desired
    found: Manifest  # the object, with the managedFields that it has after the patch
    created: bool
    before: tuple[Manifest, ...] = ()  # the JSON patch to send first


def to_apply(decision: Decision, owner: Owner, *, pinned: bool) -> Manifest:
    """Build the payload of a Create, Adopt or Apply. It is bound to the observed object's UID, or else create-only.

    `pinned` also binds it to the observed resourceVersion if the target has a condition or is taken over. Of two parents
    that share a field manager, the second then sees that the first has adopted the object. It does the same if the parent's
    managedFields entry was just rebuilt, because a restore may overwrite that entry before the apply arrives. The version
    also ties the apply to the fields that it has inherited, and limits a forced apply to the conflicts with parents that agree.
    In a cycle, it keeps `force` from undoing an edit that the plan has not seen. Of two permits that join an object at once,
    the second must see what the first has applied.
    """
    desired = decision.item.desired
    live = decision.item.live
    assert desired is not None  # noqa: S101 - only desired targets are applied
    if live is None:
        return payload(desired, owner.parent, owner.account, created=decision.created, version="1", title=owner.title)
    takes = (desired.write_options.take and decision.verb == Verb.ADOPT) or decision.reason == Reason.TAKE_OVER
    inherits = owner.predecessor or decision.item.transfer_from or decision.has_inherited
    binding = desired.policy.condition or decision.may_be_restored or takes or inherits or desired.peers or decision.may_undo_edit
    joins = owner.temporary and decision.item.is_joinable
    version = live.version if pinned and (binding or joins) else ""
    return payload(
        desired, owner.parent, owner.account, created=decision.created, uid=live.uid, version=version, title=owner.title
    )


def has_merged(decision: Decision) -> bool:
    """Whether the live object may have entries of this parent in merged lists."""
    live = decision.item.live
    return live is not None and (live.lists or any(hold.lists for hold in live.holdings))
