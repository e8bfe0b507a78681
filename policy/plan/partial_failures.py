"""Decides whether a parent fails only in some units or items, so that the parents which depend on it need not wait.

For example, a quota refuses a target in one of 500 namespaces. That must not block the dependents everywhere. But a new spec
may be broken, so it first has to work somewhere. The failures from before its edit are *tolerated*, and do not count against
it.

The report of a reconcile asks three questions for the condition ItemsNotReady:
1. `only_items_fail`: do only single items of `forEach` fail? The dependents then continue.
2. `works_elsewhere`: if whole units fail, does another unit work? If not, the dependents wait.
3. `has_only_earlier_failures`: if the spec is new, does it fail only where the previous spec has failed too?
"""

from collections.abc import Collection, Mapping, Set
from typing import Any

from copyhold.apis.meta import Key
from copyhold.apis.parts import is_part, is_shared_with_spec, split_part
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED, Record
from copyhold.policy.plan.dependencies import is_satisfying
from copyhold.policy.record_index import RecordIndex

Tolerated = frozenset[Key | str]
"""Failed targets, and units that cannot be rendered, for which the dependent parents did not wait."""


_CENTRAL_UNITS = frozenset({SHARED, ""})
"""The unit of shared targets, and that of scope None."""


def tolerated_failures(status: Mapping[str, Any], records: RecordIndex, earlier: Tolerated = frozenset()) -> Tolerated:
    """The failures that a later edit cannot have caused, because the dependents did not wait for them.

    They come from this status if it lets the dependents continue. Otherwise the `earlier` result stays.
    """
    if not is_satisfying(status):
        return earlier
    # An entry without `failedItems` is about whole units.
    unrendered = (entry.get("units") or () for entry in status.get("renderFailures") or () if "failedItems" not in entry)
    return frozenset[Key | str](records.failed).union(*unrendered)


def works_elsewhere(records: RecordIndex, unrendered: Set[str]) -> bool:
    """Whether a parent works in one unit, and fails only in others. `unrendered` has the units and parts with a problem."""
    failed = records.failed.values()
    if any(map(_is_central, failed)):
        return False
    if not _CENTRAL_UNITS.isdisjoint(unrendered):
        return False

    failing = {record.unit for record in failed}.union(split_part(part)[0] for part in unrendered)
    return any(unit not in failing and unit not in _CENTRAL_UNITS for unit in records.units)


def has_only_earlier_failures(records: RecordIndex, unrendered: Set[str], tolerated: Tolerated) -> bool:
    """Whether a new spec has worked: only the `tolerated` failures and those of single items remain."""
    new = [record for record in records.failed.values() if record.key not in tolerated]
    newly_unrendered = {part for part in unrendered if part not in tolerated}
    if not new and not newly_unrendered:
        return True
    return _are_single_items(records, new, newly_unrendered, has_worked=False)


def only_items_fail(records: RecordIndex, unrendered: Set[str], *, has_worked: bool) -> bool:
    """Whether a parent works, apart from some items. `unrendered` has the units and parts with a render problem.

    Until the spec `has_worked`, the answer is False while a target is still progressing, or while no item works.
    """
    return _are_single_items(records, records.failed.values(), unrendered, has_worked=has_worked)


def _are_single_items(records: RecordIndex, failed: Collection[Record], unrendered: Set[str], *, has_worked: bool) -> bool:
    """Whether each failure is that of an item, and the spec is known to work.

    The spec is known to work if another item has no failure. If the spec `has_worked` before, it is also enough that all failures
    are in one unit.
    """
    if not all(map(is_part, unrendered)) or not all(map(_is_of_items, failed)):
        return False
    if not has_worked and any(record.reason == Reason.PROGRESSING for record in failed):
        return False

    failing = {record.part for record in records.failed.values()}.union(unrendered)
    units = {split_part(part)[0] for part in failing}
    another_works = any(part not in failing for part in records.parts if is_part(part))
    return bool(failing) and (another_works or (has_worked and len(units) == 1))


def _is_central(record: Record) -> bool:
    """Whether a target belongs to the parent as a whole, and not to one unit or to items."""
    return not _is_of_items(record) and (record.cluster_scoped or record.unit in _CENTRAL_UNITS)


def _is_of_items(record: Record) -> bool:
    """Whether only items of `forEach` render a target."""
    return bool(record.item) and not is_shared_with_spec(record.item)
