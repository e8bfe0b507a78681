"""Persists the changes of the store in a SQLite database. A lock limits the database to one process.

`commit` returns after writing all recorded changes to disk in one transaction. If the process is killed at any moment, a restart
finds every acknowledged write, and all or none of each transaction.
Only the owner can access the database and its folder, because they contain Secrets, tokens and the CA's private key.
"""

import fcntl
import os
import sqlite3
from collections.abc import Iterator, Sequence
from contextlib import closing
from pathlib import Path
from typing import IO

from copyhold.manager.embedded.storage.store import ChangeType, Store, StoreChange, StoreKey

FILE = "cluster.db"

_TABLES = """
CREATE TABLE IF NOT EXISTS object (
    resource TEXT NOT NULL, namespace TEXT NOT NULL, name TEXT NOT NULL, revision INTEGER NOT NULL, body BLOB NOT NULL,
    PRIMARY KEY (resource, namespace, name)
) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS fact (key TEXT PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID;
"""
_PUT = "INSERT OR REPLACE INTO object VALUES (?, ?, ?, ?, ?)"
_DELETE = "DELETE FROM object WHERE resource = ? AND namespace = ? AND name = ?"
_FACT = "INSERT OR REPLACE INTO fact VALUES (?, ?)"


class InUse(Exception):
    """Another process is using the data directory."""


class Journal:
    """The database in a data directory. Raises InUse, OSError or sqlite3.Error."""

    def __init__(self, folder: Path) -> None:
        folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        self._lock = _acquire_lock(folder / "lock")
        path = folder / FILE
        # Create the file with mode 0600 first, because SQLite gives its WAL files the same mode.
        os.close(os.open(path, os.O_RDWR | os.O_CREAT, 0o600))
        path.chmod(0o600)
        # Commits run in a thread, one at a time.
        self._database = sqlite3.connect(path, isolation_level=None, check_same_thread=False)
        self._database.execute("PRAGMA journal_mode = WAL")
        self._database.execute("PRAGMA synchronous = FULL")
        self._database.executescript(_TABLES)

    def load(self, store: Store) -> None:
        """Load the saved objects into an empty store."""
        store.restore(self._objects(), int(self.fact("revision") or b"0"))

    def fact(self, key: str) -> bytes | None:
        """Return a saved value that is not an API object, such as the CA or the tokens."""
        row = self._database.execute("SELECT value FROM fact WHERE key = ?", (key,)).fetchone()
        return None if row is None else bytes(row[0])

    def keep(self, key: str, value: bytes) -> None:
        """Save a value for `fact`. It is on disk when this returns."""
        self._database.execute(_FACT, (key, value))

    def commit(self, changes: Sequence[StoreChange]) -> None:
        """Write changes, given oldest first, in one transaction. This can run in a thread.

        Only the latest state of each object is written.
        """
        newest = {change.stored.key: change for change in changes}
        puts = [
            (*key, change.revision, change.stored.raw) for key, change in newest.items() if change.kind is not ChangeType.DELETED
        ]
        gone = [key for key, change in newest.items() if change.kind is ChangeType.DELETED]
        with closing(self._database.cursor()) as cursor:
            cursor.execute("BEGIN IMMEDIATE")
            try:
                cursor.executemany(_PUT, puts)
                cursor.executemany(_DELETE, gone)
                cursor.execute(_FACT, ("revision", str(changes[-1].revision).encode()))
                cursor.execute("COMMIT")
            except BaseException:
                cursor.execute("ROLLBACK")
                raise

    def close(self) -> None:
        """Close the database and release the lock."""
        self._database.close()
        self._lock.close()

    def _objects(self) -> Iterator[tuple[StoreKey, int, bytes]]:
        for resource, namespace, name, revision, body in self._database.execute("SELECT * FROM object"):
            yield StoreKey(resource, namespace, name), revision, body


def _acquire_lock(path: Path) -> IO[bytes]:
    handle = os.fdopen(os.open(path, os.O_RDWR | os.O_CREAT, 0o600), "r+b")
    try:
        fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError as error:
        handle.close()
        raise InUse(f"{path.parent} is in use by another process") from error
    return handle
