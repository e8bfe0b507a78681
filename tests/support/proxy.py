"""A proxy in front of an API server, which records the requests of a replica and can delay them."""

import asyncio
import ssl
import threading
from collections.abc import Callable
from dataclasses import dataclass, field
from time import monotonic
from typing import Any
from urllib.parse import urlsplit

from tests.realserver.access import Access
from tests.support.api import eventually
from tests.support.exchange import trusting
from tests.support.timeouts import scaled

NAMESPACE = "copyhold-system"
LEASES = f"/apis/coordination.k8s.io/v1/namespaces/{NAMESPACE}/leases"


@dataclass
class Sent:
    """One recorded request of a replica. `status` is 0 until the response arrives."""

    method: str
    path: str
    query: str
    body: bytes
    status: int = 0
    at: float = field(default_factory=monotonic)

    @property
    def writes(self) -> bool:
        """True for anything but a read or a review, which stores nothing."""
        return self.method != "GET" and not self.path.endswith("reviews")

    @property
    def lease(self) -> bool:
        """True for a request for the Leases of replicas."""
        return self.path.startswith(LEASES)


@dataclass
class Held:
    """A request that the proxy delays: it has left the replica and has not reached the server."""

    matches: Callable[[Sent], bool]
    loop: asyncio.AbstractEventLoop
    caught: threading.Event = field(default_factory=threading.Event)
    open: asyncio.Event = field(default_factory=asyncio.Event)
    sent: Sent | None = None

    def wait(self, timeout: float = 30) -> Sent:
        """Wait until a matching request has arrived."""
        assert self.caught.wait(scaled(timeout)), "the expected request did not arrive"
        assert self.sent is not None
        return self.sent

    def release(self, timeout: float = 10) -> Sent:
        """Forward the request, and wait for the server's response."""
        self.loop.call_soon_threadsafe(self.open.set)
        sent = self.wait()
        eventually(lambda: sent.status, timeout=timeout)
        return sent


TURNS = 100
"""The number of loop iterations in which the proxy reads everything that a stopped process has sent."""


