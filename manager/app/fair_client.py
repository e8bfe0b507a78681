"""Shares the connections among the tenants."""

import asyncio
from http import HTTPStatus
from typing import Any

from copyhold.apis.problems import Problem, Unavailable
from copyhold.manager.app.request_slots import Flow, RequestSlots
from copyhold.manager.common.turns import TURN
from copyhold.manager.transport.client import CONNECTIONS, SPARE_AFTER, TIMEOUT, URGENT, Client, Gate, is_reserved
from copyhold.manager.transport.endpoint import Endpoint, Response


class FairClient(Client):
    """`RequestSlots` limits the concurrent requests, and an admitted one never waits for a connection."""

    def __init__(self, endpoint: Endpoint, *, connections: int = CONNECTIONS, spare: int = 0, gate: Gate | None = None) -> None:
        super().__init__(endpoint, connections=connections, spare=spare, gate=gate)
        self._at_once = connections + spare
        self._admitted = RequestSlots(connections, spare, SPARE_AFTER, self._probe)

    async def request(self, method: str, path: str, **options: Any) -> Response:
        """Like `Client.request`."""
        turn = TURN.get()
        turn.usage.requests += 1
        if is_reserved():
            return await super().request(method, path, **options)

        flow = Flow(turn.tenant, _kind_of(method, path), "" if turn.tenant else _namespace_of(path))
        slot = self._admitted.try_acquire(flow)
        if slot is None:
            try:
                async with asyncio.timeout(options.get("timeout", TIMEOUT)):
                    slot = await self._admitted.acquire(flow)
            except TimeoutError as error:
                raise Unavailable(f"{method} {path}: not sent, this tenant's share of the connections stayed busy") from error
        was_served = False
        try:
            response = await super().request(method, path, **options)
            was_served = _was_served(response)
            return response
        finally:
            self._admitted.release(slot, was_served=was_served)

    async def close(self, grace: float = 5.0) -> None:
        """Like `Client.close`."""
        await self._admitted.close()
        await super().close(grace)

    async def _probe(self) -> bool:
        """Read from etcd. No admission webhook sees a read."""
        URGENT.set(True)
        try:
            response = await super().request("GET", "/api/v1/namespaces", query="fieldSelector=metadata.name%3Ddefault")
        except Problem:  # the check `api` reports a server that does not answer
            return False
        return _was_served(response)


def _kind_of(method: str, path: str) -> str:
    """A parent must be able to record and report its state while the writes of its targets hang."""
    return "state" if path.endswith("/status") or "/targetrecords" in path else method


def _namespace_of(path: str) -> str:
    return path.partition("/namespaces/")[2].partition("/")[0]


def _was_served(response: Response) -> bool:
    return response.status != HTTPStatus.TOO_MANY_REQUESTS and response.status < HTTPStatus.INTERNAL_SERVER_ERROR
