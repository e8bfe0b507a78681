"""Keeps the requests of one tenant from taking all connections."""

import asyncio
from typing import Any

from apis.problems import Unavailable
from manager.common.turns import TURN, FairSlots
from manager.transport.client import CONNECTIONS, TIMEOUT, Client, Gate, is_reserved
from manager.transport.endpoint import Endpoint, Response


class FairClient(Client):
    """Admits no more requests than it can have connections, so that an admitted one never waits for a slow one to end."""

    def __init__(self, endpoint: Endpoint, *, connections: int = CONNECTIONS, spare: int = 0, gate: Gate | None = None) -> None:
        super().__init__(endpoint, connections=connections, spare=spare, gate=gate)
        self._admitted = FairSlots(connections + spare)

    async def request(self, method: str, path: str, **options: Any) -> Response:
        """Like `Client.request`."""
        turn = TURN.get()
        turn.usage.requests += 1
        if is_reserved():
            return await super().request(method, path, **options)

        if not self._admitted.try_acquire(turn):
            try:
                async with asyncio.timeout(options.get("timeout", TIMEOUT)):
                    await self._admitted.acquire(turn)
            except TimeoutError as error:
                raise Unavailable(f"{method} {path}: not sent, this tenant's share of the connections stayed busy") from error
        try:
            return await super().request(method, path, **options)
        finally:
            self._admitted.release(turn)
