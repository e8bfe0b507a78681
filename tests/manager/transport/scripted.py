"""A server that follows a script, and a client for it."""

import asyncio
import contextlib
import functools
import inspect
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Any, cast

import pytest
import uvloop

from copyhold.manager.transport.client import Client, Stream
from copyhold.manager.transport.endpoint import Endpoint
from tests.support.timeouts import scaled

Handler = Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]]
OK = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"


def on_both_loops(test: Callable[..., Awaitable[None]]) -> Callable[..., None]:
    """Run a test on asyncio's loop and on uvloop, because their transports differ slightly."""

    @pytest.mark.parametrize("loop", [asyncio.new_event_loop, uvloop.new_event_loop], ids=["asyncio", "uvloop"])
    @functools.wraps(test)
    def run(loop: Callable[[], asyncio.AbstractEventLoop], **given: object) -> None:
        async def bounded() -> None:
            async with asyncio.timeout(scaled(20)):
                await test(**given)

        with asyncio.Runner(loop_factory=loop) as runner:
            runner.run(bounded())

    wanted = inspect.signature(test)
    loop = inspect.Parameter("loop", inspect.Parameter.KEYWORD_ONLY)
    run.__signature__ = wanted.replace(parameters=[*wanted.parameters.values(), loop])
    del run.__wrapped__
    return cast(Callable[..., None], run)


async def read_request(reader: asyncio.StreamReader) -> bytes:
    """Read the headers and the body of one request."""
    head = await reader.readuntil(b"\r\n\r\n")
    for line in head.lower().split(b"\r\n"):
        if line.startswith(b"content-length:"):
            return head + await reader.readexactly(int(line.partition(b":")[2]))
    return head


class Server:
    """A server with one scripted handler for each connection. The last handler also serves all further connections."""

    def __init__(self, *script: Handler, tls: ssl.SSLContext | None = None) -> None:
        self.script = list(script)
        self.tls = tls
        self.connections = 0
        self.requests: list[bytes] = []
        self.heard = asyncio.Event()
        self._tasks: set[asyncio.Task[None]] = set()

    async def __aenter__(self) -> Server:
        self._server = await asyncio.start_server(self._accept, "127.0.0.1", 0, ssl=self.tls)
        self.port: int = self._server.sockets[0].getsockname()[1]
        return self

    async def __aexit__(self, *_: object) -> None:
        self._server.close()
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        await self._server.wait_closed()

    def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        handler = self.script[min(self.connections, len(self.script) - 1)]
        self.connections += 1
        task = asyncio.ensure_future(self._run(handler, reader, writer))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _run(self, handler: Handler, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(ConnectionError, asyncio.IncompleteReadError):
            try:
                await handler(reader, writer)
            finally:
                writer.close()
                with contextlib.suppress(ConnectionError, ssl.SSLError):
                    await writer.wait_closed()

    def hear(self, request: bytes) -> None:
        """Record a request."""
        self.requests.append(request)
        self.heard.set()

    def answering(self, *answers: bytes, then: bytes | None = None) -> Handler:
        """Send these responses in order. Then close the connection, or keep responding with `then`."""

        async def handler(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            for answer in answers:
                self.hear(await read_request(reader))
                writer.write(answer)
                await writer.drain()
            while then is not None:
                self.hear(await read_request(reader))
                writer.write(then)
                await writer.drain()

        return handler

    def silent(self, *answers: bytes) -> Handler:
        """Send these responses, then read one more request and never respond."""

        async def handler(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            for answer in answers:
                self.hear(await read_request(reader))
                writer.write(answer)
                await writer.drain()
            self.hear(await read_request(reader))
            await asyncio.get_running_loop().create_future()

        return handler

    def dropping(self, *answers: bytes) -> Handler:
        """Send these responses, then read one more request and close the connection."""

        async def handler(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            for answer in answers:
                self.hear(await read_request(reader))
                writer.write(answer)
                await writer.drain()
            self.hear(await read_request(reader))

        return handler


@contextlib.asynccontextmanager
async def client(server: Server, **settings: object) -> AsyncIterator[Client]:
    """A client for the server."""
    connecting = {key: settings.pop(key) for key in ("tls", "server_name", "credentials", "prefix") if key in settings}
    made = Client(Endpoint("127.0.0.1", server.port, **connecting), **settings)  # type: ignore[arg-type]
    try:
        yield made
    finally:
        await made.close(grace=0.1)


class RotatingCredentials:
    """Credentials that change to the next token at each renewal. An empty token means that there is none yet."""

    def __init__(self, *tokens: str) -> None:
        self.tokens = list(tokens)
        self.refused: list[str | None] = []

    def header(self) -> str | None:
        return f"Authorization: {self.tokens[0]}\r\n" if self.tokens[0] else None

    async def renew(self, refused: str | None) -> bool:
        """Change to the next token, if there is one."""
        self.refused.append(refused)
        if len(self.tokens) == 1:
            return False
        self.tokens.pop(0)
        return True


UNAUTHORIZED = b"HTTP/1.1 401 Unauthorized\r\nContent-Length: 0\r\n\r\n"


HEAD = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
END = b"0\r\n\r\n"


def chunk(data: bytes) -> bytes:
    """One chunk of a chunked body."""
    return f"{len(data):x}\r\n".encode() + data + b"\r\n"


async def gather(stream: Stream, into: list[bytes]) -> None:
    """Append the lines one by one, to keep those that arrive before an error."""
    async for line in stream:
        into.append(line)  # noqa: PERF401 - a comprehension would lose the lines


def cancel_on_connecting(monkeypatch: pytest.MonkeyPatch, wire: type[asyncio.Protocol], task: asyncio.Task[Any]) -> None:
    """Cancel a task after its connection opens, but before the task resumes."""
    made = wire.connection_made

    def cancelling(protocol: asyncio.Protocol, transport: asyncio.BaseTransport) -> None:
        made(protocol, transport)
        task.cancel()

    monkeypatch.setattr(wire, "connection_made", cancelling)
