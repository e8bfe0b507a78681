"""A private temporary folder that is deleted when the process exits, or by the next process if this one is killed.

A container's temporary files outlive its processes and are stored in a memory volume of limited size. Files left by killed
processes would fill that volume, and may contain chart values.
"""

import fcntl
import os
import shutil
import tempfile
import weakref
from pathlib import Path
from typing import Final

PREFIX: Final = "copyhold-charts-"


class TempDir:
    """A folder at `path`, for this user alone. Raises OSError when none can be made.

    Who lives holds a lock on its own, which no crash leaves behind: what can be locked belongs to nobody any more.
    """

    def __init__(self) -> None:
        for left in Path(tempfile.gettempdir()).glob(f"{PREFIX}*"):
            _clear(left)
        self.path, lock = _made()
        self._removal = weakref.finalize(self, _remove, self.path, lock)  # also where nobody closes us

    def remove(self) -> None:
        """Remove it with all that is in it. Safe to call again."""
        self._removal()


def _made() -> tuple[Path, int]:
    while True:
        path = Path(tempfile.mkdtemp(prefix=PREFIX))
        lock = os.open(path, os.O_RDONLY | os.O_DIRECTORY)
        fcntl.flock(lock, fcntl.LOCK_EX)
        if path.exists():
            return path, lock
        os.close(lock)  # a process that began at the same moment took it for one that was left behind


def _clear(left: Path) -> None:
    try:
        lock = os.open(left, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    except OSError:  # somebody else's, or gone by now
        return
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:  # its process lives
        os.close(lock)
        return
    _remove(left, lock)


def _remove(path: Path, lock: int) -> None:
    shutil.rmtree(path, ignore_errors=True)  # two may be at it, and nothing depends on it
    os.close(lock)
