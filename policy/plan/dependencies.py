"""Checks `spec.dependsOn`, the parents that must be Ready before this one is applied."""

from collections.abc import Collection, Mapping, Sequence, Set
from typing import Any

from copyhold.apis.advice import advised
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.parts import is_part, is_shared_with_spec, split_part
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.ssa.payload import digest_of

Tolerated = frozenset[Key | str]
"""Failed targets, and units that cannot be rendered, for which the dependent parents did not wait."""

_CENTRAL_UNITS = frozenset({SHARED, ""})
"""The unit of shared targets, and that of scope None."""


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
    fails_only_in_part = any(
        condition.get("type") == Reason.ITEMS_NOT_READY for condition in parent.status.get("conditions") or ()
    )
    return (is_current and fails_only_in_part) or satisfies_dependents(parent)


def is_satisfying(status: Mapping[str, Any]) -> bool:
    """Whether a status lets the dependent parents continue, for the generation that it describes."""
    true_types = {condition.get("type") for condition in status.get("conditions") or () if condition.get("status") == "True"}
    return not true_types.isdisjoint(("Ready", Reason.ITEMS_NOT_READY))


def tolerated_failures(status: Mapping[str, Any], records: RecordIndex, earlier: Tolerated = frozenset()) -> Tolerated:
    """The failures of the last status that has satisfied the dependents. An edit is not the cause of these."""
    if not is_satisfying(status):
        return earlier
    unrendered = (entry.get("units") or () for entry in status.get("renderFailures") or () if "failedItems" not in entry)
    return frozenset[Key | str](records.failed).union(*unrendered)


def works_elsewhere(records: RecordIndex, unrendered: Set[str]) -> bool:
    """Whether a parent works in one unit, and fails only in others. `unrendered` has the units and parts with a problem."""
    failed = records.failed.values()
    if any(not _is_of_items(record) and (record.cluster_scoped or record.unit in _CENTRAL_UNITS) for record in failed):
        return False
    failing = {record.unit for record in failed}.union(split_part(part)[0] for part in unrendered)
    return _CENTRAL_UNITS.isdisjoint(unrendered) and any(
        unit not in failing and unit not in _CENTRAL_UNITS for unit in records.units
    )


def has_only_earlier_failures(records: RecordIndex, unrendered: Set[str], tolerated: Tolerated) -> bool:
    """Whether a new spec has worked: only the `tolerated` failures and those of single items remain."""
    new = [record for record in records.failed.values() if record.key not in tolerated]
    newly_unrendered = {part for part in unrendered if part not in tolerated}
    return not (new or newly_unrendered) or _are_single_items(records, new, newly_unrendered, has_worked=False)


def only_items_fail(records: RecordIndex, unrendered: Set[str], *, has_worked: bool) -> bool:
    """Whether a parent works, apart from some items. `unrendered` has the units and parts with a render problem.

    Until the spec `has_worked`, its targets get time to become healthy, and one item must prove it.
    """
    return _are_single_items(records, records.failed.values(), unrendered, has_worked=has_worked)


def _are_single_items(records: RecordIndex, failed: Collection[Record], unrendered: Set[str], *, has_worked: bool) -> bool:
    if not all(map(is_part, unrendered)) or not all(map(_is_of_items, failed)):
        return False
    if not has_worked and any(record.reason == Reason.PROGRESSING for record in failed):
        return False
    failing = {record.part for record in records.failed.values()}.union(unrendered)
    units = {split_part(part)[0] for part in failing}
    another_works = any(part not in failing for part in records.parts if is_part(part))
    return bool(failing) and (another_works or (has_worked and len(units) == 1))


def _is_of_items(record: Record) -> bool:
    return bool(record.item) and not is_shared_with_spec(record.item)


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
    path = [last]
    while path[-1] != start:
        path.append(came_from[path[-1]])
    return [*reversed(path), start]
