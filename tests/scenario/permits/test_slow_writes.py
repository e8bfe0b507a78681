"""A write that waits for a slow admission webhook does not extend the access of a permit."""

import asyncio
from typing import Any

import pytest

from tests.support.api import eventually, ref
from tests.support.permits import Permits, config_map


@pytest.mark.soak
def test_a_hanging_write_does_not_delay_the_end(permits: Permits) -> None:
    def hanging(cluster: Any) -> Any:
        apply = cluster.apply

        async def slowly(resource: Any, namespace: str, name: str, *args: Any, **options: Any) -> Any:
            if name == "slow" and not options.get("dry_run"):
                await asyncio.Event().wait()
            return await apply(resource, namespace, name, *args, **options)

        cluster.apply = slowly
        return cluster

    stage, fast = permits.stage, ref("v1", "ConfigMap", "fast", permits.home)
    manager = stage.stopped_manager(permits=True)
    manager.wrap = hanging
    stage.stack.enter_context(manager)
    permit = permits.asked(permits.template("two", config_map("fast"), config_map("slow"), defaultDuration="5s", keepFor="1h"))
    permits.approve(permit)
    eventually(lambda: stage.api.get(fast).expect(200))
    stage.gone(fast)
    permits.reaches(permit, "Expired")
