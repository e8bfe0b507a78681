"""Runs a controller until it has nothing left to do. Its delays pass by jumps of its clock, and never in real time."""

import asyncio
from dataclasses import replace
from time import monotonic

from tests.support.timeouts import scaled

PRUNE_DELAY = 1200
"""Seconds of `Options.patience`. No test runs that long, so a delayed deletion happens only after a jump."""

JUMP = 30
"""Seconds by which a jump passes the next timer, so that the timers of one burst fire together."""

MAX_JUMPS = 100

WATCHED = frozenset({"ConfigMap", "Secret", "Namespace", "GlobalTenantResource", "TenantResource"})
"""The kinds that a history changes."""


class Watches:
    """Wraps a cluster, and records the resourceVersions of the stage's objects that each watch has delivered."""

    def __init__(self, inner, mark):
        self._inner, self._mark = inner, mark
        self._delivered = {}  # by the task that lists and watches: its query, and the versions

    def __getattr__(self, name):
        return getattr(self._inner, name)

    def _versions(self, items):
        found = (each["metadata"] for each in items)
        return {one["uid"]: one["resourceVersion"] for one in found if self._mark in one["name"] + one.get("namespace", "")}

    async def list(self, resource, namespace="", **how):
        """List, and record the versions."""
        listing = await self._inner.list(resource, namespace, **how)
        self._delivered[asyncio.current_task()] = (resource, namespace, how), self._versions(listing.items)
        return listing

    async def pages(self, resource, namespace, **how):
        """The same, as one page."""
        yield await self.list(resource, namespace, **how)

    async def watch(self, *where, **how):
        """Watch, and update the versions."""
        _, versions = self._delivered[asyncio.current_task()]
        async for event in self._inner.watch(*where, **how):
            if event.type == "DELETED":
                versions.pop(event.object["metadata"]["uid"], None)
            elif event.type != "BOOKMARK":
                versions |= self._versions([event.object])
            yield event

    async def current(self, tasks):
        """Whether the watches of these tasks have delivered what the API server has now."""
        listed = filter(None, map(self._delivered.get, tasks))  # a kind that is not served has no list
        watches = [(query, versions) for query, versions in listed if query[0].kind in WATCHED]
        lists = await asyncio.gather(*(self._inner.list(*query[:2], **query[2] | {"metadata": True}) for query, _ in watches))
        return all(versions == self._versions(listing.items) for (_, versions), listing in zip(watches, lists, strict=True))


class Settling:
    """A controller of a stage, on its cluster as `wrap` shows it."""

    def __init__(self, stage, wrap):
        self._running = stage.stopped_manager(patience=PRUNE_DELAY)
        self._running.wrap = lambda cluster: Watches(wrap(cluster), stage.mark)
        stage.stack.callback(self._running.stop)

    def start(self):
        """Start the controller, unless it runs."""
        if not self._running.alive:
            controller, clock = self._running.start().controller, self._running.clock
            start = clock.passed
            jumping = replace(controller.ctx.clock, monotonic=lambda: monotonic() + (clock.passed - start).total_seconds())
            controller.ctx = replace(controller.ctx, clock=jumping)

    def stop(self):
        """Stop the controller when it is idle, without a jump. A cancelled request could arrive at any later time."""
        if self._running.alive:
            self._running.call(self._idle)
            self._running.stop()

    def settle(self):
        """Run until the controller is idle and has no timer. Then let the hour of the delete budget pass."""
        self.start()
        assert any(self._running.call(self._jump) for _ in range(MAX_JUMPS)), "the controller never stops retrying"
        self._running.clock.forward(hours=1)

    async def _idle(self, controller):
        """Wait until every watch is up to date, and no reconcile has run since before that was checked."""
        informers, queue, sent = controller.informers, controller.queue, self._running.sent
        async with asyncio.timeout(scaled(30)):
            while True:
                await controller.idle()
                streams, requests = dict(informers._streams), len(sent)
                if all(stream.synced.is_set() for stream in streams.values()):
                    current = await controller.cluster.current(stream.task for stream in streams.values())
                    busy = len(queue) or queue.running or informers._settling or any(one.writes for one in sent[requests:])
                    if current and not busy and streams == informers._streams:
                        return
                await asyncio.sleep(0.003)

    async def _jump(self, controller):
        """When the controller is idle, move its clocks past its next timer. Returns True if it has none."""
        await self._idle(controller)
        queue, now = controller.queue, asyncio.get_running_loop().time()
        timers = {key: timer.due - now for key, timer in queue._timers.items()}
        if not timers:
            return True
        seconds = max(min(timers.values()), 0) + JUMP
        self._running.clock.forward(seconds=seconds)
        queue.stop()
        for (uid, unit), left in timers.items():
            if left > seconds:
                queue.later(uid, unit, left - seconds)
            else:
                queue.add(uid, None if unit is None else [unit])
        return False
