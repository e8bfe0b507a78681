"""The HTTP/1.1 server: TLS on loopback, keep-alive and streamed watches. A pipelined request waits for the previous one.

A request is handled and answered in the event loop step in which its last byte arrives, unless it is a watch or waits for the
disk or an injected fault. With persistent storage, responses and watch events contain only data that is already on disk, so a
client never sees a state that a crash could undo.
"""

import asyncio
import gzip
import random
import ssl
from collections import deque
from collections.abc import Callable, Coroutine
from concurrent.futures import ThreadPoolExecutor
from email.utils import formatdate
from functools import lru_cache, partial
from http import HTTPStatus
from typing import Any, Final, cast
from urllib.parse import unquote

from copyhold.manager.apimachinery.meta.status import StatusError, internal
from copyhold.manager.embedded.apiserver.body import LIMIT
from copyhold.manager.embedded.apiserver.server import Answer, ApiServer, failure
from copyhold.manager.embedded.apiserver.watching import Watch
from copyhold.manager.embedded.meta.request import Reply, Request
from copyhold.manager.embedded.storage.journal import Journal
from copyhold.manager.embedded.storage.store import Store, StoreChange
from copyhold.manager.embedded.webhooks import Unanswered, answered, ask
from copyhold.manager.transport.server import PROCEED, REFUSAL, Received, Receiver

HOST: Final = "127.0.0.1"
EARLY = 100
"""The maximum number of pipelined requests that wait on one connection. The server keeps reading, to notice a disconnect."""

COMPRESSED_FROM = 128 * 1024
"""A body larger than this many bytes is compressed if the client accepts gzip, as on the real server."""

BOOKMARK_SECONDS = 60.0
WATCH_SECONDS = 1800.0
"""If the client sets no timeout, a watch lasts between this time and twice this time."""


class Cut(Exception):
    """Raised to close the connection immediately, without a response."""


class Fault:
    """Hooks that let a test disturb one request. This base class changes nothing; see `embedded/faults.py` for subclasses."""

    async def before(self, request: Request) -> Reply | None:
        """Return a reply to send instead of handling the request, or None. May wait, and may raise Cut."""
        del request
        return None

    async def after(self, request: Request, answer: Answer) -> Answer:
        """Return the response to send after the request was handled. May wait, and may raise Cut."""
        del request
        return answer

    def line(self, line: bytes) -> bytes | None:
        """Return the watch event to send, or None to drop it. May raise Cut."""
        return line


Intercept = Callable[[Request], Fault | None]


class Commits:
    """Writes the store's changes to disk, one transaction at a time. A transaction includes all pending changes.

    If a disk write fails, the state in memory is ahead of the disk, so requests fail until a restart.
    """

    def __init__(self, store: Store, journal: Journal | None) -> None:
        self._store = store
        self._journal = journal
        self._thread = ThreadPoolExecutor(max_workers=1, thread_name_prefix="journal")
        self._durable = store.revision
        self._running: asyncio.Task[None] | None = None
        self.listeners: set[Callable[[], None]] = set()
        if journal is not None:
            # Controllers write outside of requests. Their changes must be committed too, because watches wait for the disk.
            store.listen(self._on_change)

    def _on_change(self, _: StoreChange) -> None:
        if self._journal is not None:
            self._begin(self._journal)

    @property
    def durable(self) -> int:
        """The latest revision on disk, or the latest revision in memory if there is no persistent storage."""
        return self._store.revision if self._journal is None else self._durable

    @property
    def settled(self) -> bool:
        """True if all changes are on disk."""
        return self._journal is None or self._durable == self._store.revision

    async def settle(self) -> None:
        """Wait until all changes made so far are on disk. Raises the error of a failed write."""
        wanted = self._store.revision
        while self._journal is not None and self._durable < wanted:
            await asyncio.shield(self._begin(self._journal))

    def _begin(self, journal: Journal) -> asyncio.Task[None]:
        """Return the running transaction, or schedule a new one. It includes all changes made before it starts."""
        if self._running is None or self._running.done():
            self._running = asyncio.get_running_loop().create_task(self._commit(journal))
        return self._running

    async def _commit(self, journal: Journal) -> None:
        changes = list(self._store.journal)
        await asyncio.get_running_loop().run_in_executor(self._thread, journal.commit, changes)
        del self._store.journal[: len(changes)]
        self._durable = changes[-1].revision
        for listener in tuple(self.listeners):
            listener()
        if self._store.journal:
            # More changes arrived meanwhile. `_begin` cannot start a transaction until this task is done.
            asyncio.get_running_loop().call_soon(self._begin, journal)

    async def close(self) -> None:
        """Write the remaining changes to disk, and stop the thread."""
        await self.settle()
        self._thread.shutdown()


