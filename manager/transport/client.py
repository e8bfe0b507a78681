"""An HTTP/1.1 client with keep-alive connections, designed for the lowest CPU cost per request.

- A write is repeated only after a 401, which the server returns before it acts.
- A GET is repeated once, and only if a keep-alive connection closed before the first byte of the response.
- `Unavailable.maybe_done` is true for every write that was sent and did not get a complete response.
- A timeout covers the wait for a connection, connecting and the response. For a write, it starts again when the write is sent.
- A write is sent only if the `Gate` is open, and is cut off when the gate closes.
- After the client certificate changes, no connection is reused. Streams continue: the server authenticates them only once.
- The responses to concurrent requests are delivered in bursts (`bursts.py`).
- Urgent requests have their own connections, so that they never wait behind slow writes.
- A client belongs to the event loop on which it is first used, and is not thread-safe.
- A response that is neither chunked nor has a Content-Length counts as truncated: its end looks like a broken connection.
- The client does not log. Error messages name the method, the path and the address, never headers or bodies.
"""

import asyncio
import contextlib
import re
from collections import deque
from collections.abc import AsyncIterator, Callable
from contextvars import ContextVar, copy_context
from math import inf
from types import TracebackType
from typing import Self

from copyhold.apis.problems import Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.transport.agent import USER_AGENT
from copyhold.manager.transport.bursts import Bursts
from copyhold.manager.transport.connections import Connection, Dropped, Lines, NoHeaders
from copyhold.manager.transport.dial import dial
from copyhold.manager.transport.endpoint import Endpoint, Response, header

CONNECTIONS = 24
TIMEOUT = 40.0
"""Seconds for a request. The API server ends a write after 34 seconds, of which an admission webhook may take 30."""

SPARE_AFTER = 0.5
"""Seconds after which a request counts as slow, and a waiting one may open a spare connection."""

GATE_PERIOD = 0.25
"""Seconds between two checks of the gate while a write waits for its response."""

URGENT: ContextVar[bool] = ContextVar("urgent", default=False)
"""Whether the requests of this task, and of the tasks that it starts, are urgent."""

REVOKING: ContextVar[bool] = ContextVar("revoking", default=False)
"""Like `URGENT`, with connections of its own: tenants cause these requests, so they must not delay the urgent ones."""

GRANTING: ContextVar[bool] = ContextVar("granting", default=False)
"""Like `URGENT`, with connections of its own, for the other work on permits."""

READ_TIMEOUT = 90.0
IDLE = 50.0
"""Seconds after which an idle connection is not reused.

Servers and load balancers drop idle connections after 60 s or more, and a write that fails in this way cannot be repeated.
"""

_LINES = re.compile(r"(?:[!-9;-~]+: [ -~]*\r\n)*")

Gate = Callable[[], float | None]
"""Returns the seconds for which writes are still allowed, or None for no limit. It may raise a Problem.

A renewal of the Lease extends the time.
"""


def is_reserved() -> bool:
    """Whether the requests of this task use connections of their own."""
    return URGENT.get() or REVOKING.get() or GRANTING.get()


