"""Reads the cluster as one user. Open pages poll the console, so watches and a cache protect the API server from that load."""

import asyncio
import time
import weakref
from collections import deque
from collections.abc import Awaitable, Callable, Hashable, Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import field
from datetime import UTC, datetime
from typing import Any, cast

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Forbidden, Gone, Problem, Unavailable
from copyhold.apis.values import value_class
from copyhold.manager.cli.console.interning import interned
from copyhold.manager.client.overview.controller_health import ControllerHealth, Health, read_health
from copyhold.manager.client.permits.client import MAX_NAMESPACES, PERMIT
from copyhold.manager.client.permits.session import HOME, Session
from copyhold.manager.common.frontends import report_retry
from copyhold.manager.kube.client import PAGE, ApiCluster
from copyhold.manager.kube.clock import ServerTime
from copyhold.manager.kube.interfaces import Event, Listing, Resource
from copyhold.manager.kube.published_settings import controller_namespace, read_binding
from copyhold.manager.kube.resources import NAMESPACES
from copyhold.manager.kube.watch import WatchState, follow
from copyhold.manager.kube.watch_view import Replace
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.endpoint import Endpoint
from copyhold.policy.account import Accounts
from copyhold.policy.permits.status.actors import actor_of
from copyhold.policy.wording.lists import some

CACHE_SECONDS = 30.0
HEARTBEAT_SECONDS = 4.0
WATCH_SECONDS = 300.0
"""How long a watch lasts. It is opened again only if a page still needs it."""

IDLE_SECONDS = 70.0
"""After this time without a request, all pages count as closed. A hidden tab may run its timers only once a minute."""

LIST_SIZE = 25
"""The number of objects in one response. A permit can have tens of kB, and all users may list permits at the same time."""

CONNECTIONS = 3
"""The connections for each user, not counting watches. A TLS connection has buffers of several hundred kB."""


@value_class
class Found:
    """The objects that the user may list.

    If some are missing, `gap` explains why and `only` has the namespaces that were read.
    """

    items: list[Manifest] = field(default_factory=list)
    gap: str = ""
    only: tuple[str, ...] = ()


