"""Says how a parent relates to a live object. Each relation is a row of the table in `decide.py`."""

from enum import Enum, auto

from copyhold.policy.plan.decision import Item, Owner
from copyhold.policy.plan.ownership.precedence import is_evicting
from copyhold.policy.plan.ownership.provenance import is_managed, restored_origin, was_created
from copyhold.policy.plan.peers import Proof


class Relation(Enum):
    """Whose object it is. A restored object has the relation that its origin annotation states."""

    ABSENT = auto()
    """The object does not exist."""
    CREATED = auto()
    """This parent has created the object or taken it over, and no other parent needs it."""
    SHARED = auto()
    """This parent has created or joined the object, and another parent needs it too."""
    ADOPTED = auto()
    """This parent has merged its fields into the object."""
    EDITED = auto()
    """A deleted parent of this name has left the protected object behind, unlocked, and a client has changed it since."""
    RECLAIMED = auto()
    """This parent has created and orphaned the object, and renders it again with `creation: Owner` and `deletion: Orphan`.

    The object must be unchanged since. A takeover that was interrupted has this relation too.
    """
    JOINABLE = auto()
    """A parent of the same `Kind.sharing_group` has created the object. TenantResource and GlobalTenantResource share one.

    The platform joins local parents only if they transfer the object.
    """
    TRANSFER = auto()
    """The parent that has created the object no longer wants it, and waits for this one."""
    TRANSFER_FROM_LOCAL = auto()
    """The same, if local parents transfer the object to the platform."""
    EXCLUDED = auto()
    """Another parent has created the object, and `selected_names.py` forbids sharing it."""
    OF_SELECTOR = auto()
    """Another parent has created the object for a selector or an item, and must yield it to this parent of the platform."""
    OF_LOCAL = auto()
    """Only local parents manage the object, and this parent belongs to the platform."""
    OF_OTHER = auto()
    """A parent of equal or higher precedence keeps the object. It has adopted the object, or its kind is unrelated."""
    REPLICATED = auto()
    """A Capsule replication has applied the object."""
    UNMANAGED = auto()
    """Another client has created the object, and no parent keeps it."""


def relation_of(item: Item, owner: Owner) -> Relation:
    """The relation of a parent to the live object of one target."""
    live = item.live
    if live is None:
        return Relation.ABSENT
    if item.proving(Proof.EXCLUDES):
        return Relation.EXCLUDED
    if item.proving(Proof.YIELDS):
        return Relation.OF_SELECTOR
    if is_managed(item, owner) and not _has_left_to_platform(item):
        return Relation.EDITED if item.is_edited else _to_own_object(item, owner)
    if item.is_own_orphan or is_evicting(item, live, owner):
        return Relation.RECLAIMED

    # The object is not this parent's.
    has_only_local_parents = bool(item.lower) and not item.kept_by
    if item.is_joinable and has_only_local_parents:
        return Relation.TRANSFER_FROM_LOCAL
    if item.is_joinable:
        return Relation.TRANSFER if item.transfer_from else Relation.JOINABLE
    if live.replications:
        return Relation.REPLICATED
    if has_only_local_parents:
        return Relation.OF_LOCAL
    return Relation.OF_OTHER if item.kept_by else Relation.UNMANAGED


def _has_left_to_platform(item: Item) -> bool:
    """Whether the platform has taken an unwanted object. Only the outdated record still says that this parent manages it."""
    return item.desired is None and bool(item.proving(Proof.EVICTED))


def _to_own_object(item: Item, owner: Owner) -> Relation:
    """The relation to an object that this parent manages."""
    if not was_created(item, owner):
        return Relation.ADOPTED
    return Relation.SHARED if item.peers and _is_needed_by_another(item, owner) else Relation.CREATED


def _is_needed_by_another(item: Item, owner: Owner) -> bool:
    """Whether another parent manages or protects the object.

    A permit that only overrides some fields does not count. Neither does this parent itself, under its UID from before a
    restore.
    """
    origin = restored_origin(item, owner)
    former_uid = "" if origin is None else origin.parent
    exceptions = [override.hold for override in item.overrides if override.hold.exception_record]
    return any(hold.parent != former_uid and hold not in exceptions for hold in (*item.managed_by, *item.protected_by))
