"""The asyncio protocols of the HTTP client: a keep-alive connection for requests, and a connection that streams lines."""

import asyncio
from collections import deque
from contextvars import Context
from typing import Any, Protocol, cast

from httptools import HttpParserError, HttpParserUpgrade, HttpResponseParser

from copyhold.apis.problems import Unavailable
from copyhold.manager.transport.endpoint import Response

HELD_BYTES = 1 << 20
"""Bytes of unread lines at which a stream stops reading from its socket."""

BUSY_LINES, BUSY_RATE = 10, 50.0
"""A stream is busy if it has delivered `BUSY_LINES` more lines than a rate of `BUSY_RATE` lines per second allows."""

REST, REST_BYTES = 0.1, 1 << 17
"""A busy stream is not read for `REST` seconds, so that its lines arrive in bursts. A read of `REST_BYTES` needs no pause."""


class Pool(Protocol):
    """The callbacks with which a connection reports to its pool."""

    def joined(self, connection: Connection) -> None:
        """The connection is open."""
        ...

    def answered(self, connection: Connection, future: asyncio.Future[Response], response: Response) -> None:
        """The response to a request is complete. The pool sets it as the result of the future."""
        ...

    def free(self, connection: Connection) -> None:
        """The connection can take the next request."""
        ...

    def lost(self, connection: Connection) -> None:
        """The connection is closed."""
        ...

    def forget_idle(self) -> None:
        """Close all idle connections, because the cause of a timeout may affect them too."""
        ...


class Dropped(Exception):
    """The connection was closed before the first byte of the response arrived."""


class Interrupted(Unavailable):
    """A connection was cut in the middle of a response, or a stream was silent for too long. A new connection may work."""


class NoHeaders(Interrupted):
    """The request for a stream was sent, and the headers of the response did not arrive in time."""


class Connection(asyncio.Protocol):
    """A keep-alive connection. It carries at most one request at a time."""

    __slots__ = (
        "_answered",
        "_body",
        "_future",
        "_headers",
        "_label",
        "_late",
        "_loop",
        "_parser",
        "_pool",
        "_write",
        "alive",
        "deadline",
        "gated",
        "generation",
        "idle_since",
        "made",
        "sent_at",
        "transport",
        "used",
    )

    transport: asyncio.Transport

    def __init__(self, pool: Pool, loop: asyncio.AbstractEventLoop, generation: int = 0) -> None:
        self.generation = generation  # the generation of the client certificate
        self._pool = pool
        self._loop = loop
        self._parser: Any = HttpResponseParser(self)
        self._future: asyncio.Future[Response] | None = None
        self._headers: list[tuple[bytes, bytes]] = []
        self._body: list[bytes] = []
        self._answered = False
        self._label = self._late = ""
        self._write = False
        self.made = self.alive = False
        self.used = False
        self.idle_since = self.sent_at = self.deadline = 0.0
        self.gated: Context | None = None  # the context of a write that ends when its gate closes

    def send(self, data: bytes, label: str, deadline: float, *, write: bool) -> asyncio.Future[Response]:
        """Send one request. The future returns the Response, or raises Dropped or Unavailable. The pool enforces the deadline."""
        future: asyncio.Future[Response] = self._loop.create_future()
        self._future = future
        self._label = label
        self._write = write
        self._answered = False
        self.sent_at = self._loop.time()
        self.deadline, self._late = deadline, "no answer in time"
        self.transport.write(data)
        return future

    @property
    def waiting(self) -> bool:
        """Whether a request waits for its response."""
        return self._future is not None

    def cut_off(self, deadline: float, why: str) -> None:
        """Give the request an earlier deadline."""
        if deadline < self.deadline:
            self.deadline, self._late = deadline, why

    def expire(self) -> None:
        """Fail the request, because its deadline has passed."""
        self._fail(self._broken(self._late))
        self._pool.forget_idle()  # the cause of the timeout may affect the other connections too

    def give_up(self, future: asyncio.Future[Response]) -> None:
        """Abandon a request. The connection is closed, unless the response has already arrived."""
        if self._future is future:
            self.abort()

    def abort(self) -> None:
        """Close without waiting for anything."""
        self.alive = False
        self.transport.abort()

    # Callbacks of the event loop.

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)  # uvloop's TLS transport is not a subclass
        self.made = self.alive = True
        self._pool.joined(self)

    def data_received(self, data: bytes) -> None:
        if self._future is None:
            self.abort()  # a response without a request
            return
        self._answered = True
        try:
            self._parser.feed_data(data)
        except (HttpParserError, HttpParserUpgrade) as error:
            self._fail(self._broken(f"the response is not HTTP/1.1: {error}"))

    def connection_lost(self, exc: Exception | None) -> None:
        self.alive = False
        self._parser = None  # break the reference cycle with the parser
        if self._answered:
            self._fail(
                Interrupted(f"{self._label}: the connection was cut in the middle of the response", maybe_done=self._write)
            )
        else:
            self._fail(Dropped(str(exc) if exc else "closed by the server"))
        self._pool.lost(self)

    # Callbacks of the parser.

    def on_header(self, name: bytes, value: bytes) -> None:
        self._headers.append((name, value))

    def on_body(self, body: bytes) -> None:
        self._body.append(body)

    def on_message_complete(self) -> None:
        status: int = self._parser.get_status_code()
        headers, self._headers = self._headers, []
        parts, self._body = self._body, []
        if status < 200:
            return  # an informational response; the final one follows
        future, self._future = self._future, None
        if future is None:
            self.abort()
            return
        self._answered = False
        if self.alive and self._parser.should_keep_alive():
            self.used = True
            self._pool.free(self)
        else:
            self.abort()
        self._pool.answered(self, future, Response(status, headers, b"".join(parts)))

    def _broken(self, what: str) -> Unavailable:
        return Unavailable(f"{self._label}: {what}", maybe_done=self._write)

    def _fail(self, problem: Exception) -> None:
        future, self._future = self._future, None
        if self.alive:
            self.abort()
        if future is not None and not future.done():
            future.set_exception(problem)