class Viewer:
    """The connection of one user. If the user may not read all namespaces, only `namespaces` are read."""

    def __init__(self, endpoint: Endpoint, namespaces: Iterable[str], keys_namespace: str) -> None:
        self.now = ServerTime(lambda: datetime.now(UTC), time.monotonic)
        self.cluster = ApiCluster(Client(endpoint, connections=CONNECTIONS), heard=self.now.heard, timeout=15.0, patience=3.0)
        self.keys_namespace = keys_namespace
        self.namespaces = list(dict.fromkeys(namespaces)) or [endpoint.namespace or HOME]
        self.home = self.namespaces[0]  # where the user last found templates
        self.actor: Manifest = {}  # known after `check_connection`
        self.controller: ControllerHealth | None = None  # known after `check_controller`
        self.notices: list[tuple[str, str]] = []  # the tone and text of each notice for the next page
        self.forms: dict[str, Manifest] = {}  # by path: the template of each request form that was shown
        self.deleted: deque[Manifest] = deque(maxlen=100)  # the last versions of deleted permits, the newest first
        self.requests = 0  # the number of browser requests in progress
        self.planning = asyncio.Lock()  # the user has one place in the queue of all plans
        self._cache: dict[Hashable, tuple[str, asyncio.Future[Any]]] = {}
        self._watched: dict[tuple[Resource, str], tuple[dict[str, Manifest], asyncio.Task[None]]] = {}
        self._tasks: set[asyncio.Future[Any]] = set()
        self._idle: asyncio.TimerHandle | None = None

    @contextmanager
    def in_use(self) -> Iterator[None]:
        """Enclose a browser's request. Some time after the last one, all reads and watches end until the next page."""
        if self._idle is not None:
            self._idle.cancel()
        self.requests += 1
        try:
            yield
        finally:
            self.requests -= 1
            if not self.requests:
                self._idle = asyncio.get_running_loop().call_later(IDLE_SECONDS, self._stop_background_work)

    def _stop_background_work(self) -> None:
        if self._idle is not None:
            self._idle.cancel()
        for task in self._tasks:
            task.cancel()
        # The other results, such as those of dry runs, expire by themselves.
        self._cache = {key: entry for key, entry in self._cache.items() if entry[1].done() and key not in self._watched}
        self.cluster.client.forget_idle()

    async def close(self) -> None:
        """End all requests and watches."""
        self._stop_background_work()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        await self.cluster.client.close(1.0)

    def session(self, namespace: str) -> Session:
        """The connection in the form that the permit commands use."""
        return Session(self.cluster, namespace, self.now, on_retry=report_retry)

    async def check_connection(self) -> None:
        """Raise a Problem if the API server does not respond or refuses the credentials. An idle watch would not reveal that."""
        try:
            await self.cached("heartbeat", lambda: self.cluster.get_raw("/version"), seconds=HEARTBEAT_SECONDS)
        except Problem as problem:
            for _, task in self._watched.values():
                task.cancel()
            if isinstance(problem, Forbidden):
                raise Unavailable(
                    f"the API server refuses your credentials ({problem}): log in again, and restart the console"
                ) from None
            raise
        self.actor = self.actor or actor_of(await self.cluster.user_info())

    async def check_controller(self) -> None:
        """Update the controller's health. All pages of the user share one result for `CACHE_SECONDS`."""
        try:
            self.controller = await self.cached("health", lambda: read_health(self.cluster, self.now()))
        except Problem as problem:
            self.controller = ControllerHealth(Health.UNKNOWN, str(problem))

    async def cached[T](
        self, key: Hashable, load: Callable[[], Awaitable[T]], *, version: str = "", seconds: float = CACHE_SECONDS
    ) -> T:
        """The result of `load`, shared for some seconds or until the version changes. A problem is shared too."""

        def drop(loaded: weakref.ref[asyncio.Future[T]]) -> None:
            if key in self._cache and self._cache[key][1] is loaded():
                del self._cache[key]

        def expire(task: asyncio.Future[T]) -> None:
            if not task.cancelled():
                error = task.exception()
                delay = seconds if error is None else CACHE_SECONDS if isinstance(error, Blocked) else HEARTBEAT_SECONDS
                task.get_loop().call_later(delay, drop, weakref.ref(task))  # the timer must not keep a replaced grid alive

        if key not in self._cache or self._cache[key][0] != version:
            self._cache[key] = version, self._start(load())
            self._cache[key][1].add_done_callback(expire)
        return cast(T, await asyncio.shield(self._cache[key][1]))

    def forget_problems(self) -> None:
        """Drop the cached problems, so that a permission that was just granted counts."""
        for key, (_, task) in list(self._cache.items()):
            if task.done() and task.exception():
                self.forget(key)

    def forget(self, key: Hashable) -> None:
        """Drop one cached result."""
        self._cache.pop(key, None)

    def _start[T](self, work: Awaitable[T]) -> asyncio.Task[T]:
        task = asyncio.ensure_future(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    async def find_keys_namespace(self) -> str:
        """The namespace of the public keys: the configured one, or else the controller's."""
        if self.keys_namespace:
            return self.keys_namespace
        try:
            return controller_namespace(await self.cached("settings", lambda: read_binding(self.cluster)))
        except Forbidden, Gone:
            return Accounts().manager_namespace  # an older installation has no such binding

    async def all_namespaces(self) -> list[str]:
        """The namespaces of the cluster or, if the user may not list them, the known ones."""
        listed = await self._objects(NAMESPACES, "")
        return sorted(self.namespaces if listed is None else (each["metadata"]["name"] for each in listed))

    async def find(self, resource: Resource, namespace: str = "") -> Found:
        """The objects in one namespace, or in all namespaces that the user may read."""
        items, denied = await self._objects(resource, namespace), f"You may not list {resource.kind}s"
        if items is not None:
            if namespace and namespace not in self.namespaces:
                self.namespaces.append(namespace)  # later lists include it
            return Found(items)
        if namespace or not resource.namespaced:
            return Found(gap=f"{denied} in namespace {namespace}." if namespace else f"{denied}.")
        listed = await self.all_namespaces()
        names = listed if len(listed) <= MAX_NAMESPACES else sorted(self.namespaces)
        lists = await asyncio.gather(*(self._objects(resource, name) for name in names))
        read = [name for name, each in zip(names, lists, strict=True) if each is not None]
        rest = f"so this page shows only {some(read, 8)}" if read else f"or in {some(names)}"
        gap = f"{denied} across the cluster, {rest}. Enter a namespace to read another one."
        return Found([item for each in lists for item in each or ()], gap, tuple(read))

    async def _objects(self, resource: Resource, namespace: str) -> list[Manifest] | None:
        """The current objects, or None if the user may not list them."""
        key = resource, namespace

        async def load() -> list[Manifest]:
            objects: dict[str, Manifest] = {}
            size = PAGE if resource == NAMESPACES else LIST_SIZE
            async for listing in self.cluster.pages(resource, namespace, labels="", fields="", metadata=False, size=size):
                objects |= {each["metadata"]["uid"]: interned(each) for each in listing.items}
                start = Listing([], listing.resource_version)
                del listing  # otherwise each user would keep a copy of this page while waiting for the next one
            task = self._start(self._watch(resource, namespace, start, objects))
            self._watched[key] = objects, task
            task.add_done_callback(lambda _: self._watched.pop(key))
            return list(objects.values())

        if key in self._watched:
            return list(self._watched[key][0].values())
        if (resource, "") in self._watched:
            return [each for each in self._watched[resource, ""][0].values() if each["metadata"].get("namespace") == namespace]
        try:
            return await self.cached(key, load, seconds=HEARTBEAT_SECONDS)
        except Forbidden as problem:
            if problem.unauthenticated:
                raise
            return None

    async def _watch(self, resource: Resource, namespace: str, start: Listing, objects: dict[str, Manifest]) -> None:
        """Keep the objects up to date, until the first problem. The next page then lists them again, and reports a failure."""

        def changed(change: Replace | Event) -> None:
            if isinstance(change, Event) and change.type == "DELETED":
                objects.pop(change.object["metadata"]["uid"], None)
                if resource.kind == PERMIT.kind and "status" in change.object:
                    self.deleted.appendleft(interned(change.object))
            elif isinstance(change, Event):
                objects[change.object["metadata"]["uid"]] = interned(change.object)

        def on_state(_state: WatchState, problem: Problem | None) -> None:
            if problem is not None:
                self._watched[resource, namespace][1].cancel()

        with suppress(TimeoutError):  # the regular end
            await asyncio.wait_for(
                follow(self.cluster, resource, changed, on_state, namespace=namespace, start=start), WATCH_SECONDS
            )
