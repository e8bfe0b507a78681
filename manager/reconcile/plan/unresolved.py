"""Finds the recorded targets that the failures of a rendering keep."""

from collections.abc import Callable, Set
from dataclasses import replace

from copyhold.apis.intent import Intent, ScopeKind
from copyhold.apis.meta import Key
from copyhold.apis.record import SHARED, Record
from copyhold.manager.reconcile.render.desired import Rendering
from copyhold.policy.agenda.batching import as_shared
from copyhold.policy.kube.contents import has_data, is_access
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.render.items import has_failed_item
from copyhold.policy.render.producers.departure import has_left_tenant
from copyhold.policy.render.producers.kept_by_failures import Failures, may_change_unit
from copyhold.policy.render.producers.recorded import Producer, is_shared
from copyhold.policy.render.producers.sharers import failed_beside, rendered_list
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.tenancy import WITH_TENANTS, Tenancy, lacks_tenant


def is_certainly_unwanted(rendering: Rendering, intent: Intent, world: Tenancy, record: Record) -> bool:
    """Whether the target is certainly no longer rendered. That is unknown after an error in its item, its unit or a Tenant."""
    if world.unclear and intent.scope.kind in WITH_TENANTS:
        return False
    if intent.scope.kind == ScopeKind.ALL_NAMESPACES and _lacks_tenant(record, intent, world):
        return False
    return has_left_tenant(record, intent, world) or not rendering.failures(intent, world).keep(record)


def _lacks_tenant(record: Record, intent: Intent, world: Tenancy) -> bool:
    """Whether a unit that may render the target was rendered without its Tenant."""
    if lacks_tenant(world, record.unit):
        return True
    return bool(world.unknown) and has_data(record) and may_change_unit(record, intent, world)


def unresolved_shared(rendering: Rendering, intent: Intent, world: Tenancy, records: RecordIndex) -> frozenset[Key]:
    """The targets of several units that a failed unit or item of this rendering may still want."""
    if not rendering.problems:
        return frozenset()
    shared = records.of((SHARED,))
    return frozenset(
        key
        for key in shared
        if key in rendering.kept_records or not is_certainly_unwanted(rendering, intent, world, records[key])
    )


def with_sharers(
    rendering: Rendering,
    intent: Intent,
    world: Tenancy,
    records: RecordIndex,
    frozen: frozenset[str] = frozenset(),
    is_unplanned: Callable[[str], bool] | None = None,
) -> dict[Key, Desired]:
    """The desired targets. One that also belongs to a failed or an unplanned unit stays shared."""
    failures = rendering.failures(intent, world)
    sharers = _sharers_of_access(rendering, failures, records)
    kept = {key for key, producers in sharers.items() if _spans_units(producers)}
    kept |= _shared_with_failures(rendering, intent, records, sharers.keys())
    kept = {key for key in kept if key in records and rendering.desired[key].unit != SHARED}
    desired = as_shared(rendering.desired, records, frozen, whole=is_unplanned is None, kept=kept)
    shared = (key for key in sharers if is_shared(desired[key]))
    lists = {key: rendered_list(failures, records.get(key), sharers[key], is_unplanned) for key in shared}
    return desired | {key: replace(desired[key], sharers=listed) for key, listed in lists.items()} if lists else desired


def _spans_units(producers: Set[Producer]) -> bool:
    return len(producers) > 1 and len({unit.key for unit, _ in producers if unit}) > 1


def _sharers_of_access(rendering: Rendering, failures: Failures, records: RecordIndex) -> dict[Key, set[Producer]]:
    """For each rendered role, binding and Secret, the units and items that render it or keep it by failing."""
    found: dict[Key, set[Producer]] = {}
    for target in rendering.unmerged:
        key = target.key
        if is_access(key, generated=target.generated) and key in rendering.desired:
            found.setdefault(key, set()).add(Producer.of(target, failures.intent.scope.kind))
    if not rendering.problems:
        return found

    for key, sharers in found.items():
        if key in records:
            sharers.update(failed_beside(failures, records[key], rendering.desired[key], sharers))
    return found


def _shared_with_failures(rendering: Rendering, intent: Intent, records: RecordIndex, access: Set[Key]) -> set[Key]:
    """The targets without a list of sharers that a failure may share: those of a failed item, and the data of a failed unit."""
    if not rendering.problems:
        return set()
    kept = set()
    for key, target in rendering.desired.items():
        record = records.get(key)
        if record is None or target.unit == record.unit or key in access:
            continue
        items = rendering.failed_items
        shares_with_item = items.units_of_recorded(target.item) and has_failed_item(record, intent, items)
        has_failed_unit = bool(rendering.unknown) if record.unit == SHARED else record.unit in rendering.unknown
        if shares_with_item or (has_data(record) and has_failed_unit):
            kept.add(key)
    return kept
