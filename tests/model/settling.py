"""Runs a controller until it has nothing left to do. Its delays pass by jumps of its clock, and never in real time."""

import asyncio
from dataclasses import replace
from functools import partial
from itertools import chain, compress
from random import Random
from time import monotonic

from tests.model.world import PARENTS
from tests.support.controller import Clock
from tests.support.timeouts import scaled

PRUNE_DELAY = 1200
"""Seconds of `ControllerSettings.patience`. No test runs that long, so a delayed deletion happens only after a jump."""

JUMP = 30
"""Seconds by which a jump passes the next timer, so that the timers of one burst fire together."""

MAX_JUMPS = 100

KILL_RATE = 1 / 80
"""The chance that a replica dies before a write, and again after it."""


class Watches:
    """Wraps a cluster, and records the resourceVersions of the stage's objects that each watch has delivered."""

    kinds = frozenset({"ConfigMap", "Secret", "Namespace", "GlobalTenantResource", "TenantResource"})  # that a history changes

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
        watches = [(query, versions) for query, versions in listed if query[0].kind in self.kinds]
        lists = await asyncio.gather(*(self._inner.list(*query[:2], **query[2] | {"metadata": True}) for query, _ in watches))
        return all(versions == self._versions(listing.items) for (_, versions), listing in zip(watches, lists, strict=True))


class Mortal:
    """Wraps a cluster. At a random write the replica dies: no further write is sent, and none is answered."""

    def __init__(self, inner, random):
        self._inner, self._random = inner, random
        self.dead, self.sending = False, 0

    def __getattr__(self, name):
        method = getattr(self._inner, name)
        return partial(self._write, method) if name in ("apply", "delete", "merge_patch", "json_patch") else method

    async def _write(self, method, *where, **how):
        await self._survive()
        self.sending += 1
        try:
            return await method(*where, **how)
        finally:
            self.sending -= 1
            await self._survive()

    async def _survive(self):
        self.dead |= self._random is not None and self._random.random() < KILL_RATE
        if self.dead and not asyncio.current_task().cancelling():
            await asyncio.Future()


class Settling:
    """The replicas of a stage, on its cluster as `wrap` shows it. With a seed in `kills`, one parent is on a second replica."""

    def __init__(self, stage, wrap, kills=0):
        self.clock, random, apart = Clock(), Random(kills) if kills else None, stage.name(PARENTS[kills % len(PARENTS)])
        self._replicas = [stage.stopped_manager(patience=PRUNE_DELAY) for _ in range(2 if kills else 1)]
        for at, replica in enumerate(self._replicas):
            replica.clock, replica.wrap = self.clock, lambda cluster: Watches(Mortal(wrap(cluster), random), stage.mark)
            replica.serves = lambda name, at=at: not kills or (name == apart) == bool(at)
            stage.stack.callback(replica.stop)

    def start(self):
        """Start the replicas that do not run."""
        start = self.clock.passed
        for controller in (replica.start().controller for replica in self._replicas if not replica.alive):
            jumping = replace(controller.ctx.clock, monotonic=lambda: monotonic() + (self.clock.passed - start).total_seconds())
            controller.ctx = replace(controller.ctx, clock=jumping)

    def stop(self):
        """Stop the replicas when they are idle, without a jump. A cancelled request could arrive at any later time."""
        if self._replicas[0].alive:
            self._rest()
            for replica in self._replicas:
                replica.stop()

    def settle(self):
        """Run until the replicas are idle and have no timer. Then let the hour of the delete budget pass."""
        assert any(self._jump() for _ in range(MAX_JUMPS)), "the controller never stops retrying"
        self.clock.forward(hours=1)

    def _rest(self):
        """Wait until all replicas are idle together, and start the dead ones again. Returns the seconds until their timers."""
        while True:
            self.start()
            marks = [len(replica.sent) for replica in self._replicas]
            timers = [replica.call(partial(_idle, replica.sent)) for replica in self._replicas]
            wrote = any(one.writes for replica, mark in zip(self._replicas, marks, strict=True) for one in replica.sent[mark:])
            if None not in timers and not (wrote and len(timers) > 1):
                return list(chain.from_iterable(timers))
            for replica in compress(self._replicas, (each is None for each in timers)):
                replica.stop()

    def _jump(self):
        """When the replicas are idle, move their clocks past the next timer. Returns True if they have none."""
        if timers := self._rest():
            seconds = max(min(timers), 0) + JUMP
            self.clock.forward(seconds=seconds)
            for replica in self._replicas:
                replica.call(partial(_advance, seconds))
        return not timers


async def _idle(sent, controller):
    """Wait until every watch is up to date, and no reconcile has run since before that was checked. None: the replica is dead."""
    informers, queue, cluster = controller.informers, controller.queue, controller.cluster
    async with asyncio.timeout(scaled(30)):
        while not cluster.dead or cluster.sending:
            streams, requests = dict(informers._streams), len(sent)
            if not (len(queue) or queue.running) and all(stream.synced.is_set() for stream in streams.values()):
                current = await cluster.current(stream.task for stream in streams.values())
                busy = len(queue) or queue.running or informers._flush_timer or any(one.writes for one in sent[requests:])
                if current and not busy and not cluster.dead and streams == informers._streams:
                    return list(_timers(queue).values())
            await asyncio.sleep(0.003)
    return None


def _timers(queue):
    return {key: timer.due - asyncio.get_running_loop().time() for key, timer in queue._timers.items()}


async def _advance(seconds, controller):
    queue, timers = controller.queue, _timers(controller.queue)
    queue.stop()
    for (uid, unit), left in timers.items():
        if left > seconds:
            queue.later(uid, unit, left - seconds)
        else:
            queue.add(uid, None if unit is None else [unit])
