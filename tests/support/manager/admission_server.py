"""Runs the admission server of a replica."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.manager.admission.serve import Serving
from copyhold.manager.admission.serve import serve as served
from copyhold.manager.admission.webhooks import PERMITS, TEMPLATES, Place, Url
from copyhold.manager.kube.client import ApiCluster


async def allow(request: Manifest) -> Manifest:
    return {"allowed": True, "warnings": ["seen"]}


async def refuse(request: Manifest) -> Manifest:
    return {"allowed": False, "status": {"code": 403, "reason": "Forbidden", "message": "not today"}}


HANDLERS = {PERMITS: refuse, TEMPLATES: allow}
HERE = Serving(Url("127.0.0.1", 0), ("127.0.0.1", 0))


@asynccontextmanager
async def serve(cluster: ApiCluster, where: Serving = HERE, *, holds: bool = True, **more: Any) -> AsyncIterator[Place]:
    """Run the admission server within the block, with a short repair period."""
    settings = {"namespace": "default", "period": 0.05} | more
    async with served(cluster, where, HANDLERS, holds=lambda: holds, **settings) as place:
        yield place


async def until(done: Callable[[], Awaitable[bool]]) -> None:
    """Wait until `done` returns true."""
    for _ in range(1000):
        if await done():
            return
        await asyncio.sleep(0.02)
    raise AssertionError
