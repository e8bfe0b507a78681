"""Caches pulled chart archives on disk, and evicts the least used first. Concurrent requests for a chart share one pull.

The folder is private, and `close` deletes it. A failure is cached for as long as the failed pull took, so that consecutive
requests do not each wait for an unreachable repository. While it is unreachable, the last archive stays in use.
"""

import asyncio
import shutil
import sys
from collections.abc import Sequence
from dataclasses import asdict, replace
from os import environ, getpid
from pathlib import Path
from time import monotonic
from typing import Any, Final

import orjson

from copyhold.apis.problems import Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.common import processes
from copyhold.manager.common.logs import logger
from copyhold.manager.common.lru import LruCache
from copyhold.manager.render import wire
from copyhold.manager.render.helm.chart import ChartRef
from copyhold.manager.render.helm.pull.job import MIB, Pulled, PullJob, PullLimits
from copyhold.manager.render.helm.tempdir import TempDir

ANSWER: Final = 64 * 1024  # the maximum size of the pull process's answer, in bytes
PULLS: Final = 4  # the maximum number of concurrent pulls
RETRY: Final = 60.0
"""Seconds after which an unreachable repository is tried again."""

ROOM: Final = 256 * MIB
"""The maximum total size of the cached archives, in bytes."""

LIBRARIES: Final = ("yaml", "re2", "orjson", "cryptography", "_cffi_backend")
AUTHORITIES: Final = ("SSL_CERT_FILE", "SSL_CERT_DIR")
"""The variables that name the trusted CAs. The pull process inherits no other variable from the controller."""


class RepositoryUnreachable(Unavailable):
    """A repository or registry does not answer, rejects the credentials, or does not currently have the chart."""

    def __init__(self, message: str) -> None:
        super().__init__(message, retry_after=RETRY)
        self.reason = Reason.REPOSITORY_UNREACHABLE


@value_class
class Archive:
    """A chart on disk. `remote_schema` is set if its values schema has an external reference."""

    path: Path
    digest: str
    size: int
    remote_schema: bool
    good_until: float  # a time of the monotonic clock
    outage: str = ""  # why the last attempt to pull it again has failed
    api_groups: frozenset[str] | None = None  # those that it can see in `.Capabilities`; None for all


def _archive_cache() -> LruCache[str, Archive]:
    return LruCache(ROOM, size=lambda _, archive: archive.size, on_remove=lambda _, archive: archive.path.unlink())


