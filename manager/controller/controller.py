"""The controller: watch events fill a queue, and workers pass each queued parent to the reconciler of its kind."""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Coroutine, Mapping, Sequence
from dataclasses import field
from datetime import datetime
from time import monotonic
from typing import Any

import structlog

from copyhold.apis.copyhold.tenantresource import KIND as TENANT_RESOURCE
from copyhold.apis.kind import Kind, Parent
from copyhold.apis.meta import older
from copyhold.apis.problems import Gone, Problem, Stale, Unavailable
from copyhold.apis.values import value_class
from copyhold.manager.common.jitter import jitter
from copyhold.manager.common.plan_memory import PlanMemory
from copyhold.manager.common.progress import Progress, ended
from copyhold.manager.common.source_budget import SourceBudget
from copyhold.manager.common.turns import TURN, Turn
from copyhold.manager.controller.cache import Cache, is_ready
from copyhold.manager.controller.informers import Informers
from copyhold.manager.controller.overdue import OverdueParents
from copyhold.manager.controller.queue import Queue, Work
from copyhold.manager.controller.scheduler import ReplicaScheduler, kinds_of
from copyhold.manager.controller.target_limit import TargetLimit
from copyhold.manager.controller.triggers import Listeners, Triggers
from copyhold.manager.controller.workers import Workers
from copyhold.manager.election.elector import Elector
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.reconcile.context import Clock, Observer, ReconcileContext, Reconciler, Result
from copyhold.manager.reconcile.early_revocation import revoke_early
from copyhold.manager.reconcile.finalize import prune_without_finalizer
from copyhold.manager.reconcile.hooks import Prune
from copyhold.manager.reconcile.new_namespaces import apply_new_namespaces, find_new_namespaces
from copyhold.manager.reconcile.prune.all_targets import prune_all
from copyhold.manager.reconcile.prune.unfinished_bindings import has_bindings
from copyhold.manager.reconcile.read.impersonation import Impersonation
from copyhold.manager.reconcile.read.index import TargetIndex
from copyhold.manager.reconcile.read.plan_context import InstanceSource
from copyhold.manager.reconcile.report.aborted import report_aborted
from copyhold.manager.reconcile.state.inventory import Inventory
from copyhold.manager.reconcile.state.packed import unpacked
from copyhold.manager.reconcile.state.parent_state import WHOLE, ParentState, pruned_of, reported_ready
from copyhold.manager.reconcile.state.recover import recover
from copyhold.manager.reconcile.write.backoff import retry_delay
from copyhold.manager.reconcile.write.finalizer import patch_finalizer
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.pool import Renderer
from copyhold.manager.transport import client
from copyhold.policy.fairness import tenant_of
from copyhold.policy.indexes import Tracked
from copyhold.policy.kube.contents import grants_access
from copyhold.policy.memory import source_bytes
from copyhold.policy.plan.deletion import lacks_finalizer
from copyhold.policy.plan.ownership.unchanged_orphans import orphans_of
from copyhold.policy.settings import ControllerSettings
from copyhold.policy.state.layout import INLINE

log = structlog.get_logger("copyhold")

URGENT = "urgent"
"""The name of the subqueue for urgent parents. Each API group also has its own, so that a slow group delays no other."""

URGENT_WORKERS = 16
"""The number of urgent parents that are reconciled concurrently. They mostly wait for the API server."""

TENANTS = "tenants"
"""The name of the subqueue for TenantResources, so that they do not wait behind large GlobalTenantResources."""

TENANT_WORKERS = 4
"""That subqueue has this many times `--workers` workers, because a small parent sends few requests at a time."""

PERMITS = "permits"
"""The name of the subqueue for the permits that are not urgent. It has as many workers as that of TenantResources."""

SILENT_ATTEMPTS = 3
"""The number of consecutive transient failures that are only logged, and not reported in the status."""

