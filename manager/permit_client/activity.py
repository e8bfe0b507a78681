"""Collects the requests that were made under a permit, in a temporary SQLite file, so that memory does not grow with the log.

The use of a token may be read before its creation, because each API server writes its own log. Every request since the permit's
start is therefore stored, and linked to the permit at the end.
"""

# ruff: noqa: S608 (the statements are joined from constants)

import sqlite3
from collections.abc import Iterable, Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from datetime import datetime

import orjson

from apis.meta import Manifest
from apis.problems import Invalid
from apis.reasons import Reason
from manager.permits.status import place_of, status_of
from policy.permits.activity import Granted, direct_link, flags_of, granted_by
from policy.permits.audit_event import AuditEvent

# A client can choose the audit ID, so the ID alone does not identify a request.
_TABLES = """
PRAGMA temp_store = FILE;
CREATE TABLE minutes (minute PRIMARY KEY, first, last);
CREATE TABLE requests (received, id, logged, via, binding, token, creates, flagged, shown, PRIMARY KEY (received, id));
CREATE TABLE created (name PRIMARY KEY, since);
"""
_ADD_TIME = """
INSERT INTO minutes VALUES (substr(:time, 1, 16), :time, :time)
ON CONFLICT (minute) DO UPDATE SET first = min(first, :time), last = max(last, :time)
"""
_ADD_LATEST_STAGE = """
INSERT INTO requests VALUES (:received, :id, :logged, :via, :binding, :token, :creates, :flagged, :shown)
ON CONFLICT (received, id) DO UPDATE
SET (logged, via, binding, token, creates, flagged, shown) = (:logged, :via, :binding, :token, :creates, :flagged, :shown)
WHERE logged <= :logged
"""
_CREATED_LINK = "(SELECT max(name) FROM created WHERE name IN (token, binding) AND since <= received)"
_LINK = f"coalesce(nullif(via, ''), {_CREATED_LINK})"
_CREATORS = "SELECT rowid FROM requests WHERE creates != '' ORDER BY received"
_ADD_CREATED = f"INSERT OR IGNORE INTO created SELECT creates, received FROM requests WHERE rowid = ? AND {_LINK} NOT NULL"
_LINKED = f"SELECT shown, {_LINK} AS link FROM requests WHERE link NOT NULL ORDER BY flagged DESC, received, id"


@dataclass(frozen=True, slots=True)
class Activity:
    """The result of `collect`. Each method can be called several times."""

    _database: sqlite3.Connection

    def requests(self) -> Iterator[Manifest]:
        """The requests with flags, and then the others, each part in the order of time."""
        for shown, via in self._database.execute(_LINKED):
            yield orjson.loads(shown) | {"via": via}

    def spans(self) -> Iterator[tuple[datetime, datetime]]:
        """The times of the first and the last event in each minute of the log, sorted."""
        for first, last in self._database.execute("SELECT first, last FROM minutes ORDER BY minute"):
            yield datetime.fromisoformat(first), datetime.fromisoformat(last)

    def period(self) -> tuple[datetime, datetime]:
        """The times of the first and the last event of the log."""
        first, last = self._database.execute("SELECT min(first), max(last) FROM minutes").fetchone()
        return datetime.fromisoformat(first), datetime.fromisoformat(last)


def access_of(permit: Manifest) -> Granted:
    """What a permit granted. Raises Invalid if it granted nothing, or comes from a damaged file."""
    title = f"ResourcePermit {place_of(permit)}"
    try:
        granted = granted_by(status_of(permit))
    except (AttributeError, KeyError, TypeError, ValueError) as error:
        raise Invalid(Reason.INVALID, f"{title}: status is damaged: check it with `permit verify`, or export it again") from error
    if granted is None:
        raise Invalid(Reason.INVALID, f"{title}: status.transitions has no activation: pass a permit that is or was Active")
    return granted


@contextmanager
def collect(granted: Granted, events: Iterable[AuditEvent]) -> Iterator[Activity]:
    """Read all events. The result is valid within the block. Raises Invalid if the temporary file cannot be written."""
    try:
        with closing(sqlite3.connect("")) as database:
            database.executescript(_TABLES)
            for event in events:
                database.execute(_ADD_TIME, {"time": _exact(event.logged)})
                if event.received >= granted.start:
                    database.execute(_ADD_LATEST_STAGE, _row(granted, event))
            # In the order of time, so that a token that was requested with another token is linked too.
            for creator in database.execute(_CREATORS):
                database.execute(_ADD_CREATED, creator)
            yield Activity(database)
    except sqlite3.OperationalError as error:
        remedy = "set TMPDIR to a writable folder with free space"
        raise Invalid(Reason.INVALID, f"the audit log cannot be sorted in a temporary file: {error}: {remedy}") from error


def _row(granted: Granted, event: AuditEvent) -> Manifest:
    shown = {
        "time": _exact(event.received),
        "flags": flags_of(granted, event),
        "user": event.user.name,
        "impersonatedUser": event.impersonated.name,
        "verb": event.verb,
        "resource": event.resource,
        "subresource": event.subresource,
        "namespace": event.namespace,
        "name": event.name,
        "code": event.code,
        "creates": event.creates,
        "auditID": event.audit_id,
    }
    return {
        "received": shown["time"],
        "id": event.audit_id,
        "logged": _exact(event.logged),
        "via": direct_link(granted, event),
        "binding": event.binding,
        "token": event.token,
        "creates": event.creates,
        "flagged": bool(shown["flags"]),
        "shown": orjson.dumps(shown),
    }


def _exact(at: datetime) -> str:
    """A time in UTC with microseconds, which sorts correctly as text."""
    return at.isoformat(timespec="microseconds").replace("+00:00", "Z")
