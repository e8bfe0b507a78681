"""Each injected fault: what Copyhold's client sees, and whether the request was processed."""

import asyncio
from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import aclosing
from functools import partial
from pathlib import Path
from typing import Any

import orjson
import pytest

from copyhold.apis.problems import Expired, Problem, Unavailable
from copyhold.manager.app.connect import endpoint
from copyhold.manager.embedded.apiserver.http import Fault
from copyhold.manager.embedded.cluster import Embedded
from copyhold.manager.embedded.faults import (
    CutAnswer,
    CutStream,
    Delay,
    Drop,
    ExpireWatch,
    Fail,
    FailAnswer,
    Faults,
    Gap,
    Make,
    Match,
    Reborn,
    Strike,
)
from copyhold.manager.embedded.meta.request import Request
from copyhold.manager.kube import client as clusters
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Event, Resource
from copyhold.manager.transport.client import Client
from tests.support.timeouts import scaled

CONFIG_MAP = Resource("", "v1", "ConfigMap", "configmaps", True)
APPLIES = Match(verb="patch", resource="configmaps")
WATCHES = Match(verb="watch", resource="configmaps")


@pytest.fixture
async def server() -> AsyncIterator[Embedded]:
    """An embedded cluster of the test's own, in its event loop."""
    async with Embedded() as running:
        yield running


@pytest.fixture
def faults(server: Embedded) -> Faults:
    """The fault injector of that server."""
    server.intercept = made = Faults()
    return made


@pytest.fixture
async def cluster(server: Embedded) -> AsyncIterator[ApiCluster]:
    """A client that does not retry, so that each fault is seen."""
    client = Client(endpoint(server.url, server.ca, server.token))
    yield ApiCluster(client, patience=0)
    await client.close(1.0)


async def apply(cluster: ApiCluster, name: str = "x", **data: str) -> None:
    """Server-side apply of a ConfigMap."""
    manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": "default"}, "data": data}
    await cluster.apply(CONFIG_MAP, "default", name, orjson.dumps(manifest), manager="tests")


def telling(make: Make, begun: asyncio.Event) -> Make:
    """The same fault, which also sets `begun` when its request arrives."""

    def made() -> Fault:
        begun.set()
        return make()

    return made


async def there(cluster: ApiCluster, name: str = "x") -> bool:
    """Whether the ConfigMap exists."""
    return await cluster.get(CONFIG_MAP, "default", name) is not None


@pytest.mark.soak(but="dropped")
@pytest.mark.parametrize(
    ("make", "done", "maybe", "retry_after"),
    [
        pytest.param(Drop, False, True, None, id="dropped"),
        pytest.param(CutAnswer, True, True, None, id="processed, but the response is lost"),
        pytest.param(partial(Fail, 429, retry_after=3), False, False, 3.0, id="429"),
        pytest.param(partial(Fail, 500), False, True, None, id="500"),
        pytest.param(partial(Fail, 503), False, True, None, id="503"),
        pytest.param(partial(FailAnswer, 504), True, True, None, id="processed, but the response is 504"),
    ],
)
async def test_failed_write_reports_whether_it_may_have_been_processed(
    cluster: ApiCluster, faults: Faults, make: Make, done: bool, maybe: bool, retry_after: float | None
) -> None:
    faults.at(1, make, APPLIES)
    with pytest.raises(Unavailable) as caught:
        await apply(cluster)
    assert (caught.value.maybe_done, caught.value.retry_after) == (maybe, retry_after)
    assert await there(cluster) is done
    await apply(cluster)
    assert [hit.method for hit in faults.hits] == ["PATCH"]


@pytest.mark.soak
async def test_delayed_request_is_overtaken_by_others(cluster: ApiCluster, faults: Faults) -> None:
    begun = asyncio.Event()
    faults.at(1, telling(partial(Delay, 0.2), begun), APPLIES)
    order: list[str] = []

    async def write(name: str) -> None:
        await apply(cluster, name)
        order.append(name)

    late = asyncio.create_task(write("late"))
    await begun.wait()
    await write("early")
    await late
    assert order == ["early", "late"]


@pytest.mark.soak
@pytest.mark.parametrize("late", [False, True], ids=["before", "after"])
async def test_fault_can_run_a_callback_before_or_after_the_request(cluster: ApiCluster, faults: Faults, late: bool) -> None:
    struck: list[str] = []
    faults.at(1, partial(Strike, partial(struck.append, "struck"), late=late), APPLIES)
    with pytest.raises(Unavailable):
        await apply(cluster)
    assert struck == ["struck"]
    assert await there(cluster) is late


