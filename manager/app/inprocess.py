"""Runs one controller without Leases inside a command, for `copyhold up` and `copyhold test`."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from typing import cast

from copyhold.apis.values import value_class
from copyhold.manager.app.local_webhook import LocalWebhook, serve_webhook
from copyhold.manager.app.wiring import WiredController
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.controller import Controller
from copyhold.manager.election.elector import Elector, NoElection
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.platform import with_platform
from copyhold.manager.reconcile.context import Observer
from copyhold.manager.reconcile.state.outcome import Outcome
from copyhold.manager.reconcile.state.parent_state import ParentState
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.helm.charts import Charts
from copyhold.manager.render.pool import Renderer
from copyhold.manager.render.wire import WorkerLimits
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.endpoint import Endpoint
from copyhold.policy.settings import ControllerSettings

Settled = Callable[[ParentState, Outcome], None]
"""Receives the outcome of each decision about a target."""


@dataclass
class OffsetClock:
    """The real time plus an offset."""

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


@value_class
class Wiring:
    """The settings of an in-process controller. `observer` and `settled` receive its progress.

    Without `webhook` it ignores permits, and without `charts` it renders no Helm charts.
    """

    endpoint: Endpoint
    settings: ControllerSettings = field(default_factory=ControllerSettings)
    elector: Elector = field(default_factory=NoElection)
    observer: Observer = field(default_factory=Observer)
    settled: Settled = lambda _state, _outcome: None
    clock: OffsetClock = field(default_factory=OffsetClock)
    webhook: LocalWebhook | None = None
    charts: Charts | None = None


@asynccontextmanager
async def in_process(wiring: Wiring, begun: Callable[[Cache], None] = lambda _cache: None) -> AsyncIterator[InProcess]:
    """Run a controller within the block, which starts once its cache is filled. The CRDs and policies must be installed.

    `begun` receives the cache before it is filled, because an elector may need it.
    """
    async with AsyncExitStack() as stack:
        client = Client(wiring.endpoint)
        stack.push_async_callback(client.close, 1.0)
        cluster = ApiCluster(client)
        settings = await with_platform(cluster, wiring.settings)
        renderer = Renderer(limits=WorkerLimits.of(settings))
        stack.push_async_callback(renderer.close)
        permits = None
        if wiring.webhook is not None:
            permits = await stack.enter_async_context(
                serve_webhook(
                    wiring.webhook, cluster, renderer, wiring.clock, settings.families, settings.accounts, settings.platform
                )
            )
        controller = InProcess(
            cluster,
            renderer,
            Schemas(cluster.get_raw),
            settings,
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
    """Wait until the controller has received the recent watch events and is idle."""
    for _ in range(2):
        await asyncio.sleep(pause)
        await controller.idle()
