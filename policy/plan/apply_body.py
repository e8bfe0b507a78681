"""Builds the body of an apply, with the preconditions that its decision needs.

A plain server-side apply would create a missing object, and would write to one that has been replaced. A create therefore sends
`resourceVersion: "1"`, which fails if the object exists. Every other apply sends the UID that the plan has seen.
"""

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

    # The remaining fields are only for an *exception*: a permit overrides fields of the object, and an annotation records
    # their earlier values. The patch that ends the permit writes those values back, so it must be valid too.
    whole: Manifest | None = None  # the body with the values that `before` writes to the annotation; it must be valid too
    end_patch: Callable[[Manifest], list[Manifest]] | None = None  # builds the ending patch from the result of `whole`
    record_annotation: Callable[[Manifest], tuple[str, str]] | None = None  # builds the annotation from a dry run's result


@value_class
class Draft:
    """An apply to an existing object, before its ignored paths and merged lists are filled in."""

    desired: Desired
    found: Manifest  # the object, with the managedFields that it has after the patch
    created: bool
    before: tuple[Manifest, ...] = ()  # the JSON patch to send first


def to_apply(decision: Decision, owner: Owner, *, pinned: bool) -> Manifest:
    """Build the payload of a Create, Adopt or Apply. It is bound to the observed object's UID, or else create-only.

    With `pinned`, it is also bound to the observed resourceVersion if the decision depends on that.
    """
    desired = decision.item.desired
    live = decision.item.live
    assert desired is not None  # noqa: S101 - only desired targets are applied
    if live is None:
        return payload(desired, owner.parent, owner.account, created=decision.created, version="1", title=owner.title)

    version = live.version if pinned and _depends_on_version(decision, desired, owner) else ""
    return payload(
        desired, owner.parent, owner.account, created=decision.created, uid=live.uid, version=version, title=owner.title
    )


def _depends_on_version(decision: Decision, desired: Desired, owner: Owner) -> bool:
    """Whether the apply must fail if the object has changed since the plan."""
    if desired.policy.condition or desired.rotation:
        return True
    # A restore may overwrite a rebuilt managedFields entry before the apply arrives.
    if decision.may_be_restored:
        return True
    # Of two parents that share a field manager, the second must see that the first has adopted the object.
    if (desired.write_options.take and decision.verb == Verb.ADOPT) or decision.reason == Reason.TAKE_OVER:
        return True
    # The apply is tied to the fields that it has inherited.
    if owner.predecessor or decision.item.transfer_from or decision.has_inherited:
        return True
    # A forced apply may overwrite only the fields of parents that agree. In a cycle, it must not undo an unseen edit.
    if desired.peers or decision.may_undo_edit:
        return True
    # Of two permits that join an object at once, the second must see what the first has applied.
    return owner.temporary and decision.item.is_joinable


def has_merged(decision: Decision) -> bool:
    """Whether the live object may have entries of this parent in the lists of `policy.mergeLists`."""
    live = decision.item.live
    return live is not None and (live.lists or any(hold.lists for hold in live.holdings))
