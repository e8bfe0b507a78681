"""Reading the container's memory limit, and the warnings about a small one."""

import shutil
from pathlib import Path
from types import SimpleNamespace

import pytest
from structlog.testing import capture_logs

from copyhold.manager.app.memory import budget, container_limit
from copyhold.policy.memory import MIB, Share

V1 = "memory/memory.limit_in_bytes"


def host(root: Path, groups: str, files: dict[str, object], mounts: str = "") -> Path:
    """A folder with the files of /proc and /sys/fs/cgroup."""
    cgroups = {f"sys/fs/cgroup/{name}": text for name, text in files.items()}
    for name, text in {"proc/self/cgroup": groups, "proc/self/mounts": mounts, **cgroups}.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(f"{text}\n" if text else "")
    return root


@pytest.mark.parametrize(
    ("groups", "files", "limit"),
    [
        pytest.param("0::/", {"memory.max": 7}, 7, id="v2"),
        pytest.param("0::/", {"memory.max": "max"}, None, id="v2 without a limit"),
        pytest.param("0::/pod/app", {"pod/app/memory.max": "max", "pod/memory.max": 7}, 7, id="the limit of the Pod"),
        pytest.param("5:cpu:/a\n4:memory:/kubepods/a:b\n0::/", {V1: 7}, 7, id="v1 with the path of the host"),
        pytest.param("4:memory:/", {V1: 9223372036854771712}, None, id="v1 without a limit"),
    ],
)
def test_the_limit_is_read_from_the_cgroup(tmp_path: Path, groups: str, files: dict[str, object], limit: int | None) -> None:
    assert container_limit(host(tmp_path, groups, files)) == limit


def test_without_cgroups_nothing_is_reduced(tmp_path: Path) -> None:
    """For example, macOS has no cgroups."""
    chosen = budget(3, charts=True, root=tmp_path)
    assert (chosen.render, chosen.helm) == (Share(3, 512 * MIB), Share(2, 512 * MIB))


@pytest.mark.parametrize(
    ("limit", "workers", "level", "text"),
    [
        (2048, 1, "info", "memory limits of child processes"),
        (2048, 2, "warning", "too small for --render-workers=2: raise resources.limits.memory to 2341Mi"),
        (1024, 1, "warning", "too small for large templates and charts: raise resources.limits.memory to 1792Mi"),
        (512, 1, "warning", "can get the container killed: raise resources.limits.memory to 1792Mi"),
    ],
)
def test_a_small_limit_is_reported_with_the_limit_to_set(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, limit: int, workers: int, level: str, text: str
) -> None:
    """The temporary folder is a tmpfs of 256 MiB, as in the chart."""
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(total=256 * MIB))
    root = host(tmp_path, "0::/", {"memory.max": limit * MIB}, "tmpfs / tmpfs rw 0 0")
    with capture_logs() as lines:
        budget(workers, charts=True, root=root)
    (line,) = lines
    assert line["log_level"] == level
    assert text in line["event"]
