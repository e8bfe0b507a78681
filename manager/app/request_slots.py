"""Decides when a request of a tenant is sent, so that neither a slow server nor a slow webhook multiplies the connections."""

import asyncio
from collections import Counter, deque
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from itertools import takewhile
from math import inf
from time import monotonic
from typing import NamedTuple

from copyhold.policy.fairness import may_exceed_pool


class Flow(NamedTuple):
    """The requests of one tenant that are likely to be equally slow. A webhook delays its writes, but not its reads."""

    tenant: str
    kind: str
    namespace: str = ""  # only for the platform, which writes to the namespaces of all tenants

    @property
    def share(self) -> Flow:
        """The flows that differ only in their namespace have one share of the slots."""
        return Flow(self.tenant, self.kind) if self.namespace else self


@dataclass(slots=True, eq=False)
class RequestSlot:
    """The permission to send one request."""

    flow: Flow
    since: float


class RequestSlots:
    """Has `count` slots. A free one goes to the flow that has the fewest, and among those in rotation.

    A request is slow after `slow_after` seconds. Each slow one adds a slot for other flows, up to `spare`, while the server
    has just answered something quickly. If all requests hang, `probe` asks the server. It returns whether it was served.
    """

    def __init__(self, count: int, spare: int, slow_after: float, probe: Callable[[], Awaitable[bool]]) -> None:
        self._count = count
        self._spare = spare
        self._slow_after = slow_after
        self._probe = probe
        self._taken: dict[RequestSlot, None] = {}  # the oldest first
        self._running = Counter[Flow]()  # by share
        self._waiting: dict[Flow, deque[asyncio.Future[RequestSlot]]] = {}
        self._quick: set[Flow] = set()  # the shares whose last response was quick, since the oldest request became slow
        self._quick_until = -inf  # until then, the server counts as quick
        self._watcher: asyncio.Task[None] | None = None

    def try_acquire(self, flow: Flow) -> RequestSlot | None:
        """Take a slot if the pool has a free one."""
        return self._take(flow) if len(self._taken) < self._count else None

    async def acquire(self, flow: Flow) -> RequestSlot:
        """Wait for a slot. The caller must `release` it."""
        granted: asyncio.Future[RequestSlot] = asyncio.get_running_loop().create_future()
        self._waiting.setdefault(flow, deque()).append(granted)
        self._serve()
        if self._spare and (self._watcher is None or self._watcher.done()):
            self._watcher = asyncio.create_task(self._watch())
        try:
            return await granted
        except asyncio.CancelledError:
            if not granted.cancelled():  # the slot arrived during the cancellation
                self.release(granted.result(), was_served=False)
            raise

    def release(self, slot: RequestSlot, *, was_served: bool) -> None:
        """Return a slot. A request was not served if it has failed, or if the server has refused it for its load."""
        del self._taken[slot]
        share = slot.flow.share
        self._running[share] -= 1
        if not self._running[share]:
            del self._running[share]

        if not self._taken or not self._is_slow(next(iter(self._taken))):
            self._quick.clear()
        elif was_served and not self._is_slow(slot):
            self._quick.add(share)
            self._quick_until = monotonic() + self._slow_after
        else:
            self._quick.discard(share)
        self._serve()

    async def close(self) -> None:
        """Stop probing the server."""
        self._spare = 0
        if self._watcher is not None:
            self._watcher.cancel()
            await asyncio.wait([self._watcher])

    def _take(self, flow: Flow) -> RequestSlot:
        slot = RequestSlot(flow, monotonic())
        self._taken[slot] = None
        self._running[flow.share] += 1
        return slot

    def _is_slow(self, slot: RequestSlot) -> bool:
        return monotonic() - slot.since >= self._slow_after

    def _serve(self) -> None:
        while flows := self._eligible():
            flow = min(flows, key=lambda each: self._running[each.share])
            waiters = self._waiting.pop(flow)
            granted = waiters.popleft()
            if waiters:
                self._waiting[flow] = waiters
            if not granted.cancelled():
                granted.set_result(self._take(flow))

    def _eligible(self) -> list[Flow]:
        if len(self._taken) < self._count:
            return list(self._waiting)
        return self._behind_slow_requests() if monotonic() < self._quick_until else []

    def _behind_slow_requests(self) -> list[Flow]:
        """The waiting flows that get a slot beyond the pool if the server is quick."""
        slow = [slot.flow for slot in takewhile(self._is_slow, self._taken)]
        if len(self._taken) >= self._count + min(len(slow), self._spare):
            return []
        slow_flows = set(slow)
        recent = self._running - Counter(flow.share for flow in slow)
        return [
            flow
            for flow in self._waiting
            if may_exceed_pool(recent[flow.share], has_slow=flow in slow_flows, was_quick=flow.share in self._quick)
        ]

    async def _watch(self) -> None:
        """Requests become slow without any event, so check periodically while others wait."""
        while self._waiting:
            await asyncio.sleep(self._slow_after / 5)
            self._serve()
            if self._behind_slow_requests():
                await self._ask_server()

    async def _ask_server(self) -> None:
        started = monotonic()
        if await self._probe() and monotonic() - started < self._slow_after:
            self._quick_until = monotonic() + self._slow_after
            self._serve()
        else:
            await asyncio.sleep(self._slow_after)
