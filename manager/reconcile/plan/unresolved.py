"""Finds the recorded targets that the failures of a rendering keep.

If a template fails for a namespace, its recorded targets are missing from the rendering, but they may still be wanted. They are
*unresolved*, and are not pruned. Likewise, a target that a failed unit shares with a working one stays shared. The *sharers* of
a role, a binding or a Secret are its producers, which its record lists.
"""

from collections.abc import Callable, Set
from dataclasses import replace

from copyhold.apis.intent import Intent, ScopeKind
from copyhold.apis.meta import Key
from copyhold.apis.record import SHARED, Record
from copyhold.manager.reconcile.render.rendering import Rendering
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


def is_certainly_unwanted(rendering: Rendering, intent: Intent, tenancy: Tenancy, record: Record) -> bool:
    """Whether the target is certainly no longer rendered. That is unknown after an error in its item, its unit or a Tenant."""
    if tenancy.unclear and intent.scope.kind in WITH_TENANTS:  # a Tenant is invalid, so its namespaces are unknown
        return False
    if intent.scope.kind == ScopeKind.ALL_NAMESPACES and _lacks_tenant(record, intent, tenancy):
        return False
    return has_left_tenant(record, intent, tenancy) or not rendering.failures(intent, tenancy).keep(record)


def _lacks_tenant(record: Record, intent: Intent, tenancy: Tenancy) -> bool:
    """Whether a unit that may render the target was rendered without its Tenant."""
    if lacks_tenant(tenancy, record.unit):
        return True
    if not tenancy.unknown:
        return False
    # The Tenants cannot be listed. Data stays if another unit than its recorded one may render it.
    return has_data(record) and may_change_unit(record, intent, tenancy)


def unresolved_shared(rendering: Rendering, intent: Intent, tenancy: Tenancy, records: RecordIndex) -> frozenset[Key]:
    """The targets of several units that a failed unit or item of this rendering may still want."""
    if not rendering.problems:
        return frozenset()
    unresolved = set()
    for key in records.of((SHARED,)):
        has_faulty_manifest = key in rendering.kept_records
        if has_faulty_manifest or not is_certainly_unwanted(rendering, intent, tenancy, records[key]):
            unresolved.add(key)
    return frozenset(unresolved)


def with_sharers(
    rendering: Rendering,
    intent: Intent,
    tenancy: Tenancy,
    records: RecordIndex,
    frozen: frozenset[str] = frozenset(),
    is_unplanned: Callable[[str], bool] | None = None,
) -> dict[Key, Desired]:
    """Return the desired targets. A target stays shared if it also belongs to a unit that has failed or is not planned.

    `is_unplanned` tests for the units that this plan does not render completely. It is None if the plan renders all.
    """
    failures = rendering.failures(intent, tenancy)
    sharers = _sharers_of_access(rendering, failures, records)

    # A recorded target stays shared if only one working unit renders it now, but a failed unit may want it too.
    kept = {key for key, producers in sharers.items() if _spans_units(producers)}
    kept |= _shared_with_failures(rendering, intent, records, sharers.keys())
    kept = {key for key in kept if key in records and rendering.desired[key].unit != SHARED}
    desired = as_shared(rendering.desired, records, frozen, whole=is_unplanned is None, kept=kept)

    # Store the list of producers in each shared role, binding and Secret.
    shared = (key for key in sharers if is_shared(desired[key]))
    lists = {key: rendered_list(failures, records.get(key), sharers[key], is_unplanned) for key in shared}
    if not lists:
        return desired
    return desired | {key: replace(desired[key], sharers=listed) for key, listed in lists.items()}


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
    """The rendered targets that a failed producer may want too, apart from those in `access`, whose records list their sharers.

    For a failed item, any of its targets counts. For a failed unit, only a target with data counts.
    """
    if not rendering.problems:
        return set()
    kept = set()
    for key, target in rendering.desired.items():
        record = records.get(key)
        if record is None or key in access:
            continue
        if target.unit == record.unit:  # no other unit has rendered it before
            continue
        items = rendering.failed_items
        shares_with_item = items.units_of_recorded(target.item) and has_failed_item(record, intent, items)
        # Any failed unit may be one of the units of a shared target.
        has_failed_unit = bool(rendering.unknown) if record.unit == SHARED else record.unit in rendering.unknown
        if shares_with_item or (has_data(record) and has_failed_unit):
            kept.add(key)
    return kept
