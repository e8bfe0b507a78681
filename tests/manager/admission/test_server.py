"""The responses and limits of the admission HTTP server."""

import asyncio
import json
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from contextlib import asynccontextmanager
from datetime import UTC, datetime
from typing import Any

import pytest
from structlog.testing import capture_logs

from copyhold.apis.problems import Unavailable
from copyhold.manager.admission import server as module
from copyhold.manager.admission.certificates import LocalCertificates
from copyhold.manager.admission.server import BODY_BOUND, Handler, Server
from tests.support.timeouts import BRIEF

Manifest = dict[str, Any]
HOST = "127.0.0.1"
SECRET = "do-not-tell"


class Client:
    """One connection to the server."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader = reader
        self.writer = writer

    async def ask(self, method: str, path: str, body: bytes = b"", headers: str = "") -> tuple[int, Mapping[str, str], bytes]:
        """Send one request, and read the response."""
        self.send(method, path, body, headers)
        return await self.answer(head=method == "HEAD")

    def send(self, method: str, path: str, body: bytes = b"", headers: str = "") -> None:
        head = f"{method} {path} HTTP/1.1\r\nHost: x\r\nContent-Length: {len(body)}\r\n{headers}\r\n"
        self.writer.write(head.encode() + body)

    async def answer(self, *, head: bool = False) -> tuple[int, Mapping[str, str], bytes]:
        """Read one response."""
        lines = (await self.reader.readuntil(b"\r\n\r\n")).decode().split("\r\n")
        headers = dict(line.lower().split(": ", 1) for line in lines[1:] if line)
        body = b"" if head else await self.reader.readexactly(int(headers.get("content-length", "0")))
        return int(lines[0].split(" ")[1]), headers, body

    async def review(self, path: str, **request: Any) -> Manifest:
        """Send an AdmissionReview, and return its `response`."""
        status, headers, body = await self.ask("POST", path, review(**request))
        assert (status, headers["content-type"]) == (200, "application/json")
        answered = json.loads(body)
        assert (answered["apiVersion"], answered["kind"]) == ("admission.k8s.io/v1", "AdmissionReview")
        response: Manifest = answered["response"]
        return response


def review(**request: Any) -> bytes:
    body = {"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "request": {"uid": "u-1", **request}}
    return json.dumps(body).encode()


async def allow(request: Manifest) -> Manifest:
    """Allow every request, and return its name as a warning."""
    return {"allowed": True, "warnings": [str(request.get("name"))]}


async def fail(request: Manifest) -> Manifest:
    """Raise an unexpected exception that contains the object."""
    raise KeyError(request["object"])


async def unavailable(request: Manifest) -> Manifest:
    raise Unavailable("the template cannot be read")


HANDLERS: dict[str, Handler] = {"/permits": allow, "/defect": fail, "/unavailable": unavailable}


@asynccontextmanager
async def serving(handlers: Mapping[str, Handler] = HANDLERS, **more: Any) -> AsyncIterator[Callable[[], Awaitable[Client]]]:
    """Run a server, and yield a function that connects to it."""
    certificates = LocalCertificates([HOST], lambda: datetime.now(UTC))
    await certificates.refresh()
    server = Server(handlers, certificates, **more)
    port = await server.start(HOST, 0)
    context = ssl.create_default_context(cadata=certificates.bundle)
    clients: list[Client] = []

    async def connect() -> Client:
        clients.append(Client(*await asyncio.open_connection(HOST, port, ssl=context)))
        return clients[-1]

    try:
        yield connect
    finally:
        await server.stop(0.1)
        for client in clients:
            client.writer.transport.abort()


async def test_a_review_is_answered_with_the_uid_of_its_request() -> None:
    async with serving() as connect:
        client = await connect()
        assert await client.review("/permits", name="a") == {"uid": "u-1", "allowed": True, "warnings": ["a"]}
        assert await client.review("/permits?timeout=10s", name="b", uid="u-2") == {
            "uid": "u-2",
            "allowed": True,
            "warnings": ["b"],
        }


@pytest.mark.parametrize(
    ("path", "code", "reason", "says"),
    [
        pytest.param("/defect", 500, "InternalError", "an internal error (KeyError)", id="unexpected exception"),
        pytest.param("/unavailable", 503, "ServiceUnavailable", "the template cannot be read", id="Unavailable"),
        pytest.param("/slow", 504, "Timeout", "could not decide in time", id="too slow"),
    ],
)
async def test_failing_handler_denies_the_request_without_leaking_the_object(
    path: str, code: int, reason: str, says: str
) -> None:
    async def slow(request: Manifest) -> Manifest:
        await asyncio.Event().wait()
        raise AssertionError

    with capture_logs() as lines:
        async with serving(HANDLERS | {"/slow": slow}, answer_seconds=BRIEF) as connect:
            client = await connect()
            response = await client.review(path, object={"data": SECRET})
            assert (await client.review("/permits"))["allowed"]
    assert not response["allowed"]
    assert (response["status"]["code"], response["status"]["reason"]) == (code, reason)
    assert says in response["status"]["message"]
    assert SECRET not in str(response) + str(lines)
    assert [line["path"] for line in lines] == [path]


REQUESTS = [
    pytest.param("GET", "/healthz", b"", 200, id="health"),
    pytest.param("HEAD", "/healthz", b"", 200, id="HEAD on healthz"),
    pytest.param("POST", "/healthz", b"", 405, id="POST on healthz"),
    pytest.param("GET", "/permits", b"", 405, id="GET on a review path"),
    pytest.param("POST", "/elsewhere", review(), 404, id="another path"),
    pytest.param("POST", "/permits", b"{", 400, id="no JSON"),
    pytest.param("POST", "/permits", b"[]", 400, id="no object"),
    pytest.param("POST", "/permits", b'{"kind": "AdmissionReview", "apiVersion": "admission.k8s.io/v1"}', 400, id="no request"),
    pytest.param("POST", "/permits", review().replace(b"k8s.io/v1", b"k8s.io/v1beta1"), 400, id="another version"),
    pytest.param("POST", "/permits", review(uid=3), 400, id="no uid"),
    pytest.param("POST", "/permits", b" " * (BODY_BOUND + 1), 413, id="too large"),
]


@pytest.mark.parametrize(("method", "path", "body", "status"), REQUESTS)
async def test_other_requests_get_a_status_code_and_keep_the_connection_open(
    method: str, path: str, body: bytes, status: int
) -> None:
    async with serving() as connect:
        client = await connect()
        got, headers, _ = await client.ask(method, path, body)
        assert got == status
        assert "connection" not in headers
        assert (await client.review("/permits"))["allowed"]


async def test_review_of_the_maximum_size_is_accepted() -> None:
    async with serving() as connect:
        client = await connect()
        filler = "x" * (BODY_BOUND - len(review(name="")))
        assert (await client.review("/permits", name=filler))["warnings"] == [filler]


@pytest.mark.parametrize("sent", [b"nonsense\r\n\r\n", b"GET / HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n"])
async def test_invalid_http_gets_400_and_closes_the_connection(sent: bytes) -> None:
    async with serving() as connect:
        client = await connect()
        client.writer.write(sent)
        status, headers, _ = await client.answer()
        assert (status, headers["connection"]) == (400, "close")
        assert await client.reader.read() == b""


async def test_pipelined_requests_are_answered_in_order() -> None:
    async with serving() as connect:
        client = await connect()
        for name in "abc":
            client.send("POST", "/permits", review(name=name))
        got = [json.loads((await client.answer())[2])["response"]["warnings"] for _ in "abc"]
        assert got == [["a"], ["b"], ["c"]]


async def test_too_many_pipelined_requests_close_the_connection() -> None:
    async def wait(request: Manifest) -> Manifest:
        await asyncio.Event().wait()
        raise AssertionError

    async with serving({"/permits": wait}) as connect:
        client = await connect()
        for _ in range(module.EARLY + 2):
            client.send("POST", "/permits", review())
        with pytest.raises((ConnectionError, asyncio.IncompleteReadError)):
            await client.answer()


async def test_connection_close_header_closes_the_connection() -> None:
    async with serving() as connect:
        client = await connect()
        status, headers, _ = await client.ask("POST", "/permits", review(), "Connection: close\r\n")
        assert (status, headers["connection"]) == (200, "close")
        assert await client.reader.read() == b""


async def test_expect_100_continue_is_supported() -> None:
    async with serving() as connect:
        client = await connect()
        body = review(name="a")
        head = f"POST /permits HTTP/1.1\r\nContent-Length: {len(body)}\r\nExpect: 100-continue\r\n\r\n"
        client.writer.write(head.encode())
        assert (await client.answer())[0] == 100
        client.writer.write(body)
        assert (await client.answer())[0] == 200


async def test_reviews_over_the_concurrency_limit_wait(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "MAX_CONCURRENT_REVIEWS", 2)
    running: list[int] = []
    full, go = asyncio.Event(), asyncio.Event()
    peak = 0

    async def count(request: Manifest) -> Manifest:
        nonlocal peak
        running.append(1)
        peak = max(peak, len(running))
        if len(running) == 2:
            full.set()
        await go.wait()
        running.pop()
        return {"allowed": True}

    async with serving({"/permits": count}) as connect:
        clients = [await connect() for _ in range(5)]
        asked = [asyncio.ensure_future(client.review("/permits")) for client in clients]
        await full.wait()
        go.set()
        assert all(response["allowed"] for response in await asyncio.gather(*asked))
    assert peak == 2


async def test_connections_over_the_limit_are_closed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "CONNECTIONS", 1)
    async with serving() as connect:
        first = await connect()
        assert (await first.review("/permits"))["allowed"]
        with pytest.raises((ConnectionError, asyncio.IncompleteReadError)):
            await (await connect()).review("/permits")
        assert (await first.review("/permits"))["allowed"]


@pytest.mark.e2e
async def test_incomplete_request_times_out(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "READ_SECONDS", BRIEF)
    async with serving() as connect:
        client = await connect()
        client.writer.write(b"POST /permits HTTP/1.1\r\n")
        with pytest.raises((ConnectionError, asyncio.IncompleteReadError)):
            await client.answer()


async def test_review_is_cancelled_when_the_client_disconnects() -> None:
    begun, ended = asyncio.Event(), asyncio.Event()

    async def wait(request: Manifest) -> Manifest:
        begun.set()
        try:
            await asyncio.Event().wait()
        finally:
            ended.set()
        raise AssertionError

    async with serving({"/permits": wait}) as connect:
        client = await connect()
        client.send("POST", "/permits", review())
        await begun.wait()
        client.writer.transport.abort()
        await ended.wait()


async def test_shutdown_waits_for_a_running_review() -> None:
    begun, go = asyncio.Event(), asyncio.Event()

    async def wait(request: Manifest) -> Manifest:
        begun.set()
        await go.wait()
        return {"allowed": True}

    certificates = LocalCertificates([HOST], lambda: datetime.now(UTC))
    await certificates.refresh()
    server = Server({"/permits": wait}, certificates)
    port = await server.start(HOST, 0)
    context = ssl.create_default_context(cadata=certificates.bundle)
    client = Client(*await asyncio.open_connection(HOST, port, ssl=context))
    asked = asyncio.ensure_future(client.review("/permits"))
    await begun.wait()
    stopping = asyncio.ensure_future(server.stop(5.0))
    await asyncio.sleep(0)
    go.set()
    assert (await asked)["allowed"]
    await stopping
    client.writer.transport.abort()
    with pytest.raises(OSError):
        await asyncio.open_connection(HOST, port, ssl=context)
