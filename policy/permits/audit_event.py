"""Reads one event of the API server's audit log (`audit.k8s.io/v1`). It uses only the fields of the level Metadata."""

import re
from datetime import datetime
from typing import Any, NamedTuple

from apis.meta import Manifest
from policy.kube.timestamps import parse_time

REASON = "authorization.k8s.io/reason"
ISSUED_CREDENTIAL = "authentication.kubernetes.io/issued-credential-id"
CREDENTIAL = "authentication.kubernetes.io/credential-id"

_ALLOWED = re.compile(r'RBAC: allowed by (RoleBinding|ClusterRoleBinding) "((?:[^"\\]|\\.)*)" of ')
_GO_ESCAPE = re.compile(r'\\(?:[abfnrtv"\\]|x[0-9a-f]{2}|u[0-9a-f]{4}|U[0-9a-f]{8})')
_BINDINGS = {
    "rolebindings.rbac.authorization.k8s.io": "RoleBinding",
    "clusterrolebindings.rbac.authorization.k8s.io": "ClusterRoleBinding",
}
_CREATED = 201


class User(NamedTuple):
    """The user of a request. The name is empty if there is none."""

    name: str
    groups: tuple[str, ...]


class AuditEvent(NamedTuple):
    """One stage of a request. `binding`, `token` and `creates` are written as `RoleBinding shop/x` or `token JTI=...`."""

    audit_id: str
    received: datetime
    logged: datetime
    user: User
    impersonated: User
    verb: str
    resource: str  # with its API group, or the path of a request that is not for a resource
    subresource: str
    namespace: str
    name: str
    code: int
    binding: str  # the binding that allowed the request
    token: str  # the ID of the credential that the request was sent with
    creates: str  # the binding or token that the request created


def parse_event(raw: object) -> AuditEvent:
    """Convert the JSON of one line. Raises ValueError if it is not an audit event."""
    if not isinstance(raw, dict):
        raise ValueError("an audit event is an object")
    target = _field(raw, "objectRef", dict)
    user = _field(raw, "user", dict)
    annotations = _field(raw, "annotations", dict)
    # The query is not kept: that of an exec has the command, which may contain a password.
    path, _, query = _field(raw, "requestURI", str).partition("?")
    resource = ".".join(filter(None, (_field(target, "resource", str), _field(target, "apiGroup", str))))
    namespace = _field(target, "namespace", str)
    name = _field(target, "name", str)
    code = _field(_field(raw, "responseStatus", dict), "code", int)
    creates = _token(_field(annotations, ISSUED_CREDENTIAL, str))
    if resource in _BINDINGS and code == _CREATED and "dryRun=All" not in query.split("&"):
        creates = _binding(_BINDINGS[resource], namespace, name)
    credentials = _field(_field(user, "extra", dict), CREDENTIAL, list)
    return AuditEvent(
        audit_id=_field(raw, "auditID", str),
        received=parse_time(_field(raw, "requestReceivedTimestamp", str)),
        logged=parse_time(_field(raw, "stageTimestamp", str)),
        user=_user(user),
        impersonated=_user(_field(raw, "impersonatedUser", dict)),
        verb=_field(raw, "verb", str),
        resource=resource or path,
        subresource=_field(target, "subresource", str),
        namespace=namespace,
        name=name,
        code=code,
        binding=_allowing_binding(_field(annotations, REASON, str)),
        token=_token(credentials[0] if credentials else ""),
        creates=creates,
    )


def _field(holder: Manifest, name: str, kind: type) -> Any:
    value = holder.get(name)
    if value is None:
        return kind()
    if not isinstance(value, kind):
        raise ValueError(f"{name} has the wrong type")
    return value


def _user(raw: Manifest) -> User:
    return User(_field(raw, "username", str), tuple(map(str, _field(raw, "groups", list))))


def _token(credential_id: str) -> str:
    return f"token {credential_id}" if credential_id else ""


def _binding(kind: str, namespace: str, name: str) -> str:
    return f"{kind} {namespace}/{name}" if kind == "RoleBinding" else f"{kind} {name}"


def _allowing_binding(reason: str) -> str:
    """RBAC writes a RoleBinding as `name/namespace`, quoted as in Go."""
    found = _ALLOWED.match(reason)
    if found is None:
        return ""
    unquoted = _GO_ESCAPE.sub(lambda escape: escape[0].encode().decode("unicode_escape"), found[2])
    name, _, namespace = unquoted.partition("/")
    return _binding(found[1], namespace, name)
