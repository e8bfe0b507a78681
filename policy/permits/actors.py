"""The actors of a permit, as authenticated by the API server: {name, type, uid, groups}."""

from collections.abc import Mapping
from typing import Any

from apis.copyhold.permitstatus import ActorType
from apis.meta import Manifest
from policy.permits.errors import Refused

SYSTEM: Manifest = {"name": "copyhold", "type": str(ActorType.SYSTEM)}
"""The controller as an actor."""

_ACCOUNT = "system:serviceaccount:"


def actor_of(user_info: Mapping[str, Any]) -> Manifest:
    """The actor for the `userInfo` of an AdmissionReview. Raises Refused (403) when it has no name."""
    name = user_info.get("username") or ""
    if not name:
        raise Refused(403, "the request names no user: log in")
    kind = ActorType.SERVICE_ACCOUNT if name.startswith(_ACCOUNT) else ActorType.USER
    actor: Manifest = {"name": name, "type": str(kind), "groups": list(user_info.get("groups") or ())}
    if user_info.get("uid"):
        actor["uid"] = user_info["uid"]
    return actor


def requester_of(permit: Manifest) -> Manifest:
    """The requester of the permit, without `seal`. Raises Refused (422) if the admission webhook did not set it."""
    requester = (permit.get("spec") or {}).get("requester") or {}
    if not requester.get("name") or not requester.get("type"):
        raise Refused(422, "spec.requester is missing: the permit bypassed admission: request a new one")
    return {"groups": [], **{field: value for field, value in requester.items() if field != "seal"}}


def same(one: Mapping[str, Any], other: Mapping[str, Any]) -> bool:
    """Whether two actors have the same name or the same UID. The UID identifies a user who was renamed.

    Two accounts of the same person cannot be detected.
    """
    if one.get("type") == ActorType.SYSTEM or other.get("type") == ActorType.SYSTEM:
        return one.get("type") == other.get("type")  # a user may have the same name as the controller
    return one.get("name") == other.get("name") or bool(one.get("uid") and one.get("uid") == other.get("uid"))
