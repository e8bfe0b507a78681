"""The cells of the table in `decide.py`. Each rule gives the decision for one target.

The table has already chosen the rule by the parent's relation to the object, so a rule may assume that relation. For example,
`delete` is called only for an unwanted object that this parent counts as its own.
"""

from dataclasses import replace

from copyhold.apis.intent import Deletion
from copyhold.apis.reasons import Reason
from copyhold.policy.kube.cluster_objects import belongs_to_cluster
from copyhold.policy.plan.comparison import OLD_KEYS, compare, metadata_differs
from copyhold.policy.plan.conflicts import repeated_conflict
from copyhold.policy.plan.decision import Decision, Item, Owner, Verb
from copyhold.policy.plan.ownership.precedence import evicts
from copyhold.policy.plan.ownership.provenance import deleted_parents, is_managed, restored_origin, was_created
from copyhold.policy.plan.ownership.relocking import accepting_annotations
from copyhold.policy.plan.remedies import (
    NOT_SHARED,
    NOT_TAKEN,
    being_deleted_message,
    edited_message,
    foreign_message,
    left_behind_message,
    local_parents_message,
)
from copyhold.policy.ssa.origin import LOCAL_TITLE
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.ssa.payload import Desired

REPLICATED = "a Capsule replication has applied the object: take it over with `copyhold import capsule --hand-over`, or delete it"
TAKING = "the object keeps its UID, and counts as created from now on"
SKIPPED = "ConditionNotMet: apply skipped"
_WAITING = "waiting until the object is deleted"


# A wanted target


def create(item: Item, _owner: Owner) -> Decision:
    """Create the object, unless it is the deleted Namespace that the target was rendered for."""
    if _desired(item).own_unit:
        return Decision(item, Verb.SKIP, Reason.TERMINATING, "the namespace was deleted")
    return Decision(item, Verb.CREATE, Reason.MISSING, created=True)


def update(item: Item, owner: Owner) -> Decision:
    """Apply the manifest if the object differs from it. A parent that joins an object counts as one of its creators."""
    desired, live = _desired(item), _live(item)
    # The table calls this rule for an object that the parent does not manage yet only if the parent joins it.
    created = was_created(item, owner) or not is_managed(item, owner)
    reason = Reason.HANDED_OVER if item.transfer_from else compare(item, desired, live, owner, created=created)
    if reason is Reason.UNCHANGED:
        return Decision(item, Verb.SKIP, reason, created=created)
    if reason is Reason.KEPT_SINCE_UPGRADE:
        return Decision(item, Verb.SKIP, reason, OLD_KEYS, created=created)
    return repeated_conflict(item, desired, live, created=created) or Decision(item, Verb.APPLY, reason, created=created)


def update_or_evict(item: Item, owner: Owner) -> Decision:
    """Update the object. After an edit of a target that is protected as a whole, also remove the local parents that share it."""
    return take_over(item, owner) if evicts(item, _desired(item)) else update(item, owner)


def adopt(item: Item, _owner: Owner) -> Decision:
    """Merge the manifest into the object."""
    desired = _desired(item)
    # With the option `take` of Template Operator's APIs, an adopted object counts as created, so that pruning deletes it.
    created = desired.write_options.take
    conflict = repeated_conflict(item, desired, _live(item), created=created)
    return conflict or Decision(item, Verb.ADOPT, Reason.FOREIGN, created=created)


def take_over(item: Item, owner: Owner) -> Decision:
    """Make an existing object count as created by this parent.

    The result is a Conflict if another parent keeps the object, if a deleted parent of another name has left it behind, or if it
    is a source that all units read. After a restore, only the object's origin annotation names that deleted parent.
    """
    if item.kept_by:
        return refuse_takeover(item, owner)
    desired, live = _desired(item), _live(item)
    deleted = deleted_parents(item, live, owner)
    if _is_left_by_another(item, live, owner, deleted):
        return _conflict(item, left_behind_message(deleted, "this parent takes it over"))
    if desired.as_source is not None and desired.as_source.shared:
        return _conflict(item, foreign_message(desired, disposable=False))
    return Decision(item, Verb.APPLY if is_managed(item, owner) else Verb.ADOPT, Reason.TAKE_OVER, TAKING, created=True)


def _is_left_by_another(item: Item, live: Live, owner: Owner, deleted: set[str]) -> bool:
    """Whether an origin annotation names a deleted parent with another name. The platform ignores those of local parents."""
    origins = (origin for origin in live.origins if owner.local or not origin.title.startswith(LOCAL_TITLE))
    return any(origin.parent in deleted and origin.title != owner.title and origin.is_about(item.key) for origin in origins)


def refuse(item: Item, owner: Owner) -> Decision:
    """Report that the object exists, with the policy that would adopt it."""
    disposable = not (item.managed_by or owner.temporary)
    return _conflict(
        item, foreign_message(_desired(item), disposable=disposable, deleted=deleted_parents(item, _live(item), owner))
    )


