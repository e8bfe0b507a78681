"""Checks `spec.dependsOn`, the parents that must be Ready before this one is applied."""

from collections.abc import Mapping, Sequence, Set

from apis.advice import advised
from apis.kind import Parent
from apis.parts import is_part, is_shared_with_spec, split_part
from apis.problems import Blocked, Invalid
from apis.reasons import Reason
from policy.record_index import RecordIndex


def satisfies_dependents(parent: Parent) -> bool:
    """Whether a parent is Ready in its current generation, apart from some of its items."""
    if parent.deleting or parent.status.get("observedGeneration") != parent.generation:
        return False
    true = {condition["type"] for condition in parent.status.get("conditions") or () if condition["status"] == "True"}
    return not true.isdisjoint(("Ready", Reason.ITEMS_NOT_READY))


def only_items_fail(records: RecordIndex, unrendered: Set[str], *, has_worked: bool) -> bool:
    """Whether a parent works, apart from some items. `unrendered` has the units and parts with a render problem.

    Until the spec `has_worked`, its targets get time to become healthy, and one item must prove it.
    """
    failed = records.failed.values()
    if not all(map(is_part, unrendered)) or any(not record.item or is_shared_with_spec(record.item) for record in failed):
        return False
    if not has_worked and any(record.reason == Reason.PROGRESSING for record in failed):
        return False
    failing = {record.part for record in failed}.union(unrendered)
    units = {split_part(part)[0] for part in failing}
    another_works = any(part not in failing for part in records.parts if is_part(part))
    return bool(failing) and (another_works or (has_worked and len(units) == 1))


def check_dependencies(
    name: str, depends_on: Sequence[str], graph: Mapping[str, Sequence[str]], ready: Mapping[str, bool]
) -> None:
    """Raise Invalid for a cycle through this parent, or Blocked for the first dependency that is missing or not Ready.

    `graph` maps each existing parent of the same kind and namespace to its dependencies. `ready` maps it to whether it is Ready
    at its current generation.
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
    path = [last]
    while path[-1] != start:
        path.append(came_from[path[-1]])
    return [*reversed(path), start]
