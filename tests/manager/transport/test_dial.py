"""TCP keep-alive on the connections to a server."""

import asyncio
import socket
from collections.abc import Callable

import pytest
import uvloop

from copyhold.manager.transport.dial import dial
from copyhold.manager.transport.endpoint import Endpoint

IDLE = getattr(socket, "TCP_KEEPIDLE", None) or socket.TCP_KEEPALIVE


class Probe(asyncio.Protocol):
    """A protocol that stores its transport."""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = transport


@pytest.mark.parametrize("loop", [asyncio.new_event_loop, uvloop.new_event_loop], ids=["asyncio", "uvloop"])
def test_a_connection_has_tcp_keep_alive(loop: Callable[[], asyncio.AbstractEventLoop]) -> None:
    """The first probe follows 30 s of silence, as in client-go."""

    async def options(port: int) -> tuple[bool, int]:
        probe = Probe()
        await dial(Endpoint("127.0.0.1", port), probe, "GET /", asyncio.get_running_loop().time() + 60)
        try:
            option = probe.transport.get_extra_info("socket").getsockopt
            return bool(option(socket.SOL_SOCKET, socket.SO_KEEPALIVE)), option(socket.IPPROTO_TCP, IDLE)
        finally:
            probe.transport.close()

    with socket.create_server(("127.0.0.1", 0)) as server, asyncio.Runner(loop_factory=loop) as runner:
        assert runner.run(options(server.getsockname()[1])) == (True, 30)
