"""The controller under test: one replica in its own thread, with its ServiceAccount, for the parents of one test."""

import asyncio
import threading
from collections.abc import Callable, Coroutine
from dataclasses import dataclass, field, replace
from datetime import timedelta
from typing import Any
from urllib.parse import urlsplit

import uvloop

from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.reasons import Reason
from copyhold.manager.app import connect
from copyhold.manager.app.inprocess import OffsetClock as Passing
from copyhold.manager.app.wiring import WiredController
from copyhold.manager.controller.controller import Controller
from copyhold.manager.election.elector import NoElection
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.permits.controller.context import PermitObserver, Permits
from copyhold.manager.permits.notifications.notifier import SENDER, Notifier
from copyhold.manager.permits.signing.keys import Keyring
from copyhold.manager.permits.webhook.handlers import template_reader
from copyhold.manager.reconcile.context import Observer
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.helm.charts import Charts
from copyhold.manager.telemetry.metrics import Metrics
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.endpoint import Bearer, Endpoint
from copyhold.policy.account import Accounts
from copyhold.policy.settings import ControllerSettings
from tests.realserver.access import Access
from tests.support.api import eventually
from tests.support.rendering import Shared
from tests.support.timeouts import scaled

READS = frozenset({"GET", "WATCH"})

LABEL = "copyhold-tests"
"""The label that assigns an object to a test, for objects whose name cannot contain the test's mark."""


@dataclass(frozen=True)
class Sent:
    """One request that the controller sent."""

    method: str
    path: str
    status: int

    @property
    def writes(self) -> bool:
        """True for anything but a read or an access review, which stores nothing."""
        return self.method not in READS and not self.path.endswith("accessreviews")


@dataclass(frozen=True)
class RecordedEvent:
    """A notice about a parent, which the product would write as an Event."""

    parent: str
    type: str
    reason: str
    note: str


class Clock(Passing):
    """The controller's clock: the real time plus an offset that a test can increase."""

    def forward(self, **by: float) -> None:
        """Advance the clock, for example by `hours=1`. This triggers no reconcile."""
        self.passed += timedelta(**by)


class OwnParentsElector(NoElection):
    """Selects the objects whose name or label has the test's mark. Tests share a server, but not a controller."""

    def __init__(self, mark: str, serves: Callable[[str], bool] = lambda _name: True) -> None:
        self.mark, self._serves = mark, serves
        self.controller: Controller | None = None

    def holds(self, uid: str) -> bool:
        """True for a parent, a Tenant or a template of the test, and for sending to the test's own receivers."""
        if uid == SENDER:
            return True
        assert self.controller is not None
        state = self.controller.cache
        parent = state.parents.get(uid)
        if parent is not None:
            return self._marked(parent.object)
        others = (
            *state.tenants.values(),
            *state.permit_templates.values(),
            *state.operator_templates.values(),
            *state.roles.values(),
        )
        return any(each["metadata"]["uid"] == uid and self._marked(each) for each in others)

    def _marked(self, manifest: Manifest) -> bool:
        metadata = manifest["metadata"]
        marked = self.mark in metadata["name"] or (metadata.get("labels") or {}).get(LABEL) == self.mark
        return marked and self._serves(metadata["name"])


