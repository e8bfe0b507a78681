"""A proxy on loopback that delays requests, cuts connections, and answers with error pages of its own."""

import asyncio
import random
import threading
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any

from httptools import HttpResponseParser

from tests.realserver.access import Access
from tests.support.proxy import Proxy, Sent

BODIES = {
    "html": ("text/html", b"<html><body><h1>Request failed</h1></body></html>"),
    "text": ("text/plain", b"404 page not found\n"),
    "json": ("application/json", b'{"code":404,"message":"configmaps \\"a\\" not found"}'),
    "empty": ("application/json", b""),
}
"""The content type and the body of the pages that proxies send."""

STATUSES = (200, 301, 302, 400, 401, 403, 404, 405, 408, 409, 410, 413, 422, 429, 500, 502, 503, 504)


@dataclass(frozen=True, slots=True)
class Fault:
    """What happens to one request. Without `status` and `cut`, it is passed on after `delay` seconds."""

    status: int = 0  # answer with a page
    body: str = "html"  # a key of BODIES
    headers: str = ""  # lines that are added to the page, or to the server's response
    cut: bool = False  # close the connection without a response
    executed: bool = False  # the server executes the request before the page or the cut
    delay: float = 0.0
    lasts: float | None = None  # seconds after which a watch is cut
    events: bytes | None = None  # accept a watch, and send only these lines

    def page(self) -> bytes:
        """The response of the proxy."""
        content_type, body = BODIES[self.body]
        head = f"HTTP/1.1 {self.status} Fault\r\nContent-Type: {content_type}\r\nContent-Length: {len(body)}\r\n{self.headers}"
        return f"{head}\r\n".encode() + body


Rule = Callable[[Sent], Fault | None]


def is_watch(sent: Sent) -> bool:
    """Whether the request opens a watch."""
    return "watch=1" in sent.query


def first(times: int, fault: Fault, matches: Callable[[Sent], bool] = lambda _: True) -> Rule:
    """A rule that applies `fault` to the first matching requests."""
    left = iter([fault] * times)
    return lambda sent: next(left, None) if matches(sent) else None


def at_random(seed: int, *, failing: float = 0.1, slow: float = 0.2) -> Rule:
    """A rule that fails and delays these shares of the requests, and cuts every watch within a minute."""
    draw = random.Random(seed)

    def rule(_sent: Sent) -> Fault:
        delay = draw.uniform(0, 2) if draw.random() < slow else 0.0
        if draw.random() >= failing:
            return Fault(delay=delay, lasts=draw.uniform(0, 60))
        return Fault(
            status=draw.choice(STATUSES),
            body=draw.choice(list(BODIES)),
            headers=draw.choice(["", "Retry-After: 1\r\n"]),
            cut=draw.random() < 0.3,
            executed=draw.random() < 0.5,
            delay=delay,
        )

    return rule


class FaultProxy(Proxy):
    """Asks `rule` about each request. `faults` counts the pages and cuts."""

    def __init__(self, access: Access, rule: Rule = lambda _: None) -> None:
        self.rule = rule
        self.faults = 0
        self._clients: set[asyncio.StreamWriter] = set()
        super().__init__(access)

    def fail(self, rule: Rule) -> None:
        """Use another rule, and cut the open connections so that the watches meet it too."""
        done = threading.Event()

        def cut() -> None:
            self.rule = rule
            for writer in self._clients:
                writer.transport.abort()
            done.set()

        self._loop.call_soon_threadsafe(cut)
        done.wait()

    def recover(self) -> None:
        """Pass every request on again."""
        self.rule = lambda _: None

    async def _between(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._clients.add(writer)
        try:
            there, to_there = await self._connect()
            try:
                while await self._exchange(reader, writer, there, to_there):
                    pass
            finally:
                to_there.close()
                to_there.transport.abort()
        finally:
            self._clients.discard(writer)

    async def _exchange(
        self,
        reader: asyncio.StreamReader,
        writer: asyncio.StreamWriter,
        there: asyncio.StreamReader,
        to_there: asyncio.StreamWriter,
    ) -> bool:
        """Handle one request. Returns whether the connection stays open."""
        head = await reader.readuntil(b"\r\n\r\n")
        method, target, _ = head.decode("latin-1").split(" ", 2)
        length = head.lower().partition(b"\r\ncontent-length:")[2].partition(b"\r\n")[0]
        path, _, query = target.partition("?")
        sent = Sent(method, path, query, await reader.readexactly(int(length or 0)))
        self.sent.append(sent)
        fault = self.rule(sent) or Fault()
        await asyncio.sleep(fault.delay)
        if fault.events is not None:
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n")
            writer.write(b"%x\r\n%s\n\r\n" % (len(fault.events) + 1, fault.events))
            await _until_first(self._loop.create_future(), reader.read(), fault.lasts)
            return False
        failing = fault.cut or fault.status
        if not failing or (fault.executed and not is_watch(sent)):
            to_there.write(head + sent.body)
            if is_watch(sent):
                await _until_first(_relay(there, writer, sent, fault.headers), reader.read(), fault.lasts)
                return False
            await _relay(there, None if failing else writer, sent, fault.headers)
        self.faults += bool(failing)
        if fault.status and not fault.cut:
            writer.write(fault.page())
        return not fault.cut


class _Response:
    complete = False

    def on_message_complete(self) -> None:
        self.complete = True


async def _relay(there: asyncio.StreamReader, writer: asyncio.StreamWriter | None, sent: Sent, headers: str) -> None:
    """Read one response of the server, and pass it on with the additional headers if there is a `writer`."""
    response = _Response()
    parser = HttpResponseParser(response)
    while not response.complete:
        data = await there.read(1 << 16)
        if not data:
            raise ConnectionResetError
        parser.feed_data(data)
        if not sent.status:
            sent.status, data = int(data.split(b" ", 2)[1]), data.replace(b"\r\n", f"\r\n{headers}".encode(), 1)
        if writer is not None:
            writer.write(data)
            await writer.drain()


async def _until_first(relaying: Awaitable[None], closed: Awaitable[bytes], seconds: float | None) -> None:
    tasks: list[asyncio.Future[Any]] = [asyncio.ensure_future(relaying), asyncio.ensure_future(closed)]
    try:
        await asyncio.wait(tasks, timeout=seconds, return_when=asyncio.FIRST_COMPLETED)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)  # either side may have closed its connection
