"""A controller whose timers and late watch events follow a clock that only the test moves."""

import asyncio
from collections import deque
from datetime import UTC, datetime
from functools import partial
from math import ceil, inf
from unittest.mock import patch

from copyhold.apis.problems import Unavailable
from copyhold.manager.controller.queue import Queue
from copyhold.manager.reconcile.context import Clock as ReconcileClock
from tests.model.settling import Watches
from tests.model.stakes.world import FLOOR, KINDS, World
from tests.support.controller import Clock
from tests.support.timeouts import scaled

WATCHES = {
    "Namespace": "namespaces",
    "Tenant": "tenants",
    "GlobalTenantResource": "globals",
    "TenantResource": "locals",
    "ConfigMap": "sources",
}
"""The names for the step `lag`. The watch of a kind of target has the name of that target, such as `claim`."""

TARGET_WATCHES = {kind: name for name, kind in KINDS.items()}


class StillClock(Clock):
    """It ignores the real time, so the speed of the machine cannot break a time limit."""

    def __init__(self):
        super().__init__()
        self._start = datetime.now(UTC).replace(microsecond=0)

    def __call__(self):
        return self._start + self.passed

    def seconds(self):
        """The time since the start of the history."""
        return self.passed.total_seconds()


class StillQueue(Queue):
    """The work queue, with timers on that clock."""

    def __init__(self, clock, line, tenant):
        super().__init__(line, tenant)
        self._clock = clock
        self.times = {}

    def later(self, key, unit, seconds):
        """Set a timer. An earlier one wins."""
        self.times[key, unit] = min(self.times.get((key, unit), inf), self._clock.seconds() + ceil(seconds))

    def forget(self, key):
        """Drop the timers too."""
        super().forget(key)
        self.times = {timer: due for timer, due in self.times.items() if timer[0] != key}

    def fire(self):
        """Queue the work that is due."""
        for (key, unit), due in list(self.times.items()):
            if due <= self._clock.seconds():
                del self.times[key, unit]
                self.add(key, None if unit is None else [unit])


class Network(Watches):
    """The cluster with the lags and the outages of a history. Reads are always current."""

    kinds = frozenset({*WATCHES, *TARGET_WATCHES})

    def __init__(self, replica, mark, inner):
        super().__init__(inner, mark)
        self._replica = replica
        self._late = {}  # by the queue of a watch: its undelivered events, with their times

    async def apply(self, resource, namespace, *what, **how):
        """Apply, unless there is an outage."""
        self._admit(resource, namespace)
        return await self._inner.apply(resource, namespace, *what, **how)

    async def delete(self, resource, namespace, *what, **how):
        """Delete, unless there is an outage."""
        self._admit(resource, namespace)
        return await self._inner.delete(resource, namespace, *what, **how)

    def _admit(self, resource, namespace):
        if resource.kind == "ConfigMap" and namespace.partition("-")[0] in self._replica.world.outages:
            raise Unavailable("failed calling webhook: connection refused")

    async def watch(self, resource, *where, **how):
        """Deliver the events in their order, each after the lag of this watch."""
        name = (TARGET_WATCHES if how.get("labels") else WATCHES).get(resource.kind)
        ready = asyncio.Queue()
        self._late[ready] = deque()
        receiver = asyncio.create_task(self._receive(super().watch(resource, *where, **how), name, ready))
        receiver.add_done_callback(lambda _task: ready.put_nowait(None))
        self._delivered[receiver] = self._delivered[asyncio.current_task()]
        try:
            while event := await ready.get():
                yield event
            receiver.result()
        finally:
            receiver.cancel()
            del self._late[ready]

    async def _receive(self, events, name, ready):
        async for event in events:
            self._late[ready].append((self._replica.clock.seconds() + self._replica.world.lags.get(name, 0), event))
            self.fire()

    def fire(self):
        """Release the events that are due."""
        for ready, late in self._late.items():
            while late and late[0][0] <= self._replica.clock.seconds():
                ready.put_nowait(late.popleft()[1])

    def is_delivering(self):
        """Whether a released event has not reached the controller yet."""
        return not all(ready.empty() for ready in self._late)

    def times(self):
        """When each watch delivers its next event."""
        return [late[0][0] for late in self._late.values() if late]


class Replica:
    """The controller of a stage, with a small delete budget. `world` has the current lags and outages."""

    def __init__(self, stage):
        self.clock = StillClock()
        self.world = World()
        self.manager = stage.stopped_manager()
        self.manager.clock = self.clock
        self.manager.wrap = partial(Network, self, stage.mark)
        replacements = {
            "copyhold.policy.prune.budget.FLOOR": FLOOR,
            "copyhold.manager.controller.controller.Queue": partial(StillQueue, self.clock),
            "copyhold.manager.controller.controller.Clock": partial(ReconcileClock, monotonic=self.clock.seconds),
        }
        for name, replacement in replacements.items():
            stage.stack.enter_context(patch(name, replacement))
        stage.stack.enter_context(self.manager)

    def rest(self):
        """Wait until each watch has received every change, and the controller can do no more at this time."""
        if self.manager.alive:
            self.manager.call(self._rest)

    def advance(self, limit):
        """Move the clock to the next timer or event, at most to `limit`. Returns whether the controller then wrote anything."""
        return self.manager.call(partial(self._advance, limit))

    async def _advance(self, limit, controller):
        due = min([limit, *controller.queue.times.values(), *controller.cluster.times()])
        mark = len(self.manager.sent)
        self.clock.forward(seconds=max(due - self.clock.seconds(), 0))
        await _work(controller)
        return self._has_written(mark)

    async def _rest(self, controller):
        while True:
            await _work(controller)
            mark = len(self.manager.sent)
            streams = dict(controller.informers._streams)
            current = await controller.cluster.current(stream.task for stream in streams.values())
            await _work(controller)
            if current and not self._has_written(mark) and streams == controller.informers._streams:
                return

    def _has_written(self, mark):
        return any(sent.writes for sent in self.manager.sent[mark:])


async def _work(controller):
    """Run everything that is due."""
    queue = controller.queue
    informers = controller.informers
    deadline = asyncio.get_running_loop().time() + scaled(20)
    while True:
        queue.fire()
        controller.cluster.fire()
        listing = not all(stream.synced.is_set() for stream in informers._streams.values())
        if not any((len(queue), queue.running, informers._flush_timer, listing, controller.cluster.is_delivering())):
            return
        assert asyncio.get_running_loop().time() < deadline, "the controller reconciles without a pause"
        await asyncio.sleep(0.002)