class Client:
    """Sends requests to one endpoint over `connections` connections. Each stream has its own connection.

    Up to `spare` more are opened for requests that wait behind slow ones. A long queue of fast requests opens none, because that
    would only add load to a busy server.
    """

    def __init__(self, endpoint: Endpoint, *, connections: int = CONNECTIONS, spare: int = 0, gate: Gate | None = None) -> None:
        self.endpoint = endpoint
        self._limit = connections
        self._spare = spare
        self._at_once = connections  # the connections that are opened without a wait
        self._gate = gate
        self._credentials = endpoint.credentials
        self._fixed = f"Host: {endpoint.authority}\r\nUser-Agent: {USER_AGENT}\r\n"
        self._idle: list[Connection] = []
        self._all: set[Connection] = set()
        self._streams: set[Stream] = set()
        self._dials: set[asyncio.Timeout] = set()  # `close` expires them
        self._waiters: deque[asyncio.Future[Connection | None]] = deque()
        self._slots = 0  # connections that are open or being opened
        self._closing = False
        self._bursts = Bursts()
        self._sparing: asyncio.Handle | None = None
        self._checking: asyncio.Handle | None = None
        self._check_at = inf
        self._change: asyncio.Event | None = None
        self._reserved: dict[ContextVar[bool], Client] = {}

    async def request(
        self,
        method: str,
        path: str,
        *,
        query: str = "",
        headers: str = "",
        body: bytes | None = None,
        timeout: float = TIMEOUT,  # noqa: ASYNC109 - an outer timeout could not tell whether a write was sent
        late: bool = False,
    ) -> Response:
        """Send one request, and return its response, whatever the status.

        `path` and `query` must be percent-encoded. `headers` are complete lines that end with CRLF. `timeout` is in seconds.
        `late` sends a write without checking the gate. Raises Unavailable, or Invalid if the request is not valid HTTP.
        """
        if is_reserved() and not self._closing and (other := self._reserved_client()) is not self:
            return await other.request(method, path, query=query, headers=headers, body=body, timeout=timeout, late=late)
        loop = asyncio.get_running_loop()
        timeout = self.endpoint.request_timeout or timeout
        deadline = loop.time() + timeout
        write = method != "GET"
        label = f"{method} {path}"
        target = f"{self.endpoint.prefix}{path}?{query}" if query else f"{self.endpoint.prefix}{path}"
        _check(target, headers)
        await asyncio.sleep(0)  # the rest of a burst is handled first, because each write lets the kernel run another process
        fresh = renewed = False
        while True:
            proof = self._credentials.header()
            if proof is None:
                proof = await self._renewed_header(None, label, deadline)
            connection = await self._acquire(loop, label, deadline, fresh=fresh)
            try:
                gated = write and not late and self._check_gate(label)
            except BaseException:
                self.free(connection)
                raise
            until = loop.time() + timeout if write else deadline
            future = connection.send(self._bytes(method, target, headers, proof, body), label, until, write=write)
            connection.gated = copy_context() if gated else None  # the gate depends on the task
            self._check_by(loop, min(until, connection.sent_at + GATE_PERIOD) if gated else until)
            try:
                response = await future
            except asyncio.CancelledError:
                connection.give_up(future)
                raise
            except Dropped as error:
                if write or fresh or not connection.used:
                    message = f"{label}: {self.endpoint.authority} closed the connection without an answer"
                    raise Unavailable(message, maybe_done=write) from error
                fresh = True
                continue
            if response.status != 401 or renewed or not await self._may_retry(proof, connection.generation, label, deadline):
                return response
            fresh = renewed = True

    def stream(
        self,
        path: str,
        *,
        query: str = "",
        headers: str = "",
        timeout: float = TIMEOUT,
        read_timeout: float = READ_TIMEOUT,
        header_timeout: float | None = None,
    ) -> Stream:
        """A GET whose response is read line by line: `async with client.stream(...) as stream: async for line in stream`.

        `timeout` limits the seconds until the headers arrive, and `read_timeout` the seconds between two reads. `header_timeout`
        replaces `timeout` once the request is sent.
        """
        target = f"{self.endpoint.prefix}{path}?{query}" if query else f"{self.endpoint.prefix}{path}"
        _check(target, headers)
        return Stream(self, path, target, headers, self.endpoint.request_timeout or timeout, read_timeout, header_timeout)

    async def close(self, grace: float = 5.0) -> None:
        """Refuse the unsent requests, wait up to `grace` seconds for the others, and close every connection."""
        if not self._closing:
            for opening in self._dials:
                opening.reschedule(0)
        self._closing = True
        self._bursts.deliver()
        for other in self._reserved.values():
            if other is not self:
                await other.close(grace)
        while self._waiters:
            waiter = self._waiters.popleft()
            if not waiter.done():
                waiter.set_exception(Unavailable("the client is closing"))
        self.forget_idle()
        for stream in tuple(self._streams):
            stream.abort()
        with contextlib.suppress(TimeoutError):
            await self._until_closed(grace)
        for connection in tuple(self._all):
            connection.abort()
        with contextlib.suppress(TimeoutError):
            await self._until_closed(1.0)
        if self._checking is not None:
            self._checking.cancel()

    async def _until_closed(self, seconds: float) -> None:
        async with asyncio.timeout(seconds):
            while self._all or self._streams or self._dials:
                self._change = asyncio.Event()
                await self._change.wait()

    # Requests.

    def _bytes(self, method: str, target: str, headers: str, proof: str, body: bytes | None) -> bytes:
        if body is None:
            return f"{method} {target} HTTP/1.1\r\n{self._fixed}{proof}{headers}\r\n".encode("latin-1")
        length = len(body)
        return (
            f"{method} {target} HTTP/1.1\r\n{self._fixed}{proof}{headers}Content-Length: {length}\r\n\r\n".encode("latin-1")
            + body
        )

    def _reserved_client(self) -> Client:
        purpose = next(purpose for purpose in (URGENT, REVOKING, GRANTING) if purpose.get())
        if purpose not in self._reserved:
            other = Client(self.endpoint, connections=self._limit, spare=self._spare, gate=self._gate)
            other._reserved[purpose] = self._reserved[purpose] = other
        return self._reserved[purpose]

    def _check_gate(self, label: str) -> bool:
        """Raise Unavailable if the gate is closed. Returns whether the gate has a time limit."""
        remaining = self._gate() if self._gate is not None else None
        if remaining is not None and remaining <= 0:
            raise Unavailable(f"{label}: not sent, this replica's Lease has expired")
        return remaining is not None

    def _check_by(self, loop: asyncio.AbstractEventLoop, when: float) -> None:
        """All requests share one timer. Timers for each request would cost as much as sending it."""
        if when < self._check_at:
            if self._checking is not None:
                self._checking.cancel()
            self._checking, self._check_at = loop.call_at(when, self._check_waiting, loop), when

    def _check_waiting(self, loop: asyncio.AbstractEventLoop) -> None:
        """End the overdue requests. A write has one more period after its gate closes, so a paused process reads its response."""
        self._checking, self._check_at, now = None, inf, loop.time()
        for connection in [one for one in self._all if one.waiting]:
            if now >= connection.deadline:
                connection.expire()
                continue
            if connection.gated is not None and not connection.gated.run(self._is_open):
                connection.gated = None
                connection.cut_off(now + GATE_PERIOD, "no answer in time, this replica's Lease has expired")
            self._check_by(loop, min(connection.deadline, now + GATE_PERIOD if connection.gated is not None else inf))

    def _is_open(self) -> bool:
        try:
            self._check_gate("")
        except Problem:
            return False  # `cut_off` reports it
        return True

    async def _renewed_header(self, refused: str | None, label: str, deadline: float) -> str:
        await self._renew(refused, label, deadline)
        proof = self._credentials.header()
        if proof is None:
            raise Unavailable(f"{label}: there are no valid credentials for {self.endpoint.authority}")
        return proof

    async def _may_retry(self, refused: str, generation: int, label: str, deadline: float) -> bool:
        """After a 401: whether there are other credentials. Another request may have renewed the certificate already."""
        return generation != self.endpoint.generation or await self._renew(refused, label, deadline)

    async def _renew(self, refused: str | None, label: str, deadline: float) -> bool:
        try:
            async with asyncio.timeout_at(deadline):
                return await self._credentials.renew(refused)
        except TimeoutError as error:
            raise Unavailable(f"{label}: no new credentials in time") from error

    # The pool.

    async def _acquire(self, loop: asyncio.AbstractEventLoop, label: str, deadline: float, *, fresh: bool) -> Connection:
        """Get a connection for exclusive use. With `fresh`, it is a new one."""
        if fresh:
            self.forget_idle()
        while True:
            if self._closing:
                raise Unavailable(f"{label}: the client is closing")
            now = loop.time()
            while self._idle:
                connection = self._idle.pop()
                if self._usable(connection) and now - connection.idle_since < IDLE:
                    return connection
                connection.abort()
            if self._slots < self._at_once:
                self._slots += 1
                return await self._open(loop, label, deadline)
            waited = await self._wait(loop, label, deadline)
            if waited is None:
                return await self._open(loop, label, deadline)
            if self._usable(waited) and not fresh:
                return waited
            waited.abort()

    def _usable(self, connection: Connection) -> bool:
        return connection.alive and connection.generation == self.endpoint.generation

    async def _wait(self, loop: asyncio.AbstractEventLoop, label: str, deadline: float) -> Connection | None:
        """Wait for a free connection. None means that the caller has a slot and may open a new one."""
        waiter: asyncio.Future[Connection | None] = loop.create_future()
        self._waiters.append(waiter)
        if self._spare and self._sparing is None:
            self._sparing = loop.call_later(SPARE_AFTER, self._grant_spares, loop)
        try:
            async with asyncio.timeout_at(deadline):
                return await waiter
        except BaseException as error:
            if waiter.done() and not waiter.cancelled() and waiter.exception() is None:
                connection = waiter.result()  # it arrived during the cancellation, so pass it on
                if connection is None:
                    self._pass_slot()
                else:
                    self.free(connection)
            if isinstance(error, TimeoutError):
                raise Unavailable(f"{label}: all {self._slots} connections stayed busy") from error
            raise

    def _grant_spares(self, loop: asyncio.AbstractEventLoop) -> None:
        """Allow one more connection for each slow request, and check again while requests are waiting."""
        slow = sum(loop.time() - connection.sent_at >= SPARE_AFTER for connection in self._all)
        while self._waiters and self._slots < self._limit + min(slow, self._spare):
            self._slots += 1
            self._pass_slot()
        self._sparing = loop.call_later(SPARE_AFTER / 5, self._grant_spares, loop) if self._waiters else None

    async def _open(self, loop: asyncio.AbstractEventLoop, label: str, deadline: float) -> Connection:
        """Open a connection in a slot that the caller has reserved.

        An established connection releases the slot when it closes.
        """
        connection = Connection(self, loop, self.endpoint.generation)
        try:
            await self._dial(connection, label, deadline)
        except BaseException:
            if connection.made:
                connection.abort()
                self.lost(connection)  # uvloop does not report a plain connection that it closes while opening it
            else:
                self._pass_slot()
            raise
        if not connection.alive:
            raise Unavailable(f"{label}: {self.endpoint.authority} closed the new connection at once")
        return connection

    async def _dial(self, protocol: asyncio.Protocol, label: str, deadline: float) -> None:
        """Like `dial`, but raises Unavailable as soon as the client closes."""
        if not self._closing:
            with contextlib.suppress(TimeoutError):  # from `close`; `dial` raises Unavailable at its own deadline
                async with asyncio.timeout(None) as opening:
                    self._dials.add(opening)
                    try:
                        await dial(self.endpoint, protocol, label, deadline)
                    finally:
                        self._dials.remove(opening)
                        self._changed()
        if self._closing:
            raise Unavailable(f"{label}: the client is closing")

    def joined(self, connection: Connection) -> None:
        """Register an open connection."""
        self._all.add(connection)

    def answered(self, connection: Connection, future: asyncio.Future[Response], response: Response) -> None:
        """Queue a response for delivery."""
        unanswered = 0 if self._closing else len(self._all) - len(self._idle) - (not connection.alive)
        self._bursts.add(future, response, future.get_loop().time() - connection.sent_at, unanswered)

    def free(self, connection: Connection) -> None:
        """Pass a reusable connection to the next waiting request, or keep it as idle."""
        if self._closing or not self._usable(connection):
            connection.abort()
            return
        while self._waiters:
            waiter = self._waiters.popleft()
            if not waiter.done():
                waiter.set_result(connection)
                return
        connection.idle_since = connection._loop.time()
        self._idle.append(connection)

    def lost(self, connection: Connection) -> None:
        """Release the slot of a closed connection."""
        if connection not in self._all:
            return
        self._all.remove(connection)
        if connection in self._idle:
            self._idle.remove(connection)
        self._pass_slot()
        self._changed()

    def _pass_slot(self) -> None:
        while self._waiters:
            waiter = self._waiters.popleft()
            if not waiter.done():
                waiter.set_result(None)
                return
        self._slots -= 1

    def forget_idle(self) -> None:
        """Close all idle connections."""
        for connection in self._idle:
            connection.abort()
        self._idle.clear()

    def _changed(self) -> None:
        if self._change is not None:
            self._change.set()


