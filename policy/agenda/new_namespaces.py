"""Finds the namespaces that have joined a parent while no controller was running."""

from collections.abc import Set

from copyhold.apis.intent import Intent
from copyhold.apis.record import SHARED
from copyhold.policy.tenancy import BY_NAMESPACE, Tenancy, select, serves, terminating


def new_namespaces(intent: Intent, world: Tenancy, recorded: Set[str], *, reserved: frozenset[str]) -> frozenset[str]:
    """The namespaces without a record, if they may get their targets before the others are planned. Raises like `select`.

    They may not if a rollout has to compare the inputs first. Nor may they if another namespace has left, because their
    targets would raise the delete budget for its removals.
    """
    if intent.scope.kind not in BY_NAMESPACE or intent.rollout is not None:
        return frozenset()

    # A selected namespace is served if at least one group renders for it.
    units = select(intent, world, reserved=reserved).units.values()
    served = frozenset(unit.key for unit in units if any(serves(group, unit, world) for group in intent.groups))

    for unit in recorded - served - {SHARED}:
        namespace = world.namespaces.get(unit)
        if namespace and not terminating(namespace):  # it has left the scope, and still exists
            return frozenset()
    return served - recorded
