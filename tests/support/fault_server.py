"""An embedded cluster that injects faults into requests. Each lane is a separate user with its own faults.

The server injects the faults, so they also affect discovery, watches and the HTTP client.
"""

import asyncio
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from itertools import count
from pathlib import Path
from typing import Any

import pytest
import uvloop

from copyhold.manager.app.connect import endpoint
from copyhold.manager.client.installer import install
from copyhold.manager.embedded.apiserver.http import Fault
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
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.transport.client import Client
from tests.realserver.access import Access
from tests.support.api import Api, Reply
from tests.support.lanes import noting
from tests.support.seed import every, stride
from tests.support.timeouts import scaled

LANES = 4
"""The number of scenarios that run in parallel, so that their waits overlap."""

WATCH = Match(verb="watch")


# The server, in its own event loop.


@dataclass
class FaultServer:
    """A running server. Each lane has its own user, which identifies its requests."""

    access: Access
    lanes: list[str]  # tokens
    loop: asyncio.AbstractEventLoop
    reborn: Reborn
    faults: dict[str, Faults] = field(default_factory=dict)  # by token
    calm: threading.Lock = field(default_factory=threading.Lock)  # keeps requests of test users and restarts apart

    def intercept(self, request: Request) -> Fault | None:
        """The fault for a request, from the faults of its lane."""
        faults = self.faults.get(request.header("authorization").removeprefix("Bearer "))
        return faults(request) if faults is not None else None

    def entry(self, lane: str) -> Access:
        """Access to the server as the user of a lane."""
        return Access(self.access.url, self.access.ca, {"admin": lane}, None)

    @contextmanager
    def struck(self, lane: str, faults: Faults) -> Iterator[Faults]:
        """Inject these faults into the requests of a lane within the block."""
        self.faults[lane] = faults
        try:
            with noting(lambda: f"struck: {[(hit.method, hit.path, hit.query) for hit in faults.hits]}"):
                yield faults
        finally:
            faults.clear()

    def restart(self) -> None:
        """Restart the server as soon as no test user has a request in flight. Call this in the server's loop."""
        self.restarting = self.loop.create_task(self._restart())

    async def _restart(self) -> None:
        await self.loop.run_in_executor(None, self.calm.acquire)
        try:
            self.reborn.restart(pause=0.05)
            await self.reborn.settled()
        finally:
            self.calm.release()


class RestartSafeApi(Api):
    """The client of the test users. Its requests never overlap with a restart."""

    def __init__(self, at: FaultServer) -> None:
        super().__init__(at.access.url, at.access.ca, at.access.token)
        self._calm = at.calm

    def request(self, method: str, path: str, body: Any = None, **query: Any) -> Reply:
        """Send the request while no restart is in progress."""
        with self._calm:
            return super().request(method, path, body, **query)

    def path(self, api_version: str, kind: str, **where: str | None) -> str:
        """Look up the path while no restart is in progress, because that may read discovery."""
        with self._calm:
            return super().path(api_version, kind, **where)


@contextmanager
def wiring(folder: Path) -> Iterator[FaultServer]:
    """Run a server with Copyhold's CRDs and policies in its own thread within the block."""
    loop = uvloop.new_event_loop()
    thread = threading.Thread(target=loop.run_forever, name="embedded", daemon=True)
    thread.start()

    def run(work: Any) -> Any:
        return asyncio.run_coroutine_threadsafe(work, loop).result(scaled(60))

    users = [f"lane-{number}" for number in range(LANES)]
    reborn = Reborn(folder / "data", users=dict.fromkeys(users, ("system:masters",)))
    run(reborn.__aenter__())
    try:
        cluster = reborn.cluster
        ca = folder / "ca.crt"
        ca.write_text(cluster.ca)
        access = Access(cluster.url, ca, {"admin": cluster.token}, None)
        made = FaultServer(access, [cluster.tokens[user] for user in users], loop, reborn)
        run(_installed(access, cluster.ca))
        reborn.intercept = made.intercept
        yield made
    finally:
        run(reborn.__aexit__())
        loop.call_soon_threadsafe(loop.stop)
        thread.join(scaled(10))
        loop.close()


async def _installed(access: Access, ca: str) -> None:
    client = Client(endpoint(access.url, ca, access.token))
    await install(ApiCluster(client), namespace="copyhold-system")
    await client.close(1.0)


# The faults.


Choose = Callable[[FaultServer], Make]
"""Creates the fault of a lane. Some faults need the server."""


def of(make: Make) -> Choose:
    """A fault that does not need the server."""
    return lambda _server: make


def restarted(*, late: bool) -> Choose:
    """The server restarts, before or after it processes a request."""
    return lambda at: partial(Strike, at.restart, late=late)


RESTARTED = "server restarted"
"""A restart affects all lanes, so this fault runs in a single lane."""

FAULTS = [
    pytest.param(of(Drop), Match(), id="dropped"),
    pytest.param(of(partial(Delay, 0.3)), Match(), id="delayed"),
    pytest.param(of(partial(Fail, 429, retry_after=1)), Match(), id="429"),
    pytest.param(of(partial(Fail, 500)), Match(), id="500"),
    pytest.param(of(partial(Fail, 503)), Match(), id="503"),
    pytest.param(of(CutAnswer), Match(), id="response cut"),
    pytest.param(of(partial(FailAnswer, 504)), Match(), id="executed, then 504"),
    pytest.param(restarted(late=False), Match(), id=f"{RESTARTED} before"),
    pytest.param(restarted(late=True), Match(), id=f"{RESTARTED} after"),
    pytest.param(of(partial(Fail, 410)), Match(verb="list"), id="list expired"),
    pytest.param(of(ExpireWatch), WATCH, id="watch expired"),
    pytest.param(of(partial(CutStream, 0)), WATCH, id="stream cut at once"),
    pytest.param(of(partial(CutStream, 2)), WATCH, id="stream cut"),
    pytest.param(of(Gap), WATCH, id="gap at once"),
    pytest.param(of(partial(Gap, 2)), WATCH, id="gap"),
]
"""The faults that only a server can inject. `lanes.FAULTS` kills the controller."""

STRIDE = stride(43)


def request_numbers(match: Match, position: int) -> Iterator[int]:
    """Where to inject the fault at this position of `FAULTS`. Lists and watches are few, so their faults start early."""
    if match == Match():
        return every(STRIDE, 5 * position)
    return count(next(every(stride(5), position)), STRIDE)
