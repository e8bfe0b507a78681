"""Determines, without rendering, whether the namespace or the Tenant of a target has left a parent's scope."""

from collections.abc import Callable
from functools import cache

from apis.intent import Intent, ScopeKind
from apis.record import SHARED, Record
from policy.tenancy import WITH_TENANTS, Tenancy, covers, is_outside, matches, selects_tenant


def departures(intent: Intent, world: Tenancy, reserved: frozenset[str]) -> Callable[[Record], bool]:
    """A function that tests whether a target has certainly left the scope. Its record may predate a change of `spec.scope`."""
    scope = intent.scope
    unknown = (
        (scope.kind in WITH_TENANTS and world.unclear) or world.unknown or (scope.home and scope.home not in world.namespaces)
    )

    @cache
    def is_served(name: str) -> bool:
        return covers(intent, world, name, reserved=reserved) and any(
            matches(one, world.namespaces[name]) for one in intent.groups
        )

    def has_left(record: Record) -> bool:
        unit = record.unit
        if unknown or scope.kind == ScopeKind.NONE:
            return False
        if scope.kind == ScopeKind.TENANT:
            return unit == record.tenant != "" and not (
                unit in world.tenants and selects_tenant(scope.tenants, world.tenants[unit])
            )
        if record.ref.namespace and intent.instance is None:
            return is_outside(intent, world, record.ref.namespace) or not is_served(record.ref.namespace)
        return unit not in ("", SHARED) and (unit != record.tenant or unit in world.namespaces) and not is_served(unit)

    return has_left
