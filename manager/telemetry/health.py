"""The HTTP server for the probes (`/healthz`, `/readyz`) and for Prometheus (`/metrics`).

A probe returns 200, or 503 with one line for each failure.
A connection carries one request, of at most `HEAD_BOUND` bytes. The client has `READ_SECONDS` to send it and `WRITE_SECONDS` to
read the response. There is no authentication. Only the metrics name objects of tenants.
"""

import asyncio
import re
from collections.abc import Callable
from http import HTTPStatus

from copyhold.apis.values import value_class
from copyhold.manager.transport.listener import Connection, Listener
from copyhold.manager.transport.server import Answer, Received, plain

HEAD_BOUND = 8192
READ_SECONDS = 5.0
WRITE_SECONDS = 10.0
LINGER_SECONDS = 1.0
CONNECTIONS_BOUND = 64
_REJECTIONS = {
    HTTPStatus.BAD_REQUEST: "not a valid HTTP/1.1 request",
    HTTPStatus.REQUEST_TIMEOUT: "no request was received in time",
    HTTPStatus.REQUEST_HEADER_FIELDS_TOO_LARGE: f"the headers exceed {HEAD_BOUND} bytes",
    HTTPStatus.SERVICE_UNAVAILABLE: "too many connections",
}

Ready = Callable[[], list[str]]
"""Returns one short line for each failing check, or an empty list if all pass."""


@value_class
class Exposition:
    """A thread-safe function that returns the metrics, and their content type."""

    text: Callable[[], bytes]
    content_type: str


class Health(Listener):
    """The server. `ready` and `live` are called for each probe, and must be fast."""

    def __init__(self, ready: Ready, metrics: Exposition, *, read_seconds: float = READ_SECONDS, live: Ready = list) -> None:
        super().__init__(connections=CONNECTIONS_BOUND, read=read_seconds, idle=WRITE_SECONDS)
        self._ready = ready
        self._live = live
        self._metrics = metrics

    async def start(self, host: str, port: int) -> int:
        """Listen, and return the port. For port 0, the system chooses one. Raises OSError if the port is in use."""
        return await self._listen(_Probe, host, port)

    async def answer(self, received: Received) -> Answer:
        """The response to a probe or a scrape."""
        path = received.target.partition(b"?")[0].decode("latin-1")
        if path not in ("/healthz", "/readyz", "/metrics"):
            return plain(HTTPStatus.NOT_FOUND, "the available paths are /healthz, /readyz and /metrics")
        if received.method not in ("GET", "HEAD"):
            return plain(HTTPStatus.METHOD_NOT_ALLOWED, "only GET and HEAD", allow="GET, HEAD")
        if path == "/metrics":
            # Formatting the metrics of ten thousand parents takes a third of a second, which must not block the event loop.
            return Answer(HTTPStatus.OK, await asyncio.to_thread(self._metrics.text), self._metrics.content_type)
        missing = self._ready() if path == "/readyz" else self._live()
        if missing:
            return plain(HTTPStatus.SERVICE_UNAVAILABLE, "\n".join(missing))
        return plain(HTTPStatus.OK, "ok")


class _Probe(Connection):
    """A connection for one request. It checks the head, because aiohttp limits only single lines and accepts HTTP/2.0."""

    persistent = False
    malformed = plain(HTTPStatus.BAD_REQUEST, _REJECTIONS[HTTPStatus.BAD_REQUEST])
    _head: bytes | None = b""

    def data_received(self, data: bytes) -> None:
        if self._head is not None:
            head, end, _ = (self._head + data).partition(b"\r\n\r\n")
            self._head = None if end else head
            if len(head) > HEAD_BOUND:
                self.reject(HTTPStatus.REQUEST_HEADER_FIELDS_TOO_LARGE)
            elif end and not re.match(rb"\S+ \S+ HTTP/1\.[01](\r\n|$)", head):
                self.reject(HTTPStatus.BAD_REQUEST)
        super().data_received(data)

    def reject(self, status: HTTPStatus = HTTPStatus.REQUEST_TIMEOUT) -> None:
        # Discard further input for a moment: closing with unread bytes resets the connection and loses the response.
        self._head = None
        self.close()
        self._after(LINGER_SECONDS, self.abort)
        if self.transport is not None:
            self.transport.write(plain(status, _REJECTIONS[status]).wire())
            self.transport.write_eof()
