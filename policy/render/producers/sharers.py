"""Updates the list of the producers that share a role, a binding or a Secret, so that no other failure keeps that access.

For example, the namespaces `a` and `b` both render one ClusterRoleBinding, so `Record.sharers` lists the two. If they drop it
while `c` fails to render, it is pruned. If `a` fails, it stays.
"""

from collections.abc import Callable, Collection, Set
from dataclasses import replace

from copyhold.apis.record import Record, Sharers
from copyhold.policy.kube.contents import Stake, stake_of
from copyhold.policy.render.producers.departure import present_units
from copyhold.policy.render.producers.kept_by_failures import Failures
from copyhold.policy.render.producers.recorded import Producer, as_sharers, is_shared, listed_producers, producers_of, unit_in
from copyhold.policy.ssa.payload import Desired


def failed_beside(failures: Failures, record: Record, target: Desired, rendering: Collection[Producer]) -> set[Producer]:
    """The failed producers of a target that the producers in `rendering` still render.

    There are none if the manifest has changed, because a failed producer must not keep access that it has never granted.
    """
    if target.digest != record.payload:
        return set()
    working = {(unit.key, item) for unit, item in rendering if unit}
    items = {item for _, item in working}
    found = set()
    for producer in failures.of_access(record):
        if producer.unit is None and producer.item not in items:
            found |= _with_units(failures, producer)
        elif producer.unit and not any((unit, producer.item) in working for unit in _units(failures, producer, record)):
            found.add(producer)
    return found


def rendered_list(
    failures: Failures, record: Record | None, producers: Set[Producer], is_unplanned: Callable[[str], bool] | None
) -> Sharers | None:
    """`Record.sharers` for a rendered target. `is_unplanned` is None in a plan of all units.

    A plan of some units keeps the entries of the others, and cannot begin a list.
    """
    if is_unplanned is None or record is None:
        return as_sharers(producers)
    recorded = producers_of(record, failures.intent)
    if any(producer.unit is None for producer in recorded):
        return None

    sharers = set(producers)
    for producer in recorded:
        units = _units(failures, producer, record)
        if units and all(map(is_unplanned, units)):
            sharers.add(producer)
    return as_sharers(sharers)


def with_failed_sharers(failures: Failures, record: Record) -> Record:
    """The record of a target that nothing renders. If some producers have failed, the others have dropped it."""
    if not failures or not is_shared(record) or stake_of(record) is not Stake.ACCESS:
        return record
    if failures.units and not listed_producers(record):
        return record
    failed = set[Producer]().union(*(_with_units(failures, producer) for producer in failures.of_access(record)))
    return replace(record, sharers=as_sharers(failed) or record.sharers)


def _with_units(failures: Failures, producer: Producer) -> set[Producer]:
    """The producer with its unit. An item without a recorded unit counts in each unit in which it has failed."""
    if producer.unit:
        return {producer}
    if not producer.item:
        return set()
    names = failures.items.units_of(producer.item)
    scope = failures.intent.scope.kind
    return {Producer(unit_in(scope, name, failures.tenancy.owner.get(name, "")), producer.item) for name in names}


def _units(failures: Failures, producer: Producer, record: Record) -> Collection[str]:
    return present_units(producer.unit, record, failures.intent, failures.tenancy) or ()
