"""Collects the requests that were made under a permit, in a temporary SQLite file, so that memory does not grow with the log.

The use of a token may be read before its creation, because each API server writes its own log. Every request since the permit's
start is therefore stored, and linked to the permit at the end.
"""

import sqlite3
from collections.abc import Iterable, Iterator, Sequence
from contextlib import closing, contextmanager
from datetime import datetime

import orjson

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.permits.status import place_of, status_of
from copyhold.policy.kube.timestamps import LATEST
from copyhold.policy.permits.audit.activity import Granted, belongs_to_another, direct_link, flags_of, granted_by
from copyhold.policy.permits.audit.audit_event import AuditEvent, User

# A client can choose the audit ID, so the ID alone does not identify a request.
_TABLES = """
PRAGMA temp_store = FILE;
CREATE TABLE minutes (minute PRIMARY KEY, first, last);
CREATE TABLE requests (received, id, logged, binding, token, creates, event, PRIMARY KEY (received, id));
CREATE TABLE links (permit, request, via, flagged, shown, PRIMARY KEY (permit, request));
"""
_INDEXES = """
CREATE INDEX by_binding ON requests (binding);
CREATE INDEX by_token ON requests (token);
"""
_ADD_TIME = """
INSERT INTO minutes VALUES (substr(:time, 1, 16), :time, :time)
ON CONFLICT (minute) DO UPDATE SET first = min(first, :time), last = max(last, :time)
"""
_ADD_LATEST_STAGE = """
INSERT INTO requests VALUES (:received, :id, :logged, :binding, :token, :creates, :event)
ON CONFLICT (received, id) DO UPDATE
SET (logged, binding, token, creates, event) = (:logged, :binding, :token, :creates, :event)
WHERE logged <= :logged
"""
_DURING = "SELECT rowid, event FROM requests WHERE received >= ? AND received < ?"
_ALLOWED_SINCE = "SELECT rowid, event FROM requests WHERE binding = ? AND received >= ?"
# Recursive, so that a token that was requested with another token is linked too.
_USES_OF_CREATED = """
WITH RECURSIVE created (name, since) AS (
  SELECT creates, received FROM links JOIN requests ON requests.rowid = request WHERE permit = ? AND creates != ''
  UNION
  SELECT creates, received FROM created JOIN requests ON token = name OR binding = name WHERE received >= since AND creates != ''
)
SELECT requests.rowid, event, max(name) FROM created CROSS JOIN requests ON token = name OR binding = name
WHERE received >= since GROUP BY requests.rowid
"""
_ADD_LINK = "INSERT OR IGNORE INTO links VALUES (?, ?, ?, ?, ?)"
_LINKED = """
SELECT shown, via FROM links JOIN requests ON requests.rowid = request WHERE permit = ? ORDER BY flagged DESC, received, id
"""


@value_class
class Activity:
    """The requests under one permit. Each method can be called several times."""

    _database: sqlite3.Connection
    _permit: int
    granted: Granted

    def requests(self) -> Iterator[Manifest]:
        """The requests with flags, and then the others, each part in the order of time."""
        for shown, via in self._database.execute(_LINKED, (self._permit,)):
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
def collect(permits: Sequence[Granted], events: Iterable[AuditEvent], others: Sequence[Granted] = ()) -> Iterator[list[Activity]]:
    """Read all events once, and yield the activity of each permit. `others` may explain the use of a binding after the end.

    The result is valid within the block. Raises Invalid if the temporary file cannot be written.
    """
    start = min((each.start for each in permits), default=LATEST)
    try:
        with closing(sqlite3.connect("")) as database:
            database.executescript(_TABLES)
            for event in events:
                database.execute(_ADD_TIME, {"time": _exact(event.logged)})
                if event.received >= start:
                    database.execute(_ADD_LATEST_STAGE, _row(event))
            database.executescript(_INDEXES)
            yield [_link(database, number, granted, others) for number, granted in enumerate(permits)]
    except sqlite3.OperationalError as error:
        remedy = "set TMPDIR to a writable folder with free space"
        raise Invalid(Reason.INVALID, f"the audit log cannot be sorted in a temporary file: {error}: {remedy}") from error


def _link(database: sqlite3.Connection, number: int, granted: Granted, others: Sequence[Granted]) -> Activity:
    def add(request: int, event: AuditEvent, via: str) -> None:
        shown = _shown(granted, event)
        database.execute(_ADD_LINK, (number, request, via, bool(shown["flags"]), orjson.dumps(shown)))

    for request, stored in _candidates(database, granted):
        event = _restore(stored)
        via = direct_link(granted, event)
        if via and not belongs_to_another(granted, others, event):
            add(request, event, via)
    for request, stored, via in database.execute(_USES_OF_CREATED, (number,)):
        add(request, _restore(stored), via)
    return Activity(database, number, granted)


def _candidates(database: sqlite3.Connection, granted: Granted) -> Iterator[tuple[int, bytes]]:
    end = _exact(granted.end or LATEST)
    yield from database.execute(_DURING, (_exact(granted.start), end))
    for binding in {binding for binding, _ in granted.bindings}:
        yield from database.execute(_ALLOWED_SINCE, (binding, end))


def _restore(stored: bytes) -> AuditEvent:
    fields = orjson.loads(stored)
    times = {key: datetime.fromisoformat(fields[key]) for key in ("received", "logged")}
    users = {key: User(fields[key][0], tuple(fields[key][1])) for key in ("user", "impersonated")}
    return AuditEvent(**fields | times | users)


def _shown(granted: Granted, event: AuditEvent) -> Manifest:
    return {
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


def _row(event: AuditEvent) -> Manifest:
    return {
        "received": _exact(event.received),
        "id": event.audit_id,
        "logged": _exact(event.logged),
        "binding": event.binding,
        "token": event.token,
        "creates": event.creates,
        "event": orjson.dumps(event._asdict(), default=list),
    }


def _exact(at: datetime) -> str:
    """A time in UTC with microseconds, which sorts correctly as text."""
    return at.isoformat(timespec="microseconds").replace("+00:00", "Z")
