"""The Templates of one family, looked after a few at a time: one that fails is tried again, and stalls no other."""

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Callable
from datetime import datetime
from time import monotonic
from typing import Generic, TypeVar

import structlog

from apis.meta import Key, Manifest
from apis.problems import Gone, Problem, Stale
from manager.controller.cache import Cache
from manager.controller.queue import Queue
from manager.election.elector import Elector
from manager.kube.interfaces import Cluster
from manager.reconcile.plan_context import PlanContext

log = structlog.get_logger("copyhold")

PAUSE = 1.0
"""Seconds after which what could not be judged or written is tried again, unless something changes before."""

WIDTH = 4
"""Templates that are looked at at the same time: pulling a chart takes a while."""


T = TypeVar("T")


class StatusLoop(ABC, Generic[T]):
    """Has every Template that changed settled, where this replica holds its shard.

    `T` is what a family's keeper notes of each Template, in `_noted`; it goes with the Template.
    """

    def __init__(
        self,
        cluster: Cluster,
        cache: Cache,
        elector: Elector,
        now: Callable[[], datetime],
        plan_ctx: Callable[[], PlanContext],
        told: Callable[[Key, bool, float], None],
    ) -> None:
        """`state` has the Templates and who names them, as the watches show it.

        `told` hears of each look at a Template: whether it failed, and the seconds that it took.
        """
        self._cluster = cluster
        self._cache = cache
        self._elector = elector
        self._now = now
        self._plan_ctx = plan_ctx
        self._told = told
        self._noted: dict[Key, T] = {}
        self._queue: Queue[Key] = Queue()

    @abstractmethod
    async def _settle(self, key: Key, template: Manifest) -> None:
        """Write what there is to write. May raise problems."""

    def changed(self, key: Key) -> None:
        """A Template is not what it was, or is gone, or other instances name it."""
        self._queue.add(key)

    def later(self, key: Key, seconds: float) -> None:
        """Look at it again after this time, whatever happens."""
        self._queue.later(key, None, seconds)

    async def still(self) -> None:
        """Wait until there is nothing to do at once."""
        await self._queue.still()

    async def run(self) -> None:
        """Work until cancelled."""
        try:
            async with asyncio.TaskGroup() as tasks:
                for _ in range(WIDTH):
                    tasks.create_task(self._work())
        finally:
            self._queue.stop()

    async def _work(self) -> None:
        while True:
            key, _ = await self._queue.take()
            try:
                await self._look(key)
            except Exception:
                # The Templates of others are looked after all the same.
                log.exception("template failed by a defect", template=str(key))
            finally:
                self._queue.done(key)

    async def _look(self, key: Key) -> None:
        template = self._cache.library.get(key)
        if template is None:
            self._noted.pop(key, None)
            self._queue.forget(key)
            return
        uid = template["metadata"]["uid"]
        if not self._elector.holds(uid):
            return
        started, failed = monotonic(), True
        try:
            with self._elector.writing(uid):
                await self._settle(key, template)
            failed = False
        except Gone:
            failed = False  # its end is on its way through the watch
        except Stale:
            # A newer state is on its way through the watch; if only its status differs, nobody brings it back here.
            self.later(key, PAUSE)
        except Problem as problem:
            log.warning("template not settled", template=str(key), reason=str(problem.reason), message=str(problem))
            self.later(key, PAUSE)
        finally:
            self._told(key, failed, monotonic() - started)
