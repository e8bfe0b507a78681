"""The aiohttp base of the health and admission servers. It adds the connection limit and the deadlines that aiohttp lacks.

aiohttp's access log, error log and error pages are not used, because they can quote the request.
"""

import asyncio
import errno
import logging
import re
import socket
from abc import ABC, abstractmethod
from collections.abc import Callable
from http import HTTPStatus
from typing import Any, cast

import structlog
from aiohttp import HttpVersion11, web

from copyhold.manager.transport.server import Answer, Received

SILENT = logging.Logger("aiohttp", logging.CRITICAL + 1)
_NO_HOST = re.compile(rb"\A\S+ \S+ HTTP/1\.1\r\n(?=(?:(?!host:)[^\r\n]+\r\n)*\r\n)", re.IGNORECASE)


def all_addresses(port: int) -> socket.socket:
    """A socket that listens on IPv6 and IPv4, or on the one that the host has. Raises OSError."""
    if socket.has_dualstack_ipv6():
        try:
            return socket.create_server(("::", port), family=socket.AF_INET6, dualstack_ipv6=True)
        except OSError as error:
            if error.errno not in (errno.EADDRNOTAVAIL, errno.EAFNOSUPPORT):
                raise
    return socket.create_server(("", port))


async def read_body(request: web.BaseRequest, longest: int) -> bytes:
    """Read a whole body. One that is too long is cut to `longest` + 1 bytes, so that the caller can detect it."""
    if request.headers.get("Expect", "").lower() == "100-continue" and request.transport is not None:
        request.transport.write(b"HTTP/1.1 100 Continue\r\n\r\n")
    body = bytearray()
    async for piece in request.content.iter_any():
        body += piece[: longest + 1 - len(body)]
    return bytes(body)


class Listener(ABC):
    """A server; a subclass implements `answer`. An empty host means all IPv4 and IPv6 addresses.

    `read` limits the seconds for a request, and `idle` the seconds after a response.
    """

    def __init__(self, *, connections: int, read: float, idle: float, body: int = 0, pipelined: int = 4) -> None:
        self.max_connections, self.max_body, self.max_pipelined = connections, body, pipelined
        self.read_seconds, self.idle_seconds = read, idle
        self.busy: set[asyncio.Task[Any]] = set()
        self.draining = False  # each connection is closed after its next response
        self._socket: asyncio.Server | None = None

    @abstractmethod
    async def answer(self, received: Received) -> Answer:
        """The response to one request. A body that is too long arrives cut to `max_body` + 1 bytes."""

    async def _listen(self, connection: type[Connection], host: str, port: int, **tls: Any) -> int:
        loop = asyncio.get_running_loop()
        self.web = web.Server(
            lambda request: cast(Connection, request.protocol).respond(request),
            # Always respond in HTTP/1.1. aiohttp would respond to a malformed request in HTTP/1.0.
            request_factory=lambda message, payload, protocol, writer, task: web.BaseRequest(
                message._replace(version=HttpVersion11), payload, protocol, writer, task, loop
            ),
            handler_cancellation=True,
        )
        where: dict[str, Any] = {"host": host, "port": port} if host else {"sock": all_addresses(port)}
        self._socket = await loop.create_server(lambda: connection(self, loop), **where, **tls)
        return int(self._socket.sockets[0].getsockname()[1])

    async def stop(self, grace: float = 2.0) -> None:
        """Stop listening, wait up to `grace` seconds for the responses in progress, then cut all connections."""
        if self._socket is None:
            return
        self._socket.close()
        if self.busy:
            await asyncio.wait(self.busy, timeout=grace)
        for connection in self.web.connections:
            cast(Connection, connection).abort()
        await asyncio.gather(*self.busy, return_exceptions=True)


class Connection(web.RequestHandler):
    """One client. The handler of its request is cancelled when it disconnects."""

    persistent = True
    malformed = Answer(HTTPStatus.BAD_REQUEST, b"")
    _idle = True
    _timer: asyncio.TimerHandle | None = None

    def __init__(self, listener: Listener, loop: asyncio.AbstractEventLoop) -> None:
        super().__init__(listener.web, loop=loop, logger=SILENT, access_log=cast(Any, None), auto_decompress=False)
        self._listener = listener

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Start the read deadline, and enforce the connection limit."""
        super().connection_made(transport)
        self._after(self._listener.read_seconds, self.reject)
        if len(self._listener.web.connections) > self._listener.max_connections:
            self.reject(HTTPStatus.SERVICE_UNAVAILABLE)

    def connection_lost(self, exc: BaseException | None) -> None:
        """Cancel the deadline."""
        self._after(None, self.abort)
        super().connection_lost(exc)

    def data_received(self, data: bytes) -> None:
        """Start the read deadline at the first byte of a request, and enforce the pipelining limit."""
        if self._idle:  # aiohttp refuses a request without Host, as a probe written with `nc` may be
            data = _NO_HOST.sub(rb"\g<0>Host: -\r\n", data)
        if data and self._idle and self.persistent:
            self._idle = False
            self._after(self._listener.read_seconds, self.reject)
        super().data_received(data)
        if len(self._messages) > self._listener.max_pipelined:  # aiohttp has no public count of the queued requests
            self.abort()

    async def respond(self, request: web.BaseRequest) -> web.Response:
        """Read the body, and pass the request to the server."""
        task = cast(asyncio.Task[Any], asyncio.current_task())
        self._listener.busy.add(task)
        task.add_done_callback(self._listener.busy.discard)
        if request.method == "CONNECT" or "upgrade" in request.headers.get("Connection", "").lower():
            return self._response(self.malformed, keep=False)
        self._idle = False
        body = await read_body(request, self._listener.max_body)
        self._after(None, self.abort)
        target, keep = request.raw_path.encode(errors="surrogateescape"), self.persistent and request.keep_alive
        answer = await self._listener.answer(Received(request.method, target, tuple(request.headers.items()), body, keep))
        return self._response(answer, keep=keep and not self._listener.draining)

    def handle_error(self, request: Any, status: int = 500, exc: Any = None, message: Any = None) -> web.Response:  # noqa: ARG002
        """Replace aiohttp's error page. Only the type of an exception is logged."""
        if status == HTTPStatus.BAD_REQUEST or isinstance(exc, web.RequestPayloadError):
            return self._response(self.malformed, keep=False)
        structlog.get_logger("copyhold").error("request failed with an internal error", error=type(exc).__name__)
        return self._response(Answer(HTTPStatus.INTERNAL_SERVER_ERROR, b""), keep=False)

    def reject(self, status: HTTPStatus = HTTPStatus.REQUEST_TIMEOUT) -> None:  # noqa: ARG002 - a subclass may send it
        """End a connection that exceeded a limit."""
        self.abort()

    def abort(self) -> None:
        """Cut the connection now."""
        if self.transport is not None:
            self.transport.abort()

    def _after(self, seconds: float | None, action: Callable[[], None]) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._timer = None if seconds is None else asyncio.get_running_loop().call_later(seconds, action)

    def _response(self, answer: Answer, *, keep: bool) -> web.Response:
        self._idle = True
        self._after(self._listener.idle_seconds, self.abort)
        headers = {"Server": "copyhold", "Content-Type": answer.content_type} | ({"Allow": answer.allow} if answer.allow else {})
        response = web.Response(status=answer.status, body=answer.body, headers=headers)
        if not keep:
            response.force_close()
        return response
