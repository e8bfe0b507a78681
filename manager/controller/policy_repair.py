"""Repairs Copyhold's admission policies in the background."""

import asyncio
from collections.abc import Awaitable, Callable

import structlog

from copyhold.apis.problems import Problem

log = structlog.get_logger("copyhold")

REPAIR_DELAY = 5.0
"""Seconds after which a failed repair of the admission policies is retried."""


class PolicyRepair:
    """Runs one repair at a time. `keep_policies` is None if this replica is not responsible for the policies."""

    def __init__(self, keep_policies: Callable[[], Awaitable[None]] | None) -> None:
        self.enabled = keep_policies is not None
        self.task: asyncio.Task[None] | None = None
        self._keep_policies = keep_policies
        self._needs_repair = False

    def request(self) -> None:
        """Start a repair, or repeat the running one."""
        self._needs_repair = True
        if self.task is None or self.task.done():
            self.task = asyncio.create_task(self._repair_until_current(), name="keep policies")

    async def _repair_until_current(self) -> None:
        """Repair the admission policies, and repeat if they changed in the meantime."""
        while self._needs_repair and self._keep_policies is not None:
            self._needs_repair = False
            try:
                await self._keep_policies()
            except Problem as problem:
                log.warning("admission policies not updated", reason=str(problem.reason), message=str(problem))
                self._needs_repair = True
                await asyncio.sleep(REPAIR_DELAY)
