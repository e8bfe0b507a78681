"""Determines whether a parent manages a live object, and whether it has created the object.

There are three kinds of evidence: the parent's entry in managedFields, the UID in its record, and the *origin* annotation. The
origin names the parent by its *title*, `<Kind>/<namespace>/<name>`. It survives a restore from a backup, in which all UIDs
change. On a managed object it is *guarded*: admission lets only the controller and an administrator set it.
"""

from dataclasses import replace

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.record import Record
from copyhold.policy.plan.decision import Item, Owner
from copyhold.policy.ssa.origin import Origin
from copyhold.policy.ssa.ownership import Live


def is_managed(item: Item, owner: Owner) -> bool:
    """Whether this parent manages the object, according to managedFields, to the recorded UID, or to its origin."""
    assert item.live is not None  # noqa: S101 - the callers have handled an absent object
    if item.live.held_by(owner.manager) is not None:
        return True
    recorded = item.record is not None and bool(item.record.uid) and item.record.uid == item.live.uid
    return recorded or restored_origin(item, owner) is not None


def without_unproven(live: Live, key: Key, record: Record | None, parent: Parent) -> Live:
    """The object without the parent's holding, unless the inventory or a guarded origin confirms that holding.

    Any client can choose the parent's field manager. Instances and the library's owners have no guarded origin.
    """
    if not (parent.traits.native_status and parent.traits.in_controller):
        return live
    is_recorded = record is not None and record.uid == live.uid
    if is_recorded or _has_guarded_origin(live, key, parent):
        return live
    return replace(live, holdings=live.others(parent.manager))


def _has_guarded_origin(live: Live, key: Key, parent: Parent) -> bool:
    """Whether an origin annotation names this parent and this object. An origin without a title is only derived."""
    return any(origin.parent == parent.uid and origin.title and origin.is_about(key) for origin in live.origins)


def restored_origin(item: Item, owner: Owner) -> Origin | None:
    """The origin that names this parent, on an object whose managedFields do not.

    Two parents cannot have one title at the same time, so an origin with another UID is that of a deleted predecessor. On a
    recorded object only such an origin counts: a restore has written the saved metadata over it.
    """
    live = item.live
    record = item.record
    if item.restored is not None:
        return item.restored
    if live is None or not live.origins:
        return None
    if not owner.restores or live.held_by(owner.manager) is not None:
        return None

    user = f"system:serviceaccount:{owner.account.replace('/', ':')}"
    named = [origin for origin in live.origins if origin.names(item.key, owner.title, user)]
    recorded = record is not None and record.uid == live.uid
    if recorded and owner.traits.in_controller:
        return next((origin for origin in named if origin.title and origin.parent != owner.parent), None)

    # An origin without a title matches only by its ServiceAccount. It may be that of a living parent, or of another kind.
    manager_prefix = owner.manager.rpartition("/")[0]
    other_parents = {hold.parent for hold in live.holdings if hold in item.managed_by or hold.manager_prefix != manager_prefix}
    return next((origin for origin in named if origin.title or origin.parent not in other_parents), None)


def was_created(item: Item, owner: Owner) -> bool:
    """Whether the parent created the object, according to the record for this UID, its origin, or the proven parent label."""
    if item.live is None:
        return False
    if item.record is not None and item.record.uid == item.live.uid and not item.record.pending:
        return item.record.created
    if (origin := restored_origin(item, owner)) is not None:
        return origin.created
    mine = item.live.held_by(owner.manager)
    return mine is not None and mine.mark == "created"


def deleted_parents(item: Item, live: Live, owner: Owner) -> set[str]:
    """The UIDs of the parents that the object names, except those that exist and manage it, or that have to yield it."""
    named = {hold.parent for hold in live.holdings} | {origin.parent for origin in live.origins if origin.is_about(item.key)}
    return named - {owner.parent, *(hold.parent for hold in (*item.managed_by, *item.lower))}
