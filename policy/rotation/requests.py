"""Reads the requests of `copyhold rotate` from a parent, and decides when each has ended.

The annotation has one request. The controller copies it to `status.rotations`, where it runs until all its Secrets have
received it. A later value of the annotation, or its removal, therefore drops no request.

    copyhold.dev/rotate: <UID of the parent> 3 rotate */db
"""

import re
from collections.abc import Iterable, Mapping
from enum import StrEnum
from typing import NamedTuple

from copyhold.apis.kind import Parent
from copyhold.apis.meta import ROTATE, Key, Manifest
from copyhold.apis.record import Record
from copyhold.apis.rotation import Action, Request, Stamp

FIELD = "rotations"

MAX_RUNNING = 50
"""A further request stays in the annotation until one of these has ended."""

MAX_ENDED = 10

_REQUEST = re.compile(
    r"(\S{1,64}) ([1-9][0-9]{0,8}) (rotate|undo) (\*|[-a-z0-9]{1,63})/([-.a-z0-9]{1,253})"
    r"(?: request=([0-9]{1,9})| rollout=([0-9a-z]{1,16}))?"
)


class Phase(StrEnum):
    """`status.rotations[].phase`."""

    RUNNING = "Running"
    COMPLETE = "Complete"
    REPLACED = "Replaced"  # by a later request for the same Secrets


class Entry(NamedTuple):
    """One entry of `status.rotations`."""

    request: Request
    phase: Phase = Phase.RUNNING
    changed: int = 0  # the Secrets whose data a complete request has changed

    def stored(self) -> Manifest:
        """The value for the status."""
        counted = {"changed": self.changed} if self.phase is Phase.COMPLETE else {}
        return {"request": format_request(self.request), "phase": str(self.phase), **counted}


class Received(NamedTuple):
    """A Secret needs no write for the requests up to `number`."""

    number: int
    stamp: Stamp


def format_request(request: Request) -> str:
    """The value of the annotation."""
    text = f"{request.parent} {request.number} {request.action} {request.namespace}/{request.name}"
    if request.of_rollout:
        return f"{text} rollout={request.of_rollout}"
    return f"{text} request={request.of_request}" if request.of_request else text


def _parse(text: str, parent: Parent) -> Request | None:
    found = _REQUEST.fullmatch(text)
    if found is None or found[1] != parent.uid:
        return None
    return Request(found[1], int(found[2]), Action(found[3]), found[4], found[5], int(found[6] or 0), found[7] or "")


def recorded(parent: Parent) -> list[Entry]:
    """The entries of the status. The newest is last."""
    return [
        Entry(request, Phase(entry["phase"]), entry.get("changed", 0))
        for entry in parent.status.get(FIELD) or ()
        if (request := _parse(entry.get("request", ""), parent)) and entry.get("phase") in Phase
    ]


def unrecorded(parent: Parent) -> Request | None:
    """The request in the annotation, if it is newer than those of the status."""
    request = _parse(parent.annotations.get(ROTATE, ""), parent)
    is_new = request is not None and all(entry.request.number < request.number for entry in recorded(parent))
    return request if is_new else None


def entries(parent: Parent) -> list[Entry]:
    """The entries of the status, and the new request of the annotation."""
    if not parent.traits.is_resource:
        return []
    known = recorded(parent)
    if (new := unrecorded(parent)) is None:
        return known
    updated = [entry._replace(phase=Phase.REPLACED) if _is_replaced(entry, new) else entry for entry in known]
    has_room = sum(entry.phase is Phase.RUNNING for entry in updated) < MAX_RUNNING
    return [*updated, Entry(new)] if has_room else known


def _is_replaced(entry: Entry, new: Request) -> bool:
    return entry.phase is Phase.RUNNING and (entry.request.namespace, entry.request.name) == (new.namespace, new.name)


def running(parent: Parent) -> list[Request]:
    """The requests that have not ended. The newest is last."""
    return [entry.request for entry in entries(parent) if entry.phase is Phase.RUNNING]


def generated_secrets(records: Iterable[Record]) -> list[Record]:
    """The records of the existing Secrets that a request can name."""
    return [record for record in records if record.generated and record.ref.kind == "Secret" and record.uid and not record.gone]


def rotations_field(
    parent: Parent, records: Mapping[Key, Record], received: Mapping[Key, Received], *, may_end: bool, is_rolling_out: bool
) -> list[Manifest]:
    """`status.rotations`. A request that follows the waves is part of the rollout's revision, so it ends only after that."""
    found = entries(parent)
    if may_end and any(entry.phase is Phase.RUNNING for entry in found):
        secrets = [record.key for record in generated_secrets(records.values())]
        found = [entry if is_rolling_out and entry.request.follows_waves else _ended(entry, secrets, received) for entry in found]
    outdated = [entry for entry in found if entry.phase is not Phase.RUNNING][:-MAX_ENDED]
    return [entry.stored() for entry in found if entry not in outdated]


def _ended(entry: Entry, secrets: Iterable[Key], received: Mapping[Key, Received]) -> Entry:
    """The entry as complete, if all its Secrets have received its request."""
    request = entry.request
    if entry.phase is not Phase.RUNNING:
        return entry
    changed = 0
    for key in filter(request.covers, secrets):
        if key not in received or received[key].number < request.number:
            return entry
        stamp = received[key].stamp
        changed += stamp.changed and stamp.request >= request.number
    return Entry(request, Phase.COMPLETE, changed)
