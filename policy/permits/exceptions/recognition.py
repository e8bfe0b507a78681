"""Recognises the exceptions of an object: the permits that force its fields, have ended, or are in the same chain."""

from collections.abc import Iterator
from datetime import datetime

from copyhold.apis.copyhold.globaltenantresource import KIND as GLOBAL
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, Ref, text_at
from copyhold.policy.permits.activation.succession import grants_access, in_one_chain
from copyhold.policy.permits.exceptions.record import can_record
from copyhold.policy.plan.decision import Item, Override
from copyhold.policy.plan.ownership.ranking import ParentOf
from copyhold.policy.ssa.ownership import Holding


def overridable(item: Item) -> list[Holding]:
    """The parents of an object that a permit can override."""
    holdings = item.live.holdings if item.live is not None and can_record(item.key) else ()
    return [hold for hold in holdings if hold.manager_prefix == GLOBAL.manager_prefix]


def exceptions_of(item: Item, parent: Parent, parent_of: ParentOf, now: datetime) -> Iterator[tuple[Parent, Override]]:
    """The exceptions that concern a parent. A user can forge managedFields, so each snapshot must agree."""
    for hold in item.managed_by if can_record(item.key) else ():
        permit = parent_of(hold.parent)
        if permit is None or not permit.traits.temporary or (permit.is_local and not parent.is_local):
            continue
        active = grants_access(permit, now)
        if not active or _forces(permit, item.key) or in_one_chain(parent, permit):
            until = text_at(permit.status, "active", "until")
            title = f"{permit} until {until}" if until else f"{permit} without an end"
            yield permit, Override(hold, title, active)


def _forces(permit: Parent, key: Key) -> bool:
    groups = (permit.status.get("request") or {}).get("resources") or ()
    forced = (group for group in groups if (group.get("policy") or {}).get("force"))
    return any(Ref.of(target).key == key for group in forced for target in group.get("targets") or ())


def overrides_of(status: Manifest) -> dict[Key, list[str]]:
    """The texts about overridden fields in a permit's preview, by target."""
    return {previewed_key(row): row["overrides"] for row in status.get("preview") or () if row.get("overrides")}


def previewed_key(row: Manifest) -> Key:
    """The target of a row of `status.preview`."""
    return Key(*(row.get(name) or "" for name in ("group", "kind", "namespace", "name")))
