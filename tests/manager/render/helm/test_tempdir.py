"""The folder of pulled charts is removed after its process ends."""

import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from copyhold.manager.render.helm.tempdir import TempDir

OTHER = """
import sys, tempfile
tempfile.tempdir = sys.argv[1]
from copyhold.manager.render.helm.tempdir import TempDir
folder = TempDir()
(folder.path / "1.tgz").write_text("pulled")
print(folder.path, flush=True)
sys.stdin.read()
"""


@pytest.fixture
def other(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[tuple[subprocess.Popen[str], Path]]:
    """Another process, and its folder next to that of this process."""
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    command = [sys.executable, "-c", OTHER, str(tmp_path)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout is not None
        yield process, Path(process.stdout.readline().strip())
        process.kill()


def test_folder_of_a_killed_process_is_removed_by_the_next(other: tuple[subprocess.Popen[str], Path], tmp_path: Path) -> None:
    """In a container, temporary files outlive the process and use memory."""
    process, left = other
    process.kill()
    process.wait()
    assert (left / "1.tgz").exists()
    folder = TempDir()
    assert list(tmp_path.iterdir()) == [folder.path]
    folder.remove()
    folder.remove()
    assert list(tmp_path.iterdir()) == []


def test_folder_of_a_running_process_stays(other: tuple[subprocess.Popen[str], Path]) -> None:
    _, theirs = other
    for _ in range(2):
        TempDir().remove()
    assert (theirs / "1.tgz").read_text() == "pulled"
