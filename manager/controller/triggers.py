"""Maps each watch event to the parents and units that it affects, and queues them."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from typing import TypedDict

from apis.intent import Family, Intent, ScopeKind
from apis.kind import Parent
from apis.meta import Key, Manifest
from apis.reasons import Reason
from manager.controller.cache import Cache, is_ready, visible_change
from manager.controller.queue import Queue
from manager.kube.interfaces import Event, Resource
from manager.reconcile.index import TargetIndex
from manager.reconcile.plan_context import NO_UNIT
from manager.reconcile.sources import Source
from manager.reconcile.state import ParentState
from policy.ssa.ownership import Live
from policy.tenancy import WITH_TENANTS, Tenancy, covers, is_reserved, labels_of

ANY_CHANGE_MATTERS = frozenset({Reason.FIELD_TAKEN, Reason.TERMINATING, Reason.CONDITION_NOT_MET, Reason.CONDITION_FAILED})
"""For a target with one of these reasons, any change matters, and not only a change of the owned fields."""


class Listeners(TypedDict, total=False):
    """The callbacks of `Triggers` that the application sets."""

    tenant_changed: Callable[[str], None]
    template_changed: Callable[[str], None]
    spaces_changed: Callable[[], None]
    library_changed: Callable[[Key], None]
    target_changed: Callable[[Resource, Key, Event], None]


@dataclass(slots=True)
class Triggers:
    """Turns watch events into work items of a parent UID and its units."""

    cache: Cache
    index: TargetIndex
    queue: Queue[str]
    states: dict[str, ParentState]
    reserved: frozenset[str]
    tenant_changed: Callable[[str], None] = lambda _name: None
    template_changed: Callable[[str], None] = lambda _uid: None
    spaces_changed: Callable[[], None] = lambda: None
    library_changed: Callable[[Key], None] = lambda _key: None  # a Template changed, or its set of instances
    young: Callable[[str], float] = lambda _uid: 0.0  # seconds for which a write of the previous replica may still arrive
    sources: dict[Source, dict[str, frozenset[str]]] = field(default_factory=dict)
    target_changed: Callable[[Resource, Key, Event], None] = lambda _resource, _key, _event: None

    def resync(self) -> None:
        """Queue every cached parent, Tenant and template."""
        for uid in self.cache.parents:
            self.queue.add(uid)
        for name in self.cache.tenants:
            self.tenant_changed(name)
        for uid in self.cache.templates:
            self.template_changed(uid)
        for key in self.cache.library:
            self.library_changed(key)

    def parent(self, before: Parent | None, after: Parent) -> None:
        """A parent was created or changed."""
        if visible_change(before, after):
            self.queue.add(after.uid)
        if before is None or is_ready(before) != is_ready(after):
            self._dependents(after)
        if before is None or before.generation != after.generation:
            named = self.cache.named(before) if before is not None else frozenset()
            self._referenced(named | self.cache.named(after))

    def parent_gone(self, parent: Parent) -> None:
        """A parent was deleted: queue it, its dependents and its Template."""
        self.queue.add(parent.uid)
        self._dependents(parent)
        self._referenced(self.cache.named(parent))

    def _referenced(self, named: frozenset[Key]) -> None:
        for key in named:
            self.library_changed(key)

    def library(self, key: Key, *, changed: bool) -> None:
        """A Template had an event. If it was created, deleted or `changed`, queue its instances too."""
        self.library_changed(key)
        if changed:
            for parent in self.cache.users(key):
                self.queue.add(parent.uid)

    def _dependents(self, parent: Parent) -> None:
        for other in self.cache.siblings(parent):
            intent = self.cache.intent(other)
            if intent is not None and parent.name in intent.depends_on:
                self.queue.add(other.uid)

    def template(self, manifest: Manifest) -> None:
        """A permit template was created, changed or deleted: queue it and its permits."""
        self.template_changed(manifest["metadata"]["uid"])
        kind, name = manifest["kind"], manifest["metadata"]["name"]
        for parent in self.cache.parents.values():
            wanted = (parent.object.get("spec") or {}).get("template") or {}
            if parent.kind.gated and (wanted.get("kind"), wanted.get("name")) == (kind, name):
                self.queue.add(parent.uid)

    # Tenants and namespaces.

    def places(self, namespaces: set[str], tenants: set[str], before: Tenancy) -> None:
        """These namespaces and Tenants changed. `before` is the previous tenancy."""
        now = self.cache.tenancy
        moved = {name for name in before.owner.keys() | now.owner.keys() if before.owner.get(name) != now.owner.get(name)}
        changed = namespaces | moved
        for name in tenants | {owner for space in changed for owner in (before.owner.get(space), now.owner.get(space)) if owner}:
            self.tenant_changed(name)
        if changed:
            self.spaces_changed()
        for parent in list(self.cache.parents.values()):
            if (before.unclear != now.unclear and self._uses_tenants(parent)) or self._whole(parent, changed, tenants, now):
                self.queue.add(parent.uid)
            else:
                self._units(parent, changed, now)

    def _uses_tenants(self, parent: Parent) -> bool:
        """Such a parent prunes nothing while any Tenant is invalid, even one that it does not select."""
        intent = self.cache.intent(parent)
        return intent is not None and intent.scope.kind in WITH_TENANTS

    def _whole(self, parent: Parent, namespaces: set[str], tenants: set[str], now: Tenancy) -> bool:
        intent = self.cache.intent(parent)
        if intent is None:
            return False
        if intent.scope.home in namespaces:
            return True
        if not tenants or intent.scope.kind == ScopeKind.NONE:  # scope None has no tenant variable
            return False
        state = self.states.get(parent.uid)
        if state is not None and tenants & set(state.last_plan.tenants or ()):
            return True
        if intent.scope.home:
            return now.owner.get(intent.scope.home) in tenants
        selector = intent.scope.tenants
        living = (now.tenants[name] for name in tenants if name in now.tenants)
        return any(selector is None or selector.matches(labels_of(tenant)) for tenant in living)

    def _units(self, parent: Parent, namespaces: set[str], now: Tenancy) -> None:
        intent, state = self.cache.intent(parent), self.states.get(parent.uid)
        units = set() if state is None else self._units_in(state, namespaces)
        if intent is not None:
            units |= {name for name in namespaces if covers(intent, now, name, reserved=self.reserved)}
            if not units and state is not None and self._changes_hints(intent, state, namespaces):
                units = {NO_UNIT}
        self.queue.add(parent.uid, units)

    def _changes_hints(self, intent: Intent, state: ParentState, namespaces: set[str]) -> bool:
        """Whether the status may have to change, although the changed namespaces and Tenants are not units of the parent."""
        if state.last_plan.hints.unmatched and not intent.scope.home:
            return True
        by_namespace = intent.family is Family.NATIVE and intent.scope.kind in (ScopeKind.NAMESPACE, ScopeKind.ALL_NAMESPACES)
        return by_namespace and any(is_reserved(name, self.reserved) for name in namespaces)

    @staticmethod
    def _units_in(state: ParentState, namespaces: set[str]) -> set[str]:
        """The units that are these namespaces, or that have targets in them."""
        units = {
            record.unit for record in state.records.values() if record.ref.namespace in namespaces or record.unit in namespaces
        }
        return units | (namespaces & (state.last_plan.units or frozenset()))

    # Targets.

    def target(self, key: Key, before: Live | None, after: Live | None) -> None:
        """A managed object was created, changed or deleted (`after` is None)."""
        holders = {hold.parent for live in (before, after) if live is not None for hold in live.holdings}
        for uid in holders:
            state = self.states.get(uid)
            if state is None:
                continue
            if key not in state.in_flight:
                moved = before is not None and after is not None and before.version != after.version
                self.compare(state, key, after, changed=moved)
            elif after is None and before is not None:
                state.in_flight.note_deleted(before.uid)  # the pending response is older than this deletion

    def compare(self, state: ParentState, key: Key, live: Live | None, *, changed: bool = False) -> None:
        """Queue the unit of a target that differs from its record. `changed` means that another client has just written it."""
        record = state.records.get(key)
        if record is None or not record.uid:
            return
        if changed and live is not None and self.young(state.parent.uid):
            # A late write of the previous replica would have the same fields with other values: force an apply.
            state.put(key, replace(record, payload=""))
            self.queue.add(state.parent.uid, (record.unit,))
            return
        mine = live.held_by(state.parent.manager) if live is not None else None
        as_recorded = live is not None and mine is not None and live.uid == record.uid and mine.fields == record.fields
        if not as_recorded or (live is not None and live.terminating) or record.reason in ANY_CHANGE_MATTERS:
            self.queue.add(state.parent.uid, (record.unit,))

    def kind_seen(self, group: str, kind: str) -> None:
        """A kind was listed: compare all its targets, which may have changed while no watch was running."""
        for state in self.states.values():
            for key in list(state.records):
                if (key.group, key.kind) == (group, kind) and key not in state.in_flight:
                    self.compare(state, key, self.index.live(key))

    def kind_unseen(self, group: str, kind: str) -> None:
        """A kind cannot be watched: queue one unit of each affected parent, so that its status reports this."""
        for uid, state in self.states.items():
            unit = next((record.unit for key, record in state.records.items() if (key.group, key.kind) == (group, kind)), None)
            if unit is not None:
                self.queue.add(uid, (unit,))

    def kinds_changed(self) -> None:
        """CRDs changed: queue the parents that wait for a kind."""
        for uid, state in self.states.items():
            unserved = any(each.unserved for each in state.last_plan.instances.values())
            if unserved or any(each.problem.reason == Reason.KIND_UNKNOWN for each in state.last_plan.all_problems()):
                self.queue.add(uid)

    # Sources.

    def source(self, source: Source, namespace: str) -> None:
        """A source changed in this namespace ("" for cluster scope)."""
        for uid, units in self.sources.get(source, {}).items():
            if "" in units:
                self.queue.follow(uid)
            elif namespace in units:
                self.queue.follow(uid, namespace)

    def source_seen(self, source: Source) -> None:
        """The watch of a source has started: queue its readers, because it may have changed since they read it."""
        for uid, units in self.sources.get(source, {}).items():
            self.queue.add(uid, None if "" in units else units)

    def missed(self, uid: str, source: Source, units: frozenset[str]) -> None:
        """A source changed during a reconcile: queue the units that read it for the first time, which the event did not reach."""
        for unit in units - self.sources.get(source, {}).get(uid, frozenset()):
            self.queue.follow(uid, unit or None)

    def read_by(self, uid: str, sources: Iterable[tuple[Source, frozenset[str]]]) -> set[Source]:
        """Set the sources of a parent. Returns the sources that no parent reads any more."""
        wanted = dict(sources)
        for source, units in wanted.items():
            self.sources.setdefault(source, {})[uid] = units
        dropped = {source for source, readers in self.sources.items() if uid in readers and source not in wanted}
        for source in dropped:
            self.sources[source].pop(uid)
        unread = {source for source in dropped if not self.sources[source]}
        for source in unread:
            del self.sources[source]
        return unread


def namespace_of(manifest: Manifest) -> str:
    """`metadata.namespace`, "" for cluster scope."""
    namespace: str = manifest["metadata"].get("namespace", "")
    return namespace
