"""The interface between the controller and a reconciler: the inputs and the result of a reconcile."""

import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Protocol

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.common.turns import Usage
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.reconcile.plan.proposal import Proposal
from copyhold.manager.reconcile.read.impersonation import Impersonation
from copyhold.manager.reconcile.read.plan_context import Dependencies, PlanContext
from copyhold.manager.reconcile.read.sources import Source
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState
from copyhold.policy.settings import ControllerSettings


@value_class
class Wait:
    """An object that Copyhold does not manage, and whose change triggers a reconcile of a unit."""

    resource: Resource
    namespace: str
    name: str
    unit: str


@dataclass(slots=True)
class Result:
    """The requeue delays of a reconcile, and the objects to watch until then."""

    after: dict[str, float] = field(default_factory=dict)  # seconds, by unit or WHOLE
    waits: set[Wait] = field(default_factory=set)
    finished: bool = False  # the parent is finalized

    def requeue_after(self, unit: str, seconds: float | None) -> None:
        """Reconcile a unit again after this many seconds. The earliest request wins, and None requests nothing."""
        if seconds is not None:
            self.after[unit] = min(seconds, self.after.get(unit, seconds))

    def requeue(self, unit: str) -> None:
        """Reconcile a unit again as soon as a worker is free."""
        self.after[unit] = 0.0

    @property
    def is_repeated(self) -> bool:
        """Whether a full reconcile follows at once, which means that the work of this one is not complete."""
        return self.after.get(WHOLE) == 0.0

    def merge(self, other: Result) -> None:
        """Add the result of another step of the same reconcile."""
        for unit, seconds in other.after.items():
            self.requeue_after(unit, seconds)
        self.waits |= other.waits
        self.finished |= other.finished


@value_class
class Clock:
    """The time of day in UTC, and monotonic seconds."""

    now: Callable[[], datetime]
    monotonic: Callable[[], float] = time.monotonic


class Scheduler(Protocol):
    """A reconcile's access to the controller's cache, queue, watches and Leases."""

    def plan_context(self, parent: Parent) -> PlanContext:
        """The current inputs for planning this parent."""

    def dependencies(self, parent: Parent) -> Dependencies:
        """The dependency graph of a parent, and whether each parent in it is Ready."""

    def latest(self, parent: Parent) -> Parent | None:
        """The version of a parent that the watch has delivered last, or None after its deletion."""

    def holds(self, uid: str) -> bool:
        """Whether this replica may still write for the parent."""

    def grace(self, uid: str) -> float:
        """Seconds for which a write of the previous replica may still arrive."""

    def urgent(self, parent: Parent, free: Callable[[str], bool]) -> frozenset[str]:
        """Take the units from the queue that were triggered during this reconcile, and for which `free` returns True."""

    def has_backlog(self, parent: Parent) -> bool:
        """Whether other parents wait for the worker of this one."""

    def watch(self, proposal: Proposal) -> None:
        """Start watching the kinds that the proposal writes."""

    def unwatched(self, state: ParentState) -> tuple[str, ...]:
        """The resources of the parent's targets that the controller may not watch."""

    def unwatched_sources(self, sources: Iterable[Source]) -> tuple[str, ...]:
        """The names of the sources whose changes the controller does not see."""

    def settled(self, state: ParentState, outcome: Outcome) -> None:
        """Update the target index with the response to a write."""


@value_class
class Observer:
    """Callbacks for logs, Events, metrics and dashboards."""

    event: Callable[[Parent, str, Reason, str], None] = lambda _parent, _type, _reason, _note: None
    passed: Callable[[ParentState, str, float], None] = lambda _state, _result, _seconds: None  # a reconcile ended
    dropped: Callable[[Parent], None] = lambda _parent: None  # the parent is deleted, or moved to another replica
    template: Callable[[Manifest, bool | None], None] = lambda _template, _ready: None  # a permit template; None: deleted
    kept: Callable[[Key, bool, float], None] = lambda _template, _failed, _seconds: None  # a reconcile of a Template ended
    conflict: Callable[[Parent], None] = lambda _parent: None
    interrupted: Callable[[str, str], None] = lambda _resource, _cause: None  # a watch failed
    settled: Callable[[ParentState, Outcome], None] = lambda _state, _outcome: None  # a decision was executed
    usage: Callable[[Parent], Usage] = lambda _parent: Usage()  # where its reconciles count


@value_class
class ReconcileContext:
    """Everything that a reconcile needs besides the parent."""

    cluster: Cluster
    clock: Clock
    scheduler: Scheduler
    observer: Observer = field(default_factory=Observer)
    settings: ControllerSettings = field(default_factory=lambda: ControllerSettings(patience=0.0))  # a single call cannot wait
    impersonation: Impersonation | None = None  # only a controller checks it

    def without_delay(self) -> ReconcileContext:
        """This context without `patience`: the delay in which another parent can adopt a target before its removal."""
        return replace(self, settings=replace(self.settings, patience=0.0))


class Reconciler(Protocol):
    """Reconciles the parents of one kind."""

    async def reconcile(self, ctx: ReconcileContext, state: ParentState, units: frozenset[str] | None) -> Result:
        """Reconcile these units, or the whole parent if None. Raises the problems of saving the inventory."""

    def urgent(self, parent: Parent) -> bool:
        """Whether the parent must not wait behind others in the queue, such as an expired permit."""

    async def inventory_lost(self, parent: Parent) -> bool:
        """Whether a parent that has the finalizer and no records may have targets anyway."""
