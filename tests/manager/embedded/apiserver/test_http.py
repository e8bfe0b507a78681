"""The HTTP layer of the embedded cluster, over real connections."""

import asyncio
import base64
import json
import ssl
import stat
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import httpx
import pytest
import yaml

from copyhold.manager.embedded.apiserver.http import Cut, Fault
from copyhold.manager.embedded.apiserver.server import Answer
from copyhold.manager.embedded.cluster import Embedded
from copyhold.manager.embedded.meta.request import Reply, Request
from tests.manager.embedded.calling import CONFIG_MAPS, config_map
from tests.support.timeouts import scaled


@asynccontextmanager
async def client(cluster: Embedded, *, token: str | None = None) -> AsyncIterator[httpx.AsyncClient]:
    """A client of a running cluster."""
    trust = ssl.create_default_context(cadata=cluster.ca)
    headers = {"Authorization": f"Bearer {token or cluster.token}"}
    async with httpx.AsyncClient(
        base_url=cluster.url, verify=trust, trust_env=False, timeout=scaled(10), headers=headers
    ) as http:
        yield http


async def test_a_cluster_answers_and_writes_its_kubeconfig(tmp_path: Path) -> None:
    async with Embedded(users={"alice": ()}) as cluster:
        path = cluster.kubeconfig(tmp_path / "deep" / "kubeconfig", user="alice")
        assert stat.S_IMODE(path.stat().st_mode) == 0o600
        told = yaml.safe_load(path.read_text())
        assert told["clusters"][0]["cluster"]["server"] == cluster.url
        assert base64.b64decode(told["clusters"][0]["cluster"]["certificate-authority-data"]).decode() == cluster.ca
        async with client(cluster, token=told["users"][0]["user"]["token"]) as http:
            assert (await http.get("/version")).status_code == 200
            assert (await http.get(CONFIG_MAPS)).status_code == 403
        async with client(cluster) as http:
            assert (await http.get(CONFIG_MAPS)).json()["kind"] == "ConfigMapList"


@pytest.mark.soak
async def test_port_in_use_is_reported() -> None:
    async with Embedded() as cluster:
        with pytest.raises(OSError, match="address already in use"):
            await Embedded(port=int(cluster.url.rpartition(":")[2])).__aenter__()


@pytest.mark.soak
async def test_a_watch_is_a_stream() -> None:
    async with Embedded() as cluster, client(cluster) as http:
        query = {"watch": "1", "timeoutSeconds": "1", "fieldSelector": "metadata.name=x"}
        async with http.stream("GET", CONFIG_MAPS, params=query) as answer:
            await http.post(CONFIG_MAPS, json=config_map("x"))
            await http.delete(f"{CONFIG_MAPS}/x")
            seen = [json.loads(line)["type"] async for line in answer.aiter_lines()]
    assert seen == ["ADDED", "DELETED"]


@pytest.mark.soak
async def test_ended_watch_leaves_no_listener() -> None:
    async with Embedded() as cluster, client(cluster) as http:
        before = len(cluster.store._listeners.get("secrets", []))
        async with http.stream("GET", "/api/v1/secrets", params={"watch": "1"}) as answer:
            assert answer.status_code == 200
            assert len(cluster.store._listeners["secrets"]) == before + 1
        for _ in range(int(scaled(500))):
            if len(cluster.store._listeners["secrets"]) == before:
                break
            await asyncio.sleep(0.01)
        assert len(cluster.store._listeners["secrets"]) == before


@pytest.mark.soak
async def test_large_response_is_compressed_on_request() -> None:
    async with Embedded() as cluster, client(cluster) as http:
        big = config_map("big") | {"data": {"a": "x" * 200_000}}
        await http.post(CONFIG_MAPS, json=big)
        assert (await http.get(CONFIG_MAPS)).headers["content-encoding"] == "gzip"
        assert "content-encoding" not in (await http.get(CONFIG_MAPS, headers={"Accept-Encoding": "identity"})).headers
        assert "content-encoding" not in (await http.get("/version")).headers


@pytest.mark.soak
async def test_warnings_are_sent_as_headers() -> None:
    async with Embedded() as cluster, client(cluster) as http:
        made = await http.post(CONFIG_MAPS, json=config_map("x") | {"x": 1})
        assert made.headers["warning"] == '299 - "unknown field \\"x\\""'


