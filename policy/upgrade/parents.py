"""Ensures that an upgrade alone neither prunes the targets of a parent nor applies them to more namespaces.

The status shows which release has reconciled the spec: 0.1.0 wrote no `summary`, 0.2.0 no `appliedSpec`, 0.4.0 no
`stalledAtUpgrade`, and 0.6.0 no `failures`.
"""

from collections.abc import Callable, Container, Mapping
from dataclasses import replace

from copyhold.apis.intent import Intent
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.seen import KeptGeneration
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.kube.contents import has_data
from copyhold.policy.tenancy import SYSTEM_PREFIX, Tenancy, exact_names, in_scope, is_outside

LEFT = "its namespace or Tenant had left before the upgrade"


def is_unedited(parent: Parent) -> bool:
    """Whether the status describes the current spec."""
    return parent.status.get("observedGeneration") == parent.generation


def has_condition(parent: Parent, type_: str) -> bool:
    """Whether the status has this condition for the current spec."""
    conditions = parent.status.get("conditions") or ()
    return any((condition["type"], condition.get("observedGeneration")) == (type_, parent.generation) for condition in conditions)


def _is_of_first_release(parent: Parent) -> bool:
    """Whether release 0.1.0 was the last to reconcile this spec of a TenantResource or GlobalTenantResource."""
    return _is_of_earlier_release(parent) and "summary" not in parent.status


def _is_of_earlier_release(parent: Parent) -> bool:
    resource = parent.traits.is_resource
    return resource and is_unedited(parent) and "appliedSpec" not in parent.status


def may_write_summary(parent: Parent) -> bool:
    """Whether a halted reconcile may write `summary`. Its absence must show release 0.1.0 until a reconcile has completed."""
    return not _is_of_first_release(parent)


def applied_spec(parent: Parent, current: str) -> str:
    """`status.appliedSpec`. If a release did not store it, it is the `current` digest for a parent that is Ready and unedited."""
    if "appliedSpec" in parent.status:
        stored: str = parent.status["appliedSpec"]
        return stored
    was_ready = ready_of(parent.status).get("status") == "True"
    return current if was_ready and is_unedited(parent) else ""


def stalled_at_upgrade(parent: Parent) -> bool:
    """Whether an earlier release could not apply this spec. The parent then keeps its waits, until it is Ready or edited."""
    status = parent.status
    if not (parent.traits.has_groups and is_unedited(parent)):
        return False
    ready = ready_of(status)
    waited_for_dependency = ready.get("reason") == Reason.DEPENDENCY_NOT_READY and "failures" not in status
    return ready.get("status") != "True" and (waited_for_dependency or bool(status.get("stalledAtUpgrade", True)))


def kept_departures(
    parent: Parent, intent: Intent, records: Mapping[Key, Record], world: Tenancy, has_left: Callable[[Record], bool]
) -> dict[Key, Record]:
    """The new records of a blocked parent's targets that have left the scope and are kept, or that have returned to it.

    While a parent was blocked, 0.1.0 pruned nothing, and 0.2.0 pruned only the targets of a TenantResource outside its Tenant.
    """
    upgraded = _is_of_earlier_release(parent)
    from_first_release = _is_of_first_release(parent)
    generation = KeptGeneration.of(parent.generation)
    tenancy_is_known = not (world.unknown or world.unclear)

    def was_left_unpruned(record: Record) -> bool:
        if record.reason == Reason.PRUNE_BLOCKED:
            return False
        return from_first_release or not is_outside(intent, world, record.ref.namespace)

    found: dict[Key, Record] = {}
    for key, record in records.items():
        was_kept = record.seen == generation
        may_stay = was_kept or (upgraded and was_left_unpruned(record))
        if may_stay and has_left(record):
            found[key] = replace(record, ok=True, reason=Reason.KEPT_SINCE_UPGRADE, message=LEFT, seen=generation)
        elif may_stay and not tenancy_is_known and has_data(record):
            found[key] = replace(record, seen=generation)  # the next status no longer shows the upgrade
        elif was_kept and tenancy_is_known:
            has_returned = record.reason == Reason.KEPT_SINCE_UPGRADE
            found[key] = (
                replace(record, reason=Reason.SUCCEEDED, message="", seen="") if has_returned else replace(record, seen="")
            )
    return found


def stays_closed(parent: Parent) -> bool:
    """Whether a GlobalTenantResource still skips the `kube-*` namespaces that it names, as release 0.1.0 did."""
    return not parent.kind.namespaced and (_is_of_first_release(parent) or has_condition(parent, Reason.CLOSED_SINCE_UPGRADE))


def closed_namespaces(intent: Intent, served: Container[str]) -> set[str]:
    """The namespaces that a parent with `stays_closed` skips.

    A namespace with targets is never skipped, because that would prune them.
    """
    named = set[str]().union(*map(exact_names, intent.groups))
    return {name for name in named if name.startswith(SYSTEM_PREFIX) and name not in served}


def closed_system_namespaces(intent: Intent, world: Tenancy, reserved: frozenset[str]) -> list[str]:
    """The `kube-*` namespaces that the next edit adds to a cluster-scoped instance, because releases up to 0.6.0 served none."""
    selector = intent.scope.namespaces
    if selector is None or not selector.is_positive or intent.adds_system_namespaces:
        return []
    unlisted = (name for name in world.reserved(reserved) if name not in reserved and name not in intent.listed_namespaces)
    return [name for name in unlisted if name.startswith(SYSTEM_PREFIX) and in_scope(intent, world, name)]
