"""The running manager: watches wake, a queue hands out parents, a few workers reconcile them.

Nothing polls but the safety resync.
"""

import asyncio
import random
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import partial
from time import monotonic
from typing import Any

import structlog

from apis.intent import Family, Group
from apis.kind import NATIVE, Kind, Parent
from apis.meta import Key, Manifest, older
from apis.problems import Conflict, Invalid, Problem, Stale
from apis.reasons import Reason
from manager.controller.cache import Cache
from manager.controller.cache_sync import catch_up
from manager.controller.informers import Informers
from manager.controller.periodic import keeping_keys, sweeping
from manager.controller.queue import Queue, Work
from manager.controller.tenant_status import TenantStatusLoop
from manager.controller.triggers import Triggers
from manager.election.elector import Elector, NoElection
from manager.kube.interfaces import Cluster, Resource
from manager.permits.controller.context import Permits
from manager.permits.controller.reconciler import reconcile, verification_errors
from manager.permits.controller.template_status import PermitTemplateLoop
from manager.reconcile.context import ReconcileContext, Result
from manager.reconcile.executor import Outcome
from manager.reconcile.index import TargetIndex
from manager.reconcile.inventory import Inventory
from manager.reconcile.live import resource_of
from manager.reconcile.plan_context import PlanContext
from manager.reconcile.planner import Proposal
from manager.reconcile.recover import recover
from manager.reconcile.state import WHOLE, ParentState, pruned_of, ready_of
from manager.render.coercion import Schemas
from manager.render.helm.charts import Charts
from manager.render.pool import Renderer
from manager.stakater.families import KEEPERS, StatusLoops, reconcile_any
from policy.account import Accounts
from policy.permits.schedule import ending
from policy.plan.backoff import backoff

log = structlog.get_logger("copyhold")


ENDING = 16
"""Permits whose access is taken back at the same time, whatever else goes on: most of it is waiting for the server."""

PRESSING = "pressing"
"""The line of the queue in which they stand. The other lines are families: none waits for the slow passes of another."""


@dataclass(frozen=True, slots=True)
class Options:
    """How the manager runs. `workers`: parents of a family at the same time; `width`: requests for the targets of one parent."""

    accounts: Accounts = field(default_factory=Accounts)
    workers: int = 4
    width: int = 24
    waits: int = 64  # watches on foreign objects that something waits for
    streams: int = 200  # watches on what templates and copies read
    patience: float = 1.0  # seconds that a target which is not wanted any more waits for another parent to take it over
    families: frozenset[Family] = NATIVE
    kinds: frozenset[Kind] | None = None  # parents of these kinds only; None: of all
    keeps: bool = True  # does it look after Templates, Tenants and permit templates?


@dataclass(frozen=True, slots=True)
class Observer:
    """Whom the controller tells what it does."""

    event: Callable[[Parent, str, Reason, str], None] = lambda _parent, _type, _reason, _note: None
    passed: Callable[[ParentState, str, float], None] = lambda _state, _result, _seconds: None
    dropped: Callable[[Parent], None] = lambda _parent: None
    template: Callable[[Manifest, bool | None], None] = lambda _template, _ready: None  # is it Ready? None: it is gone
    kept: Callable[[Key, bool, float], None] = lambda _template, _failed, _seconds: None  # one look at a family's Template
    conflict: Callable[[Parent], None] = lambda _parent: None
    interrupted: Callable[[str, str], None] = lambda _resource, _cause: None  # a watch, and what ended it


