"""Connects the Leases of one replica to its controller."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager

import structlog

from copyhold.manager.app.settings import Settings
from copyhold.manager.controller.controller import Controller
from copyhold.manager.election.elector import Elector as Holder
from copyhold.manager.election.elector import NoElection, ShardedElection
from copyhold.manager.election.group import ElectionGroup
from copyhold.manager.election.lease import LeaseElector
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.config import load
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.telemetry.metrics import Metrics
from copyhold.manager.transport.client import Client
from copyhold.policy.election.checks import SHARD_HOLDING, Findings, failures
from copyhold.policy.election.leases import SHARDS
from copyhold.policy.election.membership import shard_of

log = structlog.get_logger("copyhold")


class Leases:
    """The Leases of this replica. Without leader election, its methods do nothing."""

    def __init__(self, settings: Settings, metrics: Metrics, on_rewound: Callable[[str], None] = lambda _plural: None) -> None:
        self._metrics = metrics
        self._controller: Controller | None = None
        self._suspended = False
        self._elector: LeaseElector | None = None
        self.holder: Holder = NoElection()
        self.gate: Callable[[], float | None] | None = None
        if settings.leases:
            self._elector = LeaseElector(
                lambda: _lease_client(settings),
                settings.controller.namespace,
                settings.identity,
                gained=self._gained,
                lost=self._lost,
                drain=self._drain,
                shards=SHARDS,
                group=ElectionGroup.of(settings.controller.kinds, settings.controller.families),
                terms=settings.terms,
                on_rewound=on_rewound,
            )
            self.holder = ShardedElection(self._elector.fence, SHARDS, settings.terms.lease)
            self.gate = self._elector.fence.gate

    def _gained(self, shard: int) -> None:
        log.info("lease gained", shard=shard)
        self._metrics.leases_held.inc()
        if self._controller is not None:
            self._controller.gained(_in_shard(shard))

    def _lost(self, shard: int) -> None:
        log.info("lease lost", shard=shard)
        self._metrics.leases_held.dec()
        if self._controller is not None:
            self._controller.lost(shard, _in_shard(shard))

    async def _drain(self, shard: int) -> None:
        if self._controller is not None:
            await self._controller.drain(shard, _in_shard(shard))

    async def start(self, controller: Controller, failed: asyncio.Future[None]) -> None:
        """Start competing for shards."""
        self._controller = controller
        if self._elector is not None:
            await self._elector.start()
            waiting = asyncio.ensure_future(self._elector.wait())
            waiting.add_done_callback(lambda _task: None if failed.done() else failed.set_result(None))

    def failing(self) -> list[str]:
        """The failures of the check `leases`."""
        return [] if self._elector is None else self._elector.failing()

    def follow(self, findings: Findings) -> None:
        """Leave the shards to the other replicas while this one cannot reconcile."""
        causes = failures(findings, SHARD_HOLDING)
        if self._elector is None or bool(causes) == self._suspended:
            return
        self._suspended = bool(causes)
        self._elector.suspend(suspended=self._suspended)
        if causes:
            log.warning("this replica cannot reconcile: releasing all shards", causes=causes)
        else:
            log.info("this replica has recovered: competing for shards")

    async def stop(self) -> None:
        """Release all Leases."""
        if self._elector is not None and self._controller is not None:
            await self._elector.stop()


def _in_shard(shard: int) -> Callable[[str], bool]:
    return lambda uid: shard_of(uid, SHARDS) == shard


@asynccontextmanager
async def _lease_client(settings: Settings) -> AsyncIterator[Cluster]:
    """A separate client for the thread that renews the Leases."""
    client = Client(await load(settings.kubeconfig, settings.context), connections=2 * SHARDS + 4)
    try:
        yield ApiCluster(client, timeout=settings.terms.request)
    finally:
        await client.close(1.0)
