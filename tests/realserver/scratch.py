"""A temporary folder for one server's data, in memory if possible."""

import fcntl
import os
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.realserver.lock import held


@contextmanager
def scratch() -> Iterator[Path]:
    """Create an empty private folder, and delete it at the end.

    If a process is killed, the next one finds the folder's lock free and deletes the folder.
    """
    memory = Path("/dev/shm")
    base = memory if os.access(memory, os.W_OK | os.X_OK) else Path(tempfile.gettempdir())
    root = base / f"copyhold-realserver-{os.getuid()}"
    root.mkdir(mode=0o700, exist_ok=True)
    with held(root / "lock", timeout=30):
        _sweep(root)
        folder = Path(tempfile.mkdtemp(dir=root))
        alive = (folder / "alive").open("w")
        fcntl.flock(alive, fcntl.LOCK_EX)
    try:
        with alive:
            data = folder / "data"
            data.mkdir()
            yield data
    finally:
        shutil.rmtree(folder, ignore_errors=True)


def _sweep(root: Path) -> None:
    for alive in root.glob("*/alive"):
        with alive.open("a") as file:
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                continue
            shutil.rmtree(alive.parent, ignore_errors=True)
