"""The rules for a follow-up permit, which continues the access of the permit in its `spec.extends`."""

from collections.abc import Sequence
from datetime import datetime, timedelta

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.intent import Deletion
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, Ref, text_at
from copyhold.policy.kube.contents import is_generated, is_stateless
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.status.actors import requester_of, same
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.status.trail import end_entry
from copyhold.policy.wording.lists import some

_CLOCK_TOLERANCE = timedelta(seconds=3)  # another replica may have ended the extended permit by its own estimate of the time


def start_of(permit: Manifest, extended: Manifest | None, now: datetime) -> str:
    """The start of a new follow-up: the end of the extended permit. Raises Refused (403, 409, 422) if it cannot follow it."""
    spec = permit["spec"]
    what = f"spec.extends: ResourcePermit {spec['extends']}"
    remedy = "request a new permit instead"
    if extended is None:
        raise Refused(422, f"{what} does not exist in namespace {permit['metadata']['namespace']}: {remedy}")
    if not same(requester_of(permit), requester_of(extended)):
        raise Refused(403, f"{what} was requested by another user: {remedy}")
    status = extended.get("status") or {}
    until: str | None = (status.get("active") or {}).get("until")
    if status.get("phase") != Phase.ACTIVE or (until and parse_time(until) <= now):
        raise Refused(409, f"{what} is not Active: {remedy}")
    if not until:
        raise Refused(422, f"{what} has no end, so it needs no extension")
    for field in ("template", "params"):
        if (spec.get(field) or {}) != (extended["spec"].get(field) or {}):
            raise Refused(422, f"{what} has another spec.{field}: copy that field, or {remedy}")
    if spec.get("startTime") not in (None, until):
        raise Refused(422, f"spec.startTime: a follow-up starts at {until}, when the extended permit ends: remove the field")
    return until


def is_extended(permit: Manifest, other: Manifest) -> bool:
    """Whether the permit with the name in `spec.extends` is still the one that `start_of` has accepted."""
    is_same_request = permit["spec"]["template"] == other["spec"]["template"] and same(requester_of(permit), requester_of(other))
    until = text_at(other, "status", "active", "until")
    return is_same_request and bool(until) and until == permit["spec"].get("startTime")


def data_keys(status: Manifest) -> list[Key]:
    """The targets of a permit that may contain data, and that its policy deletes at the end."""
    groups = (status.get("request") or {}).get("resources") or ()
    removed = (group for group in groups if text_at(group, "policy", "deletion") != Deletion.ORPHAN)
    targets = (
        (Ref.of(target).key, bool(text_at(group, "policy", "condition")))
        for group in removed
        for target in group.get("targets") or ()
    )
    return [key for key, has_condition in targets if not is_stateless(key) or is_generated(key, has_condition=has_condition)]


def dropped_data_message(request: Manifest) -> str:
    """Why a follow-up fails although its dry run succeeds. Empty if it continues all data."""
    dropped = some(request.get("replaces") or (), 3)
    return dropped and f"the follow-up cannot continue {dropped}, which the template now omits, renames or skips"


def changed_target_message(permit: Parent, earlier: Parent) -> str:
    """Why a follow-up cannot continue a target of an earlier permit, and what its requester can do."""
    until = text_at(earlier.status, "active", "until") or "its end"
    has_other_reason = text_at(permit.object, "spec", "reason") != text_at(earlier.object, "spec", "reason")
    same_reason = "if it contains the reason, extend without --reason; otherwise " if has_other_reason else ""
    return (
        f"the follow-up renders it differently, and permit {earlier.name} keeps its values until {until}: {same_reason}"
        f"request a new permit after that time, or first run `copyhold permit expire {earlier.name} -n {earlier.namespace}`, "
        "which ends the access and deletes the permit's objects at once"
    )


def data_deadline(request: Manifest, data: Sequence[Key]) -> str:
    """When the data of the extended permit is deleted, for the message of a failed follow-up."""
    deletion = f"permit {request['extends']} deletes {some([str(key) for key in data], 3)} at {request['startTime']}"
    return f"{deletion}: save the data before then, and request a new permit afterwards"


def ended_early(request: Manifest, extended: Manifest | None, now: datetime) -> bool:
    """Whether the extended permit was ended before its time. The follow-up must then not bring the access back."""
    status = (extended or {}).get("status") or {}
    if status.get("phase") == Phase.EXPIRED:
        return bool(end_entry(status).get("timestamp", "") < request["startTime"])
    running = status.get("phase") == Phase.ACTIVE and (status.get("active") or {}).get("until") == request["startTime"]
    return not running and now < parse_time(request["startTime"]) - _CLOCK_TOLERANCE


def extended_name(status: Manifest) -> str:
    """The name of the permit whose early end also ends this one. Empty if there is none, or if this one has ended.

    A follow-up that has started without `extendedUid` keeps its data until its own end.
    """
    is_unlinked = bool(status.get("active")) and "extendedUid" not in status["active"]
    if status.get("phase") in (Phase.EXPIRED, Phase.DENIED) or is_unlinked:
        return ""
    return text_at(status, "request", "extends")


def ends_with(status: Manifest, extended: Manifest | None, now: datetime) -> bool:
    """Whether a follow-up must end now. `extended` is the permit that `extended_name` names, which may be a later one."""
    if text_at(status, "active", "extendedUid") not in ("", text_at(extended or {}, "metadata", "uid")):
        extended = None
    return bool(extended_name(status)) and ended_early(status["request"], extended, now)
