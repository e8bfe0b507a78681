"""A small render worker for the quick batches that would wait behind another tenant's slow one."""

from collections.abc import Callable
from dataclasses import replace
from time import monotonic
from typing import Any

from copyhold.manager.common.turns import TURN, FairSlots
from copyhold.manager.render import wire
from copyhold.manager.render.process import Ended, Overran, Worker
from copyhold.policy.memory import SPARE_RENDER

AFTER = 0.25
"""Seconds after which the batch of a regular worker is slow. A queue of quick batches starts no spare worker."""

SECONDS = 1.0
FRAME = wire.MIB // 2
"""The limits of a quick batch."""

EXCLUDED = 60.0
"""Seconds for which a tenant does not get this worker after it has exceeded a limit."""


class SpareWorker:
    """It returns only successes. Its limits are lower, so a regular worker must confirm each failure."""

    def __init__(self, limits: wire.WorkerLimits, clock: Callable[[], float] = monotonic) -> None:
        self._limits = replace(limits, memory=SPARE_RENDER, resident=SPARE_RENDER * 3 // 4)
        self._clock = clock
        self._slot = FairSlots(1)
        self._worker: Worker | None = None
        self._excluded: dict[str, float] = {}  # until when, by tenant

    def accepts(self, frame: bytes) -> bool:
        """Whether the current tenant may try this batch."""
        now = self._clock()
        self._excluded = {tenant: until for tenant, until in self._excluded.items() if now < until}
        return len(frame) <= FRAME and TURN.get().tenant not in self._excluded

    def exclude(self) -> None:
        """The current tenant has stopped a worker."""
        self._excluded[TURN.get().tenant] = self._clock() + EXCLUDED

    async def ask(self, frame: bytes, needs: str) -> list[Any] | None:
        """The answers, or None if the batch needs a regular worker."""
        async with self._slot:
            if not self.accepts(frame):
                return None
            try:
                if self._worker is None or not self._worker.alive:
                    self._worker = await Worker.start(self._limits)
                await self._worker.load(needs, self._limits)
                answer = await self._worker.ask(frame, self._limits, SECONDS)
            except OSError, Ended, Overran:
                self.exclude()
                return None
            if answer["worn"]:
                await self.close()

        answers: list[Any] = answer["answers"]
        has_failed = any(isinstance(each, dict) and each.keys() & {"problem", "failure"} for each in answers)
        return None if has_failed else answers

    async def close(self) -> None:
        """Stop the process."""
        if self._worker is not None:
            await self._worker.end()
