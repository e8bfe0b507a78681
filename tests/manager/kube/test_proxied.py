"""The API client behind a failing proxy: error pages, retries and warnings."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlsplit

import orjson
import pytest

from copyhold.apis.meta import Ref
from copyhold.apis.problems import AlreadyExists, Gone, Unavailable
from copyhold.manager.kube import retries, warnings
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.dynamic import DynamicClient
from copyhold.manager.kube.errors import RequestInfo
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.endpoint import Bearer, Endpoint
from tests.realserver.access import Access
from tests.support.api import ref
from tests.support.fault_proxy import BODIES, STATUSES, Fault, FaultProxy, first

CONFIG_MAP = Resource("", "v1", "ConfigMap", "configmaps", namespaced=True)
CART = Resource("shop.example.org", "v1", "Cart", "carts", namespaced=True)
MANIFEST = ref("v1", "ConfigMap", "a", "default")


@dataclass
class Proxied:
    """A client behind the proxy. It records its pauses instead of sleeping."""

    proxy: FaultProxy
    client: Client
    slept: list[float] = field(default_factory=list)
    warned: list[str] = field(default_factory=list)

    def cluster(self, **settings: Any) -> ApiCluster:
        """A new ApiCluster, which has not read discovery."""

        async def sleep(seconds: float) -> None:
            self.slept.append(seconds)

        return ApiCluster(self.client, clock=lambda: sum(self.slept), sleep=sleep, warn=self.warned.append, **settings)


@pytest.fixture
def proxy(server: Access) -> Iterator[FaultProxy]:
    """A proxy in front of the server."""
    made = FaultProxy(server)
    yield made
    made.close()


def _endpoint(proxy: FaultProxy, server: Access) -> Endpoint:
    return Endpoint("127.0.0.1", urlsplit(proxy.url).port or 0, credentials=Bearer(server.token))


@pytest.fixture
async def proxied(proxy: FaultProxy, server: Access) -> AsyncIterator[Proxied]:
    """A client behind that proxy."""
    client = Client(_endpoint(proxy, server))
    yield Proxied(proxy, client)
    await client.close(1.0)


async def _watch(cluster: ApiCluster) -> None:
    async for event in cluster.watch(CONFIG_MAP, since="1"):
        pytest.fail(f"a page became the event {event}")


READS: dict[str, Callable[[ApiCluster], Awaitable[object]]] = {
    "get": lambda cluster: cluster.get(CONFIG_MAP, "default", "a"),
    "list": lambda cluster: cluster.list(CONFIG_MAP),
    "watch": _watch,
    "version": lambda cluster: cluster.version(),
    "schemas": lambda cluster: cluster.get_raw("/openapi/v3"),
    "services": lambda cluster: cluster.get_raw("/apis/apiregistration.k8s.io/v1/apiservices"),
    "read": lambda cluster: DynamicClient(cluster).read(Ref.of(MANIFEST)),
}
WRITES: dict[str, Callable[[ApiCluster], Awaitable[object]]] = {
    "apply": lambda cluster: cluster.apply(CONFIG_MAP, "default", "a", orjson.dumps(MANIFEST), manager="tests"),
    "create": lambda cluster: cluster.create(CONFIG_MAP, "default", MANIFEST),
    "dry run": lambda cluster: cluster.check_create(CONFIG_MAP, MANIFEST, actor=None),
    "patch": lambda cluster: cluster.json_patch(CONFIG_MAP, "default", "a", []),
    "delete": lambda cluster: cluster.delete(CONFIG_MAP, "default", "a", uid="", resource_version=""),
}


@pytest.mark.parametrize("request_", [*READS, *WRITES])
async def test_any_page_of_a_proxy_makes_the_request_unavailable(proxied: Proxied, request_: str) -> None:
    cluster = proxied.cluster(patience=0)
    for fault in (Fault(status, body) for status in STATUSES for body in BODIES):
        proxied.proxy.rule = lambda sent, fault=fault: None if sent.path in ("/api", "/apis") else fault  # type: ignore[misc]
        if request_ == "services" and fault == Fault(404, "text"):
            continue  # the embedded cluster really has no APIServices
        with pytest.raises(Unavailable) as caught:
            await (READS | WRITES)[request_](cluster)
        assert caught.value.maybe_done is (request_ in WRITES), fault


async def test_page_of_a_proxy_is_not_read_as_empty_discovery(proxied: Proxied) -> None:
    for fault in (Fault(status, body) for status in STATUSES for body in BODIES):
        proxied.proxy.rule = lambda _, fault=fault: fault  # type: ignore[misc]
        cluster = proxied.cluster(patience=0)
        with pytest.raises(Unavailable):
            await cluster.any_version("", "ConfigMap")


async def test_a_kind_is_missing_only_if_discovery_confirms_it(proxied: Proxied) -> None:
    """The API server and the proxy send the same plain text."""
    with pytest.raises(Gone):
        await proxied.cluster().list(CART)
    proxied.proxy.rule = lambda _: Fault(404, "text")
    with pytest.raises(Unavailable, match="discovery does not confirm"):
        await proxied.cluster().list(CART)


@pytest.mark.parametrize(
    ("fault", "pauses"),
    [
        (Fault(429, headers="Retry-After: 3\r\n"), [3.0, 3.0]),
        (Fault(429), [0.25, 0.5]),
        (Fault(503, headers="Retry-After: 0\r\n"), [0.0, 0.0]),
        (Fault(500, headers="Retry-After: Wed, 21 Oct 2026 07:28:00 GMT\r\n"), [0.25, 0.5]),
    ],
)
async def test_a_request_is_repeated_when_the_server_asks_for_it(
    proxied: Proxied, namespace: str, fault: Fault, pauses: list[float]
) -> None:
    cluster = proxied.cluster()
    proxied.proxy.rule = first(2, fault, lambda sent: sent.path == "/apis")
    resource = await cluster.resource("v1", "ConfigMap")
    proxied.proxy.rule = first(2, fault)
    made = await cluster.create(resource, namespace, ref("v1", "ConfigMap", "a", namespace))
    assert made["metadata"]["uid"]
    assert proxied.slept == pauses * 2


@pytest.mark.parametrize(
    ("fault", "attempts"),
    [
        pytest.param(Fault(429, headers="Retry-After: 1\r\n"), 1 + retries.RETRIES, id="ten retries"),
        pytest.param(Fault(429, headers="Retry-After: 20\r\n"), 2, id="within thirty seconds"),
        pytest.param(Fault(503), 1, id="a write with a 5xx without Retry-After"),
        pytest.param(Fault(cut=True), 1, id="a write with a connection reset"),
    ],
)
async def test_retries_are_limited(proxied: Proxied, fault: Fault, attempts: int) -> None:
    """A worker must become free for other parents."""
    proxied.proxy.rule = lambda _: fault
    with pytest.raises(Unavailable):
        await WRITES["create"](proxied.cluster())
    assert len(proxied.proxy.sent) == attempts


async def test_a_read_is_repeated_after_a_reset(proxied: Proxied) -> None:
    proxied.proxy.rule = first(3, Fault(cut=True))
    assert await proxied.cluster().get(CONFIG_MAP, "default", "absent") is None
    assert proxied.proxy.faults == 3


async def test_a_read_is_repeated_twice_after_an_error_page(proxied: Proxied) -> None:
    """The start and the recovery of an inventory need dozens of successful reads in a row."""
    proxied.proxy.rule = first(2, Fault(502))
    assert await proxied.cluster().get(CONFIG_MAP, "default", "absent") is None
    proxied.proxy.rule = first(3, Fault(502))
    with pytest.raises(Unavailable):
        await proxied.cluster().get(CONFIG_MAP, "default", "absent")


async def test_failed_retry_reports_that_the_first_attempt_may_have_been_executed(proxied: Proxied, namespace: str) -> None:
    """The inventory must keep the record of the object that the first attempt created."""
    proxied.proxy.rule = first(1, Fault(503, headers="Retry-After: 1\r\n", executed=True))
    with pytest.raises(AlreadyExists) as caught:
        await proxied.cluster().create(CONFIG_MAP, namespace, ref("v1", "ConfigMap", "a", namespace))
    assert caught.value.maybe_done


async def test_a_retry_is_not_sent_after_the_lease_has_expired(proxy: FaultProxy, server: Access) -> None:
    remaining = iter([30.0, 0.0])
    proxy.rule = first(1, Fault(503, headers="Retry-After: 0\r\n"))
    client = Client(_endpoint(proxy, server), gate=lambda: next(remaining))
    try:
        with pytest.raises(Unavailable, match="not sent") as caught:
            await WRITES["create"](ApiCluster(client))
    finally:
        await client.close(1.0)
    assert (len(proxy.sent), caught.value.maybe_done) == (1, True)


async def test_a_search_by_metadata_reports_no_warning(proxied: Proxied) -> None:
    proxied.proxy.rule = lambda _: Fault(headers='Warning: 299 - "deprecated"\r\n')
    cluster = proxied.cluster()
    await cluster.list(CONFIG_MAP, "default", metadata=True)
    assert proxied.warned == []
    await cluster.list(CONFIG_MAP, "default")
    assert proxied.warned == ["deprecated"]


async def test_each_warning_is_reported_once(proxied: Proxied) -> None:
    proxied.proxy.rule = lambda _: Fault(headers='Warning: 299 - "one"\r\nWarning: 299 - "two"\r\n')
    cluster = proxied.cluster()
    await cluster.get(CONFIG_MAP, "default", "absent")
    assert proxied.warned == ["one", "two"]
    await asyncio.gather(cluster.list(CONFIG_MAP, "default"), cluster.version())
    assert proxied.warned == ["one", "two"]


@pytest.mark.parametrize(
    ("header", "texts"),
    [
        (rb'299 - "use \"v1\", not a\\b"', ['use "v1", not a\\b']),
        (b'299 - "a", 199 proxy "b", 299 host:443 "c" "Sat, 25 Aug 2012 23:34:45 GMT",299 - "d"', ["a", "c", "d"]),
        ('299 - "größe \x1b[2J"'.encode(), ["größe \N{REPLACEMENT CHARACTER}[2J"]),
        (b'299 - "' + b"x" * 5000 + b'"', ["x" * warnings.LIMIT]),
        (b'299 - ""', []),
        (b'299 - "unfinished', []),
    ],
    ids=["escapes", "joined", "control characters", "long", "empty", "malformed"],
)
def test_a_warning_header_is_parsed(header: bytes, texts: list[str]) -> None:
    """Only code 299 is a warning of the API server."""
    assert list(warnings.parse(header)) == texts


def test_a_warning_about_a_written_secret_is_hidden() -> None:
    """A webhook may quote the value."""
    warned: list[str] = []
    request = RequestInfo("PATCH", "Secret team/login", sensitive=True)
    warnings.Warnings(warned.append).read(request, [(b"Warning", b'299 - "hunter2 is weak"')])
    (text,) = warned
    assert text.startswith("Secret team/login: ")
    assert "hunter2" not in text


def test_only_the_latest_warnings_are_recorded() -> None:
    """Warnings may name objects, so there can be any number of them."""
    warned: list[str] = []
    reader = warnings.Warnings(warned.append)
    for number in (*range(warnings.KEPT + 1), warnings.KEPT, 0):
        reader.read(RequestInfo("GET", "/"), [(b"warning", b'299 - "%d"' % number)])
    assert warned[warnings.KEPT :] == [str(warnings.KEPT), "0"]