def refuse_local(item: Item, owner: Owner) -> Decision:
    """Report the local parents of the object to the platform. No policy helps if the object is a source."""
    if _desired(item).as_source is not None:
        return refuse(item, owner)
    return _conflict(item, local_parents_message([hold.title for hold in item.lower], may_take=not owner.temporary))


def refuse_edited(item: Item, _owner: Owner) -> Decision:
    """Report that the object was edited while it was left behind. Taking it back would protect that edit."""
    return _conflict(item, edited_message(item.key, accepting_annotations(item.key, _live(item))))


def refuse_selected(item: Item, _owner: Owner) -> Decision:
    """Report that the object cannot be shared, because a tenant could add fields to it."""
    return _conflict(item, NOT_SHARED)


def refuse_takeover(item: Item, _owner: Owner) -> Decision:
    """Report that another parent keeps the object."""
    return _conflict(item, NOT_TAKEN)


def refuse_replicated(item: Item, _owner: Owner) -> Decision:
    """Report that Capsule has to hand the object over first."""
    return _conflict(item, REPLICATED)


def _conflict(item: Item, message: str) -> Decision:
    return Decision(item, Verb.CONFLICT, Reason.FOREIGN, message)


# A target whose condition is false


def skip(item: Item, owner: Owner) -> Decision:
    """Write nothing."""
    return Decision(item, Verb.SKIP, Reason.CONDITION_NOT_MET, SKIPPED, created=was_created(item, owner))


def update_metadata(item: Item, owner: Owner) -> Decision:
    """Keep the content, and make Copyhold's labels and annotations match the policy."""
    skipped = skip(item, owner)
    mine = _live(item).held_by(owner.manager)
    if mine is None:  # the parent's managedFields entry is lost
        is_restored = restored_origin(item, owner) is not None
        return replace(skipped, verb=Verb.ADOPT if is_restored else Verb.SKIP, metadata_only=True)
    needs_update = metadata_differs(item, _desired(item), mine, owner) or bool(item.transfer_from)
    return replace(skipped, metadata_only=needs_update)


def join_metadata(item: Item, owner: Owner) -> Decision:
    """Keep the content, and add Copyhold's labels and annotations, so that the object counts as created by this parent."""
    return replace(skip(item, owner), verb=Verb.ADOPT, created=True, metadata_only=True)


# An unwanted target


def forget(item: Item, _owner: Owner) -> Decision:
    """Remove only the record."""
    return Decision(item, Verb.SKIP, Reason.ABSENT if item.live is None else Reason.REPLACED)


def delete(item: Item, owner: Owner) -> Decision:
    """Delete the object, unless the cluster needs it. A delete is pinned to this version, so it cannot miss a new annotation."""
    if decision := _wait_or_orphan(item, owner):
        return decision
    if belongs_to_cluster(item.key, owner.controller_namespace):
        return Decision(item, Verb.RELEASE, Reason.CLUSTER_OBJECT, created=True)
    return Decision(item, Verb.REMOVE, Reason.NOT_WANTED, created=True)


def release(item: Item, owner: Owner) -> Decision:
    """Remove only the fields of this parent."""
    created = was_created(item, owner)
    reason = Reason.HELD_BY_ANOTHER if created else Reason.NOT_WANTED
    return _wait_or_orphan(item, owner) or Decision(item, Verb.RELEASE, reason, created=created)


def _wait_or_orphan(item: Item, owner: Owner) -> Decision | None:
    """The decision for an object that is being deleted already, or that has `deletion: Orphan`."""
    live = _live(item)
    if live.terminating and owner.finalizer in live.finalizers:
        return Decision(item, Verb.REMOVE, Reason.TERMINATING, created=True)
    if live.terminating:
        return after_delete(item, owner)
    if item.namespace_terminating:
        return Decision(item, Verb.SKIP, Reason.TERMINATING, _WAITING)
    if item.record is not None and item.record.policy.deletion is Deletion.ORPHAN:
        return Decision(item, Verb.ORPHAN, Reason.NOT_WANTED, created=was_created(item, owner))
    return None


def after_delete(item: Item, owner: Owner) -> Decision:
    """The Skip for a target that was deleted and still exists, because it has finalizers.

    With the reason Terminating, the parent waits for them. Deleting is the reason for a v2 instance, which does not wait for the
    finalizers of other controllers on an unwanted target.
    """
    others = [name for name in (item.live.finalizers if item.live else ()) if name != owner.finalizer]
    may_drop_record = owner.traits.finalizes_targets and others and item.desired is None
    return Decision(item, Verb.SKIP, Reason.DELETING if may_drop_record else Reason.TERMINATING, being_deleted_message(others))


def _desired(item: Item) -> Desired:
    assert item.desired is not None  # noqa: S101 - the column is for rendered targets
    return item.desired


def _live(item: Item) -> Live:
    assert item.live is not None  # noqa: S101 - the row is for existing objects
    return item.live