@dataclass
class RunningController:
    """Starts, stops and inspects a controller from a synchronous test."""

    access: Access
    mark: str
    options: ControllerSettings = field(default_factory=ControllerSettings)
    sent: list[Sent] = field(default_factory=list)
    told: list[RecordedEvent] = field(default_factory=list)
    wrap: Callable[[Any], Any] = lambda cluster: cluster
    clock: Clock = field(default_factory=Clock)
    permits: bool = False
    charts: Callable[[], Charts | None] = lambda: None  # called in the controller's loop, and closed with it
    transitions: list[Manifest] = field(default_factory=list)
    receivers: tuple[str, ...] = ()  # the names of notification Secrets
    metrics: Metrics = field(default_factory=Metrics)
    serves: Callable[[str], bool] = lambda _name: True  # divides the parents of a test between replicas

    def __post_init__(self) -> None:
        self._thread: threading.Thread | None = None
        self._loop: asyncio.AbstractEventLoop | None = None
        self._ready = threading.Event()
        self._stop: asyncio.Event | None = None
        self._error: BaseException | None = None
        self.controller: Controller | None = None

    def __enter__(self) -> RunningController:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.stop()

    def start(self) -> RunningController:
        """Start, and wait until the caches are synced."""
        self._ready.clear()
        self._thread = threading.Thread(target=self._run, name=f"manager {self.mark}", daemon=True)
        self._thread.start()
        assert self._ready.wait(scaled(60)), "the controller did not start"
        if self._error is not None:
            raise self._error
        return self

    def stop(self) -> None:
        """Stop as on a signal."""
        if self._thread is not None and self._loop is not None and self._stop is not None:
            self._loop.call_soon_threadsafe(self._stop.set)
            thread, self._thread = self._thread, None
            thread.join(scaled(30))
            assert not thread.is_alive(), "the controller did not stop"
            if self._error is not None:
                raise self._error

    def restart(self) -> RunningController:
        """Stop, and start again with empty caches."""
        self.stop()
        return self.start()

    def _run(self) -> None:
        try:
            with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
                runner.run(self._main())
        except BaseException as error:
            self._error = error
        finally:
            self._ready.set()

    async def _main(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._stop = asyncio.Event()
        client = Client(endpoint(self.access))
        cluster = self.wrap(ApiCluster(client, observer=self._observe))
        renderer = Shared()
        mine, charts = OwnParentsElector(self.mark, self.serves), self.charts()
        self.controller = WiredController(
            cluster,
            renderer,
            Schemas(cluster.get_raw),
            self.options,
            elector=mine,
            observer=Observer(self._tell),
            now=self.clock,
            permits=await self._permits(cluster),
            charts=charts,
        )
        mine.controller = self.controller
        try:
            await self.controller.start()
            self._ready.set()
            await self._stop.wait()
        finally:
            await self.controller.stop()
            await renderer.close()
            if charts is not None:
                await charts.close()
            await client.close()

    async def _permits(self, cluster: Cluster) -> Permits | None:
        if not self.permits:
            return None
        keyring = Keyring(cluster, "copyhold-system", self.clock)
        await keyring.refresh()
        ears = PermitObserver(transition=lambda _permit, made: self.transitions.append(made))
        notifier = Notifier(cluster, "copyhold-system", self.receivers, keyring, self.metrics.notifications, self.clock)
        return Permits(keyring, "copyhold-system", template_reader(cluster), ears, notifier=notifier if self.receivers else None)

    def _observe(self, method: str, path: str, status: int, _seconds: float) -> None:
        self.sent.append(Sent(method, path, status))

    def _tell(self, parent: Parent, type_: str, reason: Reason, note: str) -> None:
        self.told.append(RecordedEvent(str(parent), type_, str(reason), note))

    @property
    def alive(self) -> bool:
        """True between start and stop."""
        return self._thread is not None

    def call[T](self, work: Callable[[Controller], Coroutine[Any, Any, T]]) -> T:
        """Run a coroutine in the controller's event loop."""
        assert self._loop is not None
        assert self.controller is not None
        return asyncio.run_coroutine_threadsafe(work(self.controller), self._loop).result(scaled(60))

    def idle(self) -> None:
        """Wait until the controller is idle."""
        self.call(lambda controller: controller.idle())

    def has_cached(self, manifest: Manifest) -> bool:
        """Whether the controller has cached this Namespace or Tenant, and has queued the parents that its event affects."""
        metadata = manifest["metadata"]
        is_tenant = manifest["kind"] == "Tenant"

        async def processed(controller: Controller) -> bool:
            cached = controller.cache.tenants if is_tenant else controller.cache.namespaces
            pending = controller.informers._changed_tenants if is_tenant else controller.informers._changed_namespaces
            found = cached.get(metadata["name"])
            return found is not None and found["metadata"]["uid"] == metadata["uid"] and metadata["name"] not in pending

        return self.call(processed)

    def knows_the_end(self, namespace: str) -> None:
        """Wait until the controller has seen that a namespace is terminating. Until then, it may write there."""

        async def known(controller: Controller) -> bool:
            found = controller.cache.namespaces.get(namespace)
            return found is None or "deletionTimestamp" in found["metadata"]

        eventually(lambda: self.call(known))

    def watches(self, group: str, kind: str) -> None:
        """Wait until the watch of a kind of target has listed it. Until then, a reconcile reads each target from the server."""

        async def synced(controller: Controller) -> bool:
            return controller.index.synced(group, kind)

        eventually(lambda: self.call(synced))

    def watches_sources(self) -> None:
        """Wait until all sources are watched, and the reconciles have ended that the start of each watch triggers."""

        async def listed(controller: Controller) -> bool:
            return all(watch.listed for watch in controller.informers._sources._watches.values())

        self.idle()
        eventually(lambda: self.call(listed))
        self.idle()

    def so_far(self) -> int:
        """Wait until the controller is idle, and return the number of its requests, including pending ones."""
        if self.alive:
            self.idle()
        return len(self.sent)

    def since(self, mark: int) -> list[Sent]:
        """Wait until the controller is idle, and return its requests after the first `mark`."""
        return self.sent[mark : self.so_far()]

    def writes_since(self, mark: int) -> list[Sent]:
        """Like `since`, but only the writes."""
        return [sent for sent in self.since(mark) if sent.writes]


def endpoint(access: Access) -> Endpoint:
    """The endpoint for Copyhold's client, with the token of `access`."""
    if access.plain:
        where = urlsplit(access.plain)
        return Endpoint(where.hostname or "", where.port or 80, None, credentials=Bearer(access.token))
    return connect.endpoint(access.url, access.ca.read_text(), access.token)


def options(default: Identity | None = None, **other: Any) -> ControllerSettings:
    """Settings with a default ServiceAccount for cluster-scoped parents.

    A permit gets no default `keepFor`, like the stored ones of release 0.7.0. Its deletion then shows that its end is complete.
    A restart does not wait for further writes.
    """
    return replace(ControllerSettings(accounts=Accounts(default=default), permit_keep_for="", restart_delay=0.0), **other)