class Archives:
    """Pulls charts, and caches up to `ROOM` bytes of them. A range of versions is pulled again after `latest` seconds.

    The cache uses at most half of the temporary file system. The rest is for running pulls and for helm.
    """

    def __init__(
        self,
        allowed: Sequence[str] = (),
        servers: Sequence[str] = (),
        limits: PullLimits | None = None,
        *,
        latest: float = 60.0,
        concurrent: int = PULLS,
        allow_digest_mismatch: bool = False,
    ) -> None:
        self._allowed, self._servers = tuple(allowed), tuple(servers)
        self._limits = limits or PullLimits()
        self._latest = latest
        self._allow_digest_mismatch = allow_digest_mismatch
        self._folder: TempDir | None = None
        self._cache = _archive_cache()
        self._pulls: dict[str, asyncio.Task[Archive]] = {}
        self._failures: dict[str, tuple[float, Problem]] = {}
        self._slots = asyncio.Semaphore(concurrent)
        self._count = 0

    async def get(self, chart: ChartRef) -> Archive:
        """The archive of a chart. Raises Invalid, RepositoryUnreachable."""
        key = chart.digest
        kept = self._cache.get(key)
        if kept is not None and monotonic() < kept.good_until:
            return kept
        failed = self._failures.get(key)
        if failed is not None and monotonic() < failed[0]:
            raise failed[1].with_traceback(None)
        if key not in self._pulls:
            task = asyncio.create_task(self._pull_and_cache(key, chart), name=f"pull {chart}")
            self._pulls[key] = task
            task.add_done_callback(lambda done: self._finish_pull(key, done))
        return await asyncio.shield(self._pulls[key])  # a cancelled caller does not cancel the pull for the others

    def outage(self, chart: ChartRef) -> str:
        """Why `get` returns an archive that may be outdated, or an empty string."""
        kept = self._cache.entries.get(chart.digest)
        return kept.outage if kept else ""

    async def close(self) -> None:
        """Cancel the running pulls and remove the folder. Safe to call again."""
        tasks = list(self._pulls.values())
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        self._cache = _archive_cache()
        if self._folder is not None:
            self._folder.remove()
            self._folder = None

    def _finish_pull(self, key: str, task: asyncio.Task[Archive]) -> None:
        del self._pulls[key]
        if not task.cancelled():
            task.exception()  # mark the error as retrieved, in case no caller is still waiting

    async def _pull_and_cache(self, key: str, chart: ChartRef) -> Archive:
        async with self._slots:
            started = monotonic()
            try:
                archive = await self._pull(chart)
            except Problem as problem:
                took = monotonic() - started
                logger().warning("chart not pulled", chart=str(chart), problem=problem, seconds=round(took, 3))
                now = monotonic()
                if isinstance(problem, RepositoryUnreachable) and (kept := self._cache.get(key)) is not None:
                    return self._cache.put(key, replace(kept, good_until=now + self._latest, outage=problem.message))
                self._failures = {each: failure for each, failure in self._failures.items() if failure[0] > now}
                self._failures[key] = (now + took, problem)
                raise
        seconds = round(monotonic() - started, 3)
        logger().info("chart pulled", chart=str(chart), digest=archive.digest, bytes=archive.size, seconds=seconds)
        self._cache.discard(key)  # deletes the file of the outdated archive
        return self._cache.put(key, archive)

    async def _pull(self, chart: ChartRef) -> Archive:
        into = self._file()
        said: dict[str, Any] = {}
        try:
            said = await _run_pull_process(self._job(chart, into))
        finally:
            if "pulled" not in said:
                into.unlink(missing_ok=True)
        if "pulled" in said:
            good = float("inf") if chart.exact or chart.pinned else monotonic() + self._latest
            pulled = Pulled(**said["pulled"])
            if pulled.digest_mismatch:
                logger().warning("chart does not match the digest in its index", chart=str(chart), digest=pulled.digest)
            groups = None if pulled.api_groups is None else frozenset(pulled.api_groups)
            return Archive(into, pulled.digest, pulled.size, pulled.remote_schema, good, api_groups=groups)
        why = f"failed to pull {chart}: {said.get('unreachable') or said.get('unfit')}"
        if "unreachable" in said and any(name.lower() in ("http_proxy", "https_proxy") and environ[name] for name in environ):
            why += " (chart pulls do not use HTTPS_PROXY or HTTP_PROXY)"
        raise RepositoryUnreachable(why) if "unreachable" in said else Invalid(Reason.HELM_FAILED, why)

    def _file(self) -> Path:
        if self._folder is None:
            self._folder = TempDir()
            self._cache.capacity = min(ROOM, shutil.disk_usage(self._folder.path).total // 2)
        self._count += 1
        return self._folder.path / f"{self._count}.tgz"

    def _job(self, chart: ChartRef, into: Path) -> PullJob:
        return PullJob(
            url=chart.url,
            name=chart.name,
            version=chart.version,
            into=str(into),
            username=chart.username,
            password=chart.password,
            docker_config=chart.docker_config.decode(errors="replace"),
            allowed=self._allowed,
            servers=self._servers,
            limits=self._limits,
            allow_digest_mismatch=self._allow_digest_mismatch,
        )


async def _run_pull_process(job: PullJob) -> dict[str, Any]:
    """Run the pull process and return its answer, or the reason why there is none. Credentials are sent on its stdin."""
    process = await processes.start(
        sys.executable,
        *("-s", "-P", "-m", "copyhold.manager.render.helm.pull", str(getpid())),
        environment={**wire.environment(LIBRARIES), **{name: environ[name] for name in AUTHORITIES if name in environ}},
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.DEVNULL,  # a traceback may quote a value
        cwd="/",
    )
    try:
        async with asyncio.timeout(job.limits.wall):
            said, _ = await process.communicate(orjson.dumps(asdict(job)))
        answer = orjson.loads(said[:ANSWER])
    except TimeoutError:
        return {"unreachable": f"the pull did not finish within {job.limits.wall:g} s"}
    except orjson.JSONDecodeError:
        return {"unreachable": "the pull process ended without a result"}
    finally:
        await processes.end(process)
    return answer if isinstance(answer, dict) else {}