class Proxy:
    """A plain HTTP proxy for the server's TLS port. It assumes one request at a time on each connection."""

    def __init__(self, access: Access) -> None:
        url = urlsplit(access.url)
        self._there = (url.hostname or "", url.port or 443)
        self._trust = trusting(access.ca)
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, name="proxy", daemon=True)
        self._busy: set[asyncio.Task[None]] = set()
        self._holds: list[Held] = []
        self._connecting = 0
        self._refused: Callable[[Sent], bool] = lambda _sent: False
        self._open: dict[asyncio.StreamWriter, Sent] = {}  # the last request of each connection to the server
        self.delay: Callable[[Sent], float] = lambda _sent: 0.0  # seconds before a request is passed on
        self.sent: list[Sent] = []
        self._thread.start()
        self._server = self._run(asyncio.start_server(self._serve, "127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self._server.sockets[0].getsockname()[1]}"

    def close(self) -> None:
        """Cut every connection and stop listening."""
        self._run(self._close())
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    def caught_up(self) -> None:
        """Wait until all requests that were sent to the proxy are recorded.

        A new connection is read only after the proxy has connected to the server.
        """

        async def turns() -> None:
            left = TURNS
            while left or self._connecting:
                await asyncio.sleep(0)
                left = TURNS if self._connecting else left - 1

        self._run(turns())

    def hold(self, matches: Callable[[Sent], bool]) -> Held:
        """Delay the next matching request."""
        held = Held(matches, self._loop)
        self._holds.append(held)
        return held

    def refuse(self, matches: Callable[[Sent], bool]) -> None:
        """Close the connection of every such request from now on, and of those that are running."""

        async def cut() -> None:
            self._refused = matches
            for connection in [connection for connection, sent in self._open.items() if matches(sent)]:
                _hang_up(connection)

        self._run(cut())

    def writes(self, since: int = 0) -> list[Sent]:
        """The writes after the first `since` requests, without Leases and Events."""
        quiet = ("/apis/events.k8s.io/", LEASES)
        return [sent for sent in self.sent[since:] if sent.writes and not sent.path.startswith(quiet)]

    def _run(self, work: Any) -> Any:
        return asyncio.run_coroutine_threadsafe(work, self._loop).result(scaled(30))

    async def _close(self) -> None:
        for listening in self._server.sockets:
            self._loop.remove_reader(listening.fileno())
        for _ in range(10):
            await asyncio.sleep(0)  # a connection that was just accepted reaches `_serve` in one of the next turns of the loop
        self._server.close()
        for task in tuple(self._busy):
            task.cancel()
        await asyncio.gather(*self._busy, return_exceptions=True)
        for _ in range(10):
            await asyncio.sleep(0)  # an aborted transport closes its socket in one of the next turns of the loop

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        task = asyncio.current_task()
        assert task is not None
        self._busy.add(task)
        try:
            await self._between(reader, writer)
        except OSError, asyncio.IncompleteReadError, ssl.SSLError:
            pass  # one side has disconnected, so close the other too
        except asyncio.CancelledError:
            pass  # only `_close` cancels this task
        finally:
            _hang_up(writer)
            self._busy.discard(task)

    async def _connect(self) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        """TLS starts separately: a cancelled `open_connection` keeps its socket until the server has ended TLS."""
        self._connecting += 1
        try:
            there, to_there = await asyncio.open_connection(*self._there)
            await to_there.start_tls(self._trust, server_hostname=self._there[0])
        finally:
            self._connecting -= 1
        return there, to_there

    async def _between(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        there, to_there = await self._connect()
        under_way: list[Sent] = []
        answers = asyncio.ensure_future(_answers(there, writer, under_way))
        asks = asyncio.ensure_future(self._asks(reader, to_there, under_way))
        try:
            # A delayed request is still forwarded after its client has disconnected.
            await asyncio.wait((answers, asks), return_when=asyncio.FIRST_COMPLETED)
            if under_way and not under_way[0].status and not answers.done():
                await asyncio.wait((answers,), timeout=5)
        finally:
            _hang_up(to_there)
            self._open.pop(to_there, None)
            for task in (answers, asks):
                task.cancel()
            await asyncio.gather(answers, asks, return_exceptions=True)

    async def _asks(self, reader: asyncio.StreamReader, to_there: asyncio.StreamWriter, under_way: list[Sent]) -> None:
        while True:
            head = await reader.readuntil(b"\r\n\r\n")
            first, *lines = head.decode("latin-1").split("\r\n")
            method, target, _ = first.split(" ")
            headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines)}
            body = await reader.readexactly(int(headers.get("content-length", 0)))
            path, _, query = target.partition("?")
            sent = Sent(method, path, query, body)
            self.sent.append(sent)
            held = next((held for held in self._holds if held.matches(sent)), None)
            if held is not None:
                self._holds.remove(held)
                held.sent = sent
                held.caught.set()
                await held.open.wait()
            if self._refused(sent):
                return
            if seconds := self.delay(sent):
                await asyncio.sleep(seconds)
            self._open[to_there] = sent
            under_way[:] = [sent]
            to_there.write(head + body)
            await to_there.drain()


async def _answers(there: asyncio.StreamReader, writer: asyncio.StreamWriter, under_way: list[Sent]) -> None:
    gone = False
    while data := await there.read(1 << 16):
        if under_way and not under_way[0].status:
            under_way[0].status = int(data.split(b" ", 2)[1])
        if not gone:
            try:
                writer.write(data)
                await writer.drain()
            except OSError:
                gone = True  # the client has disconnected, but the status is still recorded
        if gone:
            return


def _hang_up(writer: asyncio.StreamWriter) -> None:
    """Close without awaiting, because a second cancellation would skip the rest."""
    writer.close()  # an aborted TLS transport alone does not count as closed
    writer.transport.abort()