class HttpServer:
    """The listener, and the state that all connections share."""

    def __init__(self, server: ApiServer, journal: Journal | None = None, *, intercept: Intercept | None = None) -> None:
        self.server = server
        self.commits = Commits(server.store, journal)
        self.intercept = intercept
        self.connections: set[ServerConnection] = set()
        self.closed = False
        self._listener: asyncio.Server | None = None

    async def listen(self, context: ssl.SSLContext, port: int = 0) -> int:
        """Start listening, and return the port. Raises OSError if the port is in use."""
        loop = asyncio.get_running_loop()
        self._listener = await loop.create_server(lambda: ServerConnection(self), HOST, port, ssl=context)
        number: int = self._listener.sockets[0].getsockname()[1]
        return number

    async def close(self) -> None:
        """Stop listening, abort all connections, and write all changes to disk."""
        self.closed = True
        if self._listener is not None:
            self._listener.close()
        tasks = [connection.stop() for connection in tuple(self.connections)]
        await asyncio.gather(*(task for task in tasks if task is not None), return_exceptions=True)
        await self.commits.close()


class ServerConnection(asyncio.Protocol):
    """One client connection. Its requests are answered in order."""

    def __init__(self, face: HttpServer) -> None:
        self._http = face
        self._receiver = Receiver(self._on_request, lambda: self._transport.write(PROCEED), longest=LIMIT)
        self._waiting: deque[tuple[Request, bool]] = deque()
        self._task: asyncio.Task[None] | None = None
        self._writable = asyncio.Event()
        self._writable.set()

    # asyncio.Protocol

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Register the connection."""
        self._transport = cast(asyncio.Transport, transport)  # uvloop's transport has this interface, but not this base class
        if self._http.closed:  # the server closed during the TLS handshake
            self._transport.abort()
            return
        self._http.connections.add(self)

    def connection_lost(self, exc: Exception | None) -> None:
        """Unregister the connection, and cancel its running request."""
        del exc
        self._http.connections.discard(self)
        self._writable.set()
        self.stop()

    def data_received(self, data: bytes) -> None:
        """Parse the data. Close the connection if it is not valid HTTP."""
        if not self._receiver.feed(data):
            self._transport.write(REFUSAL)
            self._transport.close()

    def pause_writing(self) -> None:
        """Pause the watch, because the client reads too slowly."""
        self._writable.clear()

    def resume_writing(self) -> None:
        """Resume the watch."""
        self._writable.set()

    def stop(self) -> asyncio.Task[None] | None:
        """Abort the connection. Return its cancelled task, if any, for the caller to await."""
        if not self._transport.is_closing():
            self._transport.abort()
        if self._task is not None:
            self._task.cancel()
        return self._task

    def _on_request(self, received: Received) -> None:
        path, _, query = received.target.partition(b"?")
        request = Request(
            method=received.method,
            path=unquote(path.decode("latin-1")),
            query=query.decode("latin-1"),
            headers=received.headers,
            body=received.body,
        )
        self._waiting.append((request, received.keep))
        self._process_queue()
        if len(self._waiting) > EARLY:
            self._transport.abort()

    def _process_queue(self) -> None:
        """Answer the queued requests, until one of them has to wait."""
        while self._waiting and (self._task is None or self._task.done()):
            request, keep = self._waiting.popleft()
            if self._http.intercept is None and not self._http.server.webhooks.present:
                answer = self._handle(request)
                if isinstance(answer, Reply) and self._http.commits.settled:
                    self._write(request, answer, keep=keep)
                    continue
                self._start(partial(self._finish, request, answer, Fault(), keep=keep))
            else:
                self._start(partial(self._handle_with_faults, request, keep=keep))

    def _handle(self, request: Request) -> Answer:
        try:
            return self._http.server.handle(request)
        except Unanswered:
            raise
        except Exception as error:
            _report(error, request)
            return failure(internal(f"{type(error).__name__} in the embedded server"))

    def _start(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        self._task = asyncio.get_running_loop().create_task(self._run(work))

    async def _run(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        # `work` is a function, because a task that is cancelled before it starts would never await a coroutine.
        try:
            await work()
        except Cut:
            self._transport.abort()
            return
        asyncio.get_running_loop().call_soon(self._process_queue)

    async def _handle_with_faults(self, request: Request, *, keep: bool) -> None:
        fault = (self._http.intercept(request) if self._http.intercept else None) or Fault()
        answer: Answer | None = await fault.before(request)
        if answer is None:
            answer = await fault.after(request, await self._handle_with_webhooks(request))
        await self._finish(request, answer, fault, keep=keep)

    async def _handle_with_webhooks(self, request: Request) -> Answer:
        """Handle a request that may need calls to webhooks."""
        try:
            return await answered(lambda: self._handle(request), ask)
        except StatusError as error:
            return failure(error)

    async def _finish(self, request: Request, answer: Answer, fault: Fault, *, keep: bool) -> None:
        try:
            await self._http.commits.settle()
        except Exception as error:
            _report(error, request)
            self._write(request, failure(internal("the storage of the embedded server failed")), keep=False)
            return
        if isinstance(answer, Watch):
            await self._stream(answer, fault)
        else:
            self._write(request, answer, keep=keep)

    def _write(self, request: Request, answer: Reply, *, keep: bool) -> None:
        body = answer.body
        head = [_STATUS_LINES[answer.status], b"Content-Type: %s\r\n" % answer.content_type.encode(), _CACHE, self._date()]
        if len(body) > COMPRESSED_FROM and "gzip" in request.header("accept-encoding"):
            body = gzip.compress(body, compresslevel=1)
            head.append(b"Content-Encoding: gzip\r\nVary: Accept-Encoding\r\n")
        head += [b"Warning: 299 - %s\r\n" % _quote(text) for text in answer.warnings]
        head += [f"{name}: {value}\r\n".encode() for name, value in answer.headers.items()]
        if not keep:
            head.append(b"Connection: close\r\n")
        head.append(b"Content-Length: %d\r\n\r\n" % len(body))
        self._transport.write(b"".join([*head, b"" if request.method == "HEAD" else body]))
        if not keep:
            self._transport.close()

    def _date(self) -> bytes:
        return _date(int(self._http.server.clock().timestamp()))

    async def _stream(self, watch: Watch, fault: Fault) -> None:
        wake = asyncio.Event()
        watch.wake = wake.set
        commits = self._http.commits
        commits.listeners.add(wake.set)
        try:
            kind, length = b"Content-Type: application/json\r\n", b"Transfer-Encoding: chunked\r\n\r\n"
            self._transport.write(b"".join([_STATUS_LINES[200], kind, _CACHE, self._date(), length]))
            await self._send_events(watch, fault, wake)
            self._transport.write(b"0\r\n\r\n")
        finally:
            commits.listeners.discard(wake.set)
            watch.end()

    async def _send_events(self, watch: Watch, fault: Fault, wake: asyncio.Event) -> None:
        loop = asyncio.get_running_loop()
        end = loop.time() + (watch.seconds or WATCH_SECONDS * (1 + random.random()))  # noqa: S311 - spreads load
        bookmark = loop.time() + BOOKMARK_SECONDS
        while loop.time() < end:
            wake.clear()
            durable = self._http.commits.durable
            lines = b"".join(filter(None, map(fault.line, watch.take(durable))))
            if watch.bookmarks and loop.time() >= bookmark:
                lines += fault.line(watch.bookmark(durable)) or b""
                bookmark = loop.time() + BOOKMARK_SECONDS
            if lines:
                self._transport.write(b"%x\r\n%b\r\n" % (len(lines), lines))
                await self._writable.wait()
            if watch.ended:
                return
            try:
                async with asyncio.timeout_at(min(end, bookmark)):
                    await wake.wait()
            except TimeoutError:
                continue  # a bookmark is due, or the watch has timed out


_CACHE = b"Cache-Control: no-cache, private\r\n"
_STATUS_LINES = {status.value: b"HTTP/1.1 %d %s\r\n" % (status.value, status.phrase.encode()) for status in HTTPStatus}


@lru_cache(maxsize=8)
def _date(second: int) -> bytes:
    """Build the Date header (RFC 9110, 6.6.1)."""
    return f"Date: {formatdate(second, usegmt=True)}\r\n".encode()


def _quote(text: str) -> bytes:
    """Format a text as a quoted string for an HTTP header."""
    escaped = text.replace("\\", "\\\\").replace('"', '\\"')
    return f'"{escaped}"'.encode("ascii", "replace").replace(b"\r", b" ").replace(b"\n", b" ")


def _report(error: Exception, request: Request) -> None:
    """Report a bug to the event loop's exception handler, with the method and path but never the request body."""
    told = {"message": f"embedded server: {request.method} {request.path}", "exception": error}
    asyncio.get_running_loop().call_exception_handler(told)
