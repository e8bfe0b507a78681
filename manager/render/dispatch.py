"""Chooses the worker process for each request, and lets the tenants take turns.

Workers start on demand and are replaced when they exit or use too much memory. They exit with the controller: when their stdin
closes, and on Linux also by a signal from the kernel. If there is only one worker, it pauses a long render for other requests.
"""

import asyncio
from contextlib import suppress
from time import monotonic
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Unavailable
from copyhold.manager.common.turns import TURN, FairSlots
from copyhold.manager.render import spare, wire
from copyhold.manager.render.process import Ended, Overran, Worker


class Dispatcher:
    """Runs at most `workers` processes, and with `has_spare` a `SpareWorker`."""

    def __init__(self, limits: wire.WorkerLimits, workers: int = 1, *, has_spare: bool = False) -> None:
        self._limits = limits
        self._slots = FairSlots(workers)
        self._spare = spare.SpareWorker(limits) if has_spare else None
        self._shares_worker = workers == 1
        self.long_seconds = 0.0
        self._idle: list[Worker] = []
        self._busy: dict[Worker, float] = {}  # when each began its batch
        self._closed = False

    async def warm(self) -> None:
        """Start a worker unless one is idle."""
        async with self._slots:
            self._idle.append(await self._worker())

    async def close(self) -> None:
        """Stop the workers. Later requests are rejected."""
        self._closed = True
        idle, self._idle = self._idle, []
        await asyncio.gather(*(worker.end() for worker in idle))
        if self._spare is not None:
            await self._spare.close()

    async def ask_long(self, frame: bytes) -> Manifest | None:
        """Run a long render slice by slice, each with the time limit of a batch. None if another job has ended its worker."""
        bound = wire.patience(self._limits, len(frame))
        worker: Worker | None = None
        try:
            while True:
                async with self._slots:  # the other tenants have a turn between two slices
                    if worker is None:
                        worker = await self._worker_with_engines(wire.GOTEMPLATE)
                    elif worker in self._idle:
                        self._idle.remove(worker)
                    else:
                        return None
                    started = monotonic()
                    answer = await worker.ask(wire.RESUME if worker.paused else frame, self._limits, bound)
                    while "paused" in answer and not self._shares_worker and not self._closed:
                        answer = await worker.ask(wire.RESUME, self._limits, bound)
                    self.long_seconds += monotonic() - started
                    worker.paused = "paused" in answer
                    await self._release(worker, answer)
                    if not worker.paused:
                        result: Manifest = answer["answers"][0]
                        return result
        except asyncio.CancelledError:
            if worker is not None and worker.paused:  # nothing would resume its render
                self._idle = [other for other in self._idle if other is not worker]
                await worker.end()
            raise

    async def ask(self, frame: bytes, needs: str) -> list[Any]:
        """The answers of a worker that has loaded the engines in `needs`. Raises Ended, Overran and Unavailable."""
        turn = TURN.get()
        if not self._slots.try_acquire(turn) and (spared := await self._wait_for_slot(frame, needs)) is not None:
            return spared
        try:
            worker = await self._worker_with_engines(needs)
            answer = await self._ask_regular(worker, frame)
            await self._release(worker, answer)
        except Ended, Overran:
            if self._spare is not None:
                self._spare.exclude()
            raise
        finally:
            self._slots.release(turn)
        answers: list[Any] = answer["answers"]
        return answers

    async def _ask_regular(self, worker: Worker, frame: bytes) -> Any:
        self._busy[worker] = monotonic()
        try:
            return await worker.ask(frame, self._limits, wire.patience(self._limits, len(frame)))
        finally:
            del self._busy[worker]

    async def _wait_for_slot(self, frame: bytes, needs: str) -> list[Any] | None:
        """Acquire a slot and return None, or return the answers of the spare worker."""
        turn = TURN.get()
        if self._spare is not None and self._spare.accepts(frame) and not self._slots.is_running(turn):
            while all(monotonic() - since < spare.AFTER for since in self._busy.values()):
                with suppress(TimeoutError):  # the tenant keeps its place
                    async with asyncio.timeout(spare.AFTER / 2):
                        await self._slots.acquire(turn)
                        return None
            if not self._closed and (answers := await self._spare.ask(frame, needs)) is not None:
                return answers
        await self._slots.acquire(turn)
        return None

    async def _worker_with_engines(self, needs: str) -> Worker:
        """A worker that has loaded the engines in `needs`, which are separated by spaces."""
        worker = await self._worker()
        await worker.load(needs, self._limits)
        return worker

    async def _release(self, worker: Worker, answer: Manifest) -> None:
        if self._closed or (not worker.paused and answer["worn"]):
            await worker.end()
        else:
            self._idle.append(worker)

    async def _worker(self) -> Worker:
        if self._closed:
            raise Unavailable("the renderer is closed")
        while self._idle:
            worker = self._idle.pop()
            if worker.alive:
                return worker
            await worker.end()
        try:
            return await Worker.start(self._limits)
        except (OSError, Ended, Overran) as error:
            raise Unavailable(f"cannot start a render worker ({type(error).__name__})") from error
