"""`connect` takes the server, the credentials and the TLS settings from an object of the official client."""

import asyncio
import json
import ssl
import subprocess
import sys
import threading
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
from kubernetes import client, config, dynamic
from kubernetes.config.incluster_config import InClusterConfigLoader

import copyhold
from copyhold.apis.problems import Unavailable
from copyhold.manager.library.connection import endpoint_of
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.proxy import basic
from tests.manager.kube.auth.conftest import echo_host, setting, tls
from tests.manager.kube.auth.setting import ALICE, BOB, CANARY, OTHER, ROOT, Setting, echo, encoded, shown
from tests.realserver.access import Access
from tests.support.api import Api, ref
from tests.support.charts import Answer, Request, served
from tests.support.library import GROUP, OPEN, define, definition
from tests.support.proxies import forward_proxy

__all__ = ["echo_host", "setting", "tls"]

TOKEN = {"authorization": "Bearer t"}
CONFIG = [copyhold.Group("config", [ref("v1", "ConfigMap", "settings")], OPEN)]


def configured(setting: Setting, **fields: Any) -> client.Configuration:
    """A Configuration for the `echo` server, with a token."""
    made = client.Configuration()
    usual = {"host": f"https://127.0.0.1:{setting.port}", "ssl_ca_cert": setting.file("ca", ROOT.certificate)}
    for name, value in (usual | {"api_key": dict(TOKEN)} | fields).items():
        setattr(made, name, value)
    return made


def with_headers(configuration: client.Configuration, headers: dict[str, Any]) -> client.ApiClient:
    """An ApiClient with these default headers."""
    made = client.ApiClient(configuration)
    made.default_headers |= headers
    return made


@asynccontextmanager
async def connected(source: object) -> AsyncIterator[Callable[[], Awaitable[Any]]]:
    """A function that sends one request on the same connection, and returns what the server has received."""
    own = Client(await endpoint_of(source, None))

    async def ask() -> Any:
        return json.loads((await own.request("GET", "/echo")).body)

    try:
        yield ask
    finally:
        await own.close()


async def seen(source: object) -> Any:
    """What the server receives on a new connection."""
    async with connected(source) as ask:
        return await ask()


async def refusal(source: Any, error: type[copyhold.Error] = copyhold.ConfigError, **options: Any) -> str:
    """The message of the error that `connect` raises. No part of the error contains a credential."""
    with pytest.raises(error) as caught:
        async with copyhold.connect(source, **options):
            pytest.fail("connected")
    assert CANARY not in shown(caught.value)
    return str(caught.value)


@pytest.mark.e2e
@pytest.mark.essential
async def test_api_client_can_be_used_to_connect(server: Access, api: Api, namespace: str, tmp_path: Path) -> None:
    define(api, definition())
    owner = api.create(ref(f"{GROUP}/v1", "Database", "orders", namespace) | {"spec": {}}).expect(201).body
    with config.new_client_from_config(str(server.kubeconfig(tmp_path / "config"))) as official:
        async with copyhold.connect(official) as manager:
            assert (await manager.reconcile(owner, CONFIG)).ready
            assert client.CoreV1Api(official).read_namespaced_config_map("settings", namespace)
            api.delete(owner).expect(200, 202)
            assert (await manager.reconcile(owner, CONFIG)).finalized
        assert client.CoreV1Api(official).read_namespace(namespace)
        official.set_default_header("Impersonate-User", "visitor")
        async with copyhold.connect(dynamic.DynamicClient(official, cache_file=str(tmp_path / "cache"))) as manager:
            with pytest.raises(copyhold.Forbidden, match="visitor"):
                await manager.reconcile(owner, CONFIG)
            with pytest.raises(copyhold.InvalidInput, match="impersonates"):
                await manager.reconcile(owner, CONFIG, service_account="shop/deployer")


async def test_the_default_configuration_is_used(setting: Setting, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(client.Configuration, "_default", None)
    assert "load_kube_config()" in await refusal(client.ApiClient())
    config.load_kube_config(setting.config())
    assert await seen(client.ApiClient()) == TOKEN


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"api_key": {"authorization": "t"}, "api_key_prefix": {"authorization": "Bearer"}}, TOKEN),
        ({"api_key": {"BearerToken": "t"}, "api_key_prefix": {"BearerToken": "Bearer"}}, TOKEN),
        ({"api_key": {}, "username": "me", "password": "unused"}, {}),
        ({"ssl_ca_cert": None, "verify_ssl": False}, TOKEN),
        ({"ssl_ca_cert": None, "ca_cert_data": ROOT.certificate}, TOKEN),
        ({"ssl_ca_cert": None, "ca_cert_data": ssl.PEM_cert_to_DER_cert(ROOT.certificate)}, TOKEN),
        ({"ca_cert_data": OTHER.certificate}, TOKEN),
        ({"tls_server_name": "api.example.test"}, TOKEN),
        ({"tls_server_name": "other.example.test", "assert_hostname": False}, TOKEN),
    ],
)
async def test_the_fields_of_a_configuration_are_used(setting: Setting, fields: dict[str, Any], expected: object) -> None:
    """The official client never sends `username` and `password`."""
    assert await seen(configured(setting, **fields)) == expected


