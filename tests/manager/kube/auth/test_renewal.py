"""Client certificates, CAs and tokens change while connections stay open."""

import asyncio
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from pathlib import Path
from ssl import SSLContext

import pytest
import uvloop

from copyhold.apis.problems import Unavailable
from copyhold.manager.kube.auth import renewal
from copyhold.manager.kube.config import TokenFile, in_cluster, load
from copyhold.manager.transport.client import URGENT, Client
from copyhold.manager.transport.endpoint import Endpoint
from copyhold.manager.transport.pki import Pair
from tests.manager.kube.auth.setting import ALICE, BOB, OTHER, ROOT, Setting, echo, encoded
from tests.support.charts import Answer, Request, served
from tests.support.proxies import forward_proxy

CA_FILE = {"certificate-authority-data": None, "certificate-authority": "ca.crt"}


@pytest.fixture
def expired() -> list[bytes]:
    """The users that the server of `strict` refuses."""
    return []


@pytest.fixture
def strict(tls: SSLContext, tmp_path: Path, expired: list[bytes]) -> Iterator[Setting]:
    """Like the API server, this server checks the certificate of a connection for each request."""

    def handle(request: Request) -> Answer:
        answer = echo(request)
        return Answer(401, headers=answer.headers) if any(name in answer.body for name in expired) else answer

    with served(handle, tls) as host:
        yield Setting(tmp_path, host.port)


@asynccontextmanager
async def connected(endpoint: Endpoint) -> AsyncIterator[Client]:
    """A client with three connections."""
    client = Client(endpoint, connections=3)
    try:
        yield client
    finally:
        await client.close()


async def write(client: Client, *, urgent: bool = False) -> bytes:
    """Send a write, and return the credentials that the server saw."""
    URGENT.set(urgent)
    return (await client.request("POST", "/")).body


async def watch(client: Client) -> bytes:
    """Open a stream, which always uses a new connection, and return the credentials that the server saw."""
    async with client.stream("/") as stream:
        return await stream.read()


@pytest.mark.e2e(but="files")
@pytest.mark.parametrize("source", ["files", "data", "plugin"])
async def test_no_request_fails_after_a_certificate_is_renewed(strict: Setting, expired: list[bytes], source: str) -> None:
    """Writes wait for connections, urgent writes have their own, and a second client shares the credentials."""
    endpoint = await load(strict.certified(ALICE, source))
    async with connected(endpoint) as client, connected(endpoint) as other:

        async def users() -> set[bytes]:
            requests = [*(write(client) for _ in range(12)), write(client, urgent=True), watch(client)]
            return {body.strip() for body in (*await asyncio.gather(*requests), await write(other))}

        assert await users() == {b'{"certificate": "alice"}'}
        strict.certified(BOB, source)
        expired.append(b"alice")
        assert await users() == {b'{"certificate": "bob"}'}


@pytest.mark.e2e
@pytest.mark.parametrize(
    "half",
    [Pair(BOB.certificate, ALICE.key), Pair(BOB.certificate[:200], BOB.key), Pair("", "")],
    ids=["old key", "truncated", "empty"],
)
@pytest.mark.parametrize("source", ["files", "data"])
async def test_partly_written_certificate_does_not_replace_the_old_one(
    strict: Setting, expired: list[bytes], half: Pair, source: str, caplog: pytest.LogCaptureFixture
) -> None:
    async with connected(await load(strict.certified(ALICE, source))) as client:
        strict.certified(half, source)
        with pytest.raises(Unavailable):
            await client.endpoint.credentials.renew(None)
        assert b"alice" in await watch(client)
        expired.append(b"alice")
        with pytest.raises(Unavailable, match="kubeconfig"):
            await write(client)
        strict.certified(BOB, source)
        assert b"bob" in await write(client)
    assert caplog.text.count("keeping the previous credentials") == 1


@pytest.mark.parametrize("run", [asyncio.run, uvloop.run], ids=["asyncio", "uvloop"])
@pytest.mark.parametrize("send", [write, watch])
@pytest.mark.parametrize("source", ["pod", "file", "data", "http proxy", "https proxy"])
def test_a_rotated_ca_is_read_when_the_server_is_not_trusted(setting: Setting, tls: SSLContext, source: str, send, run) -> None:
    async def rotate() -> None:
        async with forward_proxy(b"", tls if source == "https proxy" else None) as proxy:

            def configure(ca: Pair) -> str:
                setting.file("ca.crt", ca.certificate)
                route = {"proxy-url": f"{source.split()[0]}://127.0.0.1:{proxy.port}"} if "proxy" in source else {}
                data = {"certificate-authority-data": encoded(ca.certificate)}
                return setting.config({"tokenFile": setting.file("token", "t")}, data if source == "data" else CA_FILE | route)

            path = configure(OTHER)
            endpoint = in_cluster("127.0.0.1", setting.port, setting.folder) if source == "pod" else await load(path)
            async with connected(endpoint) as client:
                with pytest.raises(Unavailable, match="is not trusted"):
                    await send(client)
                configure(ROOT)
                assert b"Bearer t" in await send(client)

    run(rotate())


async def test_only_a_valid_ca_of_the_same_server_replaces_the_ca(
    setting: Setting, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(renewal, "REREAD", 0)
    field = "certificate-authority-data"
    other = {field: encoded(OTHER.certificate)}
    async with connected(await load(setting.config())) as client:
        for cluster in ({field: None}, CA_FILE, {field: encoded(OTHER.certificate[:200])}, other | {"server": "https://[::1]:1"}):
            setting.config(cluster=cluster)
            assert b"Bearer t" in await watch(client)
        assert caplog.text.count("keeping the previous certificate authority") == 4
        setting.config(cluster=other)
        with pytest.raises(Unavailable, match="is not trusted"):
            await watch(client)


@pytest.mark.parametrize("content", ["", " \n", "\0\0", None])
async def test_broken_token_file_does_not_replace_the_old_token(
    setting: Setting, content: str | None, caplog: pytest.LogCaptureFixture
) -> None:
    path = setting.folder / setting.file("token", "works")
    pod = TokenFile(path)
    working = pod.header()
    users = {"alone": {"tokenFile": "token"}, "both": {"tokenFile": "token", "token": "older"}}
    configured = [(await load(setting.file(name, setting.document(user)))).credentials for name, user in users.items()]
    path.unlink()
    if content is not None:
        setting.file("token", content)
    assert not await pod.renew(working)
    for credentials in configured:
        with pytest.raises(Unavailable, match="`tokenFile`"):
            await credentials.renew(working)
    assert caplog.text.count("keeping the previous") == 3
    with pytest.raises(Unavailable, match="the token file"):
        TokenFile(path).header()
    setting.file("token", "new")
    for credentials in (pod, *configured):
        assert credentials.header() == working
        assert await credentials.renew(working)
        assert credentials.header() == "Authorization: Bearer new\r\n"
