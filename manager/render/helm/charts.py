"""Renders a Helm chart to YAML: pulls it within limits, runs `helm template`, and caches the result."""

import asyncio
from collections.abc import Sequence
from hashlib import sha256
from typing import Any, Final

import orjson

from copyhold.apis.problems import Unavailable
from copyhold.manager.common.lru import LruCache
from copyhold.manager.common.progress import rendering
from copyhold.manager.render.helm import binary
from copyhold.manager.render.helm.archives import PULLS, Archive, Archives, RepositoryUnreachable
from copyhold.manager.render.helm.chart import ChartRef, Release
from copyhold.manager.render.helm.lookup import Lookup
from copyhold.manager.render.helm.pull import job as pulling
from copyhold.policy.chart_addresses import Network
from copyhold.policy.settings import ControllerSettings

__all__ = ["ChartRef", "Charts", "Release", "RepositoryUnreachable"]

RUNS: Final = 2  # the maximum number of concurrent helm processes
KEPT: Final = 32 * (1 << 20)  # the total characters of the cached results


class Charts:
    """Renders charts. Call `close` to delete its folder of archives.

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
        """`binaries` are the paths of helm; if there are none, PATH is searched. `servers` are the hosts of API servers.

        `latest` is the number of seconds for which a chart is cached if its version is empty or a constraint.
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
        self._results: LruCache[str, str] = LruCache(KEPT, size=lambda _, text: len(text))

    @classmethod
    def of(cls, settings: ControllerSettings, **more: Any) -> Charts:
        """The renderer that the controller's settings describe. `more` has further arguments of the constructor."""
        mismatch = settings.allow_chart_digest_mismatch
        return cls(settings.helm, allowed=settings.chart_addresses, allow_digest_mismatch=mismatch, **more)

    async def render(self, release: Release) -> str:
        """Return the YAML of a release: its CRDs, objects and hooks, without tests. `installs` selects the hooks to apply.

        Raises Blocked (no suitable helm), RepositoryUnreachable (`failed to pull chart ...`) and Invalid (HelmFailed).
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
            archive = await self._archives.get(release.chart)  # the archive may have been evicted during the wait
            key = _key(program, release, archive)
            known = self._results.get(key)  # an earlier caller may have rendered the same release
            return self._results.put(key, await self._run_helm(program, release, archive)) if known is None else known

    async def render_anew(self, release: Release, lookup: Lookup | None = None) -> str:
        """Like `render`, without the cache. `lookup` needs a release with capabilities. Also raises the problems of `lookup`."""
        with rendering():
            program = await self._programs.of(release.major)
            await self._archives.get(release.chart)  # a pull must not occupy a slot
            async with self._runs:
                return await self._run_helm(program, release, await self._archives.get(release.chart), lookup)

    async def archive(self, release: Release) -> Archive:
        """The chart's archive. Raises like `render`, without running helm."""
        with rendering():
            await self._programs.of(release.major)
            return await self._archives.get(release.chart)

    def outage(self, chart: ChartRef) -> str:
        """Why the last archive of a chart is in use although the repository may have a newer one, or an empty string."""
        return self._archives.outage(chart)

    async def check(self, chart: ChartRef) -> None:
        """Check that the chart can be pulled. Raises RepositoryUnreachable and Invalid."""
        await self._archives.get(chart)

    async def close(self) -> None:
        """Cancel the running pulls and remove all archives. Safe to call again."""
        await self._archives.close()

    async def _run_helm(self, program: str, release: Release, archive: Archive, lookup: Lookup | None = None) -> str:
        try:
            return await binary.template(
                program,
                release,
                archive.path,
                self._limits,
                skip_schema=archive.remote_schema,
                lookup=lookup,
                major=self._programs.major(program),
            )
        except OSError as error:
            raise Unavailable(f"{release.chart}: helm cannot be run: {error.strerror or type(error).__name__}") from error


def _key(program: str, release: Release, archive: Archive) -> str:
    parts = (program, archive.digest, release.name, release.namespace, release.values, release.sets, hash(release.capabilities))
    return sha256(orjson.dumps(parts)).hexdigest()
