"""Reads one event of the API server's audit log (`audit.k8s.io/v1`). It uses only the fields of the level Metadata."""

import re
from datetime import datetime
from typing import Any, NamedTuple

from copyhold.apis.meta import Manifest
from copyhold.policy.kube.timestamps import parse_time
from copyhold.policy.permits.permissions.roles import subject

REASON = "authorization.k8s.io/reason"
ISSUED_CREDENTIAL = "authentication.kubernetes.io/issued-credential-id"
CREDENTIAL = "authentication.kubernetes.io/credential-id"

_ALLOWED = re.compile(r'RBAC: allowed by (RoleBinding|ClusterRoleBinding) "((?:[^"\\]|\\.)*)" of ')
_ALLOWED_SUBJECT = re.compile(r'" to (User|Group|ServiceAccount) "((?:[^"\\]|\\.)*)"$')
_GO_ESCAPE = re.compile(r'\\(?:[abfnrtv"\\]|x[0-9a-f]{2}|u[0-9a-f]{4}|U[0-9a-f]{8})')
_BINDINGS = {
    "rolebindings.rbac.authorization.k8s.io": "RoleBinding",
    "clusterrolebindings.rbac.authorization.k8s.io": "ClusterRoleBinding",
}
_CREATED = 201
_CODES = range(1000)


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
    subject: str  # the subject that the binding names, if the log lacks a part of the user's identity
    is_dry_run: bool


def parse_event(raw: Manifest, *, has_identity: bool = True) -> AuditEvent:
    """Raises ValueError if it is not an audit event. `has_identity` says that the log keeps groups and impersonation."""
    target = field_of(raw, "objectRef", dict)
    user = field_of(raw, "user", dict)
    annotations = field_of(raw, "annotations", dict)
    # The query is not kept: that of an exec has the command, which may contain a password.
    path, _, query = field_of(raw, "requestURI", str).partition("?")
    resource = ".".join(filter(None, (field_of(target, "resource", str), field_of(target, "apiGroup", str))))
    namespace = field_of(target, "namespace", str)
    name = field_of(target, "name", str)
    code = field_of(field_of(raw, "responseStatus", dict), "code", int)
    if code not in _CODES:
        raise ValueError("code is not an HTTP status")
    creates = _token(field_of(annotations, ISSUED_CREDENTIAL, str))
    is_dry_run = "dryRun=All" in query.split("&")
    if resource in _BINDINGS and code == _CREATED and not is_dry_run:
        creates = _binding(_BINDINGS[resource], namespace, name)
    credentials = field_of(field_of(user, "extra", dict), CREDENTIAL, list)
    return AuditEvent(
        audit_id=field_of(raw, "auditID", str),
        received=parse_time(field_of(raw, "requestReceivedTimestamp", str)),
        logged=parse_time(field_of(raw, "stageTimestamp", str)),
        user=_user(user),
        impersonated=_user(field_of(raw, "impersonatedUser", dict)),
        verb=field_of(raw, "verb", str),
        resource=resource or path,
        subresource=field_of(target, "subresource", str),
        namespace=namespace,
        name=name,
        code=code,
        binding=_allowing_binding(field_of(annotations, REASON, str)),
        token=_token(_unicode(str(credentials[0])) if credentials else ""),
        creates=creates,
        subject="" if has_identity else _allowed_subject(field_of(annotations, REASON, str)),
        is_dry_run=is_dry_run,
    )


def field_of(holder: Manifest, name: str, kind: type) -> Any:
    """The value of a field, or the empty value of its type. Raises ValueError if it has another type."""
    value = holder.get(name)
    if value is None:
        return kind()
    if not isinstance(value, kind):
        raise ValueError(f"{name} has the wrong type")
    return _unicode(value) if isinstance(value, str) else value


def _unicode(text: str) -> str:
    """Raises ValueError for a lone surrogate, which stands for a byte that could not be decoded."""
    return text.encode().decode()


def _user(raw: Manifest) -> User:
    return User(field_of(raw, "username", str), tuple(_unicode(str(group)) for group in field_of(raw, "groups", list)))


def _token(credential_id: str) -> str:
    return f"token {credential_id}" if credential_id else ""


def _binding(kind: str, namespace: str, name: str) -> str:
    return f"{kind} {namespace}/{name}" if kind == "RoleBinding" else f"{kind} {name}"


def _allowing_binding(reason: str) -> str:
    """RBAC writes a RoleBinding as `name/namespace`, quoted as in Go."""
    found = _ALLOWED.match(reason)
    if found is None:
        return ""
    name, _, namespace = _unquote(found[2]).partition("/")
    return _binding(found[1], namespace, name)


def _allowed_subject(reason: str) -> str:
    found = _ALLOWED_SUBJECT.search(reason)
    if found is None:
        return ""
    kind, name, namespace = found[1], _unquote(found[2]), ""
    if kind == "ServiceAccount":
        name, _, namespace = name.partition("/")
    return subject({"kind": kind, "name": name}, namespace)


def _unquote(text: str) -> str:
    return _unicode(_GO_ESCAPE.sub(lambda escape: escape[0].encode().decode("unicode_escape"), text))
