"""Watches behind a proxy that withholds their headers until the first event."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import aclosing, closing
from urllib.parse import urlsplit

import pytest

from copyhold.apis.problems import Unavailable
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.kube.watch import WatchState, follow
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.endpoint import Bearer, Endpoint
from tests.realserver.access import Access
from tests.support.api import Api, eventually, ref
from tests.support.fault_proxy import is_watch
from tests.support.timeouts import BRIEF, scaled
from tests.support.withholding import WithholdingProxy

pytestmark = pytest.mark.e2e

SECRET = Resource("", "v1", "Secret", "secrets", namespaced=True)
Proxied = tuple[WithholdingProxy, Client]


@pytest.fixture
async def proxied(server: Access, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Proxied]:
    """The proxy, and a client behind it."""
    monkeypatch.setattr("copyhold.manager.kube.client.HEADER_SECONDS", 0.1)
    with closing(WithholdingProxy(server)) as proxy:
        client = Client(Endpoint("127.0.0.1", urlsplit(proxy.url).port, credentials=Bearer(server.token)))
        yield proxy, client
        await client.close(1.0)


async def test_the_watch_is_accepted_before_its_first_event(proxied: Proxied, api: Api, namespace: str) -> None:
    """A replica needs this to become ready after an outage."""
    cluster, accepted = ApiCluster(proxied[1]), asyncio.Event()
    since = (await cluster.list(SECRET, namespace)).resource_version
    async with (
        asyncio.timeout(scaled(5)),
        aclosing(cluster.watch(SECRET, namespace, since=since, accepted=accepted.set)) as events,
    ):
        name = asyncio.ensure_future(anext(each.object["metadata"]["name"] async for each in events if each.type == "ADDED"))
        await accepted.wait()
        api.create(ref("v1", "Secret", "first", namespace)).expect(201)
        assert await name == "first"


async def test_a_quiet_watch_does_not_fail(proxied: Proxied, namespace: str) -> None:
    (proxy, client), states = proxied, []
    cluster = ApiCluster(client, silence=1.1)
    task = asyncio.create_task(
        follow(cluster, SECRET, lambda _: None, lambda state, _: states.append(state), namespace=namespace)
    )
    await asyncio.to_thread(eventually, lambda: sum(map(is_watch, proxy.sent)) > 3)
    task.cancel()
    await asyncio.wait([task])
    assert states == [WatchState.SYNCED]


async def test_a_watch_that_hangs_is_not_accepted(proxied: Proxied) -> None:
    """The proxy forwards no request."""
    proxy, client = proxied
    proxy.delay = lambda _: 3600
    with pytest.raises(Unavailable, match="no answer in time"):
        await anext(ApiCluster(client, timeout=BRIEF).watch(SECRET, since="1", accepted=lambda: pytest.fail("accepted")))
