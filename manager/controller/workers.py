"""The tasks that take parents from the queue. A worker that only waits gives its place to a new one."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from functools import partial

from copyhold.apis.problems import Unavailable
from copyhold.manager.common.progress import Progress
from copyhold.manager.controller.queue import Queue, Work
from copyhold.manager.render.long_renders import BEFORE_LONG_RENDER

LONG_RENDERS = 8
"""How many reconciles can wait for a long render at a time. Each keeps its inputs in memory, so further ones are postponed."""

LONG_RENDER_DELAY = 30.0

STALLED = 16
"""How many workers of one subqueue can have given their place to another."""

STALLED_AFTER = 0.5
"""Seconds without a response after which a reconcile gives way."""


@dataclass(slots=True, eq=False)
class _Worker:
    line: str
    uid: str = ""  # the parent that it reconciles
    is_replaced: bool = False  # it ends after this reconcile
    renders_long: bool = False


class Workers:
    """`reconcile` receives the subqueue, the UID and the work, and must call `Queue.done`."""

    def __init__(self, queue: Queue[str], progress: Progress, reconcile: Callable[[str, str, Work], Awaitable[None]]) -> None:
        self._queue = queue
        self._progress = progress
        self._reconcile = reconcile
        self.tasks: dict[_Worker, asyncio.Task[None]] = {}

    def add(self, line: str) -> None:
        """Start a worker for a subqueue."""
        worker = _Worker(line)
        self.tasks[worker] = asyncio.create_task(self._work(worker))

    async def supervise(self) -> None:
        """Periodically replace the workers that wait, for example for a webhook, if their subqueue has no other."""
        while True:
            await asyncio.sleep(STALLED_AFTER / 2)
            self.replace_stalled()

    def replace_stalled(self) -> None:
        """One round of `supervise`."""
        for worker in list(self.tasks):
            if not self._queue.is_busy(worker.line) or not self._progress.is_quiet(worker.uid, STALLED_AFTER):
                continue
            if sum(other.is_replaced and other.line == worker.line for other in self.tasks) < STALLED:
                self._replace(worker)

    async def _work(self, worker: _Worker) -> None:
        BEFORE_LONG_RENDER.set(partial(self._before_long_render, worker))
        while not worker.is_replaced:
            worker.uid, work = await self._queue.take(worker.line)
            await self._reconcile(worker.line, worker.uid, work)
            worker.uid = ""
            await asyncio.sleep(0)  # a reconcile that sends no request has not let other tasks run
        del self.tasks[worker]

    def _before_long_render(self, worker: _Worker) -> None:
        if not worker.renders_long and sum(other.renders_long for other in self.tasks) >= LONG_RENDERS:
            message = f"{LONG_RENDERS} other instances are waiting for long Go templates: Copyhold will try this one again"
            raise Unavailable(message, retry_after=LONG_RENDER_DELAY)
        worker.renders_long = True
        self._replace(worker)

    def _replace(self, worker: _Worker) -> None:
        if not worker.is_replaced:
            worker.is_replaced = True
            self.add(worker.line)
