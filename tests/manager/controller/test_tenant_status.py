"""The status of a Tenant lists its namespaces."""

import asyncio
from datetime import UTC, datetime
from typing import cast

import pytest
from structlog.testing import capture_logs

from copyhold.apis.copyhold.tenant import KIND
from copyhold.apis.meta import TENANT_LABEL, Manifest
from copyhold.manager.controller import status_loop
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.tenant_status import TenantStatusLoop
from copyhold.manager.election.elector import NoElection
from copyhold.manager.kube.interfaces import Cluster, Resource
from tests.support.objects import Objects
from tests.support.timeouts import scaled

TENANTS = Resource(KIND.group, KIND.version, KIND.kind, KIND.plural, namespaced=False)
NOW = datetime(2026, 1, 1, tzinfo=UTC)


def tenant() -> Manifest:
    """A Tenant with the default selector."""
    return {"apiVersion": KIND.api_version, "kind": KIND.kind, "metadata": {"name": "solar", "generation": 1}, "spec": {}}


async def test_status_write_that_conflicts_is_repeated_with_the_newer_tenant(monkeypatch: pytest.MonkeyPatch) -> None:
    """The namespaces change twice before the watch delivers the first status write."""
    monkeypatch.setattr(status_loop, "RETRY_DELAY", 0.001)
    cluster, state = Objects(TENANTS), Cache()
    state.tenants["solar"] = cluster.put(TENANTS, tenant())
    state.namespaces["prod"] = {"metadata": {"name": "prod", "labels": {TENANT_LABEL: "solar"}}}
    newer = cluster.put(TENANTS, tenant() | {"status": {"size": 7}})  # the controller's own earlier write, not cached yet
    again = asyncio.Event()

    def second(write: int) -> str:
        if write == 2:
            again.set()
        return ""

    cluster.fault = second
    loop = TenantStatusLoop(cast(Cluster, cluster), state, NoElection(), lambda: NOW)
    working = asyncio.create_task(loop.run())
    loop.changed("solar")
    await asyncio.sleep(0)
    state.tenants["solar"] = newer  # the watch event changes only the status, so it triggers nothing
    async with asyncio.timeout(scaled(10)):
        await again.wait()
    working.cancel()
    assert cluster.objects(TENANTS)[0]["status"]["namespaces"] == ["prod"]


async def test_exception_at_one_tenant_is_logged_and_stops_no_other() -> None:
    """A status that is not a map makes the first Tenant raise an exception other than Problem."""
    cluster, cache = Objects(TENANTS), Cache()
    cache.tenants["solar"] = cluster.put(TENANTS, tenant())
    cache.tenants["broken"] = tenant() | {"metadata": {"name": "broken", "uid": "broken"}, "status": "text"}
    loop = TenantStatusLoop(cast(Cluster, cluster), cache, NoElection(), lambda: NOW)
    working = asyncio.create_task(loop.run())
    with capture_logs() as lines:
        loop.changed("broken")
        loop.changed("solar")
        await asyncio.wait_for(loop.wait_until_idle(), scaled(10))
    working.cancel()
    assert [(line["event"], line["tenant"]) for line in lines] == [("tenant failed with an internal error", "broken")]
    assert cluster.objects(TENANTS)[0]["status"]["size"] == 0
