"""Lists and watches one collection, and recovers from closed, dropped or silent watches and expired resourceVersions.

The handler first receives one `Replace` with all objects, then an `Event` for each change. DELETED can also mean that an
object no longer matches the selector.

Every failure is retried. An established watch that ends, is cut or stays silent has not failed: servers need not send bookmarks,
and load balancers close idle connections. It is opened again at once, from the last resourceVersion.

After a gap, a new list is compared with the known objects. Several changes to an object become one event, and an object that
existed only during the gap produces none. A missing object is reported as DELETED, with only its apiVersion, kind, name,
namespace and last known uid and resourceVersion.
"""

import asyncio
import random
import time
from collections.abc import AsyncGenerator, Awaitable, Callable, Container
from contextlib import aclosing
from dataclasses import dataclass
from enum import StrEnum
from typing import Any, NoReturn

from apis.meta import Manifest
from apis.problems import Expired, Forbidden, Gone, Problem, Unavailable
from manager.kube.interfaces import Cluster, Event, Listing, Pager, Resource
from manager.pacing import paced
from manager.transport.connections import Interrupted

FIRST, LAST = 0.5, 10.0
"""Seconds between the first two attempts, and at most, after failures: doubled each time, then taken by half to whole."""

FORBIDDEN = 30.0
"""Seconds between attempts while RBAC refuses, after 1, 2, 4 ... at first: there is no event for a new right, and a server that
has just started refuses everybody for a moment."""

NOT_INSTALLED = 300.0
"""Seconds between attempts for an optional kind that the server does not serve."""

SHORT = 1.0
"""A watch that ends in fewer seconds than this counts as a failure, so that a server that ends each at once is not hammered."""

BURST = 0.02
"""Seconds for which buffered events are handled before other tasks get a turn."""


class WatchState(StrEnum):
    """What `on_state` is told, once for each change."""

    SYNCED = "synced"  # the list was delivered, and changes since then are
    UNAVAILABLE = "unavailable"  # tried again soon
    FORBIDDEN = "forbidden"  # tried again, more and more slowly
    GONE = "gone"  # the kind is not served: tried again, more and more slowly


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
            self.began, self.accepted = now - self.seconds(now), None

    def seconds(self, now: float) -> float:
        """The time since the first failure, or 0 if the watch works."""
        recovered = self.accepted is not None and now - self.accepted >= SHORT
        return 0.0 if self.began is None or recovered else now - self.began


@dataclass(frozen=True, slots=True)
class Replace:
    """Everything there is, once at the beginning."""

    listing: Listing


@dataclass(frozen=True, slots=True)
class _Delivered(Listing):
    """A list whose items are no longer in memory."""

    places: Container[str]


def places_of(listing: Listing) -> Container[str]:
    """The `<namespace>/<name>` of each object in a list that `on_list` has received."""
    return listing.places if isinstance(listing, _Delivered) else set(map(_place, listing.items))


Handler = Callable[[Replace | Event], None]
"""Called for each change, in order, from the event loop: it must be quick. See `follow` for what it raises."""