class Stream:
    """A streamed response. Iterating over it yields the lines of the body until the server ends it.

    Raises Unavailable if the connection is cut or silent. An incomplete line is then dropped.
    """

    def __init__(
        self,
        client: Client,
        path: str,
        target: str,
        headers: str,
        timeout: float,
        read_timeout: float,
        header_timeout: float | None = None,
    ) -> None:
        self._client = client
        self._label = f"GET {path}"
        self._target = target
        self._headers = headers
        self._timeout = timeout
        self._read_timeout = read_timeout
        self._header_timeout = header_timeout
        self._wire: Lines | None = None

    @property
    def status(self) -> int:
        """The status code of the response."""
        return self._opened.status

    def header(self, name: str) -> str | None:
        """The first header of that name; None when it is absent."""
        return header(self._opened.headers, name)

    async def read(self) -> bytes:
        """The rest of the body. Use it for error responses."""
        return b"\n".join([line async for line in self])

    async def __aenter__(self) -> Self:
        loop = asyncio.get_running_loop()
        client = self._client
        if client._closing:
            raise Unavailable(f"{self._label}: the client is closing")
        deadline = loop.time() + self._timeout
        client._streams.add(self)
        try:
            generation = client.endpoint.generation
            proof = await self._send(loop, deadline)
            if self.status == 401 and await client._may_retry(proof, generation, self._label, deadline):
                await self._hang_up()
                await self._send(loop, deadline)
        except BaseException:
            await self._hang_up()
            client._streams.discard(self)
            client._changed()
            raise
        self._opened.watch_silence()
        return self

    async def __aexit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        try:
            await self._hang_up()
        finally:
            self._client._streams.discard(self)
            self._client._changed()

    async def __aiter__(self) -> AsyncIterator[bytes]:
        wire = self._opened
        while True:
            while wire.lines:
                yield wire.take()
            if wire.problem is not None:
                raise wire.problem
            if wire.complete:
                return
            await wire.change()

    def abort(self) -> None:
        """End the stream. Its reader gets Unavailable."""
        if self._wire is not None:
            self._wire._end(Unavailable(f"{self._label}: the client is closing"))

    @property
    def _opened(self) -> Lines:
        if self._wire is None:
            raise RuntimeError("a stream is opened with `async with`")
        return self._wire

    async def _send(self, loop: asyncio.AbstractEventLoop, deadline: float) -> str:
        """Connect, send the request, and wait for the response headers. Returns the credential lines that were sent."""
        client = self._client
        proof = client._credentials.header()
        if proof is None:
            proof = await client._renewed_header(None, self._label, deadline)
        wire = Lines(loop, self._label, self._read_timeout)
        try:
            await client._dial(wire, self._label, deadline)
        except BaseException:
            if wire.made:
                wire.transport.abort()  # a normal close would wait for the server to end TLS
            raise
        self._wire = wire
        wire.transport.write(client._bytes("GET", self._target, self._headers, proof, None))
        try:
            async with asyncio.timeout_at(deadline if self._header_timeout is None else loop.time() + self._header_timeout):
                while not wire.status and wire.problem is None:
                    await wire.change()
        except TimeoutError as error:
            raise NoHeaders(f"{self._label}: no answer in time") from error
        if wire.problem is not None and not wire.status:
            raise wire.problem
        return proof

    async def _hang_up(self) -> None:
        wire, self._wire = self._wire, None
        if wire is not None:
            wire.what = self._label
            wire._end(None)
            await wire.closed


def _check(target: str, headers: str) -> None:
    """Raise Invalid for characters that would allow header injection, such as a line break in a name."""
    if not target.isascii() or not target.isprintable() or " " in target:
        raise Invalid(Reason.INVALID, "a request path contains invalid characters")
    if not _LINES.fullmatch(headers):
        raise Invalid(Reason.INVALID, "a request header contains invalid characters")
