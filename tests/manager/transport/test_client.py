"""The HTTP client against failing servers, on asyncio and uvloop."""

import asyncio
import contextvars
import ssl

import pytest

from copyhold.apis.problems import Invalid, Unavailable
from copyhold.manager.transport import client as client_module
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.connections import Connection
from copyhold.manager.transport.endpoint import Bearer, Endpoint, Response
from tests.manager.transport.scripted import (
    HEAD,
    OK,
    UNAUTHORIZED,
    RotatingCredentials,
    Server,
    cancel_on_connecting,
    client,
    on_both_loops,
    read_request,
)
from tests.support.timeouts import BRIEF, scaled


@on_both_loops
async def test_request_is_sent_and_its_response_is_read() -> None:
    server = Server()
    server.script = [server.answering(b"HTTP/1.1 201 Created\r\nX-One: a\r\nContent-Length: 5\r\n\r\nhello")]
    async with server, client(server, credentials=Bearer("t0ken"), prefix="/base") as http:
        answer = await http.request("PATCH", "/a/b", query="x=1", headers="Accept: application/json\r\n", body=b"{}")
    assert (answer.status, answer.body, answer.header("x-one"), answer.header("absent")) == (201, b"hello", "a", None)
    head, _, body = server.requests[0].partition(b"\r\n\r\n")
    lines = head.split(b"\r\n")
    assert lines[0] == b"PATCH /base/a/b?x=1 HTTP/1.1"
    assert set(lines[1:]) >= {b"Authorization: Bearer t0ken", b"Accept: application/json", b"Content-Length: 2"}
    assert f"Host: 127.0.0.1:{server.port}".encode() in lines
    assert body == b"{}"


@on_both_loops
async def test_connection_is_reused() -> None:
    server = Server()
    server.script = [server.answering(then=OK)]
    async with server, client(server) as http:
        for _ in range(10):
            assert (await http.request("GET", "/")).body == b"ok"
    assert server.connections == 1


@on_both_loops
async def test_no_more_connections_are_opened_than_allowed() -> None:
    server = Server()
    server.script = [server.answering(then=OK)]
    async with server, client(server, connections=3) as http:
        answers = await asyncio.gather(*(http.request("GET", f"/{number}") for number in range(50)))
    assert all(answer.body == b"ok" for answer in answers)
    assert server.connections == 3


