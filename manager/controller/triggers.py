"""Maps each watch event to the parents and units that it affects, and queues them."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from itertools import chain
from typing import TypedDict

from copyhold.apis.intent import Intent, Scope, ScopeKind
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.parts import ANY_UNIT, part
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED
from copyhold.apis.values import value_class
from copyhold.manager.controller.cache import Cache, is_ready, visible_change
from copyhold.manager.controller.queue import Queue
from copyhold.manager.kube.interfaces import Event, Resource
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.manager.reconcile.read.plan_context import NO_UNIT
from copyhold.manager.reconcile.read.sources import Source
from copyhold.manager.reconcile.state.last_plan import EVERY_UNIT, LastPlan
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.policy.indexes import Index, tracked
from copyhold.policy.plan.dependencies import satisfies_applied_dependents, satisfies_dependents
from copyhold.policy.plan.exception_hooks import exception_hooks_of
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.tenancy import BY_NAMESPACE, WITH_TENANTS, Tenancy, TenantSource, covers, in_scope, labels_of

ANY_CHANGE_MATTERS = frozenset(
    {
        Reason.FIELD_TAKEN,
        Reason.INVALID,
        Reason.PROTECTED,
        Reason.TERMINATING,
        Reason.CONDITION_NOT_MET,
        Reason.CONDITION_FAILED,
        Reason.HANDOVER_PENDING,
        Reason.OVERRIDDEN,
    }
)
"""For a target with one of these reasons, any change matters, and not only a change of the owned fields."""

ANYWHERE = "/"
"""A name that no namespace has. A parent is indexed under it if its hints depend on every namespace and Tenant."""


class Listeners(TypedDict, total=False):
    """The callbacks of `Triggers` that the application sets."""

    tenant_changed: Callable[[str], None]
    permit_template_changed: Callable[[str], None]
    namespaces_changed: Callable[[], None]
    operator_template_changed: Callable[[Key], None]
    target_changed: Callable[[Resource, Key, Event], None]
    parent_or_template_changed: Callable[[Key | None], None]


@dataclass(slots=True)
class Triggers:
    """Turns watch events into work items of a parent UID and its units."""

    cache: Cache
    index: TargetIndex
    queue: Queue[str]
    states: dict[str, ParentState]
    reserved: frozenset[str]
    tenant_changed: Callable[[str], None] = lambda _name: None
    permit_template_changed: Callable[[str], None] = lambda _uid: None
    namespaces_changed: Callable[[], None] = lambda: None
    operator_template_changed: Callable[[Key], None] = lambda _key: None  # the Template or its set of instances
    # By UID: how long a write of the previous replica may still arrive.
    late_write_seconds: Callable[[str], float] = lambda _uid: 0.0
    sources: dict[Source, dict[str, frozenset[str]]] = field(default_factory=dict)  # by parent UID: the units that read it
    target_changed: Callable[[Resource, Key, Event], None] = lambda _resource, _key, _event: None
    # A parent or a permit template was created or deleted; None stands for all of them.
    parent_or_template_changed: Callable[[Key | None], None] = lambda _key: None
    _by_namespace_or_tenant: Index[str] = field(default_factory=Index)  # parents by the namespaces and Tenants in their state
    _by_source: Index[Source] = field(default_factory=Index)
    _readers: dict[Source, Index[str]] = field(default_factory=dict)  # for each source: its parents by unit

    def resync(self, belongs: Callable[[str], bool] = lambda _uid: True) -> None:
        """Queue every cached template, and the parents and Tenants whose UID is accepted by `belongs`."""
        for uid in filter(belongs, self.cache.parents):
            self.queue.add(uid)
        for name, tenant in self.cache.tenants.items():
            if belongs(tenant["metadata"]["uid"]):
                self.tenant_changed(name)
        for uid in self.cache.permit_templates:
            self.permit_template_changed(uid)
        for key in self.cache.operator_templates:
            self.operator_template_changed(key)
        self.parent_or_template_changed(None)

    def parent(self, before: Parent | None, after: Parent) -> None:
        """Handle a created or changed parent."""
        if before is None:
            self.parent_or_template_changed(after.ref.key)
        if visible_change(before, after):
            self.queue.add(after.uid)
            self._queue_awaiting(after)
            self._queue_follow_ups(after)
        if before is not None:
            self._queue_overridden(exception_hooks_of(after).overridden_keys(before, after))

        if (next_parents := after.status.get("heirs")) and (before is None or before.status != after.status):
            # `status.heirs` lists the parents that may take over a target. A newly listed one may have changed since this
            # parent rendered it, and no event has queued this parent for that change.
            new = before is None or before.status.get("heirs") != next_parents
            self._queue_next_parents(after)
            if new:
                self.queue.add(after.uid)
        if before is not None and before.status.get("heirs") != next_parents:
            self._queue_next_parents(before)  # it may have deleted a target that they could not apply

        readiness_checks = is_ready, satisfies_dependents, satisfies_applied_dependents
        if before is None or any(check(before) != check(after) for check in readiness_checks):
            self._queue_dependents(after)
        if before is None or before.generation != after.generation:
            templates = self.cache.templates_of(before) if before is not None else frozenset()
            self._queue_templates(templates | self.cache.templates_of(after))

    def _queue_overridden(self, keys: Iterable[Key]) -> None:
        """Queue the parents that have yielded fields of these objects."""
        for key in keys:
            if (live := self.index.live(key)) is None:
                continue
            for hold in live.holdings:
                state = self.states.get(hold.parent)
                record = state.records.get(key) if state is not None else None
                if record is not None and record.reason == Reason.OVERRIDDEN:
                    self.queue.add(hold.parent, None if record.unit == SHARED else {record.part})

    def _queue_next_parents(self, parent: Parent) -> None:
        for uid in parent.status.get("heirs") or ():
            self.queue.add(uid)

    def parent_gone(self, parent: Parent) -> None:
        """Handle a deleted parent: queue it, its dependents and its Template."""
        self.queue.add(parent.uid)
        self.parent_or_template_changed(parent.ref.key)
        self._queue_dependents(parent)
        self._queue_awaiting(parent)
        self._queue_follow_ups(parent)
        self._queue_next_parents(parent)
        self._queue_templates(self.cache.templates_of(parent))

    def _queue_templates(self, templates: frozenset[Key]) -> None:
        for key in templates:
            self.operator_template_changed(key)

    def operator_template(self, key: Key, *, changed: bool) -> None:
        """Handle an event of a Template. If it was created, deleted or `changed`, queue its instances too."""
        self.operator_template_changed(key)
        if changed:
            for parent in self.cache.instances_of(key):
                self.queue.add(parent.uid)

    def _queue_awaiting(self, next_owner: Parent) -> None:
        for other in self.cache.awaiting(next_owner):
            self.queue.add(other.uid)

    def _queue_follow_ups(self, permit: Parent) -> None:
        for other in self.cache.follow_ups(permit):
            self.queue.add(other.uid)

    def _queue_dependents(self, parent: Parent) -> None:
        for other in self.cache.dependants(parent):
            self.queue.add(other.uid)

    def permit_template(self, manifest: Manifest) -> None:
        """A permit template was created, changed or deleted: queue it and its permits."""
        self.permit_template_changed(manifest["metadata"]["uid"])
        for permit in self.cache.permits(manifest["kind"], manifest["metadata"]["name"]):
            self.queue.add(permit.uid)

    # Tenants and namespaces.

    def tenancy_changed(self, namespaces: set[str], tenants: set[str], before: Tenancy) -> None:
        """Handle changes of these namespaces and Tenants. `before` is the previous tenancy."""
        now = self.cache.tenancy
        members: set[str] = set()
        for tenant in tenants:
            members.update(before.members(tenant), now.members(tenant))
        changed = namespaces | {name for name in members if before.owner.get(name) != now.owner.get(name)}

        owners: set[str] = set()
        for tenancy in (before, now):
            owners.update(tenancy.owner[name] for name in tenancy.owner.keys() & changed)
        # The Tenants that select a namespace of an older Tenant.
        contenders = {name for name, _ in before.claimed.items() ^ now.claimed.items()}
        for name in tenants | owners | contenders:
            self.tenant_changed(name)
        if changed:
            self.namespaces_changed()

        change = _Change(changed, tenants, changed | members, before, now)
        for uid in sorted(self._candidates(change)):
            self.queue.add(uid, self._units(uid, change))

    def index_states(self, also: Iterable[str] = ()) -> None:
        """Index the states that have changed, and those with these UIDs."""
        states = tracked(self.states)
        for uid in states.drain().union(also):
            self._by_namespace_or_tenant.put(uid, _namespaces_and_tenants(states[uid]) if uid in states else ())

    def _candidates(self, change: _Change) -> Iterable[str]:
        """The parents that a change may affect, because of their scope or their current units and targets."""
        if change.before.unclear != change.now.unclear or change.before.unknown != change.now.unknown:
            return self.cache.parents
        self.index_states(self.queue.running)
        found = self._by_namespace_or_tenant.find(change.touched | change.tenants | {ANYWHERE})
        for tenancy in (change.before, change.now):
            found |= self.cache.selecting(change.touched, change.tenants, tenancy)
        return self.cache.parents.keys() & found

    def _units(self, uid: str, change: _Change) -> set[str] | None:
        """The units of a parent that a change affects, or None for all."""
        intent = self.cache.outline(self.cache.parents[uid])
        state = self.states.get(uid)
        last = state.last_plan if state is not None else LastPlan()
        if intent is None:
            return _units_in(state, change.namespaces)
        scope = intent.scope
        if change.affects_whole(scope):
            return None

        # A running reconcile may have selected the previous units, which its state does not show yet.
        # Nor does the state of a parent that has been blocked since its edit, or since the controller's start.
        running = uid in self.queue.running
        unplanned = state is not None and not state.is_fully_reconciled
        tenancies = (change.now, change.before) if running or unplanned else (change.now,)
        tenants = change.tenants_seen_by(scope, last, tenancies)
        units_known = state is not None and (last.reconciled_generation or running)
        if tenants and (scope.home or not units_known):
            return None
        if running and not all(map(change.only_status, change.before.tenants.keys() & tenants)):
            return None  # that reconcile would prune unit by unit, but the delete budget must see all removals together

        namespaces = change.touched if tenants else change.namespaces
        units = _units_in(state, namespaces)
        for tenancy in tenancies:
            units.update(name for name in namespaces if covers(intent, tenancy, name, reserved=self.reserved))

        if scope.kind == ScopeKind.TENANT and _depends_on_members(intent, state):
            units |= change.with_other_members()

        if tenants and scope.kind in WITH_TENANTS:
            if scope.kind == ScopeKind.TENANT:
                return units | tenants
            return units or {NO_UNIT}  # for status.selectedTenants
        only_hints = not units and state is not None and self._changes_hints(intent, state, change)
        return {NO_UNIT} if only_hints else units

    def _changes_hints(self, intent: Intent, state: ParentState, change: _Change) -> bool:
        """Whether the status may have to change, although the changed namespaces and Tenants are not units of the parent."""
        if state.last_plan.hints.unmatched and not intent.scope.home:
            return True
        if intent.scope.kind not in BY_NAMESPACE:
            return False
        reserved = (name for name in change.namespaces if change.now.reserves(name, self.reserved))
        return any(in_scope(intent, change.before, name) or in_scope(intent, change.now, name) for name in reserved)

    # Targets.

    def target(self, key: Key, before: Live | None, after: Live | None) -> None:
        """Handle a created, changed or deleted target. `after` is None if it was deleted."""
        holdings = before.holdings if before is not None else ()
        if after is not None:
            holdings += after.holdings
        holders = {hold.parent for hold in holdings}

        for uid in holders:
            state = self.states.get(uid)
            if state is None:
                continue
            if key not in state.in_flight:
                has_new_version = before is not None and after is not None and before.version != after.version
                self.compare(state, key, after, changed=has_new_version)
                self._compare_others(state, key, before, after)
            elif after is None and before is not None:
                state.in_flight.note_deleted(before.uid)  # the pending response is older than this deletion

    def _compare_others(self, state: ParentState, key: Key, before: Live | None, after: Live | None) -> None:
        """Queue the unit of a target whose `Record.note` or timer may have changed, or that another parent may have locked."""
        record = state.records.get(key)
        if before is None or after is None or record is None:
            return
        has_other_writers = before.writers != after.writers and (record.note or after.taken_from)
        minds_parents = record.note or state.parent.is_local or state.parent.traits.temporary
        has_other_parents = minds_parents and _protections(before) != _protections(after)
        if has_other_writers or has_other_parents:
            self.queue.add(state.parent.uid, (record.part,))

    def compare(self, state: ParentState, key: Key, live: Live | None, *, changed: bool = False) -> None:
        """Queue the unit of a target that differs from its record. `changed` means that another client has just written it."""
        record = state.records.get(key)
        if record is None or not record.uid:
            return

        if changed and live is not None and self.late_write_seconds(state.parent.uid):
            # A late write of the previous replica would have the same fields with other values. An empty payload forces an apply.
            state.put(key, replace(record, payload=""))
            self.queue.add(state.parent.uid, (record.part,))
            return

        mine = live.held_by(state.parent.manager) if live is not None else None
        as_recorded = live is not None and mine is not None and live.uid == record.uid and mine.fields == record.fields
        unchecked = live is not None and key in state.health and state.health[key].version != live.version
        terminating = live is not None and live.terminating
        differs = not as_recorded or unchecked or terminating
        if differs or record.reason in ANY_CHANGE_MATTERS:
            self.queue.add(state.parent.uid, (record.part,))

    def kind_listed(self, group: str, kind: str) -> None:
        """A kind was listed: compare all its targets, which may have changed while no watch was running."""
        for state in self.states.values():
            if not _has_kind(state, group, kind):
                continue
            for key in self.index.possibly_drifted(state.records, state.parent.manager):
                if (key.group, key.kind) == (group, kind) and key not in state.in_flight:
                    self.compare(state, key, self.index.live(key))

    def kind_watch_changed(self, group: str, kind: str) -> None:
        """The watch of a kind has failed or recovered: queue one unit of each affected parent, to update its status."""
        for uid, state in self.states.items():
            if _has_kind(state, group, kind):
                unit = next(record.unit for key, record in state.records.items() if (key.group, key.kind) == (group, kind))
                self.queue.add(uid, (unit,))

    def kinds_changed(self) -> None:
        """CRDs changed: queue the parents that wait for a kind."""
        for uid, state in self.states.items():
            unserved = any(instance.unserved for instance in state.last_plan.instances.values())
            if unserved or any(failure.problem.reason == Reason.KIND_UNKNOWN for failure in state.last_plan.all_problems()):
                self.queue.add(uid)

    def kind_edited(self, crd: str) -> None:
        """The spec of a CRD changed: queue the parents with such targets or sources, whose version may no longer be served."""
        for uid, state in self.states.items():
            if any(f"{tally.resource}.{tally.group}" == crd for tally in state.records.counts):
                self.queue.add(uid)
        for source in self.sources:
            if f"{source.resource.plural}.{source.resource.group}" == crd:
                self.queue_readers(source)

    # Sources.

    def source(self, source: Source, namespace: str, name: str = "") -> None:
        """Handle a change of an object of a source in this namespace ("" for cluster scope)."""
        if source not in self._readers:
            return
        item = str(Key(source.resource.group, source.resource.kind, namespace, name)) if source.has_items else ""
        units = {namespace, self.cache.tenancy.owner.get(namespace, namespace)} if item else {namespace}
        for uid in sorted(self._readers[source].find((EVERY_UNIT, *units))):
            readers = self.sources[source][uid]
            if EVERY_UNIT in readers:
                self.queue.add_rate_limited(uid, part(ANY_UNIT, item) if item else None)
                continue
            for unit in units & readers:
                self.queue.add_rate_limited(uid, part(unit, item))

    def queue_readers(self, source: Source) -> None:
        """Queue the readers of a source that may have changed unnoticed, as before the start of its watch."""
        for uid, units in self.sources.get(source, {}).items():
            self.queue.add(uid, None if EVERY_UNIT in units else units)

    def missed(self, uid: str, source: Source, units: frozenset[str]) -> None:
        """Queue the units that first read a source during the reconcile in which it changed. The event did not queue them."""
        for unit in units - self.sources.get(source, {}).get(uid, frozenset()):
            self.queue.add_rate_limited(uid, unit or None)

    def set_sources(self, uid: str, sources: Iterable[tuple[Source, frozenset[str]]]) -> set[Source]:
        """Set the sources of a parent. Returns the sources that no parent reads any more."""
        wanted = dict(sources)
        dropped = set(self._by_source.terms(uid)) - wanted.keys()
        self._by_source.put(uid, wanted)

        for source, units in wanted.items():
            if self.sources.setdefault(source, {}).get(uid) is not units:
                self.sources[source][uid] = units
                self._readers.setdefault(source, Index()).put(uid, units)

        for source in dropped:
            self._readers[source].put(uid, ())
            del self.sources[source][uid]
            if not self.sources[source]:
                del self.sources[source], self._readers[source]
        return {source for source in dropped if source not in self.sources}


@value_class
class _Change:
    """One batch of changes of namespaces and Tenants."""

    namespaces: set[str]  # those that changed, or that have another owner
    tenants: set[str]
    touched: set[str]  # `namespaces`, and the former and current namespaces of `tenants`
    before: Tenancy
    now: Tenancy

    def affects_whole(self, scope: Scope) -> bool:
        """Whether a parent with this scope must reconcile all its units."""
        if self.before.unknown != self.now.unknown and scope.kind != ScopeKind.NONE:
            return True
        if scope.home in self.namespaces:
            return True
        # While any Tenant is invalid, nothing is pruned in any unit.
        return self.before.unclear != self.now.unclear and scope.kind in WITH_TENANTS

    def tenants_seen_by(self, scope: Scope, last: LastPlan, tenancies: Iterable[Tenancy]) -> set[str]:
        """The changed Tenants that a parent had in its last plan, or that its templates may receive."""
        if not self.tenants:
            return set()
        tenants = self.tenants.intersection(last.tenants or ())
        for tenancy in tenancies:
            tenants.update(name for name in self.tenants if _sees_tenant(scope, tenancy, name))
        return tenants

    def with_other_members(self) -> set[str]:
        """The Tenants that a namespace has joined or left."""
        owners = ((self.before.owner.get(name), self.now.owner.get(name)) for name in self.namespaces)
        return {tenant for before, now in owners if before != now for tenant in (before, now) if tenant}

    def only_status(self, tenant: str) -> bool:
        """Whether only the status of a Capsule Tenant has changed. Capsule writes it for each new namespace."""
        before = self.before.tenants[tenant]
        now = self.now.tenants.get(tenant)
        if now is None or self.now.source is not TenantSource.CAPSULE:
            return False
        return bool(before["metadata"] | {"resourceVersion": ""} == now["metadata"] | {"resourceVersion": ""})


def _namespaces_and_tenants(state: ParentState) -> Iterable[str]:
    """The names of the namespaces and Tenants in a parent's records and last plan."""
    last = state.last_plan
    records = state.records
    anywhere = (ANYWHERE,) if last.hints.unmatched and not state.parent.kind.namespaced else ()
    return chain(records.units, records.elsewhere, last.units or (), last.tenants or (), anywhere)


