"""Identifies the users of AWS IAM. All sessions of one role have the role's UID, and a caller can often choose the session name.

The webhook stores the result in the signed actor. A later change of the settings therefore does not alter a stored approval.
"""

import re
from collections.abc import Mapping, Sequence
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.policy.platforms import Preset, matches_any

_UID = re.compile(r"aws-iam-authenticator:\d+:(?P<principal>\w+)")
_USER_ID_PREFIX = "AIDA"
_SESSION_ARN = re.compile(r"arn:[a-z-]+:sts::\d+:assumed-role/(?P<role>[^/]+)/(?P<name>[^/]+)")
_USER_ARN = re.compile(r"arn:[a-z-]+:iam::\d+:user/(.*/)?(?P<name>[^/]+)")


def is_iam(actor: Mapping[str, Any]) -> bool:
    """Whether IAM has authenticated the actor."""
    return _UID.fullmatch(actor.get("uid") or "") is not None


def is_session(actor: Mapping[str, Any]) -> bool:
    """Whether the actor has the UID of an IAM principal that several people can use."""
    found = _UID.fullmatch(actor.get("uid") or "")
    return found is not None and not found["principal"].startswith(_USER_ID_PREFIX)


def with_shared_uid(actor: Manifest, preset: Preset) -> Manifest:
    """The actor, with `sharedUid` if its UID does not identify it."""
    return actor | {"sharedUid": True} if preset.iam_sessions and is_session(actor) else actor


def with_person(actor: Manifest, extra: Mapping[str, Sequence[str]], preset: Preset) -> Manifest:
    """The actor, with `person` if IAM proves who it is. The extra counts first, because an access entry can set any user name."""
    if not (preset.iam_sessions and is_iam(actor)):
        return actor
    arn = next(iter(extra.get("arn") or ()), actor["name"])
    session = _SESSION_ARN.fullmatch(arn)
    is_trusted = session is not None and matches_any(session["role"], preset.trusted_roles)
    proof = session if is_trusted else _USER_ARN.fullmatch(arn)
    return actor | {"person": proof["name"].lower()} if proof else actor
