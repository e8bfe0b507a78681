"""Limits the bytes of the sources that all reconciles list and render at a time."""

import asyncio
import sys
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from traceback import clear_frames

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.common.progress import rendering
from copyhold.manager.common.turns import TURN, Turn
from copyhold.policy.memory import MIB

LISTS = 4
"""The concurrent lists of a step. The size of a first page is unknown until it has arrived."""

SMALL = MIB
"""A step of up to this size never waits."""


class SourceBudget:
    """A step may have `most` bytes. If the large steps together have a third of that, only the oldest one continues."""

    def __init__(self, most: int = sys.maxsize) -> None:
        self.most = most
        self._large: list[Step] = []  # the oldest first
        self._ended = asyncio.Event()

    @contextmanager
    def step(self) -> Iterator[Step]:
        """The sources of the step count until the end of the block."""
        step = Step(self, TURN.get())
        try:
            yield step
        finally:
            step.has_ended = True
            if step in self._large:
                self._large.remove(step)
                self._ended.set()
                self._ended = asyncio.Event()

    async def admit(self, step: Step) -> None:
        """Wait until a large step may continue. The steps of one reconcile share reads, so they never wait for each other."""
        if step not in self._large:
            self._large.append(step)
        with rendering():
            while not step.has_ended and self._large[0].turn is not step.turn and self._is_full():
                await self._ended.wait()

    def _is_full(self) -> bool:
        return sum(step.size for step in self._large) > self.most // 3


@dataclass(slots=True, eq=False)
class Step:
    """The sources that one reconcile has in memory for some of its units."""

    budget: SourceBudget
    turn: Turn
    size: int = 0
    has_ended: bool = False  # a read may outlive it, if another query of its group has failed
    _lists: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(LISTS))

    @property
    def is_exceeded(self) -> bool:
        """Whether a list was stopped."""
        return self.size > self.budget.most

    @asynccontextmanager
    async def listing(self) -> AsyncIterator[None]:
        """One list. It does not start while the step must wait, or after it is exceeded."""
        async with self._lists:
            await self.receive(0)
            try:
                yield
            except Invalid as problem:
                clear_frames(problem.__traceback__)  # they have the pages, and the problem is kept for all units
                raise

    async def receive(self, size: int) -> None:
        """Count a page before it is parsed. Raises Invalid."""
        self.size += size
        self.turn.usage.source_bytes += size
        if self.is_exceeded:
            remedy = "narrow the query with name or selector, or ask an administrator to raise the controller's memory limit"
            raise Invalid(Reason.RENDER_FAILED, f"the sources have more than {self.budget.most // MIB} MiB: {remedy}")
        if self.size > SMALL and not self.has_ended and not self.turn.is_permit:
            await self.budget.admit(self)


READING: ContextVar[Step | None] = ContextVar("reading", default=None)
"""The step for which this task reads a source."""
