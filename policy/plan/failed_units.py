"""Decides which failed units keep a target. Its record may name another unit.

An edit of the scope gives all targets to new units. Data also moves with its namespace, or if other units are selected.
"""

from collections.abc import Set

from apis.intent import Intent, ScopeKind
from apis.parts import item_key
from apis.record import SHARED, Record
from policy.kube.contents import has_data, is_access
from policy.plan.mentions import mentions_in, unit_for
from policy.plan.scope_edits import previous_unit
from policy.tenancy import Tenancy


def may_change_unit(record: Record, intent: Intent, world: Tenancy) -> bool:
    """Whether the failure of another unit can keep a target, or may have kept it until now."""
    return previous_unit(record, intent) is not None or _other_units(record, intent, world) != set()


def has_unit_among(units: Set[str], record: Record) -> bool:
    """Whether one of these units may have rendered a target."""
    return bool(units) if record.unit == SHARED else record.unit in units


def may_pass_to(failed: Set[str], record: Record, intent: Intent, world: Tenancy) -> bool:
    """Whether one of these units may render a target in place of the recorded unit. For access, see `scope_edits`."""
    if not failed:
        return False
    others = _other_units(record, intent, world)
    return others is None or not failed.isdisjoint(others)


def _other_units(record: Record, intent: Intent, world: Tenancy) -> set[str] | None:
    """The units to which a target may pass, or None for all."""
    if intent.instance is not None or record.unit == SHARED or is_access(record.key, generated=record.generated):
        return set()
    scope = intent.scope.kind
    only = unit_for(intent, record.key)
    if only or scope is ScopeKind.NONE:
        return {only} - {record.unit}
    if not _is_movable(record, scope):
        return set()
    return None if _suits_any_unit(record, intent, world) else _related_units(record, scope, world) - {"", record.unit}


def _is_movable(record: Record, scope: ScopeKind) -> bool:
    """Whether a target is data, or from before an edit of the scope."""
    if not record.unit:
        return True
    if scope is ScopeKind.TENANT:
        return has_data(record) or record.unit != record.tenant
    if record.unit == item_key(record.item).namespace:
        return False
    return has_data(record) or record.unit == record.tenant


def _related_units(record: Record, scope: ScopeKind, world: Tenancy) -> set[str]:
    namespaces = {record.key.namespace, item_key(record.item).namespace}
    tenants = set(filter(None, (record.tenant, *map(world.owner.get, namespaces))))
    if not record.unit and not tenants:  # after scope None, only the name can show whose it is
        tenants = {name for name in world.tenants if name in record.key.name}
        namespaces |= {name for name in world.namespaces if name in record.key.name}
    return tenants if scope is ScopeKind.TENANT else namespaces.union(*map(world.members, tenants))


def _suits_any_unit(record: Record, intent: Intent, world: Tenancy) -> bool:
    """Whether the spec may still have a target, and neither its place nor a computed name shows whose it is."""
    key = record.key
    if record.tenant in map(world.owner.get, (key.namespace, item_key(record.item).namespace)):
        return False
    owners = list(filter(None, (record.unit, record.tenant)))
    named = [text for text in (key.namespace, key.name) if any(owner in text for owner in owners)]
    if not all(text in mentions_in(intent).text for text in named):
        return False
    return bool(mentions_in(intent)(key))
