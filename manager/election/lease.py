"""Acquires and renews shard Leases by the protocol in `policy.election.leases`.

This runs in a thread with its own event loop and connections, so that a busy main loop cannot lose a Lease. The main loop is
notified through callbacks. Any thread can check the `Fence`. A write is sent, and its response is awaited, only while the Fence
is open. A request that reached the server in time may still be executed later.
"""

import asyncio
import threading
from collections.abc import Awaitable, Callable, Iterator
from contextlib import AbstractAsyncContextManager, contextmanager, suppress
from contextvars import ContextVar
from dataclasses import replace
from datetime import UTC, datetime
from math import ceil
from secrets import token_hex
from time import monotonic
from typing import NamedTuple

import structlog

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Gone, Problem, Stale
from copyhold.manager.election.group import ElectionGroup
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.policy.election.attempts import Attempts
from copyhold.policy.election.leases import (
    ElectionState,
    Lease,
    LeaseAction,
    LeasePhase,
    LeaseVerb,
    Terms,
    awaited_members,
    is_released,
    member_name,
    observe,
    on_drained,
    on_event,
    on_failure,
    on_response,
    open_until,
    sent,
    step,
    stopping,
)
from copyhold.policy.kube.history import marks_of, rewound
from copyhold.policy.upgrade.leases import CURRENT_PROTOCOL, PROTOCOL, UPGRADE_FIRST, is_outdated, replaces_passwords

Clock = Callable[[], float]
Connect = Callable[[], AbstractAsyncContextManager[Cluster]]
"""Opens a cluster with its own connections. It is called, entered and exited inside the thread."""

API_VERSION = "coordination.k8s.io/v1"

TICK = 0.25
"""The maximum seconds between two decisions. A decision sends no request unless one is due."""

RELEASE_TIMEOUT = 10.0
"""Seconds for which a stopping replica tries to release its Leases. It must exit within the Pod's grace period of 30 seconds."""

log = structlog.get_logger("copyhold")


class Span(NamedTuple):
    """When a tenure began, and when its fence closes unless it is renewed. Both times are from the Fence's clock."""

    acquired: float
    until: float
    inherited: bool = False


class Fence:
    """Tracks how long this replica may still write for a shard. Every method may be called from any thread.

    The monotonic clock continues while the process is paused, so a process that resumes too late finds the fence closed.
    """

    def __init__(self, clock: Clock = monotonic) -> None:
        self._clock = clock
        self._spans: dict[int, Span] = {}
        self._bound: ContextVar[tuple[int, float | None] | None] = ContextVar("fence", default=None)

    def remaining(self, shard: int, since: float | None = None) -> float:
        """The seconds left for writes to `shard`.

        It is 0 without the Lease, or if the current tenure did not begin at `since`.
        """
        span = self._spans.get(shard)
        if span is None or since not in (None, span.acquired):
            return 0.0
        return max(span.until - self._clock(), 0.0)

    def acquired_at(self, shard: int) -> float | None:
        """The start of the current tenure, which also identifies it. None if this replica does not hold the shard."""
        span = self._spans.get(shard)
        return span.acquired if span is not None and span.until > self._clock() else None

    def inherited_at(self, shard: int) -> float | None:
        """The start of the current tenure if the previous holder did not release the shard, and otherwise None."""
        span = self._spans.get(shard)
        return span.acquired if span is not None and span.inherited else None

    @contextmanager
    def writing(self, shard: int) -> Iterator[None]:
        """Within this block and the tasks that it starts, `gate` applies to the current tenure of this shard.

        A later tenure does not open the gate again, because the decisions of the earlier one may be outdated.
        """
        token = self._bound.set((shard, self.acquired_at(shard)))
        try:
            yield
        finally:
            self._bound.reset(token)

    def gate(self) -> float | None:
        """The seconds left for writes, or None outside a `writing` block. The HTTP client calls this right before each write."""
        bound = self._bound.get()
        if bound is None:
            return None
        shard, since = bound
        return self.remaining(shard, since) if since is not None else 0.0

    def grant(self, spans: dict[int, Span]) -> None:
        """Replace all spans. Only the LeaseElector calls this."""
        self._spans = spans  # a single assignment, so other threads see no partial update


