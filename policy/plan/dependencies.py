"""Checks `spec.dependsOn`, the parents that must be Ready before this one is applied.

A dependency need not be Ready in full: with the condition ItemsNotReady, only some of its units or items fail, and its
dependents continue. `partial_failures.py` decides when a parent has that condition.
"""

from collections.abc import Mapping, Sequence
from typing import Any

from copyhold.apis.advice import advised
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.ssa.payload import digest_of


def is_applied(parent: Parent) -> bool:
    """Whether the parent has been Ready with its present spec, apart from some units or items.

    Not every status has `appliedSpec`, such as that of an instance.
    """
    status = parent.status
    if "appliedSpec" in status:
        return bool(status["appliedSpec"] == spec_digest(parent))
    return ready_of(status).get("status") == "True" and status.get("observedGeneration") == parent.generation


def spec_digest(parent: Parent) -> str:
    """The value of `status.appliedSpec` for the present spec."""
    return digest_of((parent.object.get("spec") or {}) | {"cordoned": None, "resyncPeriod": None})


def satisfies_dependents(parent: Parent) -> bool:
    """Whether a parent is Ready in its current generation, apart from some of its units or items."""
    is_current = not parent.deleting and parent.status.get("observedGeneration") == parent.generation
    return is_current and is_satisfying(parent.status)


def satisfies_applied_dependents(parent: Parent) -> bool:
    """Like `satisfies_dependents`, for a dependent whose spec is already applied. The spec of `parent` need not have worked."""
    is_current = not parent.deleting and parent.status.get("observedGeneration") == parent.generation
    conditions = parent.status.get("conditions") or ()
    fails_only_in_part = any(condition.get("type") == Reason.ITEMS_NOT_READY for condition in conditions)
    return (is_current and fails_only_in_part) or satisfies_dependents(parent)


def is_satisfying(status: Mapping[str, Any]) -> bool:
    """Whether a status lets the dependent parents continue, for the generation that it describes."""
    true_types = {condition.get("type") for condition in status.get("conditions") or () if condition.get("status") == "True"}
    return not true_types.isdisjoint(("Ready", Reason.ITEMS_NOT_READY))


def check_dependencies(
    name: str, depends_on: Sequence[str], graph: Mapping[str, Sequence[str]], ready: Mapping[str, bool]
) -> None:
    """Raise Invalid for a cycle through this parent, or Blocked for the first dependency that is missing or not Ready.

    `graph` maps each existing parent of the same kind and namespace to its dependencies. `ready` maps it to whether it lets
    this parent continue: see `satisfies_dependents`.
    """
    cycle = _cycle(name, graph)
    if cycle:
        raise Invalid(
            Reason.DEPENDENCY_CYCLE, advised(f"spec.dependsOn has a cycle: {' -> '.join(cycle)}", "remove one of these entries")
        )
    for other in depends_on:
        if other not in graph:
            raise Blocked(
                Reason.DEPENDENCY_NOT_READY, advised(f"spec.dependsOn: {other} does not exist", "create it, or remove the entry")
            )
        if not ready.get(other, False):
            raise Blocked(Reason.DEPENDENCY_NOT_READY, f"spec.dependsOn: {other} is not Ready yet")


def _cycle(start: str, graph: Mapping[str, Sequence[str]]) -> list[str]:
    """Return a path from `start` back to itself, or an empty list. The search is iterative, so a chain can have any length."""
    came_from: dict[str, str] = {}
    waiting = [start]
    while waiting:
        current = waiting.pop()
        for after in graph.get(current, ()):
            if after == start:
                return _path(start, current, came_from)
            if after not in came_from:
                came_from[after] = current
                waiting.append(after)
    return []


def _path(start: str, last: str, came_from: Mapping[str, str]) -> list[str]:
    """The cycle from `start` to `last`, and back to `start`."""
    path = [last]
    while path[-1] != start:
        path.append(came_from[path[-1]])
    return [*reversed(path), start]