@pytest.mark.parametrize(
    "fields",
    [
        {"ssl_ca_cert": None},
        {"ssl_ca_cert": None, "ca_cert_data": OTHER.certificate, "assert_hostname": False},
        {"tls_server_name": "other.example.test"},
        {"assert_hostname": "other.example.test"},
    ],
)
async def test_the_server_is_verified(setting: Setting, fields: dict[str, Any]) -> None:
    with pytest.raises(Unavailable, match="is not trusted"):
        await seen(configured(setting, **fields))


async def test_the_path_and_the_headers_reach_a_gateway(setting: Setting) -> None:
    def gateway(request: Request) -> Answer:
        return Answer(body=json.dumps([request.path, *map(request.headers.get, ("X-Key", "Cookie", "Accept"))]).encode())

    with served(gateway) as host:
        official = with_headers(configured(setting, host=f"http://127.0.0.1:{host.port}/k8s/"), {"X-Key": "k", "Accept": "a/b"})
        official.cookie = "c=1"
        assert await seen(official) == ["/k8s/echo", "k", "c=1", None]


async def test_default_headers_select_the_user(setting: Setting) -> None:
    headers = TOKEN | {"Impersonate-User": "u", "impersonate-group": "g", "Impersonate-Uid": "1", "Impersonate-Extra-a%2Fb": "c"}
    official = with_headers(configured(setting, api_key={}), headers)
    assert await seen(official) == {name.lower(): value for name, value in headers.items()}


@pytest.mark.parametrize(("no_proxy", "asked"), [("example.test", ["CONNECT 127.0.0.1"]), ("a, 127.0.0.0/8", [])])
async def test_the_proxy_is_used_unless_it_is_excluded(setting: Setting, no_proxy: str, asked: list[str]) -> None:
    login = {"proxy-authorization": basic(b"me", b"secret")}
    async with forward_proxy(b"me:secret") as proxy:
        fields = {"proxy": f"http://127.0.0.1:{proxy.port}", "no_proxy": no_proxy, "proxy_headers": login}
        assert await seen(configured(setting, **fields)) == TOKEN
    assert proxy.asked == asked


@pytest.mark.parametrize(
    ("fields", "headers", "says"),
    [
        ({"host": f"ftp://me:{CANARY}@127.0.0.1"}, {}, "`host` is not a valid URL"),
        ({"ssl_ca_cert": CANARY}, {}, "`ssl_ca_cert` names a file that cannot be read"),
        ({"ssl_ca_cert": None, "ca_cert_data": CANARY}, {}, "contains no PEM certificate"),
        ({"cert_file": CANARY}, {}, "`cert_file` names a file that cannot be read"),
        ({"cert_file": __file__}, {}, "no PEM client certificate"),
        ({"tls_server_name": "a", "assert_hostname": "b"}, {}, "`assert_hostname` differs"),
        ({"tls_server_name": "a..b"}, {}, "is not a host name"),
        ({"proxy": f"socks4://me:{CANARY}@127.0.0.1"}, {}, "`proxy` is not a valid proxy URL"),
        ({"api_key": {"authorization": f"{CANARY}\r\nA: b"}}, {}, "`api_key` has"),
        ({}, {"Authorization": f"Bearer {CANARY}"}, "remove one of them"),
        ({}, {"Impersonate-Group": "g"}, "set Impersonate-User"),
        ({}, {"Impersonate-User": "u", "Impersonate-Group": ["g"]}, "`default_headers` has"),
        ({}, {"Host": "other"}, "remove the header"),
    ],
)
async def test_an_unusable_setting_is_refused(setting: Setting, fields: Any, headers: Any, says: str) -> None:
    configuration = configured(setting, **fields)
    assert says in await refusal(with_headers(configuration, headers) if headers else configuration)


async def test_other_arguments_are_invalid_input(setting: Setting) -> None:
    """The asynchronous clients are refused too, because their `auth_settings` is a coroutine."""
    assert "remove context" in await refusal(configured(setting), copyhold.InvalidInput, context="c")
    assert "ApiClient" in await refusal(42, copyhold.InvalidInput)
    assert "ApiClient" in await refusal(client.Configuration, copyhold.InvalidInput)
    assert "asynchronous" in await refusal(configured(setting, auth_settings=asyncio.sleep), copyhold.InvalidInput)


async def test_a_token_that_is_set_later_is_used(setting: Setting) -> None:
    configuration = configured(setting)
    async with connected(configuration) as ask:
        configuration.api_key["authorization"] = "Bearer new"
        assert await ask() == {"authorization": "Bearer new"}


