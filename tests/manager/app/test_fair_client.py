"""A slow API server gets no more connections, and a slow webhook blocks no other tenant. The tests count, and do not measure."""

import asyncio
from collections import Counter
from contextlib import asynccontextmanager

import pytest

from copyhold.manager.app import fair_client
from copyhold.manager.app.fair_client import FairClient
from copyhold.manager.common.turns import TURN, Turn
from copyhold.manager.transport import client as client_module
from copyhold.manager.transport.client import CONNECTIONS, GRANTING, REVOKING, URGENT
from copyhold.manager.transport.endpoint import Endpoint
from tests.manager.transport.scripted import OK, Server, read_request
from tests.support.timeouts import scaled

pytestmark = pytest.mark.e2e

SLOW = 0.05
REFUSED = b"HTTP/1.1 429 Too Many Requests\r\nContent-Length: 0\r\n\r\n"


class Cluster:
    """A server on loopback, and the controller's client. The path of a request names its tenant."""

    def __init__(self, respond):
        self.server = Server()
        self.server.script = [self._serve]
        self.open = Counter()  # the unanswered requests by tenant
        self.tasks = []
        self._respond = respond
        self._heard = asyncio.Event()

    async def _serve(self, reader, writer):
        while True:
            method, path, _ = (await read_request(reader)).decode().split(" ", 2)
            tenant = path.split("/")[1] or path.split("/")[3]  # the platform's request names a namespace
            self.open[tenant] += 1
            self._heard.set()
            response = await self._respond(method, tenant)
            self.open[tenant] -= 1
            writer.write(response or OK)

    async def until(self, condition):
        while not condition():
            self._heard.clear()
            await self._heard.wait()

    def send(self, tenant, count=CONNECTIONS, method="PATCH", purpose=None, suffix=""):
        async def request():
            TURN.set(Turn(tenant))
            if purpose:
                purpose.set(True)
            await self.client.request(method, f"/{tenant}{suffix}", body=b"")

        tasks = [asyncio.create_task(request()) for _ in range(count)]
        self.tasks += tasks
        return tasks


@asynccontextmanager
async def cluster_that(respond):
    cluster = Cluster(respond)
    async with asyncio.timeout(scaled(20)), cluster.server:
        cluster.client = FairClient(Endpoint("127.0.0.1", cluster.server.port), spare=480)
        try:
            yield cluster
        finally:
            for task in cluster.tasks:
                task.cancel()
            await asyncio.gather(*cluster.tasks, return_exceptions=True)
            await cluster.client.close(grace=0)


@pytest.fixture(autouse=True)
def _short_patience(monkeypatch):
    for module in (client_module, fair_client):
        monkeypatch.setattr(module, "SPARE_AFTER", SLOW)


async def hang_for_webhooks(_method, tenant):
    if "hanging" in tenant:
        await asyncio.Event().wait()


@pytest.mark.soak(but="slow-1")
@pytest.mark.parametrize("tenants", [1, 5, 60])
@pytest.mark.parametrize("reads", ["slow", "refused"])
async def test_a_slow_server_gets_the_pool_and_one_connection_for_the_probe(tenants, reads):
    async def respond(method, _tenant):
        return REFUSED if (method, reads) == ("GET", "refused") else await asyncio.sleep(8 * SLOW)

    async with cluster_that(respond) as cluster:
        await asyncio.gather(*(task for at in range(tenants) for task in cluster.send(f"t{at}", 120 // tenants)))
        assert cluster.server.connections <= CONNECTIONS + 1


async def test_a_server_that_only_writes_slowly_gets_at_most_one_more_connection_for_each_tenant():
    async with cluster_that(lambda method, _: asyncio.sleep(0 if method == "GET" else 8 * SLOW)) as cluster:
        await asyncio.gather(*(task for tenant in "abcde" for task in cluster.send(tenant)))
        assert cluster.server.connections <= CONNECTIONS + 1 + 4


@pytest.mark.parametrize("tenants", [1, 5, 40])
async def test_tenants_with_a_slow_webhook_stop_no_other_and_get_one_connection_each(tenants):
    async with cluster_that(hang_for_webhooks) as cluster:
        for at in range(tenants):
            cluster.send(f"hanging{at}", 2 * CONNECTIONS)
        await cluster.until(lambda: cluster.open[f"hanging{tenants - 1}"])
        for _ in range(3):
            await asyncio.gather(*cluster.send("other", 100))
        assert [cluster.open[f"hanging{at}"] for at in range(tenants)] == [CONNECTIONS] + [1] * (tenants - 1)
        assert cluster.server.connections <= 2 * CONNECTIONS + tenants


@pytest.mark.parametrize("namespaces", [1, 3])
async def test_the_platform_serves_other_namespaces_while_its_writes_to_a_tenant_hang(namespaces):
    async with cluster_that(hang_for_webhooks) as cluster:
        for at in range(namespaces):
            cluster.send("", 2 * CONNECTIONS, suffix=f"/namespaces/hanging{at}")
        await cluster.until(lambda: cluster.open.total() >= CONNECTIONS)
        await asyncio.gather(*cluster.send("", 100, suffix="/namespaces/other"))
        assert sum(cluster.open[f"hanging{at}"] for at in range(namespaces)) < CONNECTIONS + namespaces


@pytest.mark.parametrize(("method", "suffix"), [("GET", ""), ("PATCH", "/status"), ("PATCH", "/targetrecords/a")])
async def test_a_tenant_with_hanging_writes_still_reads_and_reports(method, suffix):
    async with cluster_that(hang_for_webhooks) as cluster:
        cluster.send("own", 2 * CONNECTIONS, suffix="-hanging")
        await asyncio.gather(*cluster.send("own", method=method, suffix=suffix))


@pytest.mark.parametrize("purpose", [URGENT, REVOKING, GRANTING], ids=lambda purpose: purpose.name)
async def test_reserved_requests_wait_for_no_slow_one_even_if_the_probe_hangs(purpose):
    async with cluster_that(lambda method, tenant: hang_for_webhooks(method, "" if tenant == "permit" else "hanging")) as cluster:
        for tenant in "ab":
            cluster.send(tenant)
        cluster.send("c", purpose=purpose)
        await cluster.until(lambda: cluster.open["c"] == CONNECTIONS)
        await asyncio.gather(*cluster.send("permit", 1, purpose=purpose))
