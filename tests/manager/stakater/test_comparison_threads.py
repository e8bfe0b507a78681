"""Long comparisons of one tenant leave threads for the others."""

import asyncio
import threading
from types import SimpleNamespace

import pytest

from copyhold.manager.stakater.generated.threads import THREADS, ComparisonThreads


@pytest.mark.parametrize("cancelled", [False, True])
@pytest.mark.parametrize("namespace", ["busy", ""])
async def test_one_namespace_or_cluster_instance_occupies_one_thread(namespace: str, cancelled: bool) -> None:
    threads = ComparisonThreads()
    finish = threading.Event()
    other = threads.lane(SimpleNamespace(namespace="", uid="other"))
    tasks = []
    try:
        for number in range(THREADS + 1):
            instance = SimpleNamespace(namespace=namespace, uid=str(number) if namespace else "cluster")
            tasks.append(asyncio.create_task(threads.lane(instance).run(finish.wait)))
            assert await asyncio.wait_for(other.run(len, "free"), 30) == 4
            if cancelled:
                tasks[-1].cancel()
    finally:
        finish.set()
        await asyncio.gather(*tasks, return_exceptions=True)
    assert await threads.lane(instance).run(len, "free") == 4
