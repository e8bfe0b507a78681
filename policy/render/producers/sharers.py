"""Updates the list of the producers that share a role, a binding or a Secret, so that no other failure keeps that access."""

from collections.abc import Callable, Collection, Set
from dataclasses import replace

from copyhold.apis.record import Record, Sharers
from copyhold.policy.kube.contents import Stake, stake_of
from copyhold.policy.render.producers.departure import present_units
from copyhold.policy.render.producers.kept_by_failures import Failures
from copyhold.policy.render.producers.recorded import Producer, as_sharers, is_shared, listed_producers, producers_of, unit_in
from copyhold.policy.ssa.payload import Desired


def failed_beside(failures: Failures, record: Record, target: Desired, rendering: Collection[Producer]) -> set[Producer]:
    """The failed producers of a target that others still render. None keeps access that it has never granted."""
    if target.digest != record.payload:
        return set()
    working = {(unit.key, item) for unit, item in rendering if unit}
    items = {item for _, item in working}
    found = set()
    for each in failures.of_access(record):
        if each.unit is None and each.item not in items:
            found |= _located(failures, each)
        elif each.unit and not any((unit, each.item) in working for unit in _units(failures, each, record)):
            found.add(each)
    return found


def rendered_list(
    failures: Failures, record: Record | None, producers: Set[Producer], is_unplanned: Callable[[str], bool] | None
) -> Sharers | None:
    """The list of a rendered target. A plan of some units leaves the entries of the others, and cannot begin a list."""
    if is_unplanned is None or record is None:
        return as_sharers(producers)
    recorded = producers_of(record, failures.intent)
    if any(each.unit is None for each in recorded):
        return None
    others = {each for each in recorded if (units := _units(failures, each, record)) and all(map(is_unplanned, units))}
    return as_sharers(others.union(producers))


def narrowed(failures: Failures, record: Record) -> Record:
    """The record of a target that nothing renders. If some producers have failed, the others have dropped it."""
    if not failures or not is_shared(record) or stake_of(record) is not Stake.ACCESS:
        return record
    if failures.units and not listed_producers(record):
        return record
    failed = {located for each in failures.of_access(record) for located in _located(failures, each)}
    return replace(record, sharers=as_sharers(failed) or record.sharers)


def _located(failures: Failures, producer: Producer) -> set[Producer]:
    """An item without a recorded unit counts in the units in which it has failed."""
    if producer.unit:
        return {producer}
    names = failures.items.units_of(producer.item) if producer.item else ()
    scope = failures.intent.scope.kind
    return {Producer(unit_in(scope, name, failures.tenancy.owner.get(name, "")), producer.item) for name in names}


def _units(failures: Failures, producer: Producer, record: Record) -> Collection[str]:
    return present_units(producer.unit, record, failures.intent, failures.tenancy) or ()
