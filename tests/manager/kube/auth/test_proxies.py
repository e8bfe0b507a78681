"""Requests and watches through HTTP, HTTPS and SOCKS5 proxies."""

import asyncio
from collections.abc import Callable
from pathlib import Path
from ssl import SSLContext

import pytest
import uvloop
import yaml

from copyhold.apis.problems import Unavailable
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.config import in_cluster, load
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.endpoint import Endpoint
from tests.manager.kube.auth.setting import CANARY, OTHER, ROOT, Ask, Setting, echo, encoded, shown
from tests.realserver.access import Access
from tests.support.charts import served
from tests.support.proxies import forward_proxy

TOKEN = {"authorization": "Bearer t"}
METHODS = {"http": "CONNECT", "https": "CONNECT", "socks5": "SOCKS"}
LOGIN, IN_URL = f"me:{CANARY}@/".encode(), f"me:{CANARY}%40%2F"


async def watch(endpoint: Endpoint) -> bytes:
    """The body of a streamed response."""
    client = Client(endpoint)
    try:
        async with client.stream("/") as stream:
            return await stream.read()
    finally:
        await client.close()


@pytest.mark.parametrize("host", ["api.example.test", "127.0.0.1", "[::1]"])
@pytest.mark.parametrize("scheme", METHODS)
async def test_proxy_url_is_used_even_for_loopback_and_with_no_proxy(
    setting: Setting, ask: Ask, tls: SSLContext, scheme: str, host: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("NO_PROXY", "*")
    async with forward_proxy(LOGIN, tls if scheme == "https" else None) as proxy:
        cluster = {"server": f"https://{host}:{setting.port}", "proxy-url": f"{scheme}://{IN_URL}@127.0.0.1:{proxy.port}"}
        assert await ask(setting.config(cluster=cluster)) == TOKEN
    assert proxy.asked == [f"{METHODS[scheme]} {host.strip('[]')}"]


@pytest.mark.parametrize("name", ["HTTPS_PROXY", "https_proxy"])
async def test_the_environment_selects_a_proxy(setting: Setting, ask: Ask, name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    async with forward_proxy() as proxy:
        monkeypatch.setenv(name, f"http://127.0.0.1:{proxy.port}")
        assert await ask(setting.config(cluster={"server": f"https://api.example.test:{setting.port}"})) == TOKEN
    assert proxy.asked == ["CONNECT api.example.test"]


@pytest.mark.parametrize(("scheme", "method"), [("http", "GET"), ("socks5", "SOCKS")])
async def test_a_server_without_tls_is_proxied(setting: Setting, ask: Ask, scheme: str, method: str) -> None:
    """An HTTP proxy receives the request itself, and no CONNECT."""
    with served(echo) as host:
        async with forward_proxy(LOGIN) as proxy:
            url = f"{scheme}://{IN_URL}@127.0.0.1:{proxy.port}"
            await ask(setting.config(cluster={"server": f"http://api.example.test:{host.port}", "proxy-url": url}))
    assert (proxy.asked, host.asked) == ([f"{method} api.example.test"], ["/echo"])


@pytest.mark.parametrize("loop", [asyncio.new_event_loop, uvloop.new_event_loop], ids=["asyncio", "uvloop"])
@pytest.mark.parametrize("scheme", METHODS)
def test_a_pod_watches_through_a_proxy(
    setting: Setting, tls: SSLContext, scheme: str, loop: Callable[[], asyncio.AbstractEventLoop], monkeypatch: pytest.MonkeyPatch
) -> None:
    """The two event loops implement TLS inside TLS differently."""
    setting.file("ca.crt", ROOT.certificate)
    setting.file("token", "t")

    async def run() -> None:
        async with forward_proxy(tls=tls if scheme == "https" else None) as proxy:
            monkeypatch.setenv("HTTPS_PROXY", f"{scheme}://127.0.0.1:{proxy.port}")
            assert b"Bearer t" in await watch(in_cluster("api.example.test", setting.port, setting.folder))

    with asyncio.Runner(loop_factory=loop) as runner:
        runner.run(run())


@pytest.mark.parametrize(
    ("url", "cluster", "words"),
    [
        ("http://me:{0}@127.0.0.1:{1}", {}, "requires a valid user name and password"),
        ("socks5://me:{0}@127.0.0.1:{1}", {}, "requires a valid user name and password"),
        ("socks5://127.0.0.1:{1}", {}, "requires a valid user name and password"),
        ("http://me:{0}@127.0.0.1:1", {}, "no connection to the proxy 127.0.0.1:1"),
        ("http://me:{0}@127.0.0.1:{2}", {}, "check the scheme and the port"),
        (
            "http://me:{0}%40%2F@127.0.0.1:{1}",
            {"certificate-authority-data": encoded(OTHER.certificate)},
            "through .* not trusted",
        ),
    ],
)
async def test_proxy_error_names_the_proxy_but_not_its_password(
    setting: Setting, copyhold: Ask, url: str, cluster: dict[str, str], words: str
) -> None:
    async with forward_proxy(LOGIN) as proxy:
        with pytest.raises(Unavailable, match=words) as caught:
            await copyhold(setting.config(cluster=cluster | {"proxy-url": url.format(CANARY, proxy.port, setting.port)}))
    assert "(from `proxy-url`)" in caught.value.message
    assert CANARY not in shown(caught.value)
    assert encoded(f"me:{CANARY}") not in shown(caught.value)


@pytest.mark.parametrize(("login", "in_url"), [("me:pässword", "me:p%C3%A4ssword"), ("me:", "me")])
async def test_a_socks_password_may_be_empty_or_not_ascii(setting: Setting, copyhold: Ask, login: str, in_url: str) -> None:
    async with forward_proxy(login.encode()) as proxy:
        await copyhold(setting.config(cluster={"proxy-url": f"socks5://{in_url}@127.0.0.1:{proxy.port}"}))
    assert proxy.asked == ["SOCKS 127.0.0.1"]


async def test_untrusted_https_proxy_receives_no_request(setting: Setting, tls: SSLContext) -> None:
    async with forward_proxy(LOGIN, tls) as proxy:
        url = f"https://{IN_URL}@127.0.0.1:{proxy.port}"
        endpoint = await load(
            setting.config(cluster={"proxy-url": url, "certificate-authority-data": encoded(OTHER.certificate)})
        )
        with pytest.raises(Unavailable, match=r"certificate of the proxy .* is not trusted"):
            await watch(endpoint)
    assert proxy.asked == []


@pytest.mark.parametrize("scheme", ["http", "socks5"])
async def test_an_api_server_is_reached_through_a_proxy(server: Access, tmp_path: Path, scheme: str) -> None:
    path = server.kubeconfig(tmp_path / "config", as_user="eve", groups=["auditors"])
    document = yaml.safe_load(path.read_text())
    async with forward_proxy() as proxy:
        document["clusters"][0]["cluster"]["proxy-url"] = f"{scheme}://127.0.0.1:{proxy.port}"
        path.write_text(yaml.safe_dump(document))
        client = Client(await load(str(path), allow_as=True))
        try:
            users = [await ApiCluster(client).user_info() for _ in range(2)]
        finally:
            await client.close()
    assert [(user["username"], user["groups"][0]) for user in users] == [("eve", "auditors")] * 2
    assert len(proxy.asked) == 1
