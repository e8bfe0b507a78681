"""The actors of a permit, as authenticated by the API server: {name, type, uid, groups, sharedUid, person}."""

from collections.abc import Mapping
from typing import Any

from copyhold.apis.copyhold.permitstatus import ActorType
from copyhold.apis.meta import Manifest
from copyhold.policy.permits.status import iam
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.platforms import NO_PRESET, SET_IAM_SESSIONS, Preset

SYSTEM: Manifest = {"name": "copyhold", "type": str(ActorType.SYSTEM)}
"""The controller as an actor."""

_ACCOUNT = "system:serviceaccount:"


def actor_of(user_info: Mapping[str, Any], preset: Preset = NO_PRESET) -> Manifest:
    """The actor for the `userInfo` of an AdmissionReview. Raises Refused (403) when it has no name."""
    name = user_info.get("username") or ""
    if not name:
        raise Refused(403, "the request names no user: log in")
    kind = ActorType.SERVICE_ACCOUNT if name.startswith(_ACCOUNT) else ActorType.USER
    actor: Manifest = {"name": name, "type": str(kind), "groups": list(user_info.get("groups") or ())}
    if user_info.get("uid"):
        actor["uid"] = user_info["uid"]
    return iam.with_person(iam.with_shared_uid(actor, preset), user_info.get("extra") or {}, preset)


def requester_of(permit: Manifest) -> Manifest:
    """The requester of the permit, without `seal`. Raises Refused (422) if the admission webhook did not set it."""
    requester = (permit.get("spec") or {}).get("requester") or {}
    if not requester.get("name") or not requester.get("type"):
        raise Refused(422, "spec.requester is missing: the permit bypassed admission: request a new one")
    return {"groups": [], **{field: value for field, value in requester.items() if field != "seal"}}


def same(one: Mapping[str, Any], other: Mapping[str, Any]) -> bool:
    """Whether two actors have the same name or the same UID. The UID identifies a user who was renamed.

    A shared UID does not count. Approvals need the stricter `may_be_same`.
    """
    if one.get("type") == ActorType.SYSTEM or other.get("type") == ActorType.SYSTEM:
        return one.get("type") == other.get("type")  # a user may have the same name as the controller
    if one.get("name") == other.get("name"):
        return True
    return bool(one.get("uid")) and one["uid"] == other.get("uid") and not _has_shared_uid(one, other)


def may_be_same(one: Mapping[str, Any], other: Mapping[str, Any]) -> bool:
    """Whether two actors count as one for an approval. A shared UID counts, unless IAM proves who both are.

    Other than that, two accounts of the same person cannot be detected.
    """
    if same(one, other):
        return True
    if one.get("person") and other.get("person"):
        return _has_shared_uid(one, other) and bool(one["person"] == other["person"])
    return bool(one.get("uid")) and one["uid"] == other.get("uid")


def why_same(actor: Mapping[str, Any], earlier: Mapping[str, Any]) -> str:
    """The end of a refusal: why a session of an IAM role counts as an earlier actor with another name. Otherwise ""."""
    if actor["name"] == earlier["name"] or not (iam.is_session(actor) or iam.is_session(earlier)):
        return ""
    if actor.get("person") and earlier.get("person"):
        cause = "both have the same name in IAM"
    elif not _is_under_preset(actor):
        cause = f"sessions of IAM roles are not distinguished: an administrator can {SET_IAM_SESSIONS}"
    elif not _is_under_preset(earlier):
        cause = "that user acted before --platform was set: request a new permit"
    else:
        cause = "a caller can choose the session name: the role must be in the chart value trustedRoles (flag --trusted-role)"
    return f'; the subject counts as "{earlier["name"]}", because {cause}'


def _has_shared_uid(*actors: Mapping[str, Any]) -> bool:
    return any(actor.get("sharedUid") for actor in actors)


def _is_under_preset(actor: Mapping[str, Any]) -> bool:
    return "sharedUid" in actor or "person" in actor
