"""The admission server starts after the change that its error advises."""

import socket
from base64 import b64decode
from collections.abc import AsyncIterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from copyhold.apis.problems import Forbidden, Invalid
from copyhold.manager.admission import certificates, webhooks
from copyhold.manager.admission.policies import API_VERSION, MUTATING
from copyhold.manager.admission.serve import Serving, serving
from copyhold.manager.app.connect import endpoint
from copyhold.manager.client.installer import temporary_install
from copyhold.manager.embedded.cluster import Embedded
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.resources import NAMESPACES
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.pki import authority, issue
from tests.support.api import ref
from tests.support.manager.admission_server import serve
from tests.support.stage import VERSION

pytestmark = pytest.mark.soak

ANY_PORT = "127.0.0.1:0"
DAY = timedelta(days=1)


@pytest.fixture
async def cluster() -> AsyncIterator[ApiCluster]:
    """A separate cluster, because the webhooks apply to all namespaces."""
    async with Embedded() as running:
        client = Client(endpoint(running.url, running.ca, running.token))
        async with temporary_install(cluster := ApiCluster(client), namespace="copyhold-system"):
            yield cluster
        await client.close(1.0)


def flags(*, service: str = "", listen: str = "", folder: str = "") -> Serving:
    """The values of the flags `--admission-*`. Without a Service, the server has a URL on loopback."""
    found = serving("" if service else f"https://{ANY_PORT}", service, listen, folder)
    assert found is not None
    return found


async def error(cluster: ApiCluster, where: Serving, **settings: Any) -> str:
    """The message with which the server refuses to start."""
    with pytest.raises(Invalid) as raised:
        async with serve(cluster, where, **settings):
            pass
    return str(raised.value)


async def check_webhook_answers(cluster: ApiCluster, where: Serving) -> None:
    """The API server reaches the webhook and trusts it. The handler of the tests refuses each permit."""
    permit = ref(VERSION, "ResourcePermit", "x", "default") | {
        "spec": {"template": {"kind": "ResourcePermitTemplate", "name": "t"}}
    }
    async with serve(cluster, where):
        with pytest.raises(Forbidden, match="not today"):
            await cluster.create(await cluster.resource(VERSION, "ResourcePermit"), "default", permit)


async def test_the_server_starts_on_another_address(cluster: ApiCluster) -> None:
    with socket.create_server(("127.0.0.1", 0)) as other:
        message = await error(cluster, flags(listen=f"127.0.0.1:{other.getsockname()[1]}"))
        assert message.endswith("choose another address with --admission-listen")
        await check_webhook_answers(cluster, flags(listen=ANY_PORT))


async def test_the_server_starts_with_a_folder_that_has_the_three_files(cluster: ApiCluster, tmp_path: Path) -> None:
    where = flags(folder=str(tmp_path))
    assert "pass a folder with tls.crt, tls.key and ca.crt with --admission-certificate" in await error(cluster, where)
    ca = authority("own-ca", datetime.now(UTC), DAY)
    pair = issue(ca, "own", ["127.0.0.1"], datetime.now(UTC), DAY)
    for name, text in (("tls.crt", pair.certificate), ("tls.key", pair.key), ("ca.crt", ca.certificate)):
        (tmp_path / name).write_text(text)
    await check_webhook_answers(cluster, where)


@pytest.mark.parametrize("namespace", ["absent", "default"], ids=["create it", "name another one"])
async def test_the_server_starts_with_a_namespace_that_exists(cluster: ApiCluster, namespace: str) -> None:
    where = flags(service="default/copyhold:443", listen=ANY_PORT)
    assert "create namespace absent, or name another one with --namespace" in await error(cluster, where, namespace="absent")
    if namespace == "absent":
        await cluster.create(NAMESPACES, "", ref("v1", "Namespace", namespace))
    async with serve(cluster, where, namespace=namespace):
        secret = await cluster.get(await cluster.resource("v1", "Secret"), namespace, certificates.NAME)
        registered = await cluster.get(await cluster.resource(API_VERSION, MUTATING), "", webhooks.NAME)
    assert secret is not None
    assert registered is not None
    assert b64decode(registered["webhooks"][0]["clientConfig"]["caBundle"]) == b64decode(secret["data"]["ca.crt"])
