"""Runs the control plane controllers, and queues the changes of the store for them."""

import asyncio

from copyhold.manager.apimachinery.meta.status import StatusError
from copyhold.manager.embedded.apiserver.server import ApiServer
from copyhold.manager.embedded.controllers.aggregation import Aggregation
from copyhold.manager.embedded.controllers.collector import Collector
from copyhold.manager.embedded.controllers.definitions import CrdController
from copyhold.manager.embedded.controllers.namespaces import Namespaces
from copyhold.manager.embedded.controllers.slices import Slices
from copyhold.manager.embedded.controllers.work import ControlLoop
from copyhold.manager.embedded.storage.store import ChangeType, StoreChange, StoreKey
from copyhold.policy.delays import exponential

AT_ONCE = 50
"""The number of work items to process before yielding to waiting requests."""

RETRY = 1.0
"""The delay in seconds before a failed work item is retried. It doubles each time, up to `LONGEST`."""
LONGEST = 30.0

Work = tuple[ControlLoop, StoreKey]


class Controllers:
    """Runs all controllers from one work queue.

    Each work item is processed atomically. An item that is already in the queue is not added again.
    """

    def __init__(self, server: ApiServer, *, authority: str) -> None:
        self._server = server
        self._controllers: tuple[ControlLoop, ...] = (
            CrdController(server),
            Namespaces(server, authority),
            Aggregation(server),
            Slices(server),
            Collector(server),
        )
        self._queue: dict[Work, None] = {}
        self._failures: dict[Work, int] = {}
        self._parked: dict[Work, None] = {}
        self._retry_timers: dict[Work, asyncio.TimerHandle] = {}
        self._loop: asyncio.AbstractEventLoop | None = None
        self._ticking = False
        self._stop_listening = server.store.listen(self._on_change)
        self._queue_existing_objects()

    def start(self, loop: asyncio.AbstractEventLoop) -> None:
        """Start processing the queue between requests."""
        self._loop = loop
        self._schedule_tick()

    def stop(self) -> None:
        """Stop all controllers."""
        self._stop_listening()
        self._loop = None
        for timer in self._retry_timers.values():
            timer.cancel()

    def run(self, limit: int = 1_000_000) -> bool:
        """Process at most `limit` work items. Return True if any remain.

        Without an event loop there are no retry timers, so this also retries the items that failed in the previous run.
        """
        self._queue |= self._parked
        self._parked = {}
        for _ in range(limit):
            if not self._queue:
                return False
            work = next(iter(self._queue))
            del self._queue[work]
            self._process(work)
        return bool(self._queue)

    def _queue_existing_objects(self) -> None:
        """Queue every stored object as if it were new. CRDs come first, because other objects need their kinds."""
        store = self._server.store
        resources = sorted(store.resources(), key=lambda resource: not resource.startswith("customresourcedefinitions."))
        for resource in resources:
            for stored in store.members(resource):
                self._on_change(StoreChange(ChangeType.ADDED, stored, None))
            if resource.startswith("customresourcedefinitions."):
                self.run()

    def _on_change(self, change: StoreChange) -> None:
        for part in self._controllers:
            for key in part.concerns(change):
                self._queue[part, key] = None
        if self._queue:
            self._schedule_tick()

    def _schedule_tick(self) -> None:
        if self._loop is not None and not self._ticking:
            self._ticking = True
            self._loop.call_soon(self._tick)

    def _tick(self) -> None:
        self._ticking = False
        if self._loop is not None and self.run(AT_ONCE):
            self._schedule_tick()

    def _process(self, work: Work) -> None:
        controller, key = work
        timer = self._retry_timers.pop(work, None)
        if timer is not None:
            timer.cancel()
        try:
            done = controller.sync(key)
        except StatusError:
            # A conflict or a rejection may be temporary, so retry later.
            done = False
        if done:
            self._failures.pop(work, None)
        else:
            self._retry_later(work)

    def _retry_later(self, work: Work) -> None:
        failures = self._failures[work] = self._failures.get(work, 0) + 1
        if self._loop is None:
            self._parked[work] = None
        else:
            delay = exponential(failures - 1, RETRY, LONGEST)
            self._retry_timers[work] = self._loop.call_later(delay, self._requeue, work)

    def _requeue(self, work: Work) -> None:
        self._retry_timers.pop(work, None)
        self._queue[work] = None
        self._schedule_tick()