class Controller:
    """One replica. `start` returns when everything has been seen once; `run` works until it is cancelled."""

    def __init__(
        self,
        cluster: Cluster,
        renderer: Renderer,
        schemas: Schemas,
        options: Options,
        *,
        elector: Elector | None = None,
        told: Observer | None = None,
        now: Callable[[], datetime] = lambda: datetime.now(UTC),
        keep_policies: Callable[[], Awaitable[None]] | None = None,
        permits: Permits | None = None,
        charts: Charts | None = None,
    ) -> None:
        """Without `permits` (keys and admission) nobody could prove who asked for what, so permits are left alone.

        `charts` renders those that Templates name.
        """
        self.cluster = cluster
        self.renderer = renderer
        self.schemas = schemas
        self.options = options
        self.elector = elector or NoElection()
        self.told = told or Observer()
        self.now = now
        self.permits = permits
        self.charts = charts
        self.cache = Cache()
        self.index = TargetIndex()
        self.queue: Queue[str] = Queue(self._line)
        self.states: dict[str, ParentState] = {}
        reserved = frozenset({options.accounts.manager_namespace})
        self.tenancies = TenantStatusLoop(cluster, self.cache, self.elector, now)
        self.templates = PermitTemplateLoop(cluster, self.cache, self.elector, now, self._check, self.told.template)
        kept = options.families & KEEPERS.keys() if options.keeps else frozenset[Family]()
        self.keepers = StatusLoops(
            {
                family: KEEPERS[family](cluster, self.cache, self.elector, now, self._surroundings, self.told.kept)
                for family in kept
            }
        )
        self.triggers = Triggers(
            self.cache,
            self.index,
            self.queue,
            self.states,
            reserved,
            tenant_changed=self.tenancies.changed,
            template_changed=self.templates.changed,
            spaces_changed=self.templates.moved,
            shelf_changed=self.keepers.changed,
            young=self.elector.young,
        )
        self.informers = Informers(
            cluster,
            self.cache,
            self.index,
            self.triggers,
            options.streams,
            options.waits,
            keep_policies,
            self.told.interrupted,
            options.families,
        )
        self._tasks: list[asyncio.Task[None]] = []
        self._draining: dict[int, Callable[[str], bool]] = {}

    async def _check(self, groups: Sequence[Group]) -> list[Invalid]:
        return await self.renderer.check(groups)

    # Life.

    async def start(self) -> None:
        """Watch what is ours and wait until all of it has been seen; then the first passes begin."""
        await self.informers.start()
        for uid in self.cache.parents:
            self.queue.add(uid)
        for name in self.cache.tenants:
            self.tenancies.changed(name)
        for key in self.cache.library:
            self.keepers.changed(key)
        self._work_on(*(self._work(family) for family in self.options.families for _ in range(self.options.workers)))
        self._work_on(sweeping(self.cluster, self.index, self.cache, self.elector, self.permits))
        self._work_on(*(keeper.run() for keeper in self.keepers))
        if self.options.keeps:
            self._work_on(self.tenancies.run())
        if self.permits is not None:
            for uid in self.cache.templates:
                self.templates.changed(uid)
            self._work_on(*(self._work(PRESSING) for _ in range(ENDING)))
            self._work_on(self.templates.run(), keeping_keys(self.permits.keyring))

    def _work_on(self, *work: Coroutine[Any, Any, None]) -> None:
        self._tasks.extend(asyncio.create_task(each) for each in work)

    async def stop(self) -> None:
        """End the workers where they are: memory was written before targets, so nothing is lost."""
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        self._tasks.clear()
        self.queue.stop()
        await self.informers.stop()

    def gained(self) -> None:
        """Parents became ours: look at all of them; those that are not ours are left alone."""
        self.informers.hurry()
        for uid in self.cache.parents:
            self.queue.add(uid)
        for name in self.cache.tenants:
            self.tenancies.changed(name)
        for uid in self.cache.templates:
            self.templates.changed(uid)
        for key in self.cache.library:
            self.keepers.changed(key)

    async def drain(self, shard: int, belongs: Callable[[str], bool]) -> None:
        """The parents of a shard will be another replica's: begin nothing for them any more, and wait for what runs."""
        self._draining[shard] = belongs
        await self.queue.ended(belongs)

    def lost(self, shard: int, belongs: Callable[[str], bool]) -> None:
        """These parents stopped being ours: what was known of them is not trusted any more, also when they come back soon."""
        self._draining.pop(shard, None)
        for uid in [uid for uid in self.states if belongs(uid)]:
            self._drop(uid)

    async def idle(self) -> None:
        """Wait until nothing is left to do now (appointments may stand)."""
        await self.queue.still()

    # Work.

    def _line(self, uid: str) -> str:
        """Access that is over waits for nobody's fan-out. Without workers for permits nobody would take it."""
        parent = self.cache.parents.get(uid)
        if parent is None:
            return min(self.options.families)  # it is gone: the first who comes by forgets it
        over = self.permits is not None and parent.kind.gated and ending(parent.object, self.now())
        return PRESSING if over else parent.kind.family

    async def _work(self, line: str) -> None:
        while True:
            uid, work = await self.queue.take(line)
            try:
                with self.elector.writing(uid):
                    await self._pass(uid, work)
            except Problem as problem:
                self._failed(uid, problem)
            except Exception:
                log.exception("pass failed by a defect", parent=self._name(uid))
                self.queue.later(uid, None, 30.0)
            finally:
                self.queue.done(uid)

    def _failed(self, uid: str, problem: Problem) -> None:
        """Memory could not be read or written: nothing is known for sure, so begin anew after a while."""
        state = self.states.get(uid)
        attempt = state.attempt(WHOLE) if state is not None else 0
        if isinstance(problem, Stale):
            self._drop(uid)
        delay = backoff(problem, attempt, random.random())  # noqa: S311 - spreads load, guards nothing
        self.queue.later(uid, None, delay if delay is not None else 30.0)
        log.warning("pass held", parent=self._name(uid), reason=str(problem.reason), message=str(problem), again_in=delay)

    def _name(self, uid: str) -> str:
        parent = self.cache.parents.get(uid)
        return str(parent) if parent is not None else uid

    async def _pass(self, uid: str, work: Work) -> None:
        parent = self.cache.parents.get(uid)
        if parent is None:
            self._drop(uid)
            return
        if not self._ours(parent):
            self._drop(uid)
            return
        started = monotonic()
        state = await self._state(parent)
        if self.permits is not None and parent.kind.gated:
            result = await reconcile(self.ctx, state, self.permits)
        else:
            result = await reconcile_any(self.ctx, state, None if work.whole else frozenset(work.units))
        # Told first: a parent that is finished is dropped right after, from the metrics too.
        self.told.passed(state, "finished" if result.finished else "done", monotonic() - started)
        self._follow(state, result, whole=work.whole)

    def _ours(self, parent: Parent) -> bool:
        wanted = self.options.kinds is None or parent.kind in self.options.kinds
        if parent.kind.gated and self.permits is None:
            return False
        leaving = any(belongs(parent.uid) for belongs in self._draining.values())
        return wanted and not leaving and self.elector.holds(parent.uid)

    async def _state(self, parent: Parent) -> ParentState:
        """What we know of a parent; read from memory the first time, with its targets under watch before anything is decided."""
        state = self.states.get(parent.uid)
        if state is None or _transitioned(state.parent, parent):
            inventory = await Inventory.load(self.cluster, parent)
            records = dict(inventory.records)
            if not records and parent.kind.finalizer in parent.finalizers and await self._lost(parent):
                records = await recover(self.cluster, parent)
            state = ParentState(parent, inventory, records, pruned=pruned_of(parent), told=ready_of(parent))
            await self.informers.targets(_kinds_of(state))
            self.states[parent.uid] = state
        if not older(parent.resource_version, state.parent.resource_version):
            state.parent = parent
        return state

    async def _lost(self, parent: Parent) -> bool:
        """Is it no wonder that nothing is recorded, or was memory lost? Of a permit, also when it cannot be proved.

        A finalizer and a status without our words are what an original leaves: then nothing of ours is anywhere.
        """
        if "observedGeneration" not in parent.status:
            return parent.kind.family is Family.NATIVE or parent.deleting or not parent.status
        return self.permits is not None and parent.kind.gated and bool(await verification_errors(self.permits, parent.object))

    def _follow(self, state: ParentState, result: Result, *, whole: bool) -> None:
        uid = state.parent.uid
        if result.finished:
            self._drop(uid)
            return
        for unit, seconds in result.after.items():
            self.queue.later(uid, None if unit == WHOLE else unit, seconds)
        self.informers.sources(uid, state.sources)
        self.informers.wait_for(uid, result.waits, keep=not whole)
        intent = self.cache.intent(state.parent)
        if whole and intent is not None and intent.resync > 0:
            self.queue.later(uid, None, intent.resync * (1 + random.random() / 10))  # noqa: S311 - spreads load

    def _drop(self, uid: str) -> None:
        state = self.states.pop(uid, None)
        self.queue.forget(uid)
        self.informers.forget(uid)
        if state is not None:
            self.told.dropped(state.parent)

    # What reconciling asks for.

    @property
    def ctx(self) -> ReconcileContext:
        """The world as it is at this moment, for one pass."""
        return ReconcileContext(
            cluster=self.cluster,
            plan_ctx=self._plan_ctx,
            now=self.now,
            monotonic=monotonic,
            dependencies=self.cache.dependencies,
            holds=self.elector.holds,
            grace=self.elector.young,
            urgent=lambda parent, free: self.queue.urgent(parent.uid, free),
            tell=self.told.event,
            watch=self._watch,
            unwatched=self._unwatched,
            settled=self._settled,
            width=self.options.width,
            patience=self.options.patience,
        )

    def _plan_ctx(self, parent: Parent) -> PlanContext:
        return self._surroundings(lambda text: self.told.event(parent, "Normal", Reason.SOURCE_MISSING, text))

    def _surroundings(self, note: Callable[[str], None] = lambda _text: None) -> PlanContext:
        return PlanContext(
            reader=self.cluster,
            renderer=self.renderer,
            schemas=self.schemas,
            tenancy=self.cache.tenancy,
            accounts=self.options.accounts,
            index=self.index,
            exists=self.cache.exists,
            records_say=self._records_say,
            note=note,
            templates=self.cache.template,
            catch_up=partial(catch_up, self.cluster, self.cache),
            charts=self.charts,
        )

    async def _records_say(self, uid: str, key: Key) -> bool:
        """Does a parent record that it created this target? From its own memory, wherever it is reconciled."""
        parent = self.cache.parents.get(uid)
        if parent is None:
            return False
        state = self.states.get(uid)
        records = state.records if state is not None else (await Inventory.load(self.cluster, parent)).records
        record = records.get(key)
        return record is not None and (record.created or record.pending)

    def _watch(self, proposal: Proposal) -> None:
        self.informers.begin(proposal.kinds)

    def _unwatched(self, state: ParentState) -> tuple[str, ...]:
        return tuple(sorted(resource.plural for resource in _kinds_of(state) if self.informers.refused(resource)))

    def _settled(self, state: ParentState, outcome: Outcome) -> None:
        """What the server answered goes into the index at once, so that the watch's echo is no news: others are told here."""
        key, live = outcome.decision.key, outcome.live
        if isinstance(outcome.problem, Conflict):
            self.told.conflict(state.parent)
        vanished = live is not None and (live.uid in state.vanished or self.index.gone_since(key, live))
        if live is not None and outcome.wrote and live.holdings and not vanished:
            before, after = self.index.note(key, live)
            self.triggers.target(key, before, after)
            state.in_flight.discard(key)
            if after is not live:
                # The watch was ahead of our answer, and its event passed us by while the write was in flight.
                self.triggers.compare(state, key, after, changed=True)
        elif outcome.wrote and (live is not None or outcome.record is None):
            # Gone, or nobody's any more: the watch does not show it, or has said its last word about it already.
            known = live or outcome.decision.item.live
            before = self.index.remove(key, known.uid if known else "")
            self.triggers.target(key, before, None)
        state.in_flight.discard(key)
        if live is not None and vanished:
            state.vanished.discard(live.uid)
            self.triggers.compare(state, key, None)


def _transitioned(known: Parent, parent: Parent) -> bool:
    """Did somebody else write the status of what gives access? Then memory begins anew, or its next write would be refused."""
    newer = older(known.resource_version, parent.resource_version)
    return parent.kind.gated and newer and known.status != parent.status


def _kinds_of(state: ParentState) -> frozenset[Resource]:
    return frozenset(resource_of(record) for record in state.records.values() if record.resource)
