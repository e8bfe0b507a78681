"""A permit whose role has grown."""

from copyhold.policy.permits.permissions.widening import widen
from tests.manager.permits.lifecycle import GRANT, Life


def widened(resource: str = "secrets", namespace: str = "solar") -> Life:
    """An Active permit whose role has gained a resource."""
    life = Life().active()
    change = widen(life.status, [GRANT | {"resources": [resource], "namespace": namespace}], ["Role solar/reader"])
    return life.take((change.status, change.step))