@pytest.mark.soak
async def test_expired_page_restarts_the_list(cluster: ApiCluster, faults: Faults, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(clusters, "PAGE", 2)
    for name in ("a", "b", "c"):
        await apply(cluster, name, of="test")
    faults.at(1, partial(Fail, 410), Match(resource="configmaps", page=True))
    listing = await cluster.list(CONFIG_MAP, "default")
    assert {"a", "b", "c"} <= {item["metadata"]["name"] for item in listing.items}
    assert len(faults.hits) == 1


# Watches.


async def read(cluster: ApiCluster, since: str, into: list[Event], most: int = 0) -> None:
    """Read a watch to its end or up to `most` events, without bookmarks."""
    watch = cluster.watch(CONFIG_MAP, "default", since=since, metadata=True)
    assert isinstance(watch, AsyncGenerator)
    async with aclosing(watch) as stream:
        async for event in stream:
            into += [event] if event.type != "BOOKMARK" else []
            if len(into) == most > 0:
                return


def names(events: list[Event]) -> list[str]:
    """The object names of the events."""
    return [event.object["metadata"]["name"] for event in events]


async def watched(cluster: ApiCluster, faults: Faults, make: Make, *written: str) -> tuple[list[Event], Problem | None, str]:
    """Watch these writes with this fault. Returns the events, the final error and the version to resume from."""
    begun = asyncio.Event()
    faults.at(1, telling(make, begun), WATCHES)
    since = (await cluster.list(CONFIG_MAP, "default", metadata=True)).resource_version
    events: list[Event] = []
    reading = asyncio.create_task(read(cluster, since, events))
    await begun.wait()
    for name in written:
        await apply(cluster, name)
    try:
        async with asyncio.timeout(scaled(20)):
            await reading
    except Problem as problem:
        return events, problem, since
    return events, None, events[-1].object["metadata"]["resourceVersion"] if events else since


@pytest.mark.soak
async def test_watch_is_cut_after_a_number_of_events(cluster: ApiCluster, faults: Faults) -> None:
    events, problem, _ = await watched(cluster, faults, partial(CutStream, 1), "a", "b")
    assert names(events) == ["a"]
    assert isinstance(problem, Unavailable)


@pytest.mark.soak
async def test_watch_omits_events_and_ends(cluster: ApiCluster, faults: Faults) -> None:
    events, problem, since = await watched(cluster, faults, partial(Gap, 1), "a", "b", "c")
    assert names(events) == ["a"]
    assert problem is None
    later: list[Event] = []
    await read(cluster, since, later, most=2)
    assert names(later) == ["b", "c"]


@pytest.mark.soak
@pytest.mark.parametrize("make", [ExpireWatch, partial(Fail, 410)], ids=["as an event", "as the response status"])
async def test_watch_fails_with_410(cluster: ApiCluster, faults: Faults, make: Make) -> None:
    events, problem, _ = await watched(cluster, faults, make)
    assert events == []
    assert isinstance(problem, Expired)


# Server restarts.


@pytest.mark.soak
async def test_restarted_server_keeps_its_address_credentials_and_objects(tmp_path: Path) -> None:
    async with Reborn(tmp_path / "data") as reborn:
        before = reborn.cluster
        client = Client(endpoint(before.url, before.ca, before.token))
        cluster = ApiCluster(client)
        await apply(cluster, kept="1")
        since = (await cluster.list(CONFIG_MAP, "default", metadata=True)).resource_version
        reborn.restart()
        await reborn.settled()
        assert reborn.cluster is not before
        assert reborn.cluster.url == before.url
        live = await cluster.get(CONFIG_MAP, "default", "x")
        assert live is not None
        assert live["data"] == {"kept": "1"}
        await apply(cluster, kept="2")
        events: list[Event] = []
        with pytest.raises(Expired):
            await read(cluster, str(int(since) - 1), events)
        await client.close(1.0)


# Request matching.


def request(method: str, target: str, **headers: str) -> Request:
    """An incoming request. Header names use underscores."""
    path, _, query = target.partition("?")
    return Request(method, path, query, tuple((name.replace("_", "-"), value) for name, value in headers.items()))


PATCH = request("PATCH", "/api/v1/namespaces/a/configmaps/x", authorization="Bearer t", impersonate_user="alice")
LIST = request("GET", "/apis/apps/v1/deployments?limit=5&continue=abc")
ROOT = request("GET", "/apis")


@pytest.mark.soak
@pytest.mark.parametrize(
    ("match", "asked", "meant"),
    [
        (Match(), ROOT, True),
        (Match(method="GET"), ROOT, True),
        (Match(method="GET"), PATCH, False),
        (Match(verb="patch", resource="configmaps", namespace="a", name="x"), PATCH, True),
        (Match(verb="update"), PATCH, False),
        (Match(namespace="b"), PATCH, False),
        (Match(name="z"), PATCH, False),
        (Match(user="alice"), PATCH, True),
        (Match(user="bob"), PATCH, False),
        (Match(sender="t"), PATCH, True),
        (Match(sender="t"), ROOT, False),
        (Match(verb="list", page=True), LIST, True),
        (Match(page=True), PATCH, False),
        (Match(resource="deployments"), LIST, True),
        (Match(verb="get"), ROOT, False),
    ],
)
def test_requests_are_matched(match: Match, asked: Request, meant: bool) -> None:
    assert match(asked) is meant


@pytest.mark.e2e
def test_rule_fires_once_or_always() -> None:
    faults = Faults()
    faults.at(2, Drop, Match(method="GET")).at(2, CutAnswer).always(ExpireWatch, Match(method="PATCH"))
    struck: list[Any] = [faults(one) for one in (ROOT, ROOT, ROOT, PATCH)]
    assert [type(fault) for fault in struck] == [type(None), Drop, type(None), ExpireWatch]
    assert faults.hits == [ROOT, PATCH]
    faults.clear()
    assert faults(PATCH) is None
