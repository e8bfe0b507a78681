"""The periodic tasks: garbage collection for deleted parents and for PermitRecords, and renewal of the signing keys."""

import asyncio
from collections.abc import Awaitable, Callable
from datetime import datetime

import structlog

from copyhold.apis.problems import Problem
from copyhold.manager.app.optional_parts import Sweep
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.gc import sweep
from copyhold.manager.election.elector import Elector
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.permits.controller import records
from copyhold.manager.permits.controller.context import Permits
from copyhold.manager.permits.signing.keys import Keyring
from copyhold.manager.permits.snapshot import secrets
from copyhold.manager.reconcile.read.index import TargetIndex

log = structlog.get_logger("copyhold")

SWEEP = "sweep"
"""Used in place of a parent's UID to choose the shard, and so the replica, that runs the sweep."""

SWEEP_PERIOD = 600.0
"""Seconds between two sweeps. A sweep that finds nothing only reads."""

RECORDS_PERIOD = 600.0
"""Seconds between two checks of the retention of PermitRecords."""

KEYS_PERIOD = 3600.0
"""Seconds between two checks of the keys that sign permits."""


async def sweeping(
    cluster: Cluster,
    index: TargetIndex,
    cache: Cache,
    elector: Elector,
    permits: Permits | None,
    sweep_versions: Callable[[], Awaitable[None]],
    sweep_optional: Sweep | None = None,
) -> None:
    """Clean up after deleted parents, until cancelled. Only one replica does this.

    `sweep_versions` deletes the ended versions of generated Secrets.
    `sweep_optional` deletes what the optional API groups have stored.
    """

    async def clean_up() -> None:
        cleared = await sweep(cluster, index, cache.living)
        if permits is not None:
            cleared += await secrets.sweep(cluster, permits.namespace, cache.living)
        if sweep_optional is not None:
            cleared += await sweep_optional(cache.living)
        if cleared:
            log.info("unlocked the targets of deleted parents", objects=cleared)
        await sweep_versions()

    await _repeat_on_one_replica(clean_up, SWEEP_PERIOD, elector, "sweep not finished")


async def expiring_records(cluster: Cluster, elector: Elector, now: Callable[[], datetime]) -> None:
    """Delete PermitRecords after their retention, until cancelled. Only one replica does this."""
    await _repeat_on_one_replica(
        lambda: records.sweep(cluster, now()), RECORDS_PERIOD, elector, "expired PermitRecords not deleted"
    )


async def _repeat_on_one_replica(work: Callable[[], Awaitable[None]], period: float, elector: Elector, failure: str) -> None:
    while True:
        await asyncio.sleep(period)
        if not elector.holds(SWEEP):
            continue
        try:
            with elector.writing(SWEEP):
                await work()
        except Problem as problem:
            log.warning(failure, reason=str(problem.reason), message=str(problem))


async def keeping_keys(keyring: Keyring) -> None:
    """Reload, renew and publish the signing keys, until cancelled."""
    while True:
        await asyncio.sleep(KEYS_PERIOD)
        try:
            await keyring.refresh()
        except Problem as problem:
            log.warning("keys not read", reason=str(problem.reason), message=str(problem))
