"""Runs controllers in the test's event loop, and replaces each killed controller with a new one."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Container
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime
from time import monotonic
from typing import Any

from copyhold.apis.problems import Problem
from copyhold.manager.app.wiring import WiredController
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.permits.controller.context import Permits
from copyhold.manager.permits.signing.keys import Keyring
from copyhold.manager.permits.webhook.handlers import template_reader
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.helm.charts import Charts
from copyhold.manager.render.pool import Renderer
from copyhold.manager.transport.client import Client
from copyhold.policy.settings import ControllerSettings
from tests.realserver.access import Access
from tests.support.controller import OwnParentsElector, endpoint
from tests.support.controller_rbac import NAMESPACE
from tests.support.faults import Faulty, Judge
from tests.support.timeouts import scaled

PATIENCE = 60.0
"""The timeout of one step on a busy machine, in seconds."""


def no_fault(_call: object) -> None:
    """Every request passes."""
    return


@dataclass
class Replica:
    """One controller, from its start to its end."""

    faulty: Faulty
    controller: WiredController
    client: Client

    async def start(self) -> bool:
        """Start as the product does. Returns False if the controller was killed or could not read its keys."""
        try:
            return await _unless_killed(self.faulty, self._start())
        except Problem:
            return False

    async def _start(self) -> None:
        if self.controller.permits is not None:
            await self.controller.permits.keyring.refresh()
        await self.controller.start()

    async def end(self) -> None:
        """Stop and discard the controller."""
        self.faulty.kill()
        await self.controller.stop()
        await self.client.close(0)


@dataclass
class Restarter:
    """The successive controllers of one test. They share `judge`, so it counts requests across restarts.

    `now` is their clock, and `charts` their chart renderer. With `permits`, they serve permits too.
    """

    access: Access
    mark: str
    options: ControllerSettings
    renderer: Renderer
    judge: Judge = no_fault
    within: str = ""
    permits: bool = False
    now: Callable[[], datetime] = lambda: datetime.now(UTC)
    charts: Charts | None = None
    lives: list[Replica] = field(default_factory=list)

    @property
    def life(self) -> Replica:
        """The current controller."""
        return self.lives[-1]

    async def begin(self) -> None:
        """Start a new controller, and another one if it is killed during its start."""
        while True:
            self.lives.append(self._born())
            if await self.life.start():
                return
            await self.life.end()

    def _born(self) -> Replica:
        client = Client(endpoint(self.access))
        faulty = Faulty(ApiCluster(client), self.judge, within=self.within)
        mine = OwnParentsElector(self.mark)
        permits = Permits(Keyring(faulty, NAMESPACE, self.now), NAMESPACE, template_reader(faulty)) if self.permits else None
        controller = WiredController(
            faulty,
            self.renderer,
            Schemas(faulty.get_raw),
            self.options,
            elector=mine,
            now=self.now,
            permits=permits,
            charts=self.charts,
        )
        mine.controller = controller
        return Replica(faulty, controller, client)

    async def end(self) -> None:
        """Stop the current controller."""
        if self.lives:
            await self.life.end()

    async def again(self) -> None:
        """Replace the current controller."""
        await self.life.end()
        await self.begin()

    def wake(self) -> None:
        """Trigger the scheduled reconciles after the clock was advanced."""
        self.life.controller.gained()

    async def until(self, difference: Callable[[], str]) -> None:
        """Wait until `difference` returns nothing, and replace each controller that is killed."""
        deadline = monotonic() + scaled(PATIENCE)
        while True:
            await self.settle()
            found = await asyncio.to_thread(difference)
            if not found:
                return
            assert monotonic() < deadline, found
            await asyncio.sleep(0.05)

    async def finds_nothing_to_do(
        self,
        difference: Callable[[], str],
        hit: Callable[[], object],
        *,
        spare: int = 0,
        targets: Container[str] = (),
        overlooked: Container[str] = (),
    ) -> None:
        """Assert that a new controller writes nothing. If a fault hits it, it may report that, and another one is started.

        A controller is replaced only after it has recovered from the fault, even if the state already looked right. `hit` returns
        the request at which the fault was injected, if it has been. The previous run may have postponed a refused write that does
        not show in the state, so the first of the `spare` runs may write it. No run may write the resources in `targets`. Writes
        to the resources in `overlooked` are ignored.
        """
        await self._mended(difference, hit)
        if hit():
            self.wake()  # a refused record waits for its retry, which does not show in the state
            await self.until(difference)
        while True:
            before, struck = len(self.lives), hit()
            await self.again()
            await self._mended(difference, hit)
            calls = (call for life in self.lives[before:] for call in life.faulty.writes)
            written = [call for call in calls if call.resource.plural not in overlooked]
            rewritten = [str(call) for call in written if call.resource.plural in targets]
            assert not rewritten, rewritten
            if hit() == struck:
                if not written:
                    return
                assert spare, [(str(call), call.body) for call in written]
                spare -= 1

    async def _mended(self, difference: Callable[[], str], hit: Callable[[], object]) -> None:
        """Wait until `difference` returns nothing. Wait again if the fault was injected meanwhile, possibly after the check."""
        while True:
            struck = hit()
            await self.until(difference)
            if hit() == struck:
                return

    async def settle(self) -> None:
        """Wait until the controller is idle and has had time to receive the events of its own writes."""
        while True:
            for _ in range(2):
                await asyncio.sleep(0.02)
                if not await _unless_killed(self.life.faulty, self.life.controller.idle()):
                    break
            else:
                return
            await self.again()


async def _unless_killed(faulty: Faulty, work: Awaitable[None]) -> bool:
    """Await `work`. Returns False if the controller was killed meanwhile."""
    working, killed = asyncio.ensure_future(work), asyncio.ensure_future(faulty.killed.wait())
    await asyncio.wait((working, killed), return_when=asyncio.FIRST_COMPLETED)
    if killed.done():
        working.cancel()
        await asyncio.gather(working, return_exceptions=True)
        return False
    killed.cancel()
    await working
    return True


@asynccontextmanager
async def player(
    access: Access, mark: str, options: ControllerSettings, renderer: Renderer, within: str = "", **other: Any
) -> AsyncIterator[Restarter]:
    """A Restarter whose last controller stops with the block. The keywords are those of Restarter."""
    made = Restarter(access, mark, options, renderer, within=within, **other)
    try:
        yield made
    finally:
        await made.end()
