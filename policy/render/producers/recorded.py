"""Decodes the producers of a target from its record: the Tenants, namespaces and items for which it was rendered.

`Record.sharers` lists each producer of shared access. Other records name at most one unit.

*Access* is a role, a binding, or a Secret that is not data. `kept_by_failures.py` asks whether a producer has failed, and
`departure.py` whether it has left the scope.
"""

from collections import Counter
from collections.abc import Set
from typing import NamedTuple

from copyhold.apis.intent import Group, Intent, ScopeKind
from copyhold.apis.meta import split_api_version, text_at
from copyhold.apis.parts import MAX_LISTED, SEVERAL, digest_of_item, is_several, is_single, item_key, listed_digests
from copyhold.apis.record import SHARED, Record, Sharer, Sharers
from copyhold.policy.kube.contents import Stake, stake_of
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.tenancy import BY_NAMESPACE, Unit


class Producer(NamedTuple):
    """An item in a unit, or the unit's groups without `forEach`. None stands for what the record does not name."""

    unit: Unit | None  # with the Tenant and the scope that it had when it rendered the target
    item: str | None = ""  # the digest of the item, or "" for the groups without `forEach`

    @classmethod
    def of(cls, target: Desired, scope: ScopeKind) -> Producer:
        """The producer of one rendering."""
        return cls(unit_in(scope, target.unit, target.tenant), target.item and digest_of_item(target.item))


def producers_of(record: Record, intent: Intent) -> set[Producer]:
    """The recorded producers of a target. There is at least one, whose unit or item is None if the record does not name it."""
    if listed := listed_producers(record):
        return listed
    if is_rebuilt(record) and not is_confined(record, intent):
        return {Producer(None, None)}
    unit = None if record.unit == SHARED else unit_in(_scope_of(record, intent), record.unit, record.tenant)
    if not record.item:
        return {Producer(unit)}
    return {Producer(unit, digest) for digest in listed_digests(record.item)} or {Producer(unit, None)}


def listed_producers(record: Record) -> set[Producer]:
    """The producers in `Record.sharers`."""
    if record.sharers is None or not is_shared(record):
        return set()
    return {_producer(sharer) for sharer in record.sharers if isinstance(sharer, Sharer)}


def _producer(sharer: Sharer) -> Producer:
    unit = Unit(sharer.namespace or sharer.tenant, sharer.tenant, sharer.namespace)
    return Producer(unit, None if sharer.item == SEVERAL else sharer.item)


def as_sharers(producers: Set[Producer]) -> Sharers | None:
    """`Record.sharers`. If the items are too many, it lists only the units. If those are too many or unknown, it is None."""
    if len(producers) > MAX_LISTED:
        counts = Counter(producer.unit for producer in producers)
        producers = {Producer(unit, None if counts[unit] > 1 else item) for unit, item in producers}

    sharers = sorted(Sharer(unit.tenant, unit.namespace, SEVERAL if item is None else item) for unit, item in producers if unit)
    knows_all_units = len(sharers) == len(producers)
    return tuple(sharers) if knows_all_units and 0 < len(sharers) <= MAX_LISTED else None


def _scope_of(record: Record, intent: Intent) -> str:
    """The `spec.scope` to which the unit of a record refers.

    Only access records its scope. Without it, a Tenant and a namespace of the same name are stored alike.
    """
    if record.scope:
        return record.scope
    if intent.instance is not None or intent.scope.home:
        return intent.scope.kind
    if record.unit != record.tenant:
        return ScopeKind.NAMESPACE
    if stake_of(record) is Stake.ACCESS or record.unit in (record.key.namespace, item_key(record.item).namespace):
        return intent.scope.kind
    return ScopeKind.TENANT


def unit_in(scope: str, name: str, tenant: str) -> Unit:
    """The unit that has this name in a scope."""
    return Unit(name, tenant, name) if name and scope in BY_NAMESPACE else Unit(name, name)


def is_present(unit: Unit | None, intent: Intent) -> bool:
    """Whether a recorded unit is of the present `spec.scope`."""
    if unit is None:
        return False
    if unit.namespace:
        return intent.scope.kind in BY_NAMESPACE
    return intent.scope.kind is (ScopeKind.TENANT if unit.key else ScopeKind.NONE)


def names_its_item(record: Record, intent: Intent) -> bool:
    """Whether a record names one item, of a kind that the present spec reads."""
    queries = filter(None, (group.for_each for group in intent.groups))
    kinds = ((split_api_version(query.api_version)[0], query.kind) for query in queries)
    return is_single(record.item) and item_key(record.item)[:2] in kinds


def own_item_namespace(record: Record) -> str:
    """The namespace of the record's item, if that item belongs to one unit. It is "" for an item that all units read."""
    return item_key(record.item).namespace if record.item_digest else ""


def is_shared(target: Record | Desired) -> bool:
    """Whether a target belongs to several units or items."""
    return target.unit == SHARED or is_several(target.item)


def is_rebuilt(record: Record) -> bool:
    """Whether a record was rebuilt from the live object, which does not show its producers."""
    return bool(record.uid) and not (record.payload or record.account or record.item)


def is_confined(record: Record, intent: Intent) -> bool:
    """Whether only the target's own namespace can render it."""
    return intent.scope.kind in BY_NAMESPACE and bool(record.key.namespace) and not is_open_to_items(record, intent)


def is_open_to_items(record: Record, intent: Intent) -> bool:
    """Whether the items of other units can have targets in the namespace of this one."""
    return any(can_reach(group, record.key.namespace) for group in intent.groups if group.for_each)


def can_reach(group: Group, namespace: str) -> bool:
    """Whether a group can state this namespace. A template, a list and an expression can give any."""
    if group.template or any(text_at(target, "kind").endswith("List") for target in group.targets):
        return True
    stated = filter(None, (text_at(target, "metadata", "namespace") for target in group.targets))
    return any(text == namespace or "{" in text for text in stated)
