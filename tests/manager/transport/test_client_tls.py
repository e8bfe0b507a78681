"""The HTTP client over TLS."""

import asyncio
import contextlib
import socket
import ssl
import subprocess
from pathlib import Path

import pytest

from copyhold.apis.problems import Unavailable
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.connections import Lines
from copyhold.manager.transport.endpoint import Endpoint
from tests.manager.transport.scripted import (
    END,
    HEAD,
    OK,
    Server,
    cancel_on_connecting,
    chunk,
    client,
    on_both_loops,
)
from tests.support.timeouts import scaled


@pytest.fixture(scope="module")
def certificates(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A test CA (`ca.pem`), with certificates for `server.test` and for a client."""
    folder = tmp_path_factory.mktemp("certificates")

    def openssl(*arguments: str) -> None:
        subprocess.run(["openssl", *arguments], cwd=folder, check=True, capture_output=True)

    curve = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes")
    openssl("req", "-x509", *curve, "-keyout", "ca.key", "-out", "ca.pem", "-subj", "/CN=ca", "-days", "2")
    for name in ("server.test", "client"):
        openssl("req", *curve, "-keyout", f"{name}.key", "-out", f"{name}.csr", "-subj", f"/CN={name}")
        (folder / "extensions").write_text(f"subjectAltName=DNS:{name}\n")
        signing = ("-CA", "ca.pem", "-CAkey", "ca.key", "-CAcreateserial", "-days", "2", "-extfile", "extensions")
        openssl("x509", "-req", "-in", f"{name}.csr", "-out", f"{name}.pem", *signing)
    return folder


def serving(certificates: Path, *, ask: bool = False) -> ssl.SSLContext:
    """The server's TLS context. With `ask`, it requires a client certificate."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificates / "server.test.pem", certificates / "server.test.key")
    if ask:
        context.load_verify_locations(certificates / "ca.pem")
        context.verify_mode = ssl.CERT_REQUIRED
    return context


def trusting(certificates: Path) -> ssl.SSLContext:
    """The client's TLS context."""
    context = ssl.create_default_context(cafile=str(certificates / "ca.pem"))
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context


@on_both_loops
async def test_requests_and_streams_work_over_tls(certificates: Path) -> None:
    server = Server(tls=serving(certificates))
    server.script = [server.answering(then=OK), server.answering(HEAD + chunk(b"one\n") + END)]
    async with server, client(server, tls=trusting(certificates), server_name="server.test") as http:
        for _ in range(3):
            assert (await http.request("PATCH", "/", body=b"x" * 300_000)).body == b"ok"
        async with http.stream("/") as stream:
            assert [line async for line in stream] == [b"one"]
    assert server.connections == 2


@pytest.mark.filterwarnings("ignore::ResourceWarning")  # asyncio's own server leaves a transport after a failed handshake
@on_both_loops
async def test_a_server_with_another_name_is_not_trusted(certificates: Path) -> None:
    server = Server(tls=serving(certificates))
    server.script = [server.answering(then=OK)]
    async with server, client(server, tls=trusting(certificates), server_name="other.test") as http:
        with pytest.raises(Unavailable, match=r"certificate of 127.0.0.1:\d+ is not trusted: .*other.test") as caught:
            await http.request("PATCH", "/", body=b"x")
    assert not caught.value.maybe_done
    assert server.requests == []


@on_both_loops
async def test_client_certificate_is_presented(certificates: Path) -> None:
    server = Server(tls=serving(certificates, ask=True))
    server.script = [server.answering(then=OK)]
    context = trusting(certificates)
    context.load_cert_chain(certificates / "client.pem", certificates / "client.key")
    async with server, client(server, tls=context, server_name="server.test") as http:
        assert (await http.request("GET", "/")).body == b"ok"


@on_both_loops
async def test_dropped_tls_connection_follows_the_same_retry_rules(certificates: Path) -> None:
    server = Server(tls=serving(certificates))
    server.script = [
        server.dropping(OK),
        server.answering(OK),
        server.answering(b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nabc"),
    ]
    async with server, client(server, tls=trusting(certificates), server_name="server.test") as http:
        await http.request("GET", "/1")
        assert (await http.request("GET", "/2")).body == b"ok"
        with pytest.raises(Unavailable) as caught:
            await http.request("PATCH", "/3", body=b"x")
    assert caught.value.maybe_done


@on_both_loops
async def test_stream_cancelled_while_connecting_does_not_wait_for_the_tls_shutdown(
    certificates: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """By default, the event loop keeps the socket open until the server confirms the shutdown."""
    ended = asyncio.Event()
    monkeypatch.setattr(Lines, "connection_lost", lambda *_: ended.set())
    context = serving(certificates)
    context.num_tickets = 0
    with socket.create_server(("127.0.0.1", 0)) as listener:
        http = Client(Endpoint("127.0.0.1", listener.getsockname()[1], tls=trusting(certificates), server_name="server.test"))
        opening = asyncio.create_task(http.stream("/").__aenter__())
        cancel_on_connecting(monkeypatch, Lines, opening)
        accepted, _ = await asyncio.to_thread(listener.accept)
        with context.wrap_socket(accepted, server_side=True, do_handshake_on_connect=False) as silent:
            with contextlib.suppress(ssl.SSLEOFError, ConnectionError):  # the client may disconnect before the handshake ends
                await asyncio.to_thread(silent.do_handshake)
            with pytest.raises(asyncio.CancelledError):
                await opening
            await asyncio.wait_for(ended.wait(), scaled(2))
