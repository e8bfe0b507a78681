"""The old behaviours of `status.waitsForEdit` that keep an upgrade from pruning targets, or from reaching more namespaces.

An upgrade of Copyhold must not change which targets exist. A parent therefore keeps an `OldBehaviour` until its spec is edited.
This module has those about the scope: a blocked parent keeps the targets whose namespace or Tenant has left, and some parents
skip the `kube-*` namespaces that they name or select.
"""

from collections.abc import Callable, Container, Mapping
from dataclasses import replace

from copyhold.apis.intent import Intent
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.seen import KeptGeneration
from copyhold.apis.status_format import OldBehaviour, keeps
from copyhold.policy.kube.contents import has_data
from copyhold.policy.tenancy import SYSTEM_PREFIX, Tenancy, exact_names, in_scope, is_outside

LEFT = "its namespace or Tenant had left before the upgrade"


def kept_departures(
    parent: Parent, intent: Intent, records: Mapping[Key, Record], world: Tenancy, has_left: Callable[[Record], bool]
) -> dict[Key, Record]:
    """The changed records of a blocked parent, which must not prune the targets that had left its scope before the upgrade.

    - A target that the old behaviour covers, and that has left, gets the reason KeptSinceUpgrade until the next edit.
    - While the tenancy is unknown, covered data is only marked, so that a later reconcile can still keep it.
    - A marked target that is back in the scope loses its mark.
    """
    keeps_all = keeps(parent.object, OldBehaviour.KEEPS_DEPARTED_TARGETS)
    upgraded = keeps_all or keeps(parent.object, OldBehaviour.KEEPS_DEPARTED_TARGETS_IN_TENANT)
    generation = KeptGeneration(parent.generation)  # in `Record.seen`, it keeps the target until the next edit
    tenancy_is_known = not (world.unknown or world.unclear)

    def was_left_unpruned(record: Record) -> bool:
        """Whether the old behaviour covers the target."""
        if record.reason == Reason.PRUNE_BLOCKED:
            return False
        return keeps_all or not is_outside(intent, world, record.ref.namespace)

    found: dict[Key, Record] = {}
    for key, record in records.items():
        was_kept = record.seen == generation
        may_stay = was_kept or (upgraded and was_left_unpruned(record))
        if may_stay and has_left(record):
            found[key] = replace(record, ok=True, reason=Reason.KEPT_SINCE_UPGRADE, message=LEFT, seen=generation)
        elif may_stay and not tenancy_is_known and has_data(record):
            found[key] = replace(record, seen=generation)  # the next status no longer shows the upgrade
        elif was_kept and tenancy_is_known:
            found[key] = _back_in_scope(record)
    return found


def _back_in_scope(record: Record) -> Record:
    """The record of a target that no longer needs to be kept."""
    if record.reason == Reason.KEPT_SINCE_UPGRADE:
        return replace(record, reason=Reason.SUCCEEDED, message="", seen=None)
    return replace(record, seen=None)


def skipped_named_namespaces(parent: Parent, served: Container[str]) -> set[str]:
    """The `kube-*` namespaces that a parent names and skips. Raises Invalid.

    A namespace with targets is never skipped, because that would prune them.
    """
    if not keeps(parent.object, OldBehaviour.SKIPS_NAMED_SYSTEM_NAMESPACES):
        return set()
    named = set[str]().union(*map(exact_names, parent.intent().groups))
    return {name for name in named if name.startswith(SYSTEM_PREFIX) and name not in served}


def skipped_selected_namespaces(intent: Intent, world: Tenancy, reserved: frozenset[str]) -> list[str]:
    """The `kube-*` namespaces that the next edit adds to a cluster-scoped instance."""
    selector = intent.scope.namespaces
    if selector is None or not selector.is_positive or intent.adds_system_namespaces:
        return []
    unlisted = (name for name in world.reserved(reserved) if name not in reserved and name not in intent.listed_namespaces)
    return [name for name in unlisted if name.startswith(SYSTEM_PREFIX) and in_scope(intent, world, name)]
