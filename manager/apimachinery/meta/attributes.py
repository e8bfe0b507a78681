"""The user and the request attributes that authorization and admission evaluate."""

from collections.abc import Mapping
from dataclasses import field

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class

ACCOUNT_PREFIX = "system:serviceaccount:"
AUTHENTICATED = "system:authenticated"
MASTERS = "system:masters"


@value_class
class User:
    """An authenticated user, or the impersonated user."""

    name: str
    uid: str = ""
    groups: tuple[str, ...] = ()
    extra: Mapping[str, tuple[str, ...]] = field(default_factory=dict)


def user_info(user: User) -> Manifest:
    """The `userInfo` of a review or an admission request."""
    shown: Manifest = {"username": user.name, "uid": user.uid, "groups": list(user.groups)}
    shown["extra"] = {key: list(values) for key, values in user.extra.items()}
    return {key: value for key, value in shown.items() if value}


@value_class
class RequestAttributes:
    """The attributes of a request for RBAC. A non-resource request (`/healthz`, `/apis`) has a `path` and no resource."""

    user: User
    verb: str  # get, list, watch, create, update, patch, delete, deletecollection; also bind, escalate, impersonate, assign ...
    group: str = ""
    version: str = ""
    resource: str = ""  # the plural
    subresource: str = ""
    namespace: str = ""
    name: str = ""
    path: str = ""


@value_class
class AuthDecision:
    """The answer of an authorizer; `reason` names the binding that allowed it."""

    allowed: bool
    reason: str = ""
