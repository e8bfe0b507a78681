"""The inputs and the result of an action."""

import asyncio
from collections.abc import Callable
from dataclasses import field
from datetime import datetime

from copyhold.apis.problems import Conflict, Gone, Problem, Stale
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.reconcile.applying.denials import Denials
from copyhold.manager.reconcile.applying.writing import UNGUARDED, RecreateGuard
from copyhold.manager.reconcile.planning.live import CreatedBy
from copyhold.policy.defaults import WIDTH
from copyhold.policy.plan.decide import Decision, Owner
from copyhold.policy.plan.records import settle
from copyhold.policy.ssa.ownership import Live


@value_class
class Outcome:
    """The result of one decision. If `record` is None, the record is dropped. `live` is the object in the response, if any."""

    decision: Decision
    record: Record | None
    problem: Problem | None = None
    live: Live | None = None
    wrote: bool = False
    orphan_digest: str = ""  # of an object that was orphaned; while it matches, the parent can manage the object again

    @property
    def stale(self) -> bool:
        """Whether the target changed concurrently, and must be read and planned again."""
        return isinstance(self.problem, Stale) and not isinstance(self.problem, Conflict)


Stopped = Callable[[], bool]
"""Called before each write. Once it is true, the writes in flight complete, and no other starts."""


def never() -> bool:
    """The `Stopped` of work that must complete, such as a revocation."""
    return False


@value_class
class ExecuteOptions:
    """The executor's inputs besides the plan."""

    cluster: Cluster
    now: Callable[[], datetime]
    exists: Callable[[str], bool] = lambda _uid: True  # whether a parent exists
    holds: Callable[[], bool] = lambda: True  # whether this replica still has the Lease
    until: datetime | None = None  # nothing is applied from this time on
    whole: bool = False  # after a failure, skip the later ranks (for a permit: the permissions)
    width: int = WIDTH
    denials: Denials = field(default_factory=Denials)
    writers: asyncio.Semaphore | None = None  # limits the concurrent writes of several plans
    stopped: Stopped = never
    recreate: RecreateGuard = UNGUARDED
    created_by: CreatedBy | None = None
    finalizing: bool = False  # the parent is deleted, often together with the roles of its ServiceAccount


def failure_outcome(owner: Owner, decision: Decision, problem: Problem) -> Outcome:
    """The outcome of a failed write. An unwanted target that no longer exists counts as pruned."""
    if isinstance(problem, Gone) and decision.item.desired is None:
        return Outcome(decision, None)
    return Outcome(decision, settle(decision, owner, problem), problem)
