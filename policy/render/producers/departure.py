"""Determines, without rendering, whether the namespace or the Tenant of a target has left a parent's scope.

A blocked parent renders nothing, and must still prune the targets of a namespace that it no longer selects. The answer comes
from the record and the tenancy alone. If these leave any doubt, the target has not left.
"""

from collections.abc import Callable, Collection
from functools import cache

from copyhold.apis.intent import Intent, ScopeKind
from copyhold.apis.parts import is_single, item_key
from copyhold.apis.record import SHARED, Record
from copyhold.policy.kube.contents import has_data
from copyhold.policy.render.producers.recorded import (
    is_open_to_items,
    is_present,
    listed_producers,
    own_item_namespace,
    producers_of,
)
from copyhold.policy.tenancy import WITH_TENANTS, Tenancy, Unit, covers, is_outside, matches, selects_tenant


def departures(intent: Intent, tenancy: Tenancy, reserved: frozenset[str]) -> Callable[[Record], bool]:
    """A function that tests whether a target has certainly left the scope. Its record may predate a change of `spec.scope`."""
    scope = intent.scope
    tenants_unclear = scope.kind in WITH_TENANTS and tenancy.unclear
    own_namespace_missing = scope.home and scope.home not in tenancy.namespaces
    unknown = tenants_unclear or tenancy.unknown or own_namespace_missing

    @cache
    def is_served(name: str) -> bool:
        if not covers(intent, tenancy, name, reserved=reserved):
            return False
        return any(matches(group, tenancy.namespaces[name]) for group in intent.groups)

    def may_be_outside_its_unit(record: Record) -> bool:
        """Whether it may be the target of an item, which can be in any namespace.

        A record from before the edit that added `forEach` names no item.
        """
        return bool(record.item) or (not scope.home and is_open_to_items(record, intent))

    def is_selected(tenant: str) -> bool:
        return tenant in tenancy.tenants and selects_tenant(scope.tenants, tenancy.tenants[tenant])

    def remains(unit: Unit, record: Record) -> bool:
        """Whether the scope still has a unit that corresponds to a recorded one. The unit "" of scope None always remains."""
        is_unit = is_selected if scope.kind == ScopeKind.TENANT else is_served
        names = present_units(unit, record, intent, tenancy) or ()
        return any(not name or is_unit(name) for name in names)

    def has_left(record: Record) -> bool:
        unit = record.unit
        if unknown:
            return False
        if has_left_tenant(record, intent, tenancy):
            return True
        if units := _units_of_access(record, intent):
            return not any(remains(sharing_unit, record) for sharing_unit in units)

        # The target has at most one unit, whose meaning depends on the scope.
        if scope.kind == ScopeKind.NONE:
            return False
        if scope.kind == ScopeKind.TENANT:
            is_tenant = unit != "" and unit == record.tenant
            return is_tenant and not is_selected(unit)
        if record.ref.namespace and intent.instance is None and not may_be_outside_its_unit(record):
            return not is_served(record.ref.namespace)
        is_namespace = unit not in ("", SHARED) and (unit != record.tenant or unit in tenancy.namespaces)
        return is_namespace and not is_served(unit)

    return has_left


def _units_of_access(record: Record, intent: Intent) -> set[Unit]:
    """The units of a role, a binding or a Secret that is shared, or from before an edit of the scope."""
    if record.unit == SHARED:
        return {unit for unit, _ in listed_producers(record) if unit}
    if not record.scope or has_data(record):
        return set()
    previous = (unit for unit, _ in producers_of(record, intent) if unit and not is_present(unit, intent))
    return {unit for unit in previous if unit.key or own_item_namespace(record)}


def has_left_tenant(record: Record, intent: Intent, tenancy: Tenancy) -> bool:
    """Whether an item's target is certainly outside its Tenant. With scope Tenant, data waits for a complete rendering."""
    if intent.scope.kind is not ScopeKind.TENANT:
        return bool(record.item) and is_outside(intent, tenancy, record.ref.namespace)
    unit_is_tenant = bool(record.unit) and record.unit == record.tenant
    if has_data(record) or not is_single(record.item) or not unit_is_tenant:
        return False
    item = item_key(record.item)
    lists_one_namespace = any(group.for_each and group.for_each.namespace for group in intent.groups)
    item_has_left = item.namespace in tenancy.namespaces and tenancy.owner.get(item.namespace) != record.unit
    return item_has_left and not lists_one_namespace


def present_units(unit: Unit | None, record: Record, intent: Intent, tenancy: Tenancy) -> Collection[str] | None:
    """The units of the present `spec.scope` that correspond to the unit of a record, which may be from another scope.

    The result is empty if no unit corresponds. It is None, which means all units, if the record names no unit.
    """
    if unit is None:
        return None
    if is_present(unit, intent):
        return {unit.key}
    namespace = _namespace_of(unit, record)
    if _has_moved(unit, namespace, tenancy):
        return ()
    if intent.scope.kind is ScopeKind.NONE:
        return {""}
    if intent.scope.kind is ScopeKind.TENANT:
        return {tenancy.owner.get(namespace, unit.tenant)} - {""}
    return {namespace} if namespace else tenancy.members(unit.tenant)


def _namespace_of(unit: Unit, record: Record) -> str:
    """The namespace for which a target was rendered, if any. A target of several Tenants has none."""
    if unit.namespace or (record.unit == SHARED and not record.tenant):
        return unit.namespace
    return own_item_namespace(record) or record.key.namespace


def _has_moved(unit: Unit, namespace: str, tenancy: Tenancy) -> bool:
    """Whether a recorded unit is deleted, or the namespace for which it rendered a target is outside its Tenant."""
    if unit.namespace and unit.namespace not in tenancy.namespaces:
        return True
    if not unit.tenant or tenancy.unknown or tenancy.unclear:
        return False
    if namespace:
        return tenancy.owner.get(namespace) != unit.tenant
    return unit.tenant not in tenancy.tenants
