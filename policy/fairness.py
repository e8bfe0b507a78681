"""Decides how tenants share workers and connections."""

from copyhold.apis.kind import Parent
from copyhold.policy.tenancy import Tenancy

SHARE = 3
"""A tenant may have this many slots for each free one. Alone, it gets three quarters of all slots."""


def may_start(running: int, free: int) -> bool:
    """Whether a tenant that has `running` slots gets another one. The last ones are left to the tenants that have few."""
    return running < SHARE * free


def may_exceed_pool(recent: int, *, has_slow: bool, was_quick: bool) -> bool:
    """Whether a tenant may use the slot of a slow one, provided that the server itself is quick.

    One request shows whether its others would hang too. `recent` counts its running requests that are not slow yet, and
    `was_quick` says that its last response took little time.
    """
    return not has_slow and (recent == 0 or was_quick)


def tenant_of(parent: Parent, world: Tenancy) -> str:
    """The Tenant of a parent, or else its namespace. It is "" for a cluster-scoped parent."""
    return tenant_at(parent.namespace, world)


def tenant_at(namespace: str, world: Tenancy) -> str:
    """Like `tenant_of`, for any object in this namespace."""
    if not namespace:
        return ""
    return world.owner.get(namespace) or f"/{namespace}"
