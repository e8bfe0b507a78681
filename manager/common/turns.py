"""Names the tenant for which a task works, and lets tenants take turns for a limited number of slots."""

import asyncio
from collections import deque
from contextvars import ContextVar
from dataclasses import dataclass, field

from copyhold.policy.fairness import may_start


@dataclass(slots=True)
class Usage:
    """What the reconciles of one parent have consumed so far."""

    requests: int = 0
    render_seconds: float = 0.0
    source_bytes: int = 0


@dataclass(frozen=True, slots=True, eq=False)
class Turn:
    """One reconcile. A cluster-scoped parent counts as a tenant, and so do the permits of one tenant."""

    tenant: str = ""
    is_permit: bool = False
    usage: Usage = field(default_factory=Usage)


NO_RECONCILE = Turn()

TURN: ContextVar[Turn] = ContextVar("turn", default=NO_RECONCILE)
"""The reconcile of this task, and of the tasks that it starts."""


class FairSlots:
    """A semaphore that serves the waiting tenants in rotation. A permit that starts to wait comes first."""

    def __init__(self, count: int) -> None:
        self._free = count
        self._running: dict[str, int] = {}
        self._waiting: dict[str, deque[asyncio.Future[None]]] = {}

    async def __aenter__(self) -> None:
        await self.acquire(TURN.get())

    async def __aexit__(self, *_error: object) -> None:
        self.release(TURN.get())

    def is_running(self, turn: Turn) -> bool:
        """Whether this tenant has a slot."""
        return turn.tenant in self._running

    def try_acquire(self, turn: Turn) -> bool:
        """Take a slot if that needs no wait."""
        return turn.tenant not in self._waiting and self._take(turn.tenant)

    async def acquire(self, turn: Turn) -> None:
        """Wait for a slot. The caller must `release` it."""
        if self.try_acquire(turn):
            return
        granted: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        if turn.is_permit and turn.tenant not in self._waiting:
            self._waiting = {turn.tenant: deque(), **self._waiting}
        self._waiting.setdefault(turn.tenant, deque()).append(granted)
        try:
            await granted
        except asyncio.CancelledError:
            if not granted.cancelled():  # the slot arrived during the cancellation
                self.release(turn)
            raise

    def release(self, turn: Turn) -> None:
        """Return a slot. Its tenant then waits behind the others."""
        self._free += 1
        if running := self._running.pop(turn.tenant) - 1:
            self._running[turn.tenant] = running
        if turn.tenant in self._waiting:
            self._waiting[turn.tenant] = self._waiting.pop(turn.tenant)
        while self._waiting and self._serve_next():
            pass

    def _serve_next(self) -> bool:
        eligible = (tenant for tenant in self._waiting if may_start(self._running.get(tenant, 0), self._free))
        tenant = next(eligible, None)
        if tenant is None:
            return False

        waiters = self._waiting.pop(tenant)
        granted = waiters.popleft()
        while granted.cancelled() and waiters:
            granted = waiters.popleft()
        if waiters:
            self._waiting[tenant] = waiters
        if not granted.cancelled():
            self._take(tenant)
            granted.set_result(None)
        return True

    def _take(self, tenant: str) -> bool:
        running = self._running.get(tenant, 0)
        if not may_start(running, self._free):
            return False
        self._running[tenant] = running + 1
        self._free -= 1
        return True
