"""Recognises an *exception*: an active permit that forces fields of an object. A GlobalTenantResource yields to a global one.

Secrets have none, because the earlier values are stored in an annotation. Roles and bindings have none, because each
writer would need the permissions that the other has added, and restored subjects could undo a revocation.
"""

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime

from apis.copyhold.globaltenantresource import KIND as GLOBAL
from apis.intent import Protection
from apis.kind import Parent
from apis.meta import Key, Manifest, Ref, text_at
from policy.kube.contents import is_access
from policy.plan.decision import Item, Override, Owner
from policy.plan.messages.failures import some
from policy.plan.ownership.ranking import ParentOf
from policy.plan.ownership.succession import grants_access, in_one_chain
from policy.ssa.ownership import Holding, Live

_INDEPENDENT_FIELDS = frozenset({("", "ConfigMap"), ("", "Namespace"), ("", "ResourceQuota")})
"""In any other kind, a new value of one field can make the earlier value of another invalid, as a request does with a limit."""


def can_record(key: Key) -> bool:
    """Whether a permit can store the earlier values of an object, and restore them."""
    return not is_access(key, generated=False)


def overridable(key: Key, live: Live | None) -> list[Holding]:
    """The parents of an object that a permit can override."""
    if live is None or not can_record(key):
        return []
    return [hold for hold in live.holdings if hold.house == GLOBAL.house]


def may_have_exceptions(key: Key, live: Live) -> bool:
    """Whether an object has such a parent, or a permit has recorded earlier values on it."""
    return bool(overridable(key, live)) or (can_record(key) and any(hold.has_baseline for hold in live.holdings))


def with_overrides(item: Item, parent: Parent, parent_of: ParentOf, now: datetime) -> Item:
    """The item with the exceptions of its object. A user can forge managedFields, so each permit's snapshot must agree."""
    if not item.managed_by or item.live is None or not may_have_exceptions(item.key, item.live):
        return item
    if parent.kind is not GLOBAL and not parent.traits.temporary:
        return item
    item = replace(item, overrides=tuple(_overrides(item, parent, parent_of, now)))
    return _with_protection(item) if _is_global_permit(parent) else item


def _with_protection(item: Item) -> Item:
    """The item of a permit that protects at least its own fields, if it can take them from a parent that protects them."""
    desired = item.desired
    if desired is None or desired.policy.protect or not desired.policy.force:
        return item
    if not any(hold.protects for hold in overridable(item.key, item.live)):
        return item
    protection = Protection.FIELDS if item.key[:2] in _INDEPENDENT_FIELDS else Protection.OBJECT
    return replace(item, desired=replace(desired, policy=replace(desired.policy, protect=True, protection=protection)))


def _overrides(item: Item, parent: Parent, parent_of: ParentOf, now: datetime) -> Iterator[Override]:
    for hold in item.managed_by:
        permit = parent_of(hold.parent)
        if permit is None or not permit.traits.temporary or (permit.is_local and not parent.is_local):
            continue
        active = grants_access(permit, now)
        if not active or _forces(permit, item.key):
            until = text_at(permit.status, "active", "until")
            title = f"{permit} until {until}" if until else f"{permit} without an end"
            yield Override(hold, title, active, in_one_chain(parent, permit))


def _is_global_permit(parent: Parent) -> bool:
    return parent.traits.temporary and not parent.is_local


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
    titles = sorted(override.title for override in item.overrides if override.active)
    return f"overridden by {some(titles)}" if titles and mine is not None and mine.has_baseline else ""