OnState = Callable[[WatchState, Problem | None], None]
"""Told about a new state, with the problem that made it."""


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
    clock: Callable[[], float] = time.monotonic,
    sleep: Callable[[float], Awaitable[None]] = asyncio.sleep,
    jitter: Callable[[], float] = random.random,
) -> NoReturn:
    """Follow a collection until cancelled. All namespaces when `namespace` is empty.

    `on_list` sees every list before the handler does: for who knows of objects in other ways, too.
    With `paged`, a `Pager` delivers each list as events while its pages arrive, and `on_list` then gets it without items.
    `atomic` limits that to the first list, for objects whose mixed versions would mislead the handler.
    `start` replaces the first list, so that no change after its resourceVersion is missed.
    Setting `again` cuts any pause short; it is cleared when it was seen. An `optional` kind that is not served is retried rarely.
    An unexpected exception ends `follow`. With `on_error`, it is passed to that function and retried like a problem.
    `clock` gives seconds, `jitter` a number from 0 to 1. Problems go to `on_state`, they are not raised.
    """
    view = _View(resource, handler, on_list)
    told = _Told(on_state)
    pauses = _Pauses(again or asyncio.Event(), sleep, jitter, optional)
    since = None if start is None else view.replace(start)
    failures = 0
    while True:
        attempt = _Attempt(told, clock)
        try:
            if since is None and paged and not (atomic and view.known) and isinstance(cluster, Pager):
                since = await view.turn(cluster.pages(resource, namespace, labels=labels, fields=fields, metadata=metadata))
            if since is None:
                # No name for the list: it would be held for as long as the watch lasts.
                since = view.replace(await cluster.list(resource, namespace, labels=labels, fields=fields, metadata=metadata))
            if told.last is None:  # after a failure, only an accepted watch request counts
                told.state(WatchState.SYNCED, None)
            began = rested = clock()
            events = cluster.watch(
                resource, namespace, labels=labels, fields=fields, since=since, metadata=metadata, accepted=attempt.accept
            )
            try:
                async for event in events:
                    told.state(WatchState.SYNCED, None)
                    failures = 0
                    since = view.event(event) or since
                    if clock() - rested > BURST:
                        await asyncio.sleep(0)
                        rested = clock()
            finally:
                if attempt.established:
                    failures = 0
                if isinstance(events, AsyncGenerator):
                    await events.aclose()  # now, not when the collector comes by: it holds a connection
            failures = failures + 1 if clock() - (attempt.accepted or began) < SHORT else 0
            if failures > 1:
                told.state(WatchState.UNAVAILABLE, Unavailable(f"watch {resource.plural}: the server ends every watch at once"))
            if failures:
                await pauses.back_off(failures)
        except Expired:
            # The first time at once: versions expire in the ordinary course of things.
            since = None
            if failures:
                await pauses.back_off(failures)
            failures += 1
        except Problem as problem:
            if isinstance(problem, Interrupted) and attempt.established:
                continue
            failures += 1
            told.state(_state(problem), problem)
            await pauses.after(problem, failures)
            if isinstance(problem, Gone):
                since = None
        except Exception as error:
            if on_error is None:
                raise
            on_error(error)
            since, failures = None, failures + 1
            told.state(WatchState.UNAVAILABLE, Unavailable(f"watch {resource.plural}: internal error ({type(error).__name__})"))
            await pauses.back_off(failures)


def _state(problem: Problem) -> WatchState:
    match problem:
        case Forbidden():
            return WatchState.FORBIDDEN
        case Gone():
            return WatchState.GONE
        case _:
            return WatchState.UNAVAILABLE


@dataclass(slots=True)
class _Told:
    """The last state that was told."""

    on_state: OnState
    last: WatchState | None = None

    def state(self, state: WatchState, problem: Problem | None) -> None:
        if state != self.last:
            self.last = state
            self.on_state(state, problem)


@dataclass(slots=True)
class _Attempt:
    """One watch request."""

    told: _Told
    clock: Callable[[], float]
    accepted: float | None = None

    def accept(self) -> None:
        self.accepted = self.clock()
        self.told.state(WatchState.SYNCED, None)

    @property
    def established(self) -> bool:
        return self.accepted is not None and self.clock() - self.accepted >= SHORT


