"""The streams of the HTTP client against failing servers."""

import asyncio
import contextlib

import pytest

from copyhold.apis.problems import Unavailable
from tests.manager.transport.scripted import (
    END,
    HEAD,
    OK,
    UNAUTHORIZED,
    RotatingCredentials,
    Server,
    chunk,
    client,
    gather,
    on_both_loops,
    read_request,
)
from tests.support.timeouts import BRIEF, scaled


@on_both_loops
async def test_stream_yields_lines_regardless_of_chunk_boundaries() -> None:
    server = Server()
    server.script = [server.answering(HEAD + chunk(b"one\ntw") + chunk(b"o\n\nthree\nfo") + chunk(b"ur") + END)]
    async with server, client(server) as http, http.stream("/watch", query="watch=1") as stream:
        assert stream.status == 200
        assert [line async for line in stream] == [b"one", b"two", b"", b"three", b"four"]
    assert server.requests[0].startswith(b"GET /watch?watch=1 HTTP/1.1\r\n")


@on_both_loops
async def test_a_line_may_have_many_megabytes() -> None:
    big = b"x" * 5_000_000
    server = Server()
    body = b"".join(chunk(big[start : start + 60_000]) for start in range(0, len(big), 60_000))
    server.script = [server.answering(HEAD + chunk(b"small\n") + (body + chunk(b"\n")) * 3 + END)]
    async with server, client(server) as http, http.stream("/") as stream:
        lengths = [len(line) async for line in stream]
    assert lengths == [5, 5_000_000, 5_000_000, 5_000_000]


@on_both_loops
async def test_backpressure_loses_and_reorders_no_line() -> None:
    lines = [f"{number}".encode() * 20 for number in range(40_000)]
    text = b"\n".join(lines) + b"\n"
    server = Server()
    server.script = [server.answering(HEAD + b"".join(chunk(text[at : at + 8191]) for at in range(0, len(text), 8191)) + END)]
    got = []
    async with server, client(server) as http, http.stream("/") as stream:
        async for line in stream:
            got.append(line)
            if len(got) % 1000 == 0:
                await asyncio.sleep(0)
    assert got == lines


@on_both_loops
async def test_interrupted_stream_yields_no_partial_line() -> None:
    server = Server()
    server.script = [server.answering(HEAD + chunk(b"one\nhal"))]
    got: list[bytes] = []
    async with server, client(server) as http, http.stream("/") as stream:
        with pytest.raises(Unavailable, match="cut"):
            await gather(stream, got)
    assert got == [b"one"]


@pytest.mark.e2e
@on_both_loops
async def test_silent_stream_times_out() -> None:
    server = Server()

    async def handler(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await read_request(reader)
        writer.write(HEAD + chunk(b"one\n"))
        await asyncio.get_running_loop().create_future()

    server.script = [handler]
    got: list[bytes] = []
    async with server, client(server) as http, http.stream("/", read_timeout=BRIEF) as stream:
        with pytest.raises(Unavailable, match="silent for"):
            await gather(stream, got)
    assert got == [b"one"]


@pytest.mark.e2e
@on_both_loops
async def test_stream_times_out_without_response_headers() -> None:
    server = Server()
    server.script = [server.silent()]
    async with server, client(server) as http:
        with pytest.raises(Unavailable, match="no answer in time"):
            async with http.stream("/", timeout=BRIEF):
                pass


@pytest.mark.parametrize("part", [b"", b"HTTP/1.1 200", b"hello\r\n\r\n"])
@on_both_loops
async def test_stream_with_incomplete_or_invalid_headers_is_unavailable(part: bytes) -> None:
    server = Server()
    server.script = [server.answering(part)]
    async with server, client(server) as http:
        with pytest.raises(Unavailable):
            async with http.stream("/"):
                pass


@on_both_loops
async def test_error_body_of_a_refused_stream_can_be_read() -> None:
    server = Server()
    server.script = [server.answering(b"HTTP/1.1 410 Gone\r\nRetry-After: 1\r\nContent-Length: 9\r\n\r\ntoo\nold\n\n")]
    async with server, client(server) as http, http.stream("/") as stream:
        assert (stream.status, stream.header("retry-after")) == (410, "1")
        assert await stream.read() == b"too\nold\n"


@on_both_loops
async def test_a_stream_renews_refused_credentials_once() -> None:
    server = Server()
    server.script = [server.answering(UNAUTHORIZED), server.answering(HEAD + chunk(b"one\n") + END)]
    async with server, client(server, credentials=RotatingCredentials("old", "new")) as http, http.stream("/") as stream:
        assert [line async for line in stream] == [b"one"]


@on_both_loops
async def test_streams_do_not_count_towards_the_connection_limit() -> None:
    server = Server()

    async def endless(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await read_request(reader)
        writer.write(HEAD)
        await asyncio.get_running_loop().create_future()

    server.script = [endless, endless, server.answering(then=OK)]
    async with server, client(server, connections=1) as http, http.stream("/1"), http.stream("/2"):
        assert (await http.request("GET", "/")).body == b"ok"


@on_both_loops
async def test_leaving_a_stream_closes_its_connection() -> None:
    server = Server()
    closed = asyncio.Event()

    async def handler(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await read_request(reader)
        writer.write(HEAD + chunk(b"one\n"))
        with contextlib.suppress(ConnectionError):
            await reader.read()
        closed.set()

    server.script = [handler]
    async with server, client(server) as http:
        async with http.stream("/") as stream:
            async for line in stream:
                assert line == b"one"
                break
        await asyncio.wait_for(closed.wait(), scaled(2))
