"""Says for a parent and a namespace whether it is served, not selected or held back. It renders nothing."""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from enum import StrEnum

from copyhold.apis.intent import Group, Intent, ScopeKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.policy.findings.exclusions import group_exclusions, item_rules, scope_exclusion
from copyhold.policy.findings.finding import UNREADABLE
from copyhold.policy.findings.places import ListedTargets, namespaces_of
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.overview.states import State, parent_standing, state_of, unit_standings
from copyhold.policy.tenancy import BY_NAMESPACE, WITH_TENANTS, Tenancy
from copyhold.policy.wording.lists import counted, some

_OF_SOME_UNITS = frozenset({Reason.FAILED, Reason.UNHEALTHY, Reason.PROGRESSING, Reason.ROLLOUT_HALTED, Reason.PRUNE_BLOCKED})
"""With any other reason, a parent that is not Ready applies nothing."""


class Service(StrEnum):
    """What a parent does for a namespace, in the order of the output."""

    HELD_BACK = "held back"
    UNKNOWN = "unknown"
    SERVED = "served"
    NOT_SELECTED = "not selected"


@value_class
class Coverage:
    """`excluded` has the groups that leave out the namespace, each with the cause. Another group may serve it."""

    parent: Parent
    service: Service
    cause: str = ""
    excluded: tuple[tuple[Group, str], ...] = ()
    targets: tuple[Key, ...] = ()  # those in the namespace, if it is served
    needs_inventory: bool = False  # the status of a large parent lacks the answer

    @property
    def is_open(self) -> bool:
        """Whether the namespace may lack something that the parent should have applied."""
        return self.service in (Service.HELD_BACK, Service.UNKNOWN)

    @property
    def text(self) -> str:
        """The cause or the targets, and what the groups leave out."""
        targets = some([f"{key.kind} {key.name}" for key in self.targets])
        return "; ".join(dict.fromkeys(filter(None, (self.cause, targets, *(cause for _, cause in self.excluded)))))


def coverages(subjects: Iterable[Parent], namespace: str, world: Tenancy, reserved: frozenset[str]) -> list[Coverage]:
    """One entry for each parent, except for the local parents of other tenants. The namespace must exist."""
    parents = (each for each in subjects if each.kind.is_parent and not each.traits.temporary)
    return in_order(coverage(each, namespace, world, reserved) for each in parents if _is_related(each, namespace, world))


def in_order(found: Iterable[Coverage]) -> list[Coverage]:
    """The entries that may lack something come first."""
    return sorted(found, key=lambda each: (list(Service).index(each.service), str(each.parent)))


def _is_related(parent: Parent, namespace: str, world: Tenancy) -> bool:
    if parent.namespace in ("", namespace):
        return True
    is_same_tenant = namespace in world.owner and world.owner.get(parent.namespace) == world.owner[namespace]
    return (is_same_tenant and parent.traits.has_groups) or namespace in namespaces_of(ListedTargets(parent).records)


def coverage(
    parent: Parent, namespace: str, world: Tenancy, reserved: frozenset[str], inventory: Collection[Record] | None = None
) -> Coverage:
    """The relation of a parent to an existing namespace. Without the `inventory`, only the status counts."""
    try:
        return _coverage(parent, ListedTargets(parent, inventory), namespace, world, reserved)
    except Invalid as problem:
        return Coverage(parent, Service.UNKNOWN, f"its spec is not valid: {problem}")
    except UNREADABLE as error:
        return Coverage(parent, Service.UNKNOWN, f"its status cannot be read ({type(error).__name__})")


def _coverage(parent: Parent, targets: ListedTargets, namespace: str, world: Tenancy, reserved: frozenset[str]) -> Coverage:
    intent = parent.intent()
    here = [record for record in targets.records if namespace in namespaces_of([record]) and not record.gone]
    by_namespace = intent.scope.kind in BY_NAMESPACE
    outside = scope_exclusion(intent, world, namespace, reserved)
    excluded = tuple(group_exclusions(intent, world, namespace)) if by_namespace and not outside else ()
    is_excluded = bool(outside) or (by_namespace and len(excluded) == len(intent.groups))
    # A template can name any namespace, so a target counts more than the selectors.
    if is_excluded and all(record.unit == namespace for record in here):
        remaining = f"it still has {counted(len(here), 'target')} here" if here else ""
        return Coverage(parent, Service.NOT_SELECTED, "; ".join(filter(None, (outside, remaining))), excluded)

    found = _of_selected(parent, intent, namespace, world, targets, here, item_rules(intent, [group for group, _ in excluded]))
    return replace(found, excluded=excluded)


def _of_selected(
    parent: Parent,
    intent: Intent,
    namespace: str,
    world: Tenancy,
    targets: ListedTargets,
    here: Sequence[Record],
    rules: Sequence[str],
) -> Coverage:
    unit = {ScopeKind.NONE: "", ScopeKind.TENANT: world.owner.get(namespace, "")}.get(intent.scope.kind, namespace)
    obstacle = _parent_obstacle(parent) or _target_obstacle(here) or _unit_obstacle(parent, unit)
    is_selection_known = intent.scope.kind not in WITH_TENANTS or not world.unknown or intent.scope.home == namespace
    is_selected = bool(here) or (intent.scope.kind in BY_NAMESPACE and is_selection_known)
    if is_selected and obstacle:
        return Coverage(parent, Service.HELD_BACK, obstacle)
    if not targets.has_all:
        return Coverage(parent, Service.UNKNOWN, "its status does not list all its targets", needs_inventory=True)
    if here:
        return Coverage(parent, Service.SERVED, targets=tuple(sorted(record.key for record in here)))
    if is_selected and rules and ready_of(parent.status).get("status") == "True":
        return Coverage(parent, Service.NOT_SELECTED, "; ".join(rules))
    if is_selected:
        last = ready_of(parent.status)["message"]
        return Coverage(parent, Service.HELD_BACK, f"it selects the namespace, but has no target in it; its last result: {last}")
    if intent.scope.kind in BY_NAMESPACE:
        return Coverage(parent, Service.UNKNOWN, world.unknown)
    if obstacle:
        return Coverage(parent, Service.UNKNOWN, obstacle)
    return Coverage(parent, Service.NOT_SELECTED, f"it has scope {intent.scope.kind}, and no target in this namespace")


def _parent_obstacle(parent: Parent) -> str:
    if parent.deleting:
        return "it is being deleted"
    if parent.cordoned:
        return "it is cordoned, so nothing is applied or pruned"
    standing = parent_standing(parent)
    is_running = standing.state is State.APPLIED or standing.label in _OF_SOME_UNITS
    return "" if is_running else standing.message or standing.label


def _target_obstacle(records: Sequence[Record]) -> str:
    missing = (each for each in records if state_of(each) <= State.WAITING or _is_never_created(each))
    if not (ordered := sorted(missing, key=lambda each: (state_of(each), each.key))):
        return ""
    first = ordered[0]
    others = f" (and {counted(len(ordered) - 1, 'other target')})" if ordered[1:] else ""
    return f"{first.key}: {first.message or first.reason}{others}"


def _is_never_created(record: Record) -> bool:
    return record.reason == Reason.CONDITION_NOT_MET and not record.uid


def _unit_obstacle(parent: Parent, unit: str) -> str:
    standing = unit_standings(parent.status).get(unit)
    if standing is None:
        return ""
    return f"{standing.label}: {standing.message or ready_of(parent.status)['message']}"
