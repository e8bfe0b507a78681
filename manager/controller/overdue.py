"""Ends the withdrawn access of parents that wait for a worker, as when the writes of other parents hang in a webhook."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field

from copyhold.apis.problems import Problem
from copyhold.manager.common.logs import logger
from copyhold.manager.controller.queue import Queue
from copyhold.manager.reconcile import early_revocation
from copyhold.manager.transport.client import REVOKING

CONCURRENT = 4


@dataclass(slots=True)
class OverdueParents:
    """Calls `visit` for each parent that has waited too long. The parent keeps its place in the queue."""

    queue: Queue[str]
    visit: Callable[[str], Awaitable[None]]
    _visits: dict[str, asyncio.Event] = field(default_factory=dict)  # the running ones
    _scheduled: set[str] = field(default_factory=set)

    async def run(self) -> None:
        """Run until cancelled."""
        REVOKING.set(True)
        slots = asyncio.Semaphore(CONCURRENT)
        async with asyncio.TaskGroup() as tasks:
            while True:
                await asyncio.sleep(early_revocation.SLOW / 2)
                for uid in self.queue.overdue(early_revocation.SLOW / 2):
                    if uid not in self._scheduled:
                        self._scheduled.add(uid)
                        tasks.create_task(self._visit_in_turn(uid, slots))

    async def ended(self, concerns: Callable[[str], bool]) -> None:
        """Wait for the running visits of these parents."""
        for visit in [event for uid, event in self._visits.items() if concerns(uid)]:
            await visit.wait()

    async def _visit_in_turn(self, uid: str, slots: asyncio.Semaphore) -> None:
        async with slots:
            self._visits[uid] = asyncio.Event()
            try:
                if self.queue.is_waiting(uid):
                    await self.visit(uid)
            except Problem as problem:
                logger().warning("access not revoked", parent=uid, reason=str(problem.reason), message=str(problem))
            except Exception:
                logger().exception("revocation failed with an internal error", parent=uid)
            finally:
                self._visits.pop(uid).set()
                self._scheduled.remove(uid)