class Lines(asyncio.Protocol):
    """The connection of a stream. It splits the body into lines, and pauses reading while too many lines are unread."""

    transport: asyncio.Transport

    def __init__(self, loop: asyncio.AbstractEventLoop, label: str, silence: float) -> None:
        self._loop = loop
        self._parser: Any = HttpResponseParser(self)
        self._partial: list[bytes] = []
        self._unread_bytes = 0
        self._paused = False
        self._ahead = 0.0  # see BUSY_LINES
        self._resting = False
        self._silence = silence
        self._last_data_at = loop.time()
        self._timer: asyncio.TimerHandle | None = None
        self._wake: asyncio.Future[None] | None = None
        self.what = label
        self.status = 0
        self.headers: list[tuple[bytes, bytes]] = []
        self.lines: deque[bytes] = deque()
        self.problem: Exception | None = None
        self.made = self.complete = False
        self.closed: asyncio.Future[None] = loop.create_future()

    async def change(self) -> None:
        """Wait for new data, or for the end of the stream."""
        self._wake = self._loop.create_future()
        try:
            await self._wake
        finally:
            self._wake = None

    def take(self) -> bytes:
        """Remove and return the next unread line."""
        line = self.lines.popleft()
        self._unread_bytes -= len(line)
        if self._paused and not self._resting:
            self._resume()
        return line

    def _resume(self) -> None:
        self._resting = False
        if self._unread_bytes < HELD_BYTES // 2 and self.problem is None and not self.complete:
            self._paused = False
            self._last_data_at = self._loop.time()
            self.transport.resume_reading()

    def watch_silence(self) -> None:
        """Start the timer that ends the stream if it is silent for too long."""
        self._last_data_at = self._loop.time()
        self._timer = self._loop.call_later(self._silence, self._check_silence)

    # Callbacks of the event loop.

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)  # uvloop's TLS transport is not a subclass
        self.made = True

    def data_received(self, data: bytes) -> None:
        before, self._last_data_at, lines = self._last_data_at, self._loop.time(), len(self.lines)
        try:
            self._parser.feed_data(data)
        except (HttpParserError, HttpParserUpgrade) as error:
            self._end(Unavailable(f"{self.what}: the response is not HTTP/1.1: {error}"))
        self._ahead = min(
            max(self._ahead - (self._last_data_at - before) * BUSY_RATE, 0) + len(self.lines) - lines, 2 * BUSY_LINES
        )
        rests = self._ahead > BUSY_LINES and len(data) < REST_BYTES and not self._partial
        if (rests or self._unread_bytes > HELD_BYTES) and not self._paused and self.problem is None and not self.complete:
            self._paused, self._resting = True, rests
            self.transport.pause_reading()
            if rests:
                self._loop.call_later(REST, self._resume)

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002 - the protocol's signature
        self._end(None if self.complete else Interrupted(f"{self.what}: the connection was cut"))
        self._parser = None  # break the reference cycle with the parser
        if not self.closed.done():
            self.closed.set_result(None)

    # Callbacks of the parser.

    def on_header(self, name: bytes, value: bytes) -> None:
        self.headers.append((name, value))

    def on_headers_complete(self) -> None:
        status: int = self._parser.get_status_code()
        if status < 200:
            self.headers = []
            return
        self.status = status
        self._wake_reader()

    def on_body(self, body: bytes) -> None:
        if b"\n" not in body:
            self._partial.append(body)
            return
        first, *rest = body.split(b"\n")
        self._partial.append(first)
        lines = [b"".join(self._partial), *rest[:-1]]
        self._partial = [rest[-1]] if rest[-1] else []
        self.lines.extend(lines)
        self._unread_bytes += sum(map(len, lines))  # count only complete lines, so that a long line can be read to its end
        self._wake_reader()

    def on_message_complete(self) -> None:
        if self.status < 200:
            return
        if self._partial:
            self.lines.append(b"".join(self._partial))
            self._unread_bytes += len(self.lines[-1])
            self._partial = []
        self.complete = True
        self._end(None)

    def _check_silence(self) -> None:
        quiet = self._loop.time() - self._last_data_at
        if self._paused or quiet < self._silence:
            self._timer = self._loop.call_later(self._silence if self._paused else self._silence - quiet, self._check_silence)
            return
        self._end(Interrupted(f"{self.what}: silent for {self._silence:g} s"))

    def _end(self, problem: Unavailable | None) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        if self.problem is None and not (self.complete and problem):
            self.problem = problem
        self.transport.abort()
        self._wake_reader()

    def _wake_reader(self) -> None:
        if self._wake is not None and not self._wake.done():
            self._wake.set_result(None)
