"""The executor's inputs besides the plan."""

import asyncio
from collections.abc import Callable
from dataclasses import field
from datetime import datetime

from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.reconcile.interruption import Stopped, never
from copyhold.manager.reconcile.read.denials import Denials
from copyhold.manager.reconcile.read.live import CreatedBy
from copyhold.manager.reconcile.write.attempts import UNGUARDED, RecreateGuard
from copyhold.policy.defaults import WIDTH


@value_class
class ExecuteOptions:
    """The executor's inputs besides the plan."""

    cluster: Cluster
    now: Callable[[], datetime]
    exists: Callable[[str], bool] = lambda _uid: True  # whether a parent exists
    holds: Callable[[], bool] = lambda: True  # whether this replica still has the Lease
    until: datetime | None = None  # nothing is applied from this time on
    whole: bool = False  # after a failure, skip the kinds that are applied later, such as the permissions of a permit
    width: int = WIDTH  # the number of concurrent writes
    denials: Denials = field(default_factory=Denials)
    writers: asyncio.Semaphore | None = None  # limits the concurrent writes of several plans
    stopped: Stopped = never
    recreate: RecreateGuard = UNGUARDED
    created_by: CreatedBy | None = None  # whether another parent's inventory says that it has created a target
    finalizing: bool = False  # the parent is deleted, often together with the roles of its ServiceAccount
