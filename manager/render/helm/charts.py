"""Renders a Helm chart to YAML: pulls it within limits, runs `helm template`, and caches the result."""

import asyncio
from collections import OrderedDict
from collections.abc import Sequence
from hashlib import sha256
from typing import Final

import orjson

from apis.problems import Unavailable
from manager.progress import rendering
from manager.render.helm import binary
from manager.render.helm.archives import PULLS, Archive, Archives, RepositoryUnreachable
from manager.render.helm.chart import ChartRef, Release
from manager.render.helm.pull import job as pulling
from policy.chart_addresses import Network

__all__ = ["ChartRef", "Charts", "Release", "RepositoryUnreachable"]

RUNS: Final = 2  # of helm at once
KEPT: Final = 32 * (1 << 20)  # characters of results


class Charts:
    """What renders charts. Close it, or its folder of archives stays.

    Guarantees: at most `concurrent_runs` helm processes run at once. The same release of the same archive renders the same text,
    including its random values, while the result is cached. No archive comes from a loopback, link-local, metadata or multicast
    address, or from an API server, unless the address is in `allowed`.
    """

    def __init__(
        self,
        binaries: Sequence[str] = (),
        *,
        allowed: Sequence[Network] = (),
        servers: Sequence[str] = (),
        limits: binary.HelmLimits | None = None,
        pulls: pulling.PullLimits | None = None,
        latest: float = 60.0,
        concurrent_runs: int = RUNS,
        concurrent_pulls: int = PULLS,
        allow_digest_mismatch: bool = False,
    ) -> None:
        """`binaries` are paths of helm, those on PATH when there are none; `servers` are hosts of API servers.

        `latest` is for how many seconds a pulled version that may move is good (none named, or a constraint).
        `allow_digest_mismatch` accepts an archive that differs from the digest in its repository's index, and logs a warning.
        """
        self._limits = limits or binary.HelmLimits()
        self._programs = binary.Programs(binaries, self._limits)
        self._archives = Archives(
            [str(network) for network in allowed],
            servers,
            pulls,
            latest=latest,
            concurrent=concurrent_pulls,
            allow_digest_mismatch=allow_digest_mismatch,
        )
        self._runs = asyncio.Semaphore(concurrent_runs)
        self._results: OrderedDict[str, str] = OrderedDict()

    async def render(self, release: Release) -> str:
        """The YAML text of a release: its CRDs, objects and hooks, no tests. `installs` says which hooks count as objects.

        Raises Blocked (no such helm here), RepositoryUnreachable (`failed to pull chart ...`), Invalid (HelmFailed).
        """
        with rendering():
            return await self._render(release)

    async def _render(self, release: Release) -> str:
        program = await self._programs.of(release.major)
        archive = await self._archives.get(release.chart)
        known = self._results.get(_key(program, release, archive))
        if known is not None:
            return known
        async with self._runs:
            archive = await self._archives.get(release.chart)  # again: it may have been dropped while we waited for our turn
            key = _key(program, release, archive)
            if key not in self._results:  # the one before us may have asked the same
                self._keep(key, await self._templated(program, release, archive))
            self._results.move_to_end(key)
            return self._results[key]

    async def check(self, chart: ChartRef) -> None:
        """Can the chart be had? Raises RepositoryUnreachable, Invalid."""
        await self._archives.get(chart)

    async def close(self) -> None:
        """End pulls that are under way and remove all archives. Safe to call again."""
        await self._archives.close()

    async def _templated(self, program: str, release: Release, archive: Archive) -> str:
        try:
            return await binary.template(program, release, archive.path, self._limits, skip_schema=archive.remote_schema)
        except OSError as error:
            raise Unavailable(f"{release.chart}: helm cannot be run: {error.strerror or type(error).__name__}") from error

    def _keep(self, key: str, text: str) -> None:
        self._results[key] = text
        size = sum(map(len, self._results.values()))
        while len(self._results) > 1 and size > KEPT:
            size -= len(self._results.popitem(last=False)[1])


def _key(program: str, release: Release, archive: Archive) -> str:
    parts = (program, archive.digest, release.name, release.namespace, release.values, release.sets)
    return sha256(orjson.dumps(parts)).hexdigest()
