"""Lists and watches one collection, and recovers from closed, dropped or silent watches and expired resourceVersions.

The handler first receives one `Replace` with all objects, then an `Event` for each change. DELETED can also mean that an
object no longer matches the selector.

Every failure is retried. An established watch that ends, is cut or stays silent has not failed: servers need not send bookmarks,
and load balancers close idle connections. It is opened again at once, from the last resourceVersion.
A watch that keeps failing lists again.

After a gap, a new list is compared with the known objects. Several changes to an object become one event, and an object that
existed only during the gap produces none. A missing object is reported as DELETED, with only its apiVersion, kind, name,
namespace and last known uid and resourceVersion.
"""

import asyncio
import time
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable
from contextlib import aclosing, suppress
from dataclasses import dataclass
from enum import StrEnum
from typing import Any, NoReturn

from copyhold.apis.problems import Expired, Forbidden, Gone, Problem, Unavailable
from copyhold.apis.values import value_class
from copyhold.manager.common.jitter import jitter
from copyhold.manager.kube.interfaces import Cluster, Event, Listing, Pager, Resource
from copyhold.manager.kube.watch_view import Handler, View
from copyhold.manager.transport.connections import Interrupted
from copyhold.policy.delays import exponential

FIRST = 0.5
LAST = 10.0
"""The first and the longest delay after a failure, in seconds. It doubles each time, and jitter removes up to half."""

FORBIDDEN = 30.0
"""The longest delay in seconds while RBAC denies the watch. No event announces a new permission, so the watch must retry.

The first delays are 1, 2, 4 ... seconds, because a server that has just started denies all requests for a moment.
"""

NOT_INSTALLED = 300.0
"""Seconds between attempts for an optional kind that the server does not serve."""

SHORT = 1.0
"""A watch that ends in fewer seconds counts as a failure. This prevents a busy loop if the server ends every watch at once."""

RESUMES = 3
"""Failed watch requests after which the collection is listed again, unless one of them has delivered a change."""

OVERDUE = 10.0
"""Seconds in which a watch must deliver a change that a list has already shown."""

BURST = 0.02
"""Seconds for which buffered events are handled before other tasks get a turn."""


class WatchState(StrEnum):
    """The state of a watch. `on_state` is called once for each change."""

    SYNCED = "synced"  # the list was delivered, and the watch is running
    UNAVAILABLE = "unavailable"  # retried soon
    FORBIDDEN = "forbidden"  # retried with a growing delay
    GONE = "gone"  # the kind is not served; retried with a growing delay


@dataclass(slots=True)
class Outage:
    """How long a watch has been down. A watch that is accepted and fails again within `SHORT` seconds has not recovered."""

    began: float | None = None
    accepted: float | None = None

    def note(self, state: WatchState, now: float) -> None:
        """Record a new state. A kind that is not served has no objects, so its watch misses nothing."""
        if state is WatchState.SYNCED:
            self.accepted = now
        elif state is WatchState.GONE:
            self.began = self.accepted = None
        else:
            self.began = now - self.seconds(now)
            self.accepted = None

    def seconds(self, now: float) -> float:
        """The time since the first failure, or 0 if the watch works."""
        recovered = self.accepted is not None and now - self.accepted >= SHORT
        return 0.0 if self.began is None or recovered else now - self.began


OnState = Callable[[WatchState, Problem | None], None]
"""Called with each new state, and with the problem that caused it."""


