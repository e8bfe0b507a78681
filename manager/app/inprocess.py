"""Runs one controller without Leases inside a command, for `copyhold up` and `copyhold test`."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from typing import cast

from manager.app.local_webhook import LocalWebhook, serve_webhook
from manager.app.wiring import WiredController
from manager.controller.cache import Cache
from manager.controller.controller import Controller, Options
from manager.election.elector import Elector, NoElection
from manager.kube.client import ApiCluster
from manager.reconcile.context import Observer
from manager.reconcile.executor import Outcome
from manager.reconcile.state import ParentState
from manager.render.coercion import Schemas
from manager.render.helm.charts import Charts
from manager.render.pool import Renderer
from manager.render.wire import TEMPLATE_STEPS, WorkerLimits
from manager.transport.client import Client
from manager.transport.endpoint import Endpoint

Settled = Callable[[ParentState, Outcome], None]
"""Told what became of each decision about a target."""


@dataclass
class OffsetClock:
    """The time of day as the manager sees it: the real one, and what was let pass beyond it."""

    passed: timedelta = timedelta(0)

    def __call__(self) -> datetime:
        """The time now, in UTC."""
        return datetime.now(UTC) + self.passed


class InProcess(WiredController):
    """A controller whose clock can be moved forward."""

    @property
    def clock(self) -> OffsetClock:
        """The clock that it was created with."""
        return cast(OffsetClock, self.ctx.clock.now)

    def advance(self, seconds: float) -> None:
        """Move the clock forward, and reconcile everything."""
        self.clock.passed += timedelta(seconds=seconds)
        self.gained()


@dataclass(frozen=True, slots=True)
class Wiring:
    """What such a manager is given. `told` and `settled` may be asked for anything that a user should see.

    Without an office it leaves permits alone, and without charts it renders none.
    """

    endpoint: Endpoint
    options: Options = field(default_factory=Options)
    elector: Elector = field(default_factory=NoElection)
    observer: Observer = field(default_factory=Observer)
    settled: Settled = lambda _state, _outcome: None
    clock: OffsetClock = field(default_factory=OffsetClock)
    webhook: LocalWebhook | None = None
    charts: Charts | None = None
    max_template_steps: int = TEMPLATE_STEPS


@asynccontextmanager
async def in_process(wiring: Wiring, begun: Callable[[Cache], None] = lambda _cache: None) -> AsyncIterator[InProcess]:
    """A manager that has seen everything once and works until the end of the block. Kinds and policies must be there already.

    `begun` is given its memory before it is filled: an elector may have to look things up there.
    """
    async with AsyncExitStack() as stack:
        client = Client(wiring.endpoint)
        stack.push_async_callback(client.close, 1.0)
        cluster = ApiCluster(client)
        renderer = Renderer(limits=WorkerLimits(template_steps=wiring.max_template_steps))
        stack.push_async_callback(renderer.close)
        permits = None
        if wiring.webhook is not None:
            permits = await stack.enter_async_context(
                serve_webhook(wiring.webhook, cluster, renderer, wiring.clock, wiring.options.families, wiring.options.accounts)
            )
        controller = InProcess(
            cluster,
            renderer,
            Schemas(cluster.get_raw),
            wiring.options,
            elector=wiring.elector,
            observer=replace(wiring.observer, settled=wiring.settled),
            now=wiring.clock,
            permits=permits,
            charts=wiring.charts,
        )
        begun(controller.cache)
        stack.push_async_callback(controller.stop)
        await asyncio.gather(controller.start(), renderer.warm())
        yield controller


async def rest(controller: Controller, pause: float = 0.05) -> None:
    """Wait until the manager has nothing to do now, and has had time to hear of what was done just before."""
    for _ in range(2):
        await asyncio.sleep(pause)
        await controller.idle()
