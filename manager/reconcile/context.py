"""What reconciling a parent needs beside the parent, and what it answers: when to look again, and what to wait for."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import datetime

from apis.kind import Parent
from apis.reasons import Reason
from manager.kube.interfaces import Cluster, Resource
from manager.reconcile.executor import Outcome
from manager.reconcile.plan_context import PlanContext
from manager.reconcile.planner import Proposal
from manager.reconcile.state import ParentState


@dataclass(frozen=True, slots=True)
class Wait:
    """A foreign object that a unit waits for."""

    resource: Resource
    namespace: str
    name: str
    unit: str


@dataclass(slots=True)
class Result:
    """When to look again: seconds by unit (WHOLE for all), and what to watch meanwhile."""

    after: dict[str, float] = field(default_factory=dict)
    waits: set[Wait] = field(default_factory=set)
    finished: bool = False  # the parent has been taken down

    def requeue_after(self, unit: str, seconds: float | None) -> None:
        """Look at a unit again after this many seconds, or earlier if that was said before."""
        if seconds is not None:
            self.after[unit] = min(seconds, self.after.get(unit, seconds))

    def merge(self, other: "Result") -> None:
        """Take in what another pass over the same parent said."""
        for unit, seconds in other.after.items():
            self.requeue_after(unit, seconds)
        self.waits |= other.waits


@dataclass(frozen=True, slots=True)
class ReconcileContext:
    """What reconciling needs beside the parent: the cluster, the surroundings of this moment, time, and whom to tell."""

    cluster: Cluster
    plan_ctx: Callable[[Parent], PlanContext]
    now: Callable[[], datetime]
    monotonic: Callable[[], float]
    dependencies: Callable[[Parent], tuple[Mapping[str, tuple[str, ...]], Mapping[str, bool]]]
    holds: Callable[[str], bool] = lambda _uid: True
    grace: Callable[[str], float] = lambda _uid: 0.0
    urgent: Callable[[Parent, Callable[[str], bool]], frozenset[str]] = lambda _parent, _free: frozenset()
    tell: Callable[[Parent, str, Reason, str], None] = lambda _parent, _type, _reason, _note: None
    watch: Callable[[Proposal], None] = lambda _proposal: None
    unwatched: Callable[[ParentState], tuple[str, ...]] = lambda _state: ()
    settled: Callable[[ParentState, Outcome], None] = lambda _state, _outcome: None
    width: int = 24
    patience: float = 0.0  # seconds between the moment that a target is not wanted any more and its removal
