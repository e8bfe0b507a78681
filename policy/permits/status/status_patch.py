"""Extracts the few status fields that a client may set on a permit. All other fields that it sends are ignored."""

from collections.abc import Mapping
from datetime import datetime
from typing import Any

from copyhold.apis.copyhold.duration import extended_seconds
from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.policy.kube.timestamps import format_time, parse_time
from copyhold.policy.permits.status.errors import Refused

_MAX_MESSAGE_LENGTH = 4096
_MAX_TIME_LENGTH = 64  # the maximum length of a duration or a time

ADJUSTABLE = ("duration", "keepFor", "startTime")
"""The fields of the snapshot that an approver may change."""


@value_class
class StatusPatch:
    """The requested phase, the reviewer's message, the reviewed digest, and the reviewer's changes to the snapshot."""

    phase: Phase
    message: str
    digest: str
    request: Mapping[str, str]  # only the fields that differ from the snapshot

    @classmethod
    def of(cls, wanted: Any, before: Manifest) -> StatusPatch:
        """Compare the status that a client sends with the stored one. Raises Refused (400, 422).

        A message that is already stored is ignored: it is another user's, and a merge patch includes it. A snapshot field that is
        omitted keeps its value.
        """
        sent = _map(wanted, "status")
        review, request = _map(sent.get("review"), "status.review"), _map(sent.get("request"), "status.request")
        said = _text(review, "message", "status.review", _MAX_MESSAGE_LENGTH)
        stored = before.get("request") or {}
        changes = {name: _text(request, name, "status.request", _MAX_TIME_LENGTH) for name in ADJUSTABLE}
        return cls(
            _phase(sent.get("phase")),
            "" if said == (before.get("review") or {}).get("message") else said,
            _text(review, "digest", "status.review", _MAX_MESSAGE_LENGTH),
            {name: text for name, text in changes.items() if text and text != stored.get(name)},
        )


def adjust(request: Manifest, wish: StatusPatch, now: datetime) -> Manifest:
    """Apply the reviewer's changes to the snapshot. Raises Refused (422) with the field if the template forbids a change."""
    changes = dict(wish.request)
    try:
        if "duration" in changes:
            _check_duration(changes["duration"], request.get("maxDuration"))
        if "keepFor" in changes:
            _check_retention(changes["keepFor"], request.get("keepFor"))
        if "startTime" in changes and request.get("extends"):
            raise ValueError(f"startTime: a follow-up starts when permit {request['extends']} ends: leave the field unchanged")
        if "startTime" in changes:
            changes["startTime"] = _start(changes["startTime"], now)
    except ValueError as error:
        raise Refused(422, f"request properties are invalid: status.request.{error}") from error
    return request | changes


def _check_duration(text: str, longest: str | None) -> None:
    length = _length(text, "duration")
    if longest and not 0 < length <= extended_seconds(longest):  # 0 means no end
        raise ValueError(f"duration: {text} is not within the template's maxDuration: set at most {longest}")


def _check_retention(text: str, shortest: str | None) -> None:
    if _length(text, "keepFor") < extended_seconds(shortest or "0"):
        raise ValueError(f"keepFor: a reviewer can only lengthen the retention: set at least {shortest}")


def _length(text: str, field: str) -> float:
    try:
        return extended_seconds(text)
    except ValueError as error:
        raise ValueError(f"{field}: {error}") from error


def _start(text: str, now: datetime) -> str:
    try:
        at = parse_time(text)
    except ValueError as error:
        raise ValueError(f"startTime: {error}") from error
    if at <= now:
        raise ValueError("startTime: must be in the future: omit it to start on approval")
    return format_time(at)


def _phase(value: Any) -> Phase:
    if value is None or value == "":
        raise Refused(422, "status.phase: Required value: set it to the new phase, such as Approved")
    if not isinstance(value, str) or value not in set(Phase):
        raise Refused(422, "status.phase: Unsupported value: use Approved, Denied, Retrying or Expired")
    return Phase(value)


def _map(value: Any, field: str) -> Mapping[str, Any]:
    if value is None:
        return {}
    if not isinstance(value, Mapping):
        raise Refused(400, f"{field}: Invalid value: must be an object")
    return value


def _text(values: Mapping[str, Any], name: str, place: str, longest: int) -> str:
    value = values.get(name)
    if value is None:
        return ""
    if not isinstance(value, str):
        raise Refused(422, f"{place}.{name}: Invalid value: must be a string")
    if len(value) > longest:
        raise Refused(422, f"{place}.{name}: Too long: may not be more than {longest} characters")
    return value
