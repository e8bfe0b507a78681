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
    """A folder at `path` that only this user can access. Raises OSError if it cannot be created.

    Each process locks its own folder, and the kernel releases the lock after a crash. An unlocked folder is therefore abandoned.
    """

    def __init__(self) -> None:
        for left in Path(tempfile.gettempdir()).glob(f"{PREFIX}*"):
            _remove_if_abandoned(left)
        self.path, lock = _create_locked()
        self._removal = weakref.finalize(self, _remove, self.path, lock)  # also runs if `remove` is never called

    def remove(self) -> None:
        """Remove the folder and its contents. Safe to call again."""
        self._removal()


def _create_locked() -> tuple[Path, int]:
    while True:
        path = Path(tempfile.mkdtemp(prefix=PREFIX))
        lock = os.open(path, os.O_RDONLY | os.O_DIRECTORY)
        fcntl.flock(lock, fcntl.LOCK_EX)
        if path.exists():
            return path, lock
        os.close(lock)  # another starting process removed the folder as abandoned, before it was locked


def _remove_if_abandoned(left: Path) -> None:
    try:
        lock = os.open(left, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    except OSError:  # it belongs to another user, or is already deleted
        return
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:  # its process is still running
        os.close(lock)
        return
    _remove(left, lock)


def _remove(path: Path, lock: int) -> None:
    shutil.rmtree(path, ignore_errors=True)  # two processes may remove it at once, and a failure is harmless
    os.close(lock)