async def follow(
    cluster: Cluster,
    resource: Resource,
    handler: Handler,
    on_state: OnState,
    *,
    namespace: str = "",
    labels: str = "",
    fields: str = "",
    metadata: bool = False,
    on_list: Callable[[Listing], None] = lambda _listing: None,
    start: Listing | None = None,
    again: asyncio.Event | None = None,
    optional: bool = False,
    paged: bool = False,
    atomic: bool = False,
    on_error: Callable[[Exception], None] | None = None,
    any_version: bool = False,
    on_rewound: Callable[[], None] = lambda: None,
    on_confirmed: Callable[[bool], None] | None = None,
    clock: Callable[[], float] = time.monotonic,
    sleep: Callable[[float], Awaitable[None]] = asyncio.sleep,
    jitter: Callable[[], float] = jitter,
) -> NoReturn:
    """List and watch a collection until cancelled. An empty `namespace` means all namespaces.

    `on_list` receives every list before the handler does. It is for callers that also learn of objects from other sources.
    With `paged`, a `Pager` delivers each list as events while its pages arrive, and `on_list` then gets it without items.
    `atomic` limits that to the first list, for objects whose mixed versions would mislead the handler.
    `start` replaces the first list, so that no change after its resourceVersion is missed.
    Setting `again` ends the current delay, and the event is then cleared. A missing `optional` kind is retried rarely.
    An unexpected exception ends `follow`. With `on_error`, it is passed to that function and retried like a problem.
    With `any_version`, it continues in another version of the kind if the server stops serving this one.
    `on_rewound` is called before a list is delivered that contradicts the earlier events, as after a restore of etcd.
    With `on_confirmed`, the known objects are compared with a list before each new watch request, because the server accepts a
    resourceVersion from before a restore. That function receives False when a watch ends, and True after the comparison.
    `clock` returns seconds, and `jitter` a number from 0 to 1. Problems are passed to `on_state`, and are not raised.
    """
    longest_pause = FORBIDDEN if on_confirmed is None else LAST
    follower = _Follower(
        query=_Query(cluster, namespace, labels, fields, metadata),
        view=View(resource, handler, on_list, on_rewound),
        reporter=_StateReporter(on_state),
        pauses=_Pauses(again or asyncio.Event(), sleep, jitter, optional, longest_pause),
        clock=clock,
        paged=paged,
        atomic=atomic,
        any_version=any_version,
        on_error=on_error,
        on_confirmed=on_confirmed,
    )
    if start is not None:
        follower.since = follower.view.replace(start)

    while True:
        await follower.run_attempt()