@pytest.mark.soak
async def test_long_selectors_and_many_groups_are_accepted() -> None:
    groups = [("Impersonate-Group", name) for name in ("system:masters", *map(str, range(500)))]
    async with Embedded() as cluster, client(cluster) as http:
        query = {"labelSelector": ",".join(f"label-{number}" for number in range(1000))}
        assert (await http.get(CONFIG_MAPS, params=query, headers=[("Impersonate-User", "alice"), *groups])).status_code == 200


@pytest.mark.soak
async def test_internal_error_is_a_500_and_is_reported_without_content(monkeypatch: pytest.MonkeyPatch) -> None:
    told: list[dict[str, Any]] = []
    asyncio.get_running_loop().set_exception_handler(lambda _, context: told.append(context))
    async with Embedded() as cluster, client(cluster) as http:
        monkeypatch.setattr(cluster.server, "handle", lambda request: 1 // 0)
        broken = await http.post(CONFIG_MAPS, json=config_map("x"))
    assert (broken.status_code, broken.json()["message"]) == (500, "ZeroDivisionError in the embedded server")
    assert told[0]["message"] == f"embedded server: POST {CONFIG_MAPS}"


class Instead(Fault):
    """Responds in place of the server."""

    async def before(self, request: Request) -> Reply | None:
        return Reply(429, b"{}", headers={"Retry-After": "1"})


class CutAfter(Fault):
    """Cuts the connection after the request is processed."""

    async def after(self, request: Request, answer: Answer) -> Answer:
        raise Cut


@pytest.mark.soak
async def test_faults_run_before_and_after_a_request() -> None:
    faults: list[Fault | None] = [Instead(), CutAfter(), None]
    async with Embedded(intercept=lambda request: faults.pop(0)) as cluster, client(cluster) as http:
        assert (await http.post(CONFIG_MAPS, json=config_map("x"))).headers["retry-after"] == "1"
        with pytest.raises(httpx.TransportError):
            await http.post(CONFIG_MAPS, json=config_map("x"))
        assert (await http.post(CONFIG_MAPS, json=config_map("x"))).status_code == 409


@pytest.mark.soak
async def test_persistent_cluster_keeps_its_state_across_a_restart(tmp_path: Path) -> None:
    async with Embedded(data=tmp_path) as cluster, client(cluster) as http:
        made = (await http.post(CONFIG_MAPS, json=config_map("x"))).json()
        first = (cluster.token, cluster.ca)
        then = cluster.store.revision
        await http.post(CONFIG_MAPS, json=config_map("y"))
    async with Embedded(data=tmp_path) as cluster, client(cluster) as http:
        assert (cluster.token, cluster.ca) == first
        assert (await http.get(f"{CONFIG_MAPS}/x")).json() == made
        assert cluster.store.revision > then
        async with http.stream("GET", CONFIG_MAPS, params={"watch": "1", "resourceVersion": str(then)}) as answer:
            assert [json.loads(line)["object"]["code"] async for line in answer.aiter_lines()] == [410]


@pytest.mark.soak
async def test_watch_on_a_persistent_cluster_sees_the_writes_of_controllers(tmp_path: Path) -> None:
    """Controllers write without a request that would wait for the disk."""
    async with Embedded(data=tmp_path) as cluster, client(cluster) as http:
        query = {"watch": "1", "timeoutSeconds": "2"}
        async with http.stream("GET", "/api/v1/namespaces/new/serviceaccounts", params=query) as answer:
            await http.post("/api/v1/namespaces", json={"metadata": {"name": "new"}})
            async for line in answer.aiter_lines():
                assert json.loads(line)["object"]["metadata"]["name"] == "default"
                break
            else:
                pytest.fail("the watch did not report the default ServiceAccount")


@pytest.mark.soak
async def test_responses_have_the_time_of_the_cluster_clock() -> None:
    moment = datetime(2031, 5, 4, 3, 2, 1, 999_999, UTC)
    async with Embedded(clock=lambda: moment) as cluster, client(cluster) as http:
        answers = [await http.get("/version"), await http.get("/none")]
        answers.append(await http.get(CONFIG_MAPS, params={"watch": "1", "timeoutSeconds": "1"}))
        assert [answer.headers.get_list("Date") for answer in answers] == [["Sun, 04 May 2031 03:02:01 GMT"]] * 3