class LeaseElector:
    """Acquires, renews and releases the Leases of shards. Call `start` and later `stop` from the main loop.

    `gained` and `lost` are called in the main loop with the number of a shard. `drain` is awaited there before a shard is
    released. It should end the work of that shard within `terms.drain` seconds, after which the fence closes anyway.
    `identity` should be readable, such as the Pod's name. A random suffix keeps two processes with the same name apart.
    Only the replicas of one `group` share shards. `on_rewound` is called in the main loop if the Leases show a restore of etcd.
    """

    def __init__(
        self,
        connect: Connect,
        namespace: str,
        identity: str,
        *,
        gained: Callable[[int], None],
        lost: Callable[[int], None],
        drain: Callable[[int], Awaitable[None]] | None = None,
        shards: int = 4,
        group: ElectionGroup = ElectionGroup(),  # noqa: B008 - frozen
        terms: Terms = Terms(),  # noqa: B008 - frozen
        clock: Clock = monotonic,
        on_rewound: Callable[[str], None] = lambda _plural: None,
    ) -> None:
        self.identity = f"{identity}-{token_hex(4)}"
        self.fence = Fence(clock)
        self._connect = connect
        self._namespace = namespace
        self._gained = gained
        self._lost = lost
        self._drain = drain
        self._group = group
        self._terms = terms
        self._clock = clock
        self._view = ElectionState(self.identity, shards, terms)
        self._reported_tenures: dict[int, float] = {}  # the tenures that the main loop knows of
        self._strangers: list[str] = []
        self._awaited: list[str] = []
        self._stop_by: float | None = None
        self._thread = threading.Thread(target=self._main, name="leases", daemon=True)
        self._draining: set[asyncio.Task[None]] = set()
        self._requests: dict[str, asyncio.Task[None]] = {}  # at most one for each Lease
        self._on_rewound = on_rewound
        self._attempts = Attempts(clock())
        self._tick = min(TICK, terms.retry / 2)

    # In the main loop

    async def start(self) -> None:
        """Start the thread. It reports each acquired shard to `gained`."""
        self._main_loop = asyncio.get_running_loop()
        self._ended: asyncio.Future[None] = self._main_loop.create_future()
        self._ready = asyncio.Event()
        self._attempts = Attempts(self._clock())
        self._thread.start()
        await self._ready.wait()

    async def stop(self) -> None:
        """Drain and release all shards, and end the thread. Raises the error of the thread, if it failed."""
        await self._ready.wait()  # a signal may have cancelled `start`
        with suppress(RuntimeError):  # the thread has already ended, and `wait` reports why
            self._loop.call_soon_threadsafe(self._leave)
        await self.wait()

    def suspend(self, *, suspended: bool) -> None:
        """Release all shards to the other replicas, or compete for shards again."""
        with suppress(RuntimeError):  # the thread has ended, and `wait` reports why
            self._loop.call_soon_threadsafe(self._suspend, suspended)

    def failing(self) -> list[str]:
        """One line for each reason why this replica cannot get or keep its Leases. Any thread may call it."""
        view = self._view
        if view.absent:
            return []

        now = self._clock()
        # While this replica is not ready, a rolling upgrade stops no old one.
        if unsafe := sorted(lease.holder for lease in awaited_members(view, now) if lease.replaces_passwords):
            return [f"this replica does not join {', '.join(unsafe)}: {UPGRADE_FIRST}"]
        failures = self._attempts.failing(now, self._terms.lease)
        if not failures and not view.looked:
            return ["this replica has not read the Leases yet"]
        return failures

    async def wait(self) -> None:
        """Wait until the thread has ended, after which no shard is held. Raises the error of the thread, if it failed."""
        await asyncio.shield(self._ended)
        self._thread.join()

    def _begin_drain(self, shard: int) -> None:
        task = self._main_loop.create_task(self._drain_and_report(shard))
        self._draining.add(task)
        task.add_done_callback(self._draining.discard)

    async def _drain_and_report(self, shard: int) -> None:
        try:
            if self._drain is not None:
                await self._drain(shard)
        finally:
            with suppress(RuntimeError):  # the thread has already ended
                self._loop.call_soon_threadsafe(self._on_drained, shard)

    def _end(self, error: BaseException | None) -> None:
        self._ready.set()
        if self._ended.done():
            return
        if error is None:
            self._ended.set_result(None)
        else:
            self._ended.set_exception(error)

    # In the thread

    def _main(self) -> None:
        error: BaseException | None = None
        try:
            asyncio.run(self._run())
        except BaseException as caught:
            error = caught
        self.fence.grant({})
        with suppress(RuntimeError):  # the main loop is closed, so there is nothing to notify
            for shard in self._reported_tenures:
                self._main_loop.call_soon_threadsafe(self._lost, shard)
            self._main_loop.call_soon_threadsafe(self._end, error)

    async def _run(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._wake = asyncio.Event()
        self._main_loop.call_soon_threadsafe(self._ready.set)
        async with self._connect() as cluster:
            resource = await self._resource(cluster)
            if resource is None:
                return
            looking = asyncio.create_task(self._observe_leases(cluster, resource))
            turning = asyncio.create_task(self._run_protocol(cluster, resource))
            try:
                # Wait for the first of the two to end. `_observe_leases` ends only with an error.
                done, _ = await asyncio.wait((looking, turning), return_when=asyncio.FIRST_COMPLETED)
                for task in done:
                    task.result()
            finally:
                await _cancel(looking, turning, *self._requests.values())

    async def _resource(self, cluster: Cluster) -> Resource | None:
        """Look up the kind Lease, and retry until the server responds. None if the replica is stopped before that."""
        while self._stop_by is None:
            try:
                return await cluster.resource(API_VERSION, "Lease")
            except Problem as problem:
                log.warning("leases cannot be looked up", problem=str(problem))
                self._attempts = replace(self._attempts, cause=str(problem))
                await self._sleep(self._terms.retry / 5)
        return None

    async def _observe_leases(self, cluster: Cluster, resource: Resource) -> None:
        """Keep the view up to date: list the Leases, and watch them until the next list."""
        reported, known, since = "", dict[str, str](), ""
        while True:
            asked = self._clock()
            try:
                async with asyncio.timeout(self._terms.request):
                    listing = await cluster.list(resource, self._namespace)
                if rewound(known, since, listing.items, listing.resource_version):
                    self._main_loop.call_soon_threadsafe(self._on_rewound, resource.plural)
                known, since = marks_of(listing.items), listing.resource_version
                leases = [self._parse(item) for item in listing.items if self._group.has(item)]
                self._set_view(observe(self._view, leases, asked, self._clock()))
                self._wake.set()
                self._warn_of_strangers(self._group.strangers(listing.items))
                await self._watch_briefly(cluster, resource, listing.resource_version)
            except (Problem, TimeoutError) as problem:
                if reported != (reported := str(problem) or "no answer in time"):
                    log.warning("leases cannot be listed or watched", problem=reported)
                self._attempts = replace(self._attempts, cause=reported)
            else:
                reported = ""
            urgent = self._view.stopping or not self._view.looked or not reported
            await asyncio.sleep(asked + self._terms.retry / (5 if urgent else 1) - self._clock())

    async def _watch_briefly(self, cluster: Cluster, resource: Resource, since: str) -> None:
        """Watch until a write conflicts, or for half the renew deadline: a stuck watch must not make a live replica look dead."""
        watching, end = asyncio.create_task(self._watch(cluster, resource, since)), self._clock() + self._terms.fence / 2
        try:
            while not watching.done() and self._clock() < end:
                await asyncio.wait((watching,), timeout=self._tick)
                if any(known.stale for known in self._view.seen.values()):
                    break
            if watching.done():
                watching.result()
        finally:
            await _cancel(watching)

    async def _watch(self, cluster: Cluster, resource: Resource, since: str) -> None:
        async for event in cluster.watch(resource, self._namespace, since=since):
            if event.type != "BOOKMARK" and self._group.has(event.object):
                self._set_view(on_event(self._view, self._parse(event.object), self._clock(), deleted=event.type == "DELETED"))
                self._wake.set()

    def _warn_of_strangers(self, strangers: list[str]) -> None:
        if strangers and strangers != self._strangers:
            remedy = "give all of them the same --family, or give each its own kinds with --kind"
            log.warning("replicas with another --family share these Leases", replicas=strangers, remedy=remedy)
        self._strangers = strangers

    def _note_wait(self, awaited: list[Lease]) -> None:
        """A replica that waits for older ones writes no Lease, which is no failure."""
        replicas = sorted(lease.holder for lease in awaited)
        if replicas:
            self._attempts = Attempts(self._clock())
        if replicas and replicas != self._awaited:
            if any(lease.replaces_passwords for lease in awaited):
                log.error("this replica does not join the others", replicas=replicas, message=UPGRADE_FIRST)
            else:
                log.info("waiting until the outdated replicas have stopped", replicas=replicas)
        self._awaited = replicas

    async def _run_protocol(self, cluster: Cluster, resource: Resource) -> None:
        """Decide and act until all Leases are released. A slow request delays no other Lease."""
        while (self._requests or not is_released(self._view)) and (self._stop_by is None or self._clock() < self._stop_by):
            view, actions = step(self._view, self._clock())
            self._set_view(view)
            self._note_wait(awaited_members(view, self._clock()))
            for action in actions:
                if action.do is LeaseVerb.DRAIN:
                    self._main_loop.call_soon_threadsafe(self._begin_drain, action.shard)
                elif action.name not in self._requests:
                    self._requests[action.name] = asyncio.create_task(self._act(cluster, resource, action))
                    self._requests[action.name].add_done_callback(lambda _task: self._wake.set())
            await self._sleep(self._tick)
            for name in [name for name, request in self._requests.items() if request.done()]:
                self._requests.pop(name).result()

    async def _sleep(self, seconds: float) -> None:
        """Sleep for this many seconds, or until `_wake` is set."""
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                await self._wake.wait()
        self._wake.clear()

    async def _act(self, cluster: Cluster, resource: Resource, action: LeaseAction) -> None:
        asked = self._clock()
        self._set_view(sent(self._view, action, asked))
        try:
            async with asyncio.timeout(self._terms.request):
                lease = await self._send(cluster, resource, action)
        except (Problem, TimeoutError) as problem:
            conflict = isinstance(problem, Stale) and not isinstance(problem, Gone)  # another replica wrote first
            self._set_view(on_failure(self._view, action, stale=isinstance(problem, Stale)))
            if not conflict:
                cause = str(problem) or "no answer in time"
                log.warning("a lease was not written", lease=action.name, problem=cause)
                if action.do is not LeaseVerb.DELETE:
                    self._attempts = self._attempts.failed(action.name, cause, self._clock(), self._terms.lease)
                while self._clock() < asked + self._terms.retry / (5 if self._view.stopping else 1):  # noqa: ASYNC110 - a deadline
                    await asyncio.sleep(self._tick)
        else:
            self._attempts = self._attempts.succeeded(action.name, self._clock())
            self._set_view(on_response(self._view, action, lease, asked, self._clock()))

    async def _send(self, cluster: Cluster, resource: Resource, action: LeaseAction) -> Lease | None:
        before = action.lease
        if action.do is LeaseVerb.DELETE:
            if before is not None:
                with suppress(Gone):
                    name = self._group.named(action.name)
                    own = action.name == member_name(self.identity)
                    version = "" if own else before.version  # another member may have renewed its Lease
                    await cluster.delete(resource, self._namespace, name, uid=before.uid, resource_version=version)
            return None
        manifest = self._manifest(action, datetime.now(UTC))
        if before is None:
            return self._parse(await cluster.create(resource, self._namespace, manifest))
        return self._parse(await cluster.replace(resource, manifest))

    def _parse(self, manifest: Manifest) -> Lease:
        """Parse a Lease, and remove the group's suffix from its name."""
        lease = lease_of(manifest)
        return replace(lease, name=self._group.plain(lease.name))

    def _manifest(self, action: LeaseAction, now: datetime) -> Manifest:
        before = action.lease or Lease(action.name, "", "")
        taken = action.do is LeaseVerb.ACQUIRE
        metadata: Manifest = {
            "name": self._group.named(action.name),
            "namespace": self._namespace,
            "labels": self._group.labels,
            "annotations": {PROTOCOL: CURRENT_PROTOCOL},
        }
        if before.version:
            metadata |= {"uid": before.uid, "resourceVersion": before.version}
        stamp = now.strftime("%Y-%m-%dT%H:%M:%S.%fZ")
        return {
            "apiVersion": API_VERSION,
            "kind": "Lease",
            "metadata": metadata,
            "spec": {
                "holderIdentity": "" if action.do is LeaseVerb.RELEASE else self.identity,
                "leaseDurationSeconds": ceil(self._terms.lease),
                "acquireTime": stamp if taken or not before.acquired else before.acquired,
                "renewTime": stamp,
                "leaseTransitions": before.transitions + taken,
            },
        }

    def _set_view(self, view: ElectionState) -> None:
        """Set a new view. Update the fence first, and then report the lost and gained shards to the main loop."""
        self._view = view
        spans = {
            shard: Span(tenure.acquired, until, tenure.inherited)
            for shard, tenure in view.tenures.items()
            if (until := open_until(view, shard)) is not None
        }
        self.fence.grant(spans)
        now = {shard: tenure.acquired for shard, tenure in view.tenures.items() if tenure.phase is not LeasePhase.DRAINED}
        before, self._reported_tenures = self._reported_tenures, now
        for shard, acquired in before.items():
            if now.get(shard) != acquired:
                self._main_loop.call_soon_threadsafe(self._lost, shard)
        for shard, acquired in now.items():
            if before.get(shard) != acquired:
                self._main_loop.call_soon_threadsafe(self._gained, shard)

    def _suspend(self, suspended: bool) -> None:
        self._attempts = Attempts(self._clock())
        self._set_view(replace(self._view, suspended=suspended))

    def _on_drained(self, shard: int) -> None:
        self._set_view(on_drained(self._view, shard))
        self._wake.set()

    def _leave(self) -> None:
        self._set_view(stopping(self._view))
        self._stop_by = self._clock() + self._terms.drain + min(self._terms.lease, RELEASE_TIMEOUT)
        self._wake.set()


async def _cancel(*tasks: asyncio.Task[None]) -> None:
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)


def lease_of(manifest: Manifest) -> Lease:
    """Parse a Lease from the server. Missing fields are empty, and an empty holder means that the Lease is free."""
    metadata, spec = manifest["metadata"], manifest.get("spec") or {}
    return Lease(
        name=metadata["name"],
        holder=spec.get("holderIdentity") or "",
        version=metadata["resourceVersion"],
        uid=metadata["uid"],
        transitions=spec.get("leaseTransitions") or 0,
        duration=float(spec.get("leaseDurationSeconds") or 0),
        acquired=spec.get("acquireTime") or "",
        outdated=is_outdated(metadata.get("annotations") or {}),
        replaces_passwords=replaces_passwords(metadata.get("annotations") or {}),
    )