FAILURE_DELAY = 30.0
"""Seconds until a parent is reconciled again after a failure that has no back-off."""

ACCESS_POLL = 30.0
"""Seconds between two reconciles of a parent with roles or bindings, if one of its sources has no watch."""

Standby = Callable[[ReconcileContext, str, Parent | None], Awaitable[float | None]]
"""Runs for a parent that another replica reconciles, and returns the seconds until the next call.

The parent is None if it is deleted, or if this replica reconciles it.
"""


@value_class
class Extensions:
    """What the application adds to the controller. A parent whose kind has no reconciler is ignored."""

    reconcilers: Mapping[Kind, Reconciler]
    tasks: Sequence[Callable[[], Coroutine[Any, Any, None]]] = ()  # run in the background until the controller stops
    instances: InstanceSource | None = None
    listeners: Listeners = field(default_factory=Listeners)
    pruners: Mapping[Kind, Prune] = field(default_factory=dict)  # for the kinds that do not prune with `prune_all`
    standby: Standby | None = None


class Controller:
    """One replica of the controller. Apart from the resync, it polls only what it cannot watch."""

    def __init__(
        self,
        cluster: Cluster,
        renderer: Renderer,
        schemas: Schemas,
        settings: ControllerSettings,
        extensions: Extensions,
        cache: Cache,
        elector: Elector,
        observer: Observer,
        now: Callable[[], datetime],
        keep_policies: Callable[[], Awaitable[None]] | None = None,
    ) -> None:
        self.cluster = cluster
        self.settings = settings
        self.cache = cache
        self.elector = elector
        self.observer = observer
        self.extensions = extensions

        self.index = TargetIndex()
        self.queue: Queue[str] = Queue(self._subqueue, self._tenant)
        self.states: Tracked[str, ParentState] = Tracked()
        reserved = frozenset({settings.namespace})
        listeners = extensions.listeners
        self.triggers = Triggers(
            cache, self.index, self.queue, self.states, reserved, late_write_seconds=elector.young, **listeners
        )
        limits = settings.streams, settings.waits
        self.informers = Informers(
            cluster, cache, self.index, self.triggers, *limits, keep_policies, observer.interrupted, settings.families
        )
        self.scheduler = ReplicaScheduler(
            cluster,
            renderer,
            schemas,
            settings,
            extensions.instances,
            elector,
            observer,
            self.triggers,
            self.informers,
            TargetLimit(cache, self.states, settings.max_tenant_targets),
            SourceBudget(source_bytes(settings.memory_limit)),
            PlanMemory(source_bytes(settings.memory_limit)),
        )
        self.ctx = ReconcileContext(cluster, Clock(now), self.scheduler, observer, settings, Impersonation(cluster))

        self._tasks: list[asyncio.Task[None]] = []
        self._progress = Progress()
        self._workers = Workers(self.queue, self._progress, self._work)
        self._overdue = OverdueParents(self.queue, self._revoke_queued)
        self._draining: dict[int, Callable[[str], bool]] = {}  # by shard: whether a UID belongs to it
        self._aborted: Counter[str] = Counter()  # consecutive reconciles that ended before the status was written

    async def start(self) -> None:
        """Wait until the cache is filled, then start the workers and the background tasks."""
        await self.informers.start()
        self.triggers.resync()

        subqueues = [*self.settings.families] + [TENANTS, PERMITS] * TENANT_WORKERS
        subqueues *= self.settings.workers
        subqueues += [URGENT] * URGENT_WORKERS
        for subqueue in subqueues:
            self._workers.add(subqueue)
        work = [self._workers.supervise(), self.queue.review(), self._overdue.run(), *(task() for task in self.extensions.tasks)]
        self._tasks.extend(map(asyncio.create_task, work))

    async def stop(self) -> None:
        """Cancel the workers. That loses nothing, because targets are recorded before they are created."""
        tasks = [*self._tasks, *self._workers.tasks.values()]
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        self._workers.tasks.clear()
        self._tasks.clear()
        self.queue.stop()
        await self.informers.stop()

    def gained(self, belongs: Callable[[str], bool] = lambda _uid: True) -> None:
        """Queue the objects of a shard that this replica has acquired."""
        self.informers.retry_failed()
        self.informers.repair_policies()  # the previous holder may be an older version, which has restored its own policies
        self.triggers.resync(belongs)

    async def drain(self, shard: int, belongs: Callable[[str], bool]) -> None:
        """Prepare to release a shard: start no reconcile of its parents, and wait for the running ones."""
        self._draining[shard] = belongs
        await self.queue.ended(belongs)
        await self._overdue.ended(belongs)

    def lost(self, shard: int, belongs: Callable[[str], bool]) -> None:
        """Discard the state of the parents in a shard that this replica has lost, because another replica may now change them."""
        self._draining.pop(shard, None)
        for uid in [uid for uid in self.states if belongs(uid)]:
            self._drop(uid)
        for uid in filter(belongs, self.cache.parents):
            self.queue.add(uid)  # so that `Standby` runs for it

    def ended(self) -> list[str]:
        """One line for each worker, background task or watch that has ended."""
        return ended([*self._tasks, *self._workers.tasks.values()]) + self.informers.ended()

    def stuck(self) -> list[str]:
        """One line for each reconcile that makes no progress."""
        return [f"the reconcile of the parent with the UID {uid} is stuck" for uid in self._progress.stuck()]

    async def idle(self) -> None:
        """Wait until the queue is empty. Delayed requeues may remain."""
        await self.queue.wait_until_idle()

    def _subqueue(self, uid: str) -> str:
        parent = self.cache.parents.get(uid)
        if parent is None:
            return min(self.settings.families)  # the parent is deleted: any worker can discard its state
        reconciler = self.extensions.reconcilers.get(parent.kind)
        if reconciler is not None and reconciler.urgent(parent):
            return URGENT
        if parent.traits.temporary:
            return PERMITS
        return TENANTS if parent.kind is TENANT_RESOURCE else parent.kind.family

    def _tenant(self, uid: str) -> str:
        parent = self.cache.parents.get(uid)
        return "" if parent is None else tenant_of(parent, self.cache.tenancy)

    def _turn(self, uid: str) -> Turn:
        """The tenant whose share of the connections and the memory a reconcile uses."""
        parent = self.cache.parents.get(uid)
        if parent is None or not self._is_responsible_for(parent):
            return Turn(uid)
        tenant = self._tenant(uid) or uid
        is_permit = parent.traits.temporary
        return Turn(f"{PERMITS} of {tenant}" if is_permit else tenant, is_permit, self.observer.usage(parent))

    async def _work(self, subqueue: str, uid: str, work: Work) -> None:
        client.URGENT.set(subqueue == URGENT)
        client.GRANTING.set(subqueue == PERMITS)
        try:
            TURN.set(self._turn(uid))
            await self._overdue.ended(uid.__eq__)
            with self._progress.of(uid):
                with self.elector.writing(uid):
                    await self._attempt(uid, work)
                await self._stand_by(uid)
        except Exception:
            log.exception("reconcile failed with an internal error", parent=self._name(uid))
            self.queue.later(uid, None, FAILURE_DELAY)
        finally:
            self.scheduler.limit.release(uid)
            self.scheduler.memory.release(TURN.get())
            self._index_and_pack(uid)
            self.queue.done(uid)

    async def _revoke_queued(self, uid: str) -> None:
        """Run the early revocation for a parent that has waited too long in the queue."""
        parent = self.cache.parents.get(uid)
        if (
            parent is None
            or not parent.traits.has_groups
            or not parent.status.get("size")
            or not self._is_responsible_for(parent)
        ):
            return
        with self.elector.writing(uid):
            state = await self._state(unpacked(parent), self.extensions.reconcilers[parent.kind])
            if has_bindings(state):
                await self._watch_targets(state)
                await revoke_early(self.ctx, state)
        self._index_and_pack(uid)

    def _index_and_pack(self, uid: str) -> None:
        """Mark the parent's state for indexing by the triggers, and compress it."""
        if (state := self.states.get(uid)) is not None:
            self.states.changed.add(uid)
            state.pack(self.cache.parents.get(uid))

    async def _stand_by(self, uid: str) -> None:
        parent = self.cache.parents.get(uid)
        standby = self.extensions.standby
        if standby is None:
            return
        elsewhere = parent is not None and self._serves_kind_of(parent) and not self._is_responsible_for(parent)
        if (seconds := await standby(self.ctx, uid, parent if elsewhere else None)) is not None:
            self.queue.later(uid, None, seconds)

    async def _attempt(self, uid: str, work: Work) -> None:
        """Reconcile a parent. A failure is retried, and is shown on the parent unless it is brief."""
        try:
            await self._reconcile(uid, work)
        except Problem as problem:
            self._retry_later(uid, problem)
            parent = self.cache.parents.get(uid)
            state = self.states.get(uid)
            if isinstance(problem, Stale) or parent is None or not self._is_responsible_for(parent):
                return

            self._aborted[uid] += 1
            if not isinstance(problem, Unavailable) or self._aborted[uid] > SILENT_ATTEMPTS:
                await report_aborted(self.ctx, state.parent if state is not None else parent, state, problem)
        else:
            self._aborted.pop(uid, None)

    def _retry_later(self, uid: str, problem: Problem) -> None:
        """Retry the whole parent after a back-off, because its inventory could not be loaded or saved."""
        state = self.states.get(uid)
        failures = state.retries.failed(WHOLE) if state is not None else 0
        delay = retry_delay(problem, max(failures, self._aborted[uid]))
        if isinstance(problem, Stale) and not isinstance(problem, Gone):  # a deleted parent may still need its state
            self._drop(uid)
        self.queue.later(uid, None, delay if delay is not None else FAILURE_DELAY)
        log.warning("reconcile blocked", parent=self._name(uid), reason=str(problem.reason), message=str(problem), again_in=delay)

    def _name(self, uid: str) -> str:
        return str(self.cache.parents.get(uid, uid))

    async def _reconcile(self, uid: str, work: Work) -> None:
        parent = self.cache.parents.get(uid)
        earlier_state = self.states.get(uid)
        if earlier_state is not None and earlier_state.deleted_without_finalizer is not None:
            prune = self.extensions.pruners.get(earlier_state.parent.kind, prune_all)
            await prune_without_finalizer(self.ctx, earlier_state, earlier_state.deleted_without_finalizer, prune)
            self._drop(uid)
            return

        reconciler = (
            self.extensions.reconcilers.get(parent.kind) if parent is not None and self._is_responsible_for(parent) else None
        )
        if parent is None or reconciler is None:
            self._drop(uid)
            return

        started = monotonic()
        parent = unpacked(parent)
        outdated = earlier_state is not None and older(parent.resource_version, earlier_state.parent.resource_version)
        if lacks_finalizer(parent) and not outdated:  # first of all, because the inventory may be unreadable
            parent = await patch_finalizer(self.cluster, parent, present=True)

        state = await self._state(parent, reconciler)
        new_units = find_new_namespaces(self.ctx, state) if earlier_state is None and is_ready(state.parent) else frozenset()
        if new_units and state.inventory.layout.shards:  # a small parent is planned at once
            await apply_new_namespaces(self.ctx, state, new_units)
            self.queue.add(uid)  # behind the other parents, which may lack targets too
            return
        await self._watch_targets(state)
        if earlier_state is None and not new_units and self._can_wait(state, work):
            self.queue.add(uid)
            return

        result = await reconciler.reconcile(self.ctx, state, None if work.whole else frozenset(work.units | work.parts))
        # Report first: dropping a finished parent also removes its metrics.
        self.observer.passed(state, "finished" if result.finished else "done", monotonic() - started)
        if result.finished:
            self._drop(uid)
        else:
            self._requeue(state, result, started, whole=work.whole)

    def _can_wait(self, state: ParentState, work: Work) -> bool:
        """Whether a newly loaded parent looks unchanged while others wait. It is then requeued behind them."""
        parent = state.parent
        has_backlog = len(self.queue) > self.settings.workers
        if not has_backlog or work.units:
            return False
        if parent.traits.temporary or not is_ready(parent):
            return False
        return len(state.records) <= INLINE and not any(self.index.possibly_drifted(state.records, parent.manager))

    def _serves_kind_of(self, parent: Parent) -> bool:
        return self.settings.kinds is None or parent.kind in self.settings.kinds

    def _is_responsible_for(self, parent: Parent) -> bool:
        """Whether this replica serves the kind and has the shard of a parent, and is not about to release that shard."""
        is_draining = any(belongs(parent.uid) for belongs in self._draining.values())
        return self._serves_kind_of(parent) and not is_draining and self.elector.holds(parent.uid)

    async def _state(self, parent: Parent, reconciler: Reconciler) -> ParentState:
        """The state of a parent. The first call loads the inventory."""
        state = self.states.get(parent.uid)
        if state is None or _has_new_transition(state.parent, parent):
            state = await self._load_state(parent, reconciler)
            self.states[parent.uid] = state

        cache_lags = older(parent.resource_version, state.parent.resource_version)
        state.use(unpacked(state.parent) if cache_lags else parent)
        return state

    async def _load_state(self, parent: Parent, reconciler: Reconciler) -> ParentState:
        inventory = await Inventory.load(self.cluster, parent)
        records = await inventory.indexed()
        may_be_lost = not records and parent.kind.finalizer in parent.finalizers
        if may_be_lost and await reconciler.inventory_lost(parent):
            records.update(await recover(self.cluster, parent))

        return ParentState(parent, inventory, records, pruned_of(parent), reported_ready(parent), orphans=orphans_of(parent))

    async def _watch_targets(self, state: ParentState) -> None:
        """Wait for the watches on the recorded targets, once for each state."""
        if not state.is_watched:
            await self.informers.targets(kinds_of(state))
            state.is_watched = True

    def _requeue(self, state: ParentState, result: Result, started: float, *, whole: bool) -> None:
        uid = state.parent.uid
        for unit, seconds in result.after.items():
            self.queue.later(uid, None if unit == WHOLE else unit, seconds)
        self.informers.sources(uid, state.last_plan.sources, started)
        self.informers.wait_for(uid, result.waits, keep=not whole)
        if self._has_unwatched_access(state):
            self.queue.later(uid, None, ACCESS_POLL)

        intent = self.cache.outline(state.parent)
        if whole and intent is not None and intent.resync > 0:
            self.queue.later(uid, None, intent.resync * (1 + jitter() / 10))

    def _has_unwatched_access(self, state: ParentState) -> bool:
        has_access = any(grants_access(tally.key) for tally in state.records.counts)
        return has_access and bool(self.informers.unwatched(state.last_plan.sources))

    def _drop(self, uid: str) -> None:
        state = self.states.pop(uid, None)
        self._aborted.pop(uid, None)
        self.queue.forget(uid)
        self.informers.forget(uid)
        if state is not None:
            self.triggers.index_states()
            self.observer.dropped(state.parent)


def _has_new_transition(known: Parent, parent: Parent) -> bool:
    """Whether a user has written the status of a permit. The inventory must then be loaded again before it is saved."""
    return (
        parent.traits.signed_status and older(known.resource_version, parent.resource_version) and known.status != parent.status
    )
