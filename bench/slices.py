"""Runs several measurements in alternating time slices, so that a change of the machine's speed affects all of them alike.

Each measurement has a lane. The lanes prepare one after another, until each has reached its next timed block. Then they take
turns: the processes of one lane run while those of the others are stopped. A lane's clock advances only while its processes run.
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import asynccontextmanager, suppress
from signal import SIGCONT, SIGSTOP
from time import perf_counter

FINISHED = 0.1
"""The share of a slice for a lane that has finished its block. Its controller needs that time to renew its Leases."""


class Lane:
    """The clock of one measurement, and the switch for its processes."""

    def __init__(self, clock: Callable[[], float] = perf_counter) -> None:
        self._clock = clock
        self._stopped_for = 0.0
        self._stopped_at: float | None = None
        self._signal: Callable[[int], None] = lambda _: None
        self._share = 1.0
        self._waits, self._continues = asyncio.Event(), asyncio.Event()
        self.busy = self.ended = False

    def now(self) -> float:
        """Seconds since an arbitrary moment, without those for which the lane was stopped."""
        return (self._clock() if self._stopped_at is None else self._stopped_at) - self._stopped_for

    async def sleep(self, seconds: float) -> None:
        """Wait until the lane's processes have run for this long."""
        end = self.now() + seconds
        while (left := end - self.now()) > 0:
            await asyncio.sleep(max(left, 0.01))

    @asynccontextmanager
    async def timed(self, signal: Callable[[int], None], share: float = 1.0) -> AsyncIterator[None]:
        """Run the block together with the next block of each other lane. `signal` sends a signal to the lane's processes.

        A block that takes much less time than the others should get a smaller `share` of a slice, so that it ends with them.
        """
        self._signal, self._share, self.busy = signal, share, True
        try:
            await self._wait()
            yield
            self.busy = False
            await self._wait()
        finally:
            self.resume()  # a stopped process would not react to SIGTERM
            self._signal, self.busy = lambda _: None, False

    async def run(self, measure: Callable[[Lane], Awaitable[None]]) -> None:
        """Run a measurement, from the first call of `advance` on."""
        await self._wait()
        await measure(self)
        self.ended = True
        self._waits.set()

    def release(self) -> None:
        """Let the measurement continue."""
        self._waits.clear()
        self._continues.set()

    async def advance(self) -> None:
        """Let the measurement continue until it has reached a timed block, or has ended."""
        await self._waits.wait()
        self.release()
        await self._waits.wait()

    async def take_turn(self, seconds: float) -> None:
        """Let the processes run for their share of a slice, or until the block ends."""
        self.resume()
        if self.busy:
            with suppress(TimeoutError):
                await asyncio.wait_for(self._waits.wait(), seconds * self._share)
        else:
            await asyncio.sleep(seconds * FINISHED)
        self.stop()

    def stop(self) -> None:
        """Stop the processes and the clock."""
        self._signal(SIGSTOP)
        self._stopped_at = self._clock()

    def resume(self) -> None:
        """Continue the processes and the clock, if they are stopped."""
        if self._stopped_at is not None:
            self._stopped_for, self._stopped_at = self._stopped_for + self._clock() - self._stopped_at, None
            self._signal(SIGCONT)

    async def _wait(self) -> None:
        self._waits.set()
        await self._continues.wait()
        self._continues.clear()


async def together(measurements: Sequence[Callable[[Lane], Awaitable[None]]], seconds: float) -> None:
    """Run the measurements, with slices of this length. Their timed blocks are matched by their order."""
    lanes = [Lane() for _ in measurements]
    async with asyncio.TaskGroup() as tasks:
        for lane, measure in zip(lanes, measurements, strict=True):
            tasks.create_task(lane.run(measure))
        while lanes:
            for lane in lanes:
                await lane.advance()
            lanes = [lane for lane in lanes if not lane.ended]
            await _alternate(lanes, seconds)


async def _alternate(lanes: list[Lane], seconds: float) -> None:
    for lane in lanes:
        lane.stop()
        lane.release()
    while any(lane.busy for lane in lanes):
        for lane in lanes:
            await lane.take_turn(seconds)
    for lane in lanes:
        lane.resume()
