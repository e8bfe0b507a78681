"""Connects the Leases of one replica to its controller."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager

import structlog

from manager.app.settings import Settings
from manager.controller.controller import Controller
from manager.election.elector import Elector as Holder
from manager.election.elector import NoElection, ShardedElection
from manager.election.group import ElectionGroup
from manager.election.lease import LeaseElector
from manager.kube.client import ApiCluster
from manager.kube.config import load
from manager.kube.interfaces import Cluster
from manager.telemetry.metrics import Metrics
from manager.transport.client import Client
from policy.election.leases import Terms
from policy.election.membership import shard_of

log = structlog.get_logger("copyhold")

SHARDS = 4
"""Into how many parts the parents are divided among replicas."""


class Leases:
    """The Leases of this replica; nothing at all when it is to run alone."""

    def __init__(self, settings: Settings, metrics: Metrics) -> None:
        self._metrics = metrics
        self._controller: Controller | None = None
        self._elector: LeaseElector | None = None
        self.holder: Holder = NoElection()
        self.gate: Callable[[], float | None] | None = None
        if settings.leases:
            self._elector = LeaseElector(
                lambda: _connected(settings),
                settings.namespace,
                settings.identity,
                gained=self._gained,
                lost=self._lost,
                drain=self._drain,
                shards=SHARDS,
                group=ElectionGroup.of(settings.kinds, settings.families),
            )
            self.holder = ShardedElection(self._elector.fence, SHARDS, Terms().lease)
            self.gate = self._elector.fence.gate

    def _gained(self, shard: int) -> None:
        log.info("lease gained", shard=shard)
        self._metrics.leases_held.inc()
        if self._controller is not None:
            self._controller.gained()

    def _lost(self, shard: int) -> None:
        log.info("lease lost", shard=shard)
        self._metrics.leases_held.dec()
        if self._controller is not None:
            self._controller.lost(shard, _of(shard))

    async def _drain(self, shard: int) -> None:
        if self._controller is not None:
            await self._controller.drain(shard, _of(shard))

    async def start(self, controller: Controller, failed: "asyncio.Future[None]") -> None:
        """Compete from now on."""
        self._controller = controller
        if self._elector is not None:
            await self._elector.start()
            waiting = asyncio.ensure_future(self._elector.wait())
            waiting.add_done_callback(lambda _task: None if failed.done() else failed.set_result(None))

    async def stop(self) -> None:
        """Give everything back."""
        if self._elector is not None and self._controller is not None:
            await self._elector.stop()


def _of(shard: int) -> Callable[[str], bool]:
    return lambda uid: shard_of(uid, SHARDS) == shard


@asynccontextmanager
async def _connected(settings: Settings) -> AsyncIterator[Cluster]:
    """A cluster with connections of its own, for the thread that keeps the Leases."""
    client = Client(await load(settings.kubeconfig, settings.context), connections=2)
    try:
        yield ApiCluster(client, timeout=Terms().lease / 2)
    finally:
        await client.close(1.0)
