"""Updates the list of the producers that share a role, a binding or a Secret, so that no other failure keeps that access.

For example, the namespaces `a` and `b` both render one ClusterRoleBinding, so `Record.sharers` lists the two. If they drop it
while `c` fails to render, it is pruned. If `a` fails, it stays.

For a target that is still rendered, the planner adds `failed_beside` to the producers that render it, and `rendered_list` turns
them into the new list. For a target that is no longer rendered, it calls `with_failed_sharers`.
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
    """The recorded producers of a target that have failed, while the producers in `rendering` still render it.

    They stay on the list. There are none if the manifest has changed, because a failed producer must not keep access that it has
    never granted.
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
    """`Record.sharers` for a rendered target, or None if its producers are unknown or too many.

    `is_unplanned` tells whether a unit is outside this plan, and is None in a plan of all units. A plan of some units keeps the
    recorded producers of the other units. If the record does not name its units, such a plan cannot know them, and returns None.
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
    """The record of shared access that nothing renders now, with only the failed producers left in its list.

    The other producers have rendered without the target, so they no longer want it. If no producer has failed, the list stays.
    """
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
