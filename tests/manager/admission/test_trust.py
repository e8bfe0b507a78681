"""Rotation of the CA of mounted certificates while replicas are running."""

import asyncio
import ssl
from base64 import b64decode
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from structlog.testing import capture_logs

from copyhold.manager.admission import webhooks
from copyhold.manager.admission.certificates import split_bundle
from copyhold.manager.admission.policies import API_VERSION, MUTATING
from copyhold.manager.admission.serve import Serving, serve
from copyhold.manager.admission.status import WebhookStatus
from copyhold.manager.admission.trust import OVERLAP
from copyhold.manager.admission.webhooks import Service, WebhookScope
from copyhold.manager.app.connect import endpoint
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.pki import authority, issue
from tests.realserver.access import Access
from tests.support.manager.admission_server import HANDLERS, until
from tests.support.names import fresh

SERVICE = Service("default", "copyhold", 443)
DAY = timedelta(days=1)


def mount(folder: Path, host: str = SERVICE.hosts[0]) -> str:
    """Write a certificate of a new CA, and return that CA."""
    ca = authority(fresh("ca"), datetime.now(UTC), DAY)
    pair = issue(ca, "webhook", [host], datetime.now(UTC), 2 * DAY)
    folder.mkdir(exist_ok=True)
    for name, text in {"ca.crt": ca.certificate, "tls.crt": pair.certificate, "tls.key": pair.key}.items():
        (folder / name).write_text(text)
    return ca.certificate


@dataclass
class Replicas:
    """Webhook servers behind one Service."""

    cluster: ApiCluster
    scope: WebhookScope
    stack: AsyncExitStack
    now: datetime = field(default_factory=lambda: datetime.now(UTC))

    async def start(self, folder: Path, *, holds: bool, period: float = 0.05) -> tuple[int, WebhookStatus]:
        """Start a replica, and return its port and its status."""
        where, status = Serving(SERVICE, ("127.0.0.1", 0), folder), WebhookStatus()
        serving = serve(
            self.cluster,
            where,
            HANDLERS,
            namespace="default",
            holds=lambda: holds,
            now=lambda: self.now,
            period=period,
            reach=self.scope,
            status=status,
        )
        with capture_logs() as lines:
            await self.stack.enter_async_context(serving)
        return next(int(line["address"].rpartition(":")[2]) for line in lines if "address" in line), status

    async def bundle(self) -> str:
        """The CA bundle in the webhook configuration."""
        live = await self.cluster.get(await self.cluster.resource(API_VERSION, MUTATING), "", self.scope.name)
        assert live is not None
        return b64decode(live["webhooks"][0]["clientConfig"]["caBundle"]).decode()

    async def trusts(self, *cas: str) -> bool:
        """Whether the bundle contains exactly these CAs."""
        return split_bundle(await self.bundle()) == set(cas)


@pytest.fixture
async def replicas(server: Access) -> AsyncIterator[Replicas]:
    """Replicas whose webhooks select no existing namespace."""
    client, name = Client(endpoint(server.url, server.ca.read_text(), server.token)), fresh("trust")
    cluster, scope = ApiCluster(client), WebhookScope(name, (name,))
    async with AsyncExitStack() as stack:
        stack.push_async_callback(client.close, 1.0)
        stack.push_async_callback(webhooks.withdraw, cluster, SERVICE, scope)
        yield Replicas(cluster, scope, stack)


async def verifies(port: int, bundle: str) -> bool:
    """Whether a client with this bundle accepts the server."""
    try:
        trust = ssl.create_default_context(cadata=bundle)
        _, writer = await asyncio.open_connection("127.0.0.1", port, ssl=trust, server_hostname=SERVICE.hosts[0])
    except ssl.SSLCertVerificationError:
        return False
    writer.close()
    await writer.wait_closed()
    return True


@pytest.mark.parametrize("holds", [True, False], ids=["the leader", "another replica"])
async def test_a_new_ca_is_registered_before_it_is_served(replicas: Replicas, tmp_path: Path, holds: bool) -> None:
    """The old CA stays in the bundle for the replicas that have not received the new files."""
    old = mount(tmp_path)
    port, _ = await replicas.start(tmp_path, holds=holds)
    new = mount(tmp_path)
    await until(lambda: verifies(port, new))
    assert await replicas.trusts(old, new)


async def test_a_starting_replica_keeps_the_previous_ca_for_a_while(replicas: Replicas, tmp_path: Path) -> None:
    """This happens in an upgrade that changes the issuer."""
    old, new = mount(tmp_path), mount(tmp_path)
    await webhooks.keep(replicas.cluster, SERVICE, old, replicas.scope)
    await replicas.start(tmp_path, holds=True)
    assert await replicas.trusts(old, new)
    replicas.now += OVERLAP
    await until(lambda: replicas.trusts(new))


async def test_a_ca_that_an_older_release_removes_is_added_again(replicas: Replicas, tmp_path: Path) -> None:
    """The replica does not wait for its periodic update."""
    old, new = mount(tmp_path), mount(tmp_path)
    await replicas.start(tmp_path, holds=False, period=3600)
    for _ in range(2):
        await webhooks.keep(replicas.cluster, SERVICE, old, replicas.scope)
        await until(lambda: replicas.trusts(old, new))


async def test_the_status_names_what_is_wrong_with_the_certificate(replicas: Replicas, tmp_path: Path) -> None:
    """The CA expires before the certificate here."""

    async def reports(text: str) -> bool:
        return text in " ".join(status.problems)

    other, _ = mount(tmp_path), mount(tmp_path)
    _, status = await replicas.start(tmp_path, holds=True)
    assert (status.problems, status.expired(replicas.now)) == ([], [])
    assert status.expired(replicas.now + 1.5 * DAY)
    (tmp_path / "ca.crt").write_text(other)
    await until(lambda: reports("not signed by a CA in ca.crt"))
    mount(tmp_path, "elsewhere.test")
    await until(lambda: reports("not valid for copyhold.default.svc"))
    (tmp_path / "tls.key").unlink()
    await until(lambda: reports("no certificate can be read"))
