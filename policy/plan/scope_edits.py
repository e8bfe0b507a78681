"""Relates a role, a binding or a Secret from before an edit of `spec.scope` to the units of the present scope.

Access passes only to the namespace or the Tenant for which it was rendered. In doubt, it passes to no unit.
"""

import re
from collections.abc import Collection

from apis.intent import Intent, ScopeKind
from apis.parts import item_key
from apis.record import SHARED, Record
from policy.kube.contents import has_data
from policy.plan.mentions import Mention, mentions_in, unit_for
from policy.tenancy import BY_NAMESPACE, Tenancy, Unit

_MAX_WORDS = 32  # in a name of 63 characters


def previous_unit(record: Record, intent: Intent) -> Unit | None:
    """The unit of a role, a binding or a Secret, if it has only one and the scope has changed since."""
    if not record.scope or record.unit == SHARED or has_data(record):
        return None
    unit = unit_in(record.scope, record.unit, record.tenant)
    return None if _is_present(unit, intent) else unit


def unit_in(scope: str, name: str, tenant: str) -> Unit:
    """The unit that has this name in a scope."""
    return Unit(name, tenant, name) if scope in BY_NAMESPACE else Unit(name, name)


def _is_present(unit: Unit, intent: Intent) -> bool:
    if unit.namespace:
        return intent.scope.kind in BY_NAMESPACE
    return intent.scope.kind is (ScopeKind.TENANT if unit.key else ScopeKind.NONE)


def keeping_units(unit: Unit, record: Record, intent: Intent, world: Tenancy) -> Collection[str]:
    """The units whose failure keeps a target of this unit. No new unit keeps a target that the spec has dropped."""
    if _is_present(unit, intent) or mentions_in(intent)(record.key):
        return present_units(unit, record, intent, world)
    return set()


def present_units(unit: Unit, record: Record, intent: Intent, world: Tenancy) -> Collection[str]:
    """The units that take the place of a recorded one for this target. They may be outside the selection."""
    scope = intent.scope.kind
    if _is_present(unit, intent):
        return {unit.key}
    if _has_moved(unit, record, world):
        return set()
    if scope is ScopeKind.NONE:
        return {""}
    if only := unit_for(intent, record.key):
        is_inside = not unit.tenant or world.owner.get(only) == unit.tenant
        return {only} if is_inside and own_item_namespace(record) in ("", only) else set()

    if not unit.key and not record.item and mentions_in(intent)(record.key) is Mention.EXACT:
        return (world.tenants if scope is ScopeKind.TENANT else world.namespaces).keys()
    namespace = _namespace_of(unit, record)
    has_owner = unit.key or own_item_namespace(record) or namespace in world.owner
    if not has_owner and (named := _named_unit(record.key.name, world)):
        unit, namespace = named, named.namespace
    if scope is ScopeKind.TENANT:
        return {world.owner.get(namespace, unit.tenant)} - {""}
    return {namespace} if namespace else world.members(unit.tenant)


def _has_moved(unit: Unit, record: Record, world: Tenancy) -> bool:
    """Whether a recorded unit is deleted, or the namespace for which it rendered the target is outside its Tenant."""
    if unit.namespace and unit.namespace not in world.namespaces:
        return True
    if not unit.tenant or world.unknown or world.unclear:
        return False
    namespace = _namespace_of(unit, record)
    return world.owner.get(namespace) != unit.tenant if namespace else unit.tenant not in world.tenants


def _namespace_of(unit: Unit, record: Record) -> str:
    """The namespace for which a target was rendered, if any. A target of several Tenants has none."""
    if unit.namespace or (record.unit == SHARED and not record.tenant):
        return unit.namespace
    return own_item_namespace(record) or record.key.namespace


def own_item_namespace(record: Record) -> str:
    """The namespace of the item, unless all units read it."""
    return item_key(record.item).namespace if record.item_digest else ""


def _named_unit(name: str, world: Tenancy) -> Unit | None:
    """The Tenant or the namespace with the longest name that occurs in this name as whole words."""
    words = list(re.finditer(r"[^\W_]+", name))
    phrases = (name[first.start() : last.end()] for at, first in enumerate(words) for last in words[at : at + _MAX_WORDS])
    found = max((phrase for phrase in phrases if phrase in world.tenants or phrase in world.owner), key=len, default="")
    if not found:
        return None
    return Unit(found, found) if found in world.tenants else Unit(found, world.owner[found], found)