@pytest.mark.parametrize(
    "answer",
    [
        pytest.param(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n2;x=y\r\nde\r\n0\r\n\r\n", id="chunked"),
        pytest.param(b"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nabcde", id="informational first"),
    ],
)
@on_both_loops
async def test_chunked_and_informational_responses_are_parsed(answer: bytes) -> None:
    server = Server()
    server.script = [server.answering(then=answer)]
    async with server, client(server) as http:
        for _ in range(2):
            assert (await http.request("GET", "/")).body == b"abcde"
    assert server.connections == 1


@on_both_loops
async def test_304_response_ends_with_its_headers() -> None:
    server = Server()
    server.script = [server.answering(then=b"HTTP/1.1 304 Not Modified\r\nETag: x\r\n\r\n")]
    async with server, client(server) as http:
        assert [(await http.request("GET", "/")).status for _ in range(2)] == [304, 304]


@on_both_loops
async def test_connection_close_header_makes_the_next_request_reconnect() -> None:
    server = Server()
    server.script = [server.answering(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n")]
    async with server, client(server) as http:
        for _ in range(3):
            assert (await http.request("PATCH", "/", body=b"x")).status == 200
    assert server.connections == 3


@on_both_loops
async def test_read_on_a_dropped_connection_is_retried_once() -> None:
    server = Server()
    server.script = [server.dropping(OK), server.answering(then=OK)]
    async with server, client(server) as http:
        await http.request("GET", "/1")
        assert (await http.request("GET", "/2")).body == b"ok"
    assert server.connections == 2
    assert [request.split()[1] for request in server.requests] == [b"/1", b"/2", b"/2"]


@on_both_loops
async def test_a_read_that_is_dropped_again_is_unavailable() -> None:
    server = Server()
    server.script = [server.dropping(OK), server.dropping()]
    async with server, client(server) as http:
        await http.request("GET", "/1")
        with pytest.raises(Unavailable, match="closed the connection") as caught:
            await http.request("GET", "/2")
    assert not caught.value.maybe_done
    assert len(server.requests) == 3


@on_both_loops
async def test_write_on_a_dropped_connection_is_never_retried() -> None:
    """The server may have executed it."""
    server = Server()
    server.script = [server.dropping(OK), server.answering(then=OK)]
    async with server, client(server) as http:
        await http.request("GET", "/1")
        with pytest.raises(Unavailable) as caught:
            await http.request("PATCH", "/2", body=b"x")
    assert caught.value.maybe_done
    assert [request.split()[1] for request in server.requests] == [b"/1", b"/2"]


@pytest.mark.parametrize(("method", "maybe"), [("GET", False), ("PATCH", True), ("DELETE", True)])
@pytest.mark.parametrize(
    "part",
    [
        b"HTTP/1.1 200 OK\r\nContent-Le",
        b"HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nabc",
        b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n",
        b"HTTP/1.1 200 OK\r\n\r\nwithout a length",
        b"SSH-2.0-OpenSSH_9.6\r\n",
    ],
)
@on_both_loops
async def test_incomplete_response_is_unavailable(part: bytes, method: str, maybe: bool) -> None:
    server = Server()
    server.script = [server.answering(part)]
    async with server, client(server) as http:
        with pytest.raises(Unavailable) as caught:
            await http.request(method, "/", body=b"x")
    assert caught.value.maybe_done is maybe
    assert server.connections == 1


@pytest.mark.e2e
@pytest.mark.parametrize(("method", "maybe"), [("GET", False), ("PATCH", True)])
@on_both_loops
async def test_request_to_a_silent_server_times_out(method: str, maybe: bool) -> None:
    server = Server()
    server.script = [server.silent(), server.answering(then=OK)]
    async with server, client(server) as http:
        with pytest.raises(Unavailable, match="no answer in time") as caught:
            await http.request(method, "/", timeout=BRIEF)
        assert caught.value.maybe_done is maybe
        assert (await http.request("GET", "/")).body == b"ok"


@on_both_loops
async def test_the_timeout_covers_the_wait_for_a_connection() -> None:
    server = Server()
    server.script = [server.silent()]
    async with server, client(server, connections=1) as http:
        first = asyncio.ensure_future(http.request("GET", "/", timeout=scaled(5)))
        await server.heard.wait()
        with pytest.raises(Unavailable, match="stayed busy") as caught:
            await http.request("PATCH", "/", body=b"x", timeout=0.05)
        assert not caught.value.maybe_done
        first.cancel()
        await asyncio.gather(first, return_exceptions=True)


@on_both_loops
async def test_request_that_waits_behind_slow_ones_gets_a_spare_connection(monkeypatch: pytest.MonkeyPatch) -> None:
    """Writes behind a slow admission webhook must not block other requests."""
    monkeypatch.setattr(client_module, "SPARE_AFTER", 0.0)
    server = Server()
    server.script = [server.silent(), server.answering(then=OK)]
    async with server, client(server, connections=1, spare=1) as http:
        slow = asyncio.ensure_future(http.request("PATCH", "/", body=b"x"))
        await server.heard.wait()
        responses = await asyncio.gather(*(http.request("GET", "/", timeout=scaled(5)) for _ in range(3)))
        assert [response.body for response in responses] == [b"ok"] * 3
        assert server.connections == 2
        slow.cancel()
        await asyncio.gather(slow, return_exceptions=True)


@on_both_loops
async def test_refused_connection_is_unavailable() -> None:
    server = Server()
    server.script = [server.silent()]
    async with server:
        pass
    async with client(server) as http:
        with pytest.raises(Unavailable, match="no connection to") as caught:
            await http.request("PATCH", "/", body=b"x")
    assert not caught.value.maybe_done


@on_both_loops
async def test_broken_connection_frees_its_slot_for_a_waiting_request() -> None:
    server = Server()
    server.script = [server.dropping(), server.dropping(), server.answering(then=OK)]
    async with server, client(server, connections=1) as http:
        results = await asyncio.gather(*(http.request("PATCH", "/", body=b"x") for _ in range(4)), return_exceptions=True)
    assert [type(result) for result in results] == [Unavailable, Unavailable, Response, Response]


@on_both_loops
async def test_cancelled_request_closes_its_connection() -> None:
    """Otherwise its late response would be read as the response to the next request."""
    server = Server()
    server.script = [server.silent(), server.answering(then=OK)]
    async with server, client(server, connections=1) as http:
        request = asyncio.ensure_future(http.request("GET", "/slow"))
        await server.heard.wait()
        request.cancel()
        with pytest.raises(asyncio.CancelledError):
            await request
        assert (await http.request("GET", "/next")).body == b"ok"
    assert server.connections == 2


@on_both_loops
async def test_cancelling_waiting_requests_leaks_no_connection() -> None:
    server = Server()
    server.script = [server.answering(then=OK)]
    async with server, client(server, connections=1) as http:
        for rounds in range(20):
            tasks = [asyncio.ensure_future(http.request("GET", "/")) for _ in range(4)]
            for _ in range(rounds):
                await asyncio.sleep(0)
            tasks[1].cancel()
            tasks[2].cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
        assert (await http.request("GET", "/", timeout=scaled(2))).body == b"ok"


@on_both_loops
async def test_unsolicited_response_closes_the_connection() -> None:
    """Some servers send 408 on idle connections."""
    server = Server()
    server.script = [
        server.answering(OK + b"HTTP/1.1 408 Timeout\r\nContent-Length: 0\r\n\r\n", then=OK),
        server.answering(then=OK),
    ]
    async with server, client(server) as http:
        answers = [(await http.request("GET", "/")).status for _ in range(2)]
    assert answers == [200, 200]
    assert server.connections == 2


@on_both_loops
async def test_request_cancelled_while_connecting_frees_its_slot(monkeypatch: pytest.MonkeyPatch) -> None:
    """Without TLS, uvloop closes such a connection without calling `connection_lost`."""
    server = Server()
    server.script = [server.answering(then=OK)]
    async with server, client(server, connections=1) as http:
        first = asyncio.create_task(http.request("GET", "/"))
        cancel_on_connecting(monkeypatch, Connection, first)
        with pytest.raises(asyncio.CancelledError):
            await first
        assert (await http.request("GET", "/", timeout=scaled(2))).body == b"ok"


@on_both_loops
async def test_no_spare_connection_is_opened_behind_a_request_that_is_not_slow(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(client_module, "SPARE_AFTER", 3600.0)
    server = Server()
    server.script = [server.silent()]
    async with server, client(server, connections=1, spare=5) as http:
        requests = [asyncio.ensure_future(http.request("GET", "/")) for _ in range(4)]
        await server.heard.wait()
        http._grant_spares(asyncio.get_running_loop())
        assert http._slots == 1
        for request in reversed(requests):
            request.cancel()
        await asyncio.gather(*requests, return_exceptions=True)


# The gate, which returns the remaining time of the replica's Lease


@on_both_loops
async def test_gate_is_checked_only_for_writes() -> None:
    asked: list[str] = []
    server = Server()
    server.script = [server.answering(then=OK)]

    def gate() -> float | None:
        asked.append("gate")
        return None

    async with server, client(server, gate=gate) as http:
        await http.request("GET", "/")
        assert asked == []
        await http.request("PATCH", "/", body=b"x")
        assert asked == ["gate"]


@pytest.mark.parametrize("remaining", [0.0, -3.0])
@on_both_loops
async def test_write_is_not_sent_after_the_lease_has_expired(remaining: float) -> None:
    server = Server()
    server.script = [server.answering(then=OK)]
    async with server, client(server, gate=lambda: remaining) as http:
        await http.request("GET", "/")
        with pytest.raises(Unavailable, match="not sent") as caught:
            await http.request("PATCH", "/", body=b"x")
        assert not caught.value.maybe_done
        await http.request("GET", "/")
    assert [request.split()[0] for request in server.requests] == [b"GET", b"GET"]
    assert server.connections == 1


@on_both_loops
async def test_write_is_not_sent_if_the_gate_raises() -> None:
    def gate() -> float | None:
        raise Unavailable("the Lease is not ours")

    server = Server()
    server.script = [server.answering(then=OK)]
    async with server, client(server, gate=gate) as http:
        with pytest.raises(Unavailable, match="not ours"):
            await http.request("PATCH", "/", body=b"x")
    assert server.requests == []


@on_both_loops
async def test_running_write_is_aborted_only_when_the_lease_expires(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each renewal of the Lease extends the deadline of the write."""
    monkeypatch.setattr(client_module, "GATE_PERIOD", 0.01)
    server, remaining = Server(), [0.001] * 5 + [0.0]
    server.script = [server.silent()]
    async with server, client(server, gate=lambda: remaining.pop(0)) as http:
        with pytest.raises(Unavailable, match="no answer in time, this replica's Lease has expired") as caught:
            await http.request("PATCH", "/", body=b"x", timeout=scaled(60))
    assert caught.value.maybe_done
    assert remaining == []


@pytest.mark.e2e
@on_both_loops
async def test_each_request_keeps_its_own_deadline_and_its_own_gate(monkeypatch: pytest.MonkeyPatch) -> None:
    """All requests share one timer, but the Lease of one shard must not end the writes of another."""
    monkeypatch.setattr(client_module, "GATE_PERIOD", 0.01)
    server, leases, shard = Server(), {"kept": 1.0, "lost": 1.0}, contextvars.ContextVar("shard")
    server.script = [server.silent()]

    async def write(name: str) -> None:
        shard.set(name)
        await http.request("PATCH", "/", body=b"x", timeout=scaled(60))

    async with server, client(server, gate=lambda: leases[shard.get()]) as http:
        kept, lost = (asyncio.create_task(write(name)) for name in leases)
        while len(server.requests) < 2:  # noqa: ASYNC110 - the server has no event for it
            await asyncio.sleep(0.001)
        leases["lost"] = 0.0
        with pytest.raises(Unavailable, match="Lease has expired"):
            await lost
        with pytest.raises(Unavailable, match=r"in time$"):
            await http.request("GET", "/", timeout=BRIEF)
        assert kept.cancel()
        await asyncio.gather(kept, return_exceptions=True)


@on_both_loops
@pytest.mark.parametrize("purpose", [client_module.URGENT, client_module.REVOKING], ids=["urgent", "revoking"])
async def test_an_urgent_request_does_not_wait_behind_slow_writes(purpose) -> None:
    """A revocation gets a connection although a slow admission webhook occupies all others."""
    server = Server()
    server.script = [server.silent(), server.answering(then=OK)]

    async def urgently() -> int:
        purpose.set(True)
        return (await http.request("DELETE", "/")).status

    async with server, client(server, connections=1) as http:
        slow = asyncio.create_task(http.request("PATCH", "/", body=b"x", timeout=scaled(60)))
        while not server.requests:  # noqa: ASYNC110 - the server has no event for it
            await asyncio.sleep(0.001)
        assert await asyncio.create_task(urgently()) == 200
        assert slow.cancel()
        await asyncio.gather(slow, return_exceptions=True)


# Credentials


@on_both_loops
async def test_write_is_retried_once_with_renewed_credentials_after_a_401() -> None:
    """The server sends 401 before it executes a request, so a write is safe to repeat."""
    server = Server()
    server.script = [server.answering(UNAUTHORIZED, then=UNAUTHORIZED), server.answering(then=OK)]
    credentials = RotatingCredentials("old", "new")
    async with server, client(server, credentials=credentials) as http:
        assert (await http.request("PATCH", "/", body=b"x")).status == 200
    assert credentials.refused == ["Authorization: old\r\n"]
    assert [b"Authorization: old" in request for request in server.requests] == [True, False]
    assert server.connections == 2


@pytest.mark.parametrize("tokens", [("old",), ("old", "bad", "worse")])
@on_both_loops
async def test_second_401_is_returned_to_the_caller(tokens: tuple[str, ...]) -> None:
    server = Server()
    server.script = [server.answering(then=UNAUTHORIZED)]
    async with server, client(server, credentials=RotatingCredentials(*tokens)) as http:
        assert (await http.request("GET", "/")).status == 401
    assert len(server.requests) == min(len(tokens), 2)


@on_both_loops
async def test_credentials_that_expired_are_renewed_before_anything_is_sent() -> None:
    server = Server()
    server.script = [server.answering(then=OK)]
    credentials = RotatingCredentials("", "new")
    async with server, client(server, credentials=credentials) as http:
        await http.request("GET", "/")
    assert credentials.refused == [None]
    assert b"Authorization: new" in server.requests[0]


@on_both_loops
async def test_without_any_credentials_nothing_is_sent() -> None:
    server = Server()
    server.script = [server.answering(then=OK)]
    async with server, client(server, credentials=RotatingCredentials("")) as http:
        with pytest.raises(Unavailable, match="no valid credentials"):
            await http.request("GET", "/")
    assert server.requests == []


def test_repr_of_an_endpoint_does_not_contain_the_token() -> None:
    assert "t0ken" not in repr(Endpoint("host", 443, credentials=Bearer("t0ken")))


# Invalid requests


@pytest.mark.parametrize(
    ("path", "query", "headers"),
    [
        ("/a b", "", ""),
        ("/a\r\nX: y", "", ""),
        ("/ä", "", ""),
        ("/a", "q=\n", ""),
        ("/a", "", "X: a\nY: b\r\n"),
        ("/a", "", "X: a\r\n\r\nGET / HTTP/1.1\r\n"),
        ("/a", "", "X: a"),
        ("/a", "", "X: ä\r\n"),
    ],
)
@on_both_loops
async def test_invalid_characters_in_path_query_or_headers_are_refused(path: str, query: str, headers: str) -> None:
    http = Client(Endpoint("127.0.0.1", 1))
    with pytest.raises(Invalid):
        await http.request("GET", path, query=query, headers=headers)
    with pytest.raises(Invalid):
        http.stream(path, query=query, headers=headers)


@pytest.mark.parametrize(("host", "authority"), [("10.0.0.1", "10.0.0.1:6443"), ("fd00::1", "[fd00::1]:6443"), ("k", "k:6443")])
def test_authority_has_brackets_only_for_ipv6(host: str, authority: str) -> None:
    assert Endpoint(host, 6443).authority == authority


# Closing the client


@on_both_loops
async def test_closing_lets_requests_finish_and_refuses_new_ones() -> None:
    server = Server()
    release = asyncio.Event()

    async def handler(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        server.hear(await read_request(reader))
        await release.wait()
        writer.write(OK)
        await writer.drain()
        await reader.read()

    server.script = [handler]
    async with server, client(server, connections=1) as http:
        under_way = asyncio.ensure_future(http.request("PATCH", "/", body=b"x"))
        await server.heard.wait()
        waiting = asyncio.ensure_future(http.request("GET", "/"))
        await asyncio.sleep(0)
        closing = asyncio.ensure_future(http.close(grace=5))
        with pytest.raises(Unavailable, match="closing"):
            await waiting
        with pytest.raises(Unavailable, match="closing"):
            await http.request("GET", "/")
        release.set()
        assert (await under_way).body == b"ok"
        await closing


@on_both_loops
async def test_closing_aborts_streams_and_requests_that_exceed_the_grace_period() -> None:
    server = Server()

    async def endless(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await read_request(reader)
        writer.write(HEAD)
        await asyncio.get_running_loop().create_future()

    server.script = [endless, server.silent()]

    async def reader_of(http: Client, opened: asyncio.Event) -> None:
        async with http.stream("/") as stream:
            opened.set()
            async for _ in stream:
                pass

    async with server, client(server) as http:
        opened = asyncio.Event()
        reading = asyncio.ensure_future(reader_of(http, opened))
        await opened.wait()
        request = asyncio.ensure_future(http.request("PATCH", "/", body=b"x"))
        await server.heard.wait()
        await http.close(grace=0.05)
        with pytest.raises(Unavailable, match="closing"):
            await reading
        with pytest.raises(Unavailable) as caught:
            await request
        assert caught.value.maybe_done


@pytest.mark.parametrize("streaming", [False, True], ids=["request", "stream"])
@on_both_loops
async def test_closing_ends_a_connection_that_is_still_opening(streaming: bool) -> None:
    server = Server()
    hung_up = asyncio.Event()

    async def stall_handshake(reader: asyncio.StreamReader, _writer: asyncio.StreamWriter) -> None:
        server.hear(await reader.read(1))
        await reader.read()
        hung_up.set()

    server.script = [stall_handshake]
    async with server:
        http = Client(Endpoint("127.0.0.1", server.port, tls=ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), credentials=Bearer("t")))
        opening = asyncio.ensure_future(http.stream("/").__aenter__() if streaming else http.request("PATCH", "/", body=b"x"))
        await server.heard.wait()
        await http.close()

        assert opening.done()
        with pytest.raises(Unavailable, match="closing") as raised:
            await opening
        assert not raised.value.maybe_done
        await hung_up.wait()
