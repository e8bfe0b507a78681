"""Decides which targets a failure keeps. The *producers* of a target are the units and items for which it was rendered.

A target that is missing from a rendering is not pruned while one of its recorded producers fails. `Failures.keep` decides that.

Sometimes the record cannot name the producers under the present spec: after an edit of `scope` or `forEach`, for shared data or
configuration, and for data outside its namespace or Tenant. The result then depends on what is at stake:
- *Data*, which its manifest cannot bring back, and plain *configuration* stay if any unit or item has failed.
- *Access* (a role, a binding, or a Secret that is not data) stays only for a failure in its recorded namespace or Tenant.

Access with more than `MAX_LISTED` producers is recorded only by unit, or not at all. Any failure of such a unit then keeps it.
"""

from collections.abc import Collection, Set

from copyhold.apis.intent import Intent, ScopeKind
from copyhold.apis.parts import is_several, is_single, item_key
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.policy.kube.contents import Stake, has_data, stake_of
from copyhold.policy.render.producers.departure import present_units
from copyhold.policy.render.producers.failed_items import FailedItems
from copyhold.policy.render.producers.recorded import (
    Producer,
    is_open_to_items,
    is_present,
    is_rebuilt,
    names_its_item,
    producers_of,
)
from copyhold.policy.tenancy import Tenancy


@value_class
class Failures:
    """The units and items that have failed in one rendering."""

    intent: Intent
    tenancy: Tenancy
    units: Set[str]
    items: FailedItems

    def __bool__(self) -> bool:
        """Whether anything has failed."""
        return bool(self.units or self.items.targets or self.items.units_of(None))

    def keep(self, record: Record) -> bool:
        """Whether a target stays although it was not rendered."""
        if not self:
            return False
        if stake_of(record) is Stake.ACCESS:
            return bool(self.of_access(record))
        units = possible_units(record, self.intent, self.tenancy)
        if record.key in self.items.targets or (units is None and is_rebuilt(record)):
            return True
        return _any_failed(self.units, units) or is_kept_by_item(record, self.intent, self.items, units)

    def of_access(self, record: Record) -> set[Producer]:
        """The failed producers of a role, a binding or a Secret."""
        return {producer for producer in producers_of(record, self.intent) if self._has_failed(producer, record)}

    def _has_failed(self, producer: Producer, record: Record) -> bool:
        units = present_units(producer.unit, record, self.intent, self.tenancy)
        item = record.item if is_single(record.item) else producer.item  # a name is exact, and a digest is short
        withheld = self.items.units_of(item if _names_present_items(record, self.intent) else None, record.key)
        if _any_failed(self.units, units) or _any_failed(withheld, units):
            return True
        if producer.unit and producer.unit.key:
            return _any_failed(self.items.units_of(item), units)
        if item is None:  # without a recorded namespace or Tenant, "any item" would include those of all teams
            return record.key.namespace in self.items.namespaces
        return bool(self.items.units_of(item))


def possible_units(record: Record, intent: Intent, tenancy: Tenancy) -> set[str] | None:
    """The units whose failure could be the reason why a target is not rendered. None stands for all units."""
    if not has_one_unit(record, intent):
        return None
    is_exact = _names_present_items(record, intent) and not has_data(record)
    has_fixed_unit = intent.instance is not None or intent.scope.kind is ScopeKind.NONE
    if is_exact or has_fixed_unit or stake_of(record) is Stake.ACCESS:
        return {record.unit}

    # The target may be on its way to another unit, unless it or its item is inside the recorded one.
    by_tenant = intent.scope.kind is ScopeKind.TENANT
    namespaces = (record.key.namespace, item_key(record.item).namespace)
    of_target, of_item = (tenancy.owner.get(name, "") if by_tenant else name for name in namespaces)
    if of_item != record.unit and (of_target != record.unit or is_open_to_items(record, intent)):
        return None
    return {record.unit, of_target, of_item if by_tenant else ""} - {""}


def has_one_unit(record: Record, intent: Intent) -> bool:
    """Whether a record names exactly one unit, which is of the present `spec.scope`."""
    unit, *others = {producer.unit for producer in producers_of(record, intent)}
    return not others and unit is not None and unit.key == record.unit and is_present(unit, intent)


def is_kept_by_item(record: Record, intent: Intent, failed: FailedItems, units: Collection[str] | None) -> bool:
    """Whether data or configuration stays for an item that has failed in one of these units."""
    if not _names_present_items(record, intent):
        return _any_failed(failed.units_of(None), units)
    return _any_failed(failed.units_of_recorded(record.item), None if _follows_its_item(record) else units)


def may_be_kept_elsewhere(record: Record, intent: Intent, tenancy: Tenancy) -> bool:
    """Whether a failure outside a plan of some units or items could keep a target. Only a full reconcile may prune it."""
    return (bool(record.item) and _follows_its_item(record)) or may_change_unit(record, intent, tenancy)


def may_change_unit(record: Record, intent: Intent, tenancy: Tenancy) -> bool:
    """Whether another unit than the recorded one may render a target."""
    return possible_units(record, intent, tenancy) != {record.unit}


def _names_present_items(record: Record, intent: Intent) -> bool:
    """Whether a record's items are valid under the present spec.

    An edit may have added `forEach`, or changed its kind. Digests do not show the kind, so data does not rely on them.
    """
    if is_several(record.item):
        return not has_data(record)
    if record.item:
        return names_its_item(record, intent)
    return not any(group.for_each for group in intent.groups)


def _follows_its_item(record: Record) -> bool:
    """Whether a target is data of a Tenant. Its item can pass to another Tenant."""
    return has_data(record) and bool(record.unit) and record.unit == record.tenant


def _any_failed(failed: Set[str], units: Collection[str] | None) -> bool:
    """Whether one of these units has failed. None stands for all units."""
    return bool(failed) and (units is None or not failed.isdisjoint(units))