async def test_an_exec_plugin_renews_its_token(setting: Setting) -> None:
    expired = {"expirationTimestamp": "2020-01-01T00:00:00Z"}
    user = setting.plugin({"token": "t"} | expired, command=str(setting.folder / "plugin"))
    async with connected(config.new_client_from_config(setting.config(user))) as ask:
        assert await ask() == TOKEN
        setting.plugin({"token": "new"} | expired)
        assert await ask() == {"authorization": "Bearer new"}


async def test_the_rotated_token_of_a_pod_is_used(setting: Setting) -> None:
    environment = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(setting.port)}
    loader = InClusterConfigLoader(setting.file("token", "t"), setting.file("ca", ROOT.certificate), environ=environment)
    loader.load_and_set(configuration := client.Configuration())
    async with connected(configuration) as ask:
        assert await ask() == {"authorization": "bearer t"}
        setting.file("token", "new\n")
        loader.token_expires_at -= timedelta(hours=1)
        assert await ask() == {"authorization": "bearer new"}


async def test_a_renewed_client_certificate_is_used(setting: Setting) -> None:
    configuration = config.new_client_from_config(setting.certified(ALICE, "files")).configuration
    async with connected(configuration) as ask:
        setting.file("tls.crt", BOB.certificate)
        assert await ask() == {"certificate": "alice"}
        configuration.key_file = setting.file("new.key", BOB.key)
        assert await ask() == {"certificate": "bob"}


@pytest.mark.parametrize("as_client", [True, False])
async def test_the_hook_does_not_reset_the_tls_settings(setting: Setting, as_client: bool) -> None:
    """The hook of a kubeconfig overwrites them in the Configuration. An ApiClient keeps those with which it was created."""
    user = {"token": "t", "client-certificate-data": encoded(BOB.certificate), "client-key-data": encoded(BOB.key)}
    path = setting.config(user, {"certificate-authority-data": encoded(OTHER.certificate)})
    source = configuration = config.new_client_from_config(path).configuration
    configuration.ssl_ca_cert = setting.file("ca", ROOT.certificate)
    configuration.cert_file, configuration.key_file = setting.file("both", ALICE.certificate + ALICE.key), None
    if as_client:
        source = client.ApiClient(configuration)
        configuration.auth_settings()
    assert await seen(source) == TOKEN | {"certificate": "alice"}


async def test_a_refused_request_is_repeated_with_a_new_token(setting: Setting) -> None:
    def rotating(request: Request) -> Answer:
        configuration.api_key["authorization"] = "Bearer new"
        return echo(request) if request.headers["Authorization"] == "Bearer new" else Answer(401)

    with served(rotating) as host:
        configuration = configured(setting, host=f"http://127.0.0.1:{host.port}")
        assert await seen(configuration) == {"authorization": "Bearer new"}


async def test_the_hook_runs_alone_and_outside_the_event_loop(setting: Setting) -> None:
    loop, running, calls = asyncio.get_running_loop(), threading.Lock(), []

    def hook(_: object) -> None:
        assert running.acquire(blocking=False)
        calls.append(asyncio.run_coroutine_threadsafe(asyncio.sleep(0), loop).result(timeout=10))
        running.release()

    first, second = (configured(setting, refresh_api_key_hook=hook) for _ in range(2))
    async with connected(first) as one, connected(second) as other:
        calls.clear()
        assert await asyncio.gather(*(ask() for ask in (one, other) * 3)) == [TOKEN] * 6
    assert len(calls) == 2


async def test_failed_hook_raises_unavailable(setting: Setting) -> None:
    """The message of the hook's error may contain a credential."""

    def hook(_: object) -> None:
        raise KeyError(CANARY)

    configuration = configured(setting)
    async with connected(configuration) as ask:
        configuration.refresh_api_key_hook = hook
        assert "`refresh_api_key_hook` raised KeyError" in await refusal(configuration, copyhold.Unavailable)
        with pytest.raises(Unavailable, match="raised KeyError"):
            await ask()
        configuration.refresh_api_key_hook = None
        assert await ask() == TOKEN


@pytest.mark.parametrize(
    "change",
    [
        lambda official: official.set_default_header("Impersonate-User", "u"),
        lambda official: setattr(official.configuration, "host", f"{official.configuration.host}/other"),
    ],
)
async def test_a_connection_keeps_its_server_and_its_impersonation(setting: Setting, change: Callable[[object], None]) -> None:
    """Otherwise it would act as the wrong user, or send the token of another cluster."""
    official = client.ApiClient(configured(setting))
    async with connected(official) as ask:
        change(official)
        with pytest.raises(Unavailable, match="connect again"):
            await ask()


@pytest.mark.soak
def test_a_path_does_not_import_the_official_client(setting: Setting) -> None:
    """The package is optional."""
    code = f"""
import asyncio, sys, copyhold
async def main():
    async with copyhold.connect({setting.config()!r}):
        assert "kubernetes" not in sys.modules
asyncio.run(main())
"""
    subprocess.run([sys.executable, "-c", code], check=True)
