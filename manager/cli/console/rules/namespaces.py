"""Sums up all parents for each namespace: its state, and its number of targets."""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from copyhold.apis.intent import ScopeKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import text_at
from copyhold.apis.problems import Problem
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.manager.cli.console.rules.names import Alarm, Name
from copyhold.policy.overview.states import State, parent_standing, state_of, unit_standings
from copyhold.policy.prune.containers import NAMESPACE
from copyhold.policy.rollout.progress import Phase, Progress
from copyhold.policy.tenancy import Tenancy, select, serves

_OF_TARGET = {State.FAILED: Name.FAILED, State.WAITING: Name.WAITING, State.SKIPPED: Name.READY, State.APPLIED: Name.READY}


class Tally(NamedTuple):
    """One version of a parent, by namespace. It has only a part of the inventory unless it `is_complete`."""

    targets: Mapping[str, int]
    states: Mapping[str, Name]
    pending: frozenset[str] = frozenset()  # the namespaces that wait for a later wave
    is_complete: bool = True
    is_rolling_out: bool = False


class Share(NamedTuple):
    """A parent with its state. `selected` has the namespaces of its scope, or None if they are unknown."""

    parent: Parent
    name: Name
    alarms: Sequence[Alarm]
    tally: Tally
    selected: Collection[str] | None = ()


class NamespaceRow(NamedTuple):
    """`causes` are the parents that give the namespace its state, unless that is Ready. `targets` is a minimum unless exact."""

    namespace: str
    name: Name
    targets: int
    is_exact: bool
    causes: Sequence[Share]


def tally_of(parent: Parent, records: Iterable[Record], *, is_complete: bool) -> Tally:
    """A Namespace that is a target counts in itself. An object that several parents manage counts for each."""
    progress = Progress.of(parent.status)
    failed = {unit for unit, standing in unit_standings(parent.status).items() if standing.state is State.FAILED}
    units = dict.fromkeys(progress.pending, Name.WAITING) | dict.fromkeys(failed, Name.FAILED)
    by_tenant = text_at(parent.object, "spec", "scope") == ScopeKind.TENANT
    states = {} if by_tenant else {unit: name for unit, name in units.items() if unit}
    pending = set() if by_tenant else set(progress.pending)
    targets: Counter[str] = Counter()
    for record in records:
        namespace = record.key.name if record.key[:2] == NAMESPACE else record.key.namespace
        if namespace and not record.gone:
            targets[namespace] += 1
            own = _OF_TARGET[state_of(record)], units.get(record.unit, Name.READY), states.get(namespace, Name.READY)
            states[namespace] = _worst(own)
            if record.unit in progress.pending:
                pending.add(namespace)
    return Tally(targets, states, frozenset(pending), is_complete, progress.phase is not Phase.COMPLETE)


def whole_state(share: Share) -> Name | None:
    """The state of a parent that its targets do not show. It also applies to the namespaces in which it has none yet."""
    parent, shown = share.parent, set(share.tally.states.values())
    failures = (alarm for alarm in share.alarms if alarm.name is Name.FAILED)
    if any(alarm.is_whole_parent or not (alarm.namespaces or Name.FAILED in shown) for alarm in failures):
        return Name.FAILED
    if parent.traits.temporary:  # the phases of a permit are no states of its namespace
        return None
    if parent.deleting:
        return Name.DELETING
    if parent.cordoned:  # the status does not say which namespaces have drifted
        return Name.CORDONED
    is_working = share.name is Name.PROGRESSING and not share.tally.is_rolling_out and Name.WAITING not in shown
    return Name.PROGRESSING if is_working or parent_standing(parent).label == Reason.WAITING else None


def selected_by(parent: Parent, world: Tenancy, reserved: frozenset[str]) -> Collection[str] | None:
    """The namespaces that a group of the parent is rendered for, or that a target names. None if they are unknown."""
    try:
        intent = parent.intent()
        units = select(intent, world, reserved=reserved).units.values()
    except Problem as problem:
        return () if problem.reason == Reason.NO_TENANT else None
    named = {text_at(target, "metadata", "namespace") for group in intent.groups for target in group.targets}
    served = (unit for unit in units if any(serves(group, unit, world) for group in intent.groups))
    return named.union(*([unit.namespace] if unit.namespace else world.members(unit.tenant) for unit in served))


def namespace_rows(namespaces: Collection[str], shares: Iterable[Share], *, has_all_parents: bool) -> list[NamespaceRow]:
    """The most urgent first. A namespace is Ready or empty only if all parents and all their records are known."""
    found: defaultdict[str, defaultdict[Name, list[Share]]] = defaultdict(lambda: defaultdict(list))
    targets: Counter[str] = Counter()
    is_exact = is_known = has_all_parents
    for share in shares:
        targets.update(share.tally.targets)
        is_exact = is_exact and share.tally.is_complete
        is_known = is_known and is_exact and share.selected is not None
        for namespace, name in _states(share).items():
            found[namespace][name].append(share)

    def row(namespace: str) -> NamespaceRow:
        name = _worst((*found[namespace], Name.EMPTY if is_known else Name.UNKNOWN))
        return NamespaceRow(namespace, name, targets[namespace], is_exact, () if name is Name.READY else found[namespace][name])

    return sorted(map(row, namespaces), key=lambda each: (each.name.rank, each.namespace))


def _states(share: Share) -> Mapping[str, Name]:
    states = dict(share.tally.states)
    for namespace, name in _raised(share):
        states[namespace] = _worst((name, states.get(namespace, name)))
    return states


def _raised(share: Share) -> Iterator[tuple[str, Name]]:
    """The finding of a halt also names the namespaces of the later waves, which only wait."""
    if whole := whole_state(share):
        yield from ((namespace, whole) for namespace in (*share.tally.states, *(share.selected or ()), share.parent.namespace))
    for alarm in share.alarms:
        if alarm.name is Name.FAILED:
            yield from ((namespace, alarm.name) for namespace in alarm.namespaces if namespace not in share.tally.pending)


def _worst(names: Iterable[Name]) -> Name:
    return min(names, key=lambda name: name.rank)