@dataclass(slots=True, kw_only=True)
class _Follower:
    """The steps of `follow`, and the state that it keeps between attempts."""

    query: _Query
    view: View
    reporter: _StateReporter
    pauses: _Pauses
    clock: Callable[[], float]
    paged: bool
    atomic: bool
    any_version: bool
    on_error: Callable[[Exception], None] | None
    on_confirmed: Callable[[bool], None] | None

    since: str | None = None  # the resourceVersion at which the next watch starts; None if a list is needed
    missed: str = ""  # a resourceVersion after which a list has shown a change that no watch has delivered
    failures: int = 0  # consecutive failures, for the back-off
    resumes: int = 0  # see `RESUMES`

    async def run_attempt(self) -> None:
        """List if necessary, watch until the watch ends, and pause if it has failed."""
        attempt = _Attempt(self.reporter, self.clock)
        try:
            await self._catch_up()
            seconds = await self._watch(attempt)
            await self._after_end(seconds)
        except Expired:
            await self._after_expiry()
        except Problem as problem:
            await self._after_problem(problem, attempt)
        except Exception as error:
            if self.on_error is None:
                raise
            self.on_error(error)
            await self._after_internal_error(error)

    async def _catch_up(self) -> None:
        """Bring the known objects to a resourceVersion from which a watch can start."""
        view = self.view
        if self.on_confirmed is not None and view.version:
            self.since, has_newer = await view.compare(self.query.metadata_pages(view.resource))
            if has_newer:
                self.missed = view.version

        if self.since is None:
            self.resumes = 0
            self.since = await self._list()
        if self.reporter.last is None:  # after a failure, only an accepted watch request counts
            self.reporter.state(WatchState.SYNCED, None)

        if self.missed:
            events = self.query.watch(view.resource, self.missed, metadata=True, accepted=lambda: None)
            await _expect_event(events, view.resource)
            self.missed = ""
        self._confirm(True)

    async def _list(self) -> str:
        """Deliver a list, and return its resourceVersion."""
        query = self.query
        view = self.view
        in_pages = self.paged and not (self.atomic and view.known)
        if in_pages and isinstance(query.cluster, Pager):
            return await view.turn(query.pages(query.cluster, view.resource, metadata=query.metadata))
        return view.replace(await query.list(view.resource, metadata=query.metadata))

    async def _watch(self, attempt: _Attempt) -> float:
        """Run one watch request until it ends, and return its duration in seconds."""
        assert self.since is not None  # noqa: S101 - `_catch_up` has set it
        began = self.clock()
        events = self.query.watch(self.view.resource, self.since, metadata=self.query.metadata, accepted=attempt.accept)
        try:
            await self._deliver(events, began)
        finally:
            self._confirm(False)
            if attempt.established:
                self.failures = 0
            if isinstance(events, AsyncGenerator):
                await events.aclose()  # close its connection now, without waiting for the garbage collector
        return self.clock() - (attempt.accepted or began)

    async def _deliver(self, events: AsyncIterator[Event], began: float) -> None:
        clock = self.clock
        rested = began
        async for event in events:
            self.reporter.state(WatchState.SYNCED, None)
            self.failures = 0
            if event.type != "BOOKMARK":
                self.resumes = 0
            self.since = self.view.event(event) or self.since

            if clock() - rested > BURST:
                await asyncio.sleep(0)
                rested = clock()

    async def _after_end(self, seconds: float) -> None:
        self.failures = self.failures + 1 if seconds < SHORT else 0
        if self.failures > 1:
            self._report_unavailable("the server ends every watch at once")
        if self.failures:
            await self.pauses.back_off(self.failures)
        self.resumes = 0

    async def _after_expiry(self) -> None:
        """It is normal for a resourceVersion to expire, so the first retry has no delay."""
        self.since = None
        if self.failures:
            await self.pauses.back_off(self.failures)
        self.failures += 1

    async def _after_problem(self, problem: Problem, attempt: _Attempt) -> None:
        if isinstance(problem, Interrupted) and attempt.established:
            return
        self.failures += 1
        self.reporter.state(_state(problem), problem)

        throttled = isinstance(problem, Unavailable) and problem.retry_after is not None and attempt.accepted is None
        if not throttled:  # a list would add to the load of a server that throttles
            self.resumes += 1
        if self.resumes >= RESUMES:
            self.since = None

        failed_version = self.view.resource.version
        if isinstance(problem, Gone):
            await self._after_kind_gone()
        if self.view.resource.version == failed_version:
            is_woken = await self.pauses.after(problem, self.failures)
            if is_woken and isinstance(problem, Forbidden):  # the authorizer may learn of a new role later than the caller
                self.failures = 0

    async def _after_kind_gone(self) -> None:
        self.since = None
        self._confirm(True)  # a kind that is not served has no objects to compare
        self.missed = ""
        if self.any_version:
            self.view.resource = await _served_version(self.query.cluster, self.view.resource)

    async def _after_internal_error(self, error: Exception) -> None:
        self.since = None
        self.failures += 1
        self._report_unavailable(f"internal error ({type(error).__name__})")
        await self.pauses.back_off(self.failures)

    def _report_unavailable(self, cause: str) -> None:
        problem = Unavailable(f"watch {self.view.resource.plural}: {cause}")
        self.reporter.state(WatchState.UNAVAILABLE, problem)

    def _confirm(self, confirmed: bool) -> None:
        if self.on_confirmed is not None:
            self.on_confirmed(confirmed)


async def _served_version(cluster: Cluster, resource: Resource) -> Resource:
    """The kind in a version that is served, if there is one."""
    with suppress(Problem):  # the watch has reported that the kind is not served, and asks again after its pause
        return await cluster.any_version(resource.group, resource.kind)
    return resource