@dataclass(slots=True)
class _View:
    """What the handler knows: for each object its place, and its uid and resourceVersion, each as one string to stay small."""

    resource: Resource
    handler: Handler
    on_list: Callable[[Listing], None]
    known: dict[str, str] | None = None

    def replace(self, listing: Listing) -> str:
        """Deliver a list: whole the first time, as differences after that. Its resourceVersion."""
        self.on_list(listing)
        before = self.known
        self.known = {_place(item): _mark(item) for item in listing.items}
        if before is None:
            self.handler(Replace(listing))
            return listing.resource_version
        for place, mark in before.items():
            now = self.known.get(place)
            if now is None or _uid(now) != _uid(mark):  # the same name may be another object by now
                self.handler(Event("DELETED", self._remains(place, mark)))
        for item in listing.items:
            was = before.get(_place(item))
            if was is None or _uid(was) != _uid(_mark(item)):
                self.handler(Event("ADDED", item))
            elif was != _mark(item):
                self.handler(Event("MODIFIED", item))
        return listing.resource_version

    async def turn(self, pages: AsyncGenerator[Listing, None]) -> str:
        """Deliver the differences of a list page by page, and return its resourceVersion. Deletions come last."""
        self.known = known = self.known or {}
        missing, version = dict(known), ""
        async with aclosing(pages):
            async for page in pages:
                version = page.resource_version
                async for item in paced(page.items):
                    was, mark = missing.pop(_place(item), None), _mark(item)
                    if was is not None and _uid(was) != _uid(mark):
                        self.event(Event("DELETED", self._remains(_place(item), was)))
                        was = None
                    if was != mark:
                        self.event(Event("MODIFIED" if was else "ADDED", item))
                del page  # its memory is needed for the next one
        async for place, mark in paced(missing.items()):
            self.event(Event("DELETED", self._remains(place, mark)))
        self.on_list(_Delivered([], version, known))
        return version

    def event(self, event: Event) -> str:
        """Deliver an event; the resourceVersion from which a new watch goes on."""
        item = event.object
        version: str = (item.get("metadata") or {}).get("resourceVersion") or ""
        if event.type == "BOOKMARK" or self.known is None:
            return version
        if event.type == "DELETED":
            self.known.pop(_place(item), None)
        else:
            self.known[_place(item)] = _mark(item)
        self.handler(event)
        return version

    def _remains(self, place: str, mark: str) -> Manifest:
        namespace, _, name = place.partition("/")
        uid, _, version = mark.partition(" ")
        metadata = {"name": name, "uid": uid, "resourceVersion": version} | ({"namespace": namespace} if namespace else {})
        return {"apiVersion": self.resource.api_version, "kind": self.resource.kind, "metadata": metadata}


def _place(item: Manifest) -> str:
    metadata = item["metadata"]
    return f"{metadata.get('namespace') or ''}/{metadata['name']}"


def _mark(item: Manifest) -> str:
    metadata = item["metadata"]
    return f"{metadata.get('uid') or ''} {metadata.get('resourceVersion') or ''}"


def _uid(mark: str) -> str:
    return mark.partition(" ")[0]


@dataclass(slots=True)
class _Pauses:
    """How long to wait before the next attempt."""

    again: asyncio.Event
    sleep: Callable[[float], Awaitable[None]]
    jitter: Callable[[], float]
    optional: bool

    async def after(self, problem: Problem, failures: int) -> None:
        spread = 1 + self.jitter() / 2
        match problem:
            case Gone() if self.optional:
                await self._pause(NOT_INSTALLED * spread)
            case Forbidden() | Gone():
                await self._pause(min(FORBIDDEN, 2.0 ** min(failures - 1, 16)) * spread)
            case Unavailable(retry_after=float(seconds)):
                await self._pause(min(seconds, FORBIDDEN) * spread)
            case _:
                await self.back_off(failures)

    async def back_off(self, failures: int) -> None:
        whole = min(LAST, FIRST * 2.0 ** min(failures - 1, 16))
        await self._pause(whole * (1 + self.jitter()) / 2)

    async def _pause(self, seconds: float) -> None:
        """Wait that many seconds, or until `again` is set."""
        waits: list[asyncio.Future[Any]] = [asyncio.ensure_future(self.again.wait()), asyncio.ensure_future(self.sleep(seconds))]
        try:
            await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for wait in waits:
                wait.cancel()
        self.again.clear()
