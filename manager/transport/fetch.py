"""Sends one request on its own connection, to a server that is not an API server.

Unlike the API client, it accepts a response that ends when the connection closes. It follows no redirect.
"""

import asyncio
import io
from http.client import HTTPException, HTTPResponse
from typing import Any, cast

from apis.problems import Unavailable
from manager.transport.agent import USER_AGENT
from manager.transport.dial import dial
from manager.transport.endpoint import Endpoint, Response

TIMEOUT = 30.0
MAX_RESPONSE = 1 << 20  # bytes


class _Exchange(asyncio.Protocol):
    """Sends the request, and collects the response until the server closes the connection."""

    def __init__(self, request: bytes) -> None:
        self._request = request
        self._received = bytearray()
        self.transport: asyncio.Transport | None = None
        self.closed = asyncio.Event()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)
        self.transport.write(self._request)

    def data_received(self, data: bytes) -> None:
        self._received += data
        if len(self._received) > MAX_RESPONSE:
            self.closed.set()

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002 - the protocol's signature
        self.closed.set()

    def makefile(self, _mode: str) -> io.BytesIO:
        """The response, in the form in which http.client reads it from a socket."""
        return io.BytesIO(self._received)


async def fetch(endpoint: Endpoint, target: str, label: str, *, headers: str = "", body: bytes | None = None) -> Response:
    """Send a GET, or a POST if there is a body. Raises Unavailable, which starts with `label` and quotes nothing else."""
    method, length = ("GET", "") if body is None else ("POST", f"Content-Length: {len(body)}\r\n")
    host = endpoint.authority.removesuffix(":443" if endpoint.tls else ":80")
    head = (
        f"{method} {endpoint.prefix}{target} HTTP/1.1\r\nHost: {host}\r\nUser-Agent: {USER_AGENT}\r\nConnection: close\r\n"
        f"{endpoint.credentials.header() or ''}{headers}{length}\r\n"
    )
    exchange = _Exchange(head.encode() + (body or b""))
    deadline = asyncio.get_running_loop().time() + TIMEOUT
    try:
        await dial(endpoint, exchange, label, deadline)
        async with asyncio.timeout_at(deadline):
            await exchange.closed.wait()
        response = HTTPResponse(cast(Any, exchange))
        response.begin()
        received = [(name.encode("latin-1"), value.encode("latin-1")) for name, value in response.getheaders()]
        return Response(response.status, received, response.read())
    except TimeoutError:
        why = f"did not respond within {TIMEOUT:g} s"
    except (HTTPException, OSError, ValueError):
        why = "sent no valid HTTP response"
    finally:
        if exchange.transport is not None:
            exchange.transport.abort()
    # Raised outside the handler, because the errors of http.client quote the response.
    raise Unavailable(f"{label}: {endpoint.authority} {why}; try again later")