@value_class
class _Query:
    """The requests for one selection of objects."""

    cluster: Cluster
    namespace: str
    labels: str
    fields: str
    metadata: bool  # whether the handler needs only the metadata

    async def list(self, resource: Resource, *, metadata: bool) -> Listing:
        return await self.cluster.list(resource, self.namespace, labels=self.labels, fields=self.fields, metadata=metadata)

    def pages(self, pager: Pager, resource: Resource, *, metadata: bool) -> AsyncGenerator[Listing]:
        return pager.pages(resource, self.namespace, labels=self.labels, fields=self.fields, metadata=metadata)

    def watch(self, resource: Resource, since: str, *, metadata: bool, accepted: Callable[[], None]) -> AsyncIterator[Event]:
        return self.cluster.watch(
            resource, self.namespace, labels=self.labels, fields=self.fields, since=since, metadata=metadata, accepted=accepted
        )

    async def metadata_pages(self, resource: Resource) -> AsyncGenerator[Listing]:
        if not isinstance(self.cluster, Pager):
            yield await self.list(resource, metadata=True)
            return
        async with aclosing(self.pages(self.cluster, resource, metadata=True)) as pages:
            async for page in pages:
                yield page


async def _expect_event(events: AsyncIterator[Event], resource: Resource) -> None:
    """Raise Unavailable unless a watch that starts before a known change delivers it. This detects a stalled watch."""
    try:
        async with asyncio.timeout(OVERDUE):
            with suppress(Expired):  # a 410 also shows that the watch is not stalled
                await anext(events)
    except (TimeoutError, StopAsyncIteration) as error:
        remedy = "check any proxy in front of the API server; after a restore of etcd, restart the API servers"
        raise Unavailable(f"watch {resource.plural}: it does not deliver the changes that a list shows: {remedy}") from error
    finally:
        if isinstance(events, AsyncGenerator):
            await events.aclose()


def _state(problem: Problem) -> WatchState:
    match problem:
        case Forbidden():
            return WatchState.FORBIDDEN
        case Gone():
            return WatchState.GONE
        case _:
            return WatchState.UNAVAILABLE


@dataclass(slots=True)
class _StateReporter:
    """Calls `on_state` when the state changes."""

    on_state: OnState
    last: WatchState | None = None

    def state(self, state: WatchState, problem: Problem | None) -> None:
        if state != self.last:
            self.last = state
            self.on_state(state, problem)


@dataclass(slots=True)
class _Attempt:
    """One watch request."""

    reporter: _StateReporter
    clock: Callable[[], float]
    accepted: float | None = None

    def accept(self) -> None:
        self.accepted = self.clock()
        self.reporter.state(WatchState.SYNCED, None)

    @property
    def established(self) -> bool:
        return self.accepted is not None and self.clock() - self.accepted >= SHORT


@dataclass(slots=True)
class _Pauses:
    """The delays between attempts."""

    again: asyncio.Event
    sleep: Callable[[float], Awaitable[None]]
    jitter: Callable[[], float]
    optional: bool
    longest: float  # after a refusal

    async def after(self, problem: Problem, failures: int) -> bool:
        """Wait, and return whether `again` has ended the delay."""
        spread = 1 + self.jitter() / 2
        match problem:
            case Gone() if self.optional:
                return await self._pause(NOT_INSTALLED * spread)
            case Forbidden() | Gone():
                return await self._pause(exponential(failures - 1, 1.0, self.longest) * spread)
            case Unavailable(retry_after=float(seconds)):
                return await self._pause(min(seconds, FORBIDDEN) * spread)
            case _:
                return await self.back_off(failures)

    async def back_off(self, failures: int) -> bool:
        whole = exponential(failures - 1, FIRST, LAST)
        return await self._pause(whole * (1 + self.jitter()) / 2)

    async def _pause(self, seconds: float) -> bool:
        """Wait that many seconds, or until `again` is set."""
        waits: list[asyncio.Future[Any]] = [asyncio.ensure_future(self.again.wait()), asyncio.ensure_future(self.sleep(seconds))]
        try:
            await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for wait in waits:
                wait.cancel()
        is_woken = self.again.is_set()
        self.again.clear()
        return is_woken