def _units_in(state: ParentState | None, namespaces: set[str]) -> set[str]:
    if not state:
        return set()
    planned = namespaces & (state.last_plan.units or frozenset())
    return state.records.units_in(namespaces) | planned


def _depends_on_members(intent: Intent, state: ParentState | None) -> bool:
    """Whether a parent of scope Tenant reads items in the Tenants' namespaces, or may keep targets of a previous scope."""
    if any(group.for_each for group in intent.groups):
        return True
    return state is not None and (not state.is_fully_reconciled or bool(state.leaving))


def _sees_tenant(scope: Scope, tenancy: Tenancy, name: str) -> bool:
    """Whether the templates of a parent may receive this Tenant."""
    if scope.kind == ScopeKind.NONE or name not in tenancy.tenants:
        return False
    if scope.home:
        return tenancy.owner.get(scope.home) == name
    return scope.tenants is None or scope.tenants.matches(labels_of(tenancy.tenants[name]))


def _protections(live: Live) -> set[tuple[str, bool, str]]:
    """How each parent protects an object, if it has several."""
    return {(hold.manager, hold.protects, hold.protection) for hold in live.holdings} if len(live.holdings) > 1 else set()


def _has_kind(state: ParentState, group: str, kind: str) -> bool:
    return any((tally.group, tally.kind) == (group, kind) for tally in state.records.counts)


def namespace_of(manifest: Manifest) -> str:
    """`metadata.namespace`, "" for cluster scope."""
    namespace: str = manifest["metadata"].get("namespace", "")
    return namespace
