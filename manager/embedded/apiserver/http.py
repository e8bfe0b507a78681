"""Serves the API with aiohttp: TLS on loopback, streamed watches and injected faults.

With persistent storage, responses and watch events contain only data that is already on disk, so a client never sees a state
that a crash could undo.
"""

import asyncio
import gzip
import re
import ssl
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from email.utils import formatdate
from typing import Final
from urllib.parse import unquote

from aiohttp import web

from copyhold.manager.apimachinery.meta.status import StatusError, internal
from copyhold.manager.common.jitter import jitter
from copyhold.manager.embedded.apiserver.body import LIMIT
from copyhold.manager.embedded.apiserver.server import Answer, ApiServer, failure
from copyhold.manager.embedded.apiserver.watching import Watch
from copyhold.manager.embedded.meta.request import JSON, Reply, Request
from copyhold.manager.embedded.storage.journal import Journal
from copyhold.manager.embedded.storage.store import Store, StoreChange
from copyhold.manager.embedded.webhooks import answered, ask
from copyhold.manager.transport.listener import SILENT, read_body

HOST: Final = "127.0.0.1"
LONGEST_LINE, MOST_HEADERS = 1 << 20, 10_000
"""aiohttp's defaults would refuse a long selector, or the impersonation of a user with many groups."""

COMPRESSED_FROM = 128 * 1024
"""A body larger than this many bytes is compressed if the client accepts gzip, as on the real server."""

BOOKMARK_SECONDS = 60.0
WATCH_SECONDS = 1800.0
"""If the client sets no timeout, a watch lasts between this time and twice this time."""

_CONTROL = re.compile(r"[\x00-\x1f\x7f]")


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


class HttpServer(web.Server):
    """The listener. The handler of a request is cancelled when its client disconnects."""

    def __init__(self, server: ApiServer, journal: Journal | None = None, *, intercept: Intercept | None = None) -> None:
        super().__init__(
            self._respond,
            handler_cancellation=True,
            logger=SILENT,
            access_log=None,
            auto_decompress=False,
            max_line_size=LONGEST_LINE,
            max_field_size=LONGEST_LINE,
            max_headers=MOST_HEADERS,
        )
        self.server = server
        self.commits = Commits(server.store, journal)
        self.intercept = intercept
        self._closed = False
        self._listener: asyncio.Server | None = None

    async def listen(self, context: ssl.SSLContext, port: int = 0) -> int:
        """Start listening, and return the port. Raises OSError if the port is in use."""
        self._listener = await asyncio.get_running_loop().create_server(self, HOST, port, ssl=context)
        number: int = self._listener.sockets[0].getsockname()[1]
        return number

    def connection_made(self, handler: web.RequestHandler, transport: asyncio.Transport) -> None:
        """Register a connection. Abort it if the server has closed during the TLS handshake."""
        super().connection_made(handler, transport)
        if self._closed:
            transport.abort()

    async def close(self) -> None:
        """Stop listening, abort all connections, and write all changes to disk."""
        self._closed = True
        if self._listener is not None:
            self._listener.close()
        for connection in self.connections:
            _abort(connection)
        await self.shutdown()
        await self.commits.close()

    async def _respond(self, received: web.BaseRequest) -> web.StreamResponse:
        path, _, query = received.raw_path.encode(errors="surrogateescape").decode("latin-1").partition("?")
        headers = tuple((name.decode("latin-1"), value.decode("latin-1")) for name, value in received.raw_headers)
        request = Request(received.method, unquote(path), query, headers, await read_body(received, LIMIT))
        try:
            fault = (self.intercept(request) if self.intercept else None) or Fault()
            answer = await self._answer(request, fault)
            return await self._stream(received, answer, fault) if isinstance(answer, Watch) else self._response(request, answer)
        except Cut, ConnectionError:
            pass  # a fault or the client has ended the request
        except Exception as error:
            _report(error, request)
        _abort(received.protocol)
        return web.Response()  # aiohttp needs a response, but cannot send it

    async def _answer(self, request: Request, fault: Fault) -> Answer:
        answer: Answer | None = await fault.before(request)
        if answer is None:
            answer = await fault.after(request, await self._handle(request))
        try:
            await self.commits.settle()
        except Exception as error:
            _report(error, request)
            return failure(internal("the storage of the embedded server failed"))
        return answer

    async def _handle(self, request: Request) -> Answer:
        try:
            return await answered(lambda: self.server.handle(request), ask)
        except StatusError as error:
            return failure(error)
        except Exception as error:
            _report(error, request)
            return failure(internal(f"{type(error).__name__} in the embedded server"))

    def _headers(self, content_type: str) -> list[tuple[str, str]]:
        date = formatdate(int(self.server.clock().timestamp()), usegmt=True)
        return [("Content-Type", content_type), ("Cache-Control", "no-cache, private"), ("Date", date)]

    def _response(self, request: Request, reply: Reply) -> web.Response:
        body, headers = reply.body, self._headers(reply.content_type)
        if len(body) > COMPRESSED_FROM and "gzip" in request.header("accept-encoding"):
            body = gzip.compress(body, compresslevel=1)
            headers += [("Content-Encoding", "gzip"), ("Vary", "Accept-Encoding")]
        headers += [("Warning", f"299 - {_quote(text)}") for text in reply.warnings]
        return web.Response(status=reply.status, body=body, headers=[*headers, *reply.headers.items()])

    async def _stream(self, received: web.BaseRequest, watch: Watch, fault: Fault) -> web.StreamResponse:
        response, wake = web.StreamResponse(headers=self._headers(JSON)), asyncio.Event()
        watch.wake = wake.set
        self.commits.listeners.add(wake.set)
        try:
            await response.prepare(received)
            await self._send_events(response, watch, fault, wake)
        finally:
            self.commits.listeners.discard(wake.set)
            watch.end()
        return response

    async def _send_events(self, response: web.StreamResponse, watch: Watch, fault: Fault, wake: asyncio.Event) -> None:
        loop = asyncio.get_running_loop()
        end = loop.time() + (watch.seconds or WATCH_SECONDS * (1 + jitter()))
        bookmark = loop.time() + BOOKMARK_SECONDS
        while loop.time() < end:
            wake.clear()
            durable = self.commits.durable
            lines = b"".join(filter(None, map(fault.line, watch.take(durable))))
            if watch.bookmarks and loop.time() >= bookmark:
                lines += fault.line(watch.bookmark(durable)) or b""
                bookmark = loop.time() + BOOKMARK_SECONDS
            if lines:
                await response.write(lines)  # waits for a client that reads slowly
            if watch.ended:
                return
            try:
                async with asyncio.timeout_at(min(end, bookmark)):
                    await wake.wait()
            except TimeoutError:
                continue  # a bookmark is due, or the watch has timed out


def _abort(connection: web.RequestHandler) -> None:
    if connection.transport is not None:
        connection.transport.abort()


def _quote(text: str) -> str:
    """Format a text as a quoted string for an HTTP header."""
    escaped = text.replace("\\", "\\\\").replace('"', '\\"').encode("ascii", "replace").decode()
    return f'"{_CONTROL.sub(" ", escaped)}"'


def _report(error: Exception, request: Request) -> None:
    """Report a bug to the event loop's exception handler, with the method and path but never the request body."""
    told = {"message": f"embedded server: {request.method} {request.path}", "exception": error}
    asyncio.get_running_loop().call_exception_handler(told)
