"""Recognises the *exceptions* to which a GlobalTenantResource yields: active global permits that force fields of its object.

Secrets have none, because the earlier values are stored in an annotation. Roles and bindings have none, because each
writer would need the permissions that the other has added, and restored subjects could undo a revocation.
"""

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime

from apis.copyhold.globaltenantresource import KIND as GLOBAL
from apis.kind import Parent
from apis.meta import Key, Manifest, Ref, text_at
from policy.kube.contents import is_access
from policy.kube.timestamps import parse_time
from policy.plan.decision import Item, Override, Owner
from policy.plan.messages.failures import some
from policy.plan.ownership.ranking import ParentOf
from policy.ssa.ownership import Holding, Live


def can_record(key: Key) -> bool:
    """Whether a permit can store the earlier values of an object, and restore them."""
    return not is_access(key, generated=False)


def overridable(key: Key, live: Live | None) -> list[Holding]:
    """The parents of an object that a permit can override."""
    if live is None or not can_record(key):
        return []
    return [hold for hold in live.holdings if hold.manager_prefix == GLOBAL.manager_prefix]


def may_have_exceptions(key: Key, live: Live) -> bool:
    """Whether an object has such a parent, or a permit has recorded earlier values on it."""
    return bool(overridable(key, live)) or (can_record(key) and any(hold.has_baseline for hold in live.holdings))


def may_be_overridden(item: Item) -> bool:
    """Whether another parent of the object may be an exception."""
    return bool(item.managed_by) and item.live is not None and may_have_exceptions(item.key, item.live)


def with_overrides(item: Item, parent: Parent, parent_of: ParentOf, now: datetime) -> Item:
    """The item with the exceptions of its object, if the parent is a GlobalTenantResource."""
    if parent.kind is not GLOBAL or not may_be_overridden(item):
        return item
    return replace(item, overrides=tuple(override for _, override in exceptions_of(item, parent, parent_of, now)))


def exceptions_of(item: Item, parent: Parent, parent_of: ParentOf, now: datetime) -> Iterator[tuple[Parent, Override]]:
    """The permits that override the object, or have ended. A user can forge managedFields, so each snapshot must agree."""
    for hold in item.managed_by:
        permit = parent_of(hold.parent)
        if permit is None or not permit.traits.temporary or (permit.is_local and not parent.is_local):
            continue
        active = grants_access(permit, now)
        if not active or _forces(permit, item.key):
            until = text_at(permit.status, "active", "until")
            title = f"{permit} until {until}" if until else f"{permit} without an end"
            yield permit, Override(hold, title, active)


def grants_access(permit: Parent, now: datetime) -> bool:
    """Whether a permit is Active or is being activated, and has not reached its end. An invalid end time counts as passed."""
    status = permit.status
    if not permit.traits.temporary or permit.deleting:
        return False
    if status.get("phase") not in ("Approved", "Active") or not status.get("active"):
        return False

    until = text_at(status, "active", "until")
    try:
        return not until or now < parse_time(until)
    except ValueError:
        return False


def _forces(permit: Parent, key: Key) -> bool:
    groups = (permit.status.get("request") or {}).get("resources") or ()
    forced = (group for group in groups if (group.get("policy") or {}).get("force"))
    return any(Ref.of(target).key == key for group in forced for target in group.get("targets") or ())


def overridden_keys(permit: Parent) -> list[Key]:
    """The targets for which the preview of a permit has overridden fields."""
    return [previewed_key(row) for row in permit.status.get("preview") or () if row.get("overrides")]


def previewed_key(row: Manifest) -> Key:
    """The target of a row of `status.preview`."""
    return Key(*(row.get(name) or "" for name in ("group", "kind", "namespace", "name")))


def override_message(item: Item, live: Live | None, owner: Owner) -> str:
    """Names the exceptions to which a parent has yielded fields, or "" if there are none."""
    mine = live.held_by(owner.manager) if live is not None and not owner.temporary else None
    titles = sorted(override.title for override in item.overrides)
    return f"overridden by {some(titles)}" if titles and mine is not None and mine.has_baseline else ""
