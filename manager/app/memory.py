"""Reads the container's memory limit, and chooses the limits of the child processes that fit into it."""

import shutil
import tempfile
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path, PurePosixPath

import structlog

from copyhold.manager.render.helm.archives import PULLS, ROOM
from copyhold.manager.render.helm.binary import HelmLimits
from copyhold.manager.render.helm.charts import RUNS
from copyhold.manager.render.helm.pull.job import PullLimits
from copyhold.manager.render.wire import WorkerLimits
from copyhold.policy.memory import MIB, SPARE_RENDER, Budget, Share, divide, needed

log = structlog.get_logger("copyhold")

ROOT = Path("/")
UNLIMITED = 1 << 62
"""cgroup v1 reports "no limit" as a number above this one."""


def budget(render_workers: int, *, charts: bool, root: Path = ROOT) -> Budget:
    """The shares of the child processes. Logs a warning if the container's limit is too small for the flags."""
    wanted = Budget(
        Share(render_workers, WorkerLimits().memory),
        Share(RUNS if charts else 0, HelmLimits().data),
        Share(PULLS if charts else 0, PullLimits().memory),
    )
    limit = container_limit(root)
    if limit is None:
        return wanted
    files = _files(root, charts=charts)
    chosen = divide(limit, wanted, files)
    shares = {"render": chosen.render, "helm": chosen.helm, "pull": chosen.pull}
    fields = {name: f"{share.count} x {share.each // MIB}Mi" for name, share in shares.items() if share.count}
    fields["limit"] = f"{limit // MIB}Mi"
    enough = replace(
        wanted, helm=Share(min(wanted.helm.count, 1), wanted.helm.each), pull=Share(min(wanted.pull.count, 1), wanted.pull.each)
    )
    remedy = f"raise resources.limits.memory to {needed(enough, files) // MIB}Mi"
    if needed(chosen, files) > limit:
        log.warning(f"the memory limit is too small, and a large template can get the container killed: {remedy}", **fields)
    elif chosen.render.each < wanted.render.each:
        log.warning(f"the memory limit is too small for large templates and charts: {remedy}", **fields)
    elif chosen.render.count < render_workers:
        log.warning(f"the memory limit is too small for --render-workers={render_workers}: {remedy}", **fields)
    else:
        log.info("memory limits of child processes", **fields)
    return chosen


def fits_spare_worker(chosen: Budget, root: Path = ROOT) -> bool:
    """Whether the container has memory for the spare render worker."""
    limit = container_limit(root)
    return limit is None or needed(chosen, _files(root, charts=bool(chosen.helm.count)) + SPARE_RENDER) <= limit


def _files(root: Path, *, charts: bool) -> int:
    """The temporary files in memory. Without charts, they are only certificates."""
    return min(_temporary_memory(root), ROOM + PULLS * PullLimits().archive if charts else MIB)


def container_limit(root: Path = ROOT) -> int | None:
    """The lowest memory limit of this process's cgroup and its ancestors, in bytes. None if there is none."""
    texts = (_read(path).strip() for path in _limit_files(root))
    return min((int(text) for text in texts if text.isdigit() and int(text) < UNLIMITED), default=None)


def _limit_files(root: Path) -> Iterator[Path]:
    """A container may see its own cgroup at the top of the mount, although /proc shows the path on the host."""
    for line in _read(root / "proc/self/cgroup").splitlines():
        controllers, _, group = line.partition(":")[2].partition(":")
        if controllers and "memory" not in controllers.split(","):
            continue
        mount, name = ("sys/fs/cgroup/memory", "memory.limit_in_bytes") if controllers else ("sys/fs/cgroup", "memory.max")
        own = PurePosixPath(group.lstrip("/"))
        yield from (root / mount / folder / name for folder in (own, *own.parents))


def _temporary_memory(root: Path) -> int:
    """The size of the temporary folder's file system if it is a tmpfs, whose files count as memory. Otherwise 0."""
    folder = Path(tempfile.gettempdir()).resolve()
    mounts = {Path(row[1]): row[2] for row in map(str.split, _read(root / "proc/self/mounts").splitlines())}
    kind = next((mounts[path] for path in (folder, *folder.parents) if path in mounts), "")
    return shutil.disk_usage(folder).total if kind == "tmpfs" else 0


def _read(path: Path) -> str:
    try:
        return path.read_text(errors="replace")
    except OSError:  # not Linux, or another cgroup version
        return ""
