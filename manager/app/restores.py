"""Keeps a replica from writing with a cache that a restore of etcd may have outdated."""

import asyncio
from collections.abc import Callable
from time import monotonic
from typing import Any

import structlog

from copyhold.apis.problems import Unavailable
from copyhold.manager.app.fair_client import FairClient
from copyhold.manager.transport.client import URGENT
from copyhold.manager.transport.endpoint import Endpoint, Response

log = structlog.get_logger("copyhold")

PATIENCE = 15.0
"""Seconds that a write waits until the cache is confirmed. That is longer than the back-off of a watch."""

URGENT_PATIENCE = 1.0
"""Seconds that a revocation waits. It is then sent, because access must end even if the watches are down."""

POLL = 0.02
"""Seconds between two checks while a write waits."""


class RestoreGuard:
    """A restore interrupts every watch, so writes wait until the interrupted watches have compared the cache with a list."""

    def __init__(self, patience: float = PATIENCE) -> None:
        self.restored: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self.unconfirmed: Callable[[], list[str]] | None = None  # set while a controller runs
        self._patience = patience

    def rewound(self, plural: str) -> None:
        """Record that a list of this resource contradicts the replica's earlier watch events."""
        if not self.restored.done():
            log.warning("the cluster was restored: discarding all cached state", resource=plural)
            self.restored.set_result(None)

    def open(self) -> None:
        """The controller has stopped, so no further write depends on its cache."""
        self.unconfirmed = None

    async def admit(self, request: str) -> None:
        """Return when a write may be sent. Raises Unavailable."""
        urgent = URGENT.get()
        end = monotonic() + (min(URGENT_PATIENCE, self._patience) if urgent else self._patience)
        while self.unconfirmed is not None:
            if self.restored.done():
                raise Unavailable(f"{request}: not sent, the cluster was restored")
            watches, late = self.unconfirmed(), monotonic() >= end
            if not watches or (urgent and late):
                return
            if late:
                raise Unavailable(f"{request}: not sent while the watch of {watches[0]} is down")
            await asyncio.sleep(POLL)


class GuardedClient(FairClient):
    """Asks the guard before each apply, patch and delete. Reviews and dry runs do not wait, because the webhook needs them."""

    def __init__(self, endpoint: Endpoint, guard: RestoreGuard, **options: Any) -> None:
        super().__init__(endpoint, **options)
        self._restore_guard = guard

    async def request(self, method: str, path: str, *, query: str = "", late: bool = False, **options: Any) -> Response:
        """Like `Client.request`."""
        if method in ("PATCH", "DELETE") and not late and "dryRun=" not in query:
            await self._restore_guard.admit(f"{method} {path}")
        return await super().request(method, path, query=query, late=late, **options)
