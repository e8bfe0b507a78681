"""Converts an entry of GKE's Cloud Audit Logs to the fields of an audit Event."""

from copyhold.apis.meta import Manifest
from copyhold.policy.permits.audit.audit_event import field_of

# By google.rpc.Code. The code 2 means unknown, and has no row.
_HTTP_CODES = {0: 200, 1: 499, 3: 400, 4: 504, 5: 404, 6: 409, 7: 403, 8: 429, 9: 400, 10: 409, 13: 500, 14: 503, 16: 401}
_NAMESPACE_SUBRESOURCES = ("status", "finalize")


def event_of_gke(entry: Manifest) -> Manifest:
    """Raises ValueError if a field has the wrong type."""
    payload = field_of(entry, "protoPayload", dict)
    identity = field_of(payload, "authenticationInfo", dict)
    method, _, verb = field_of(payload, "methodName", str).rpartition(".")
    path = field_of(payload, "resourceName", str)
    code = _HTTP_CODES.get(field_of(field_of(payload, "status", dict), "code", int))
    return {
        "auditID": field_of(entry, "operation", dict).get("id") or entry.get("insertId"),
        "requestReceivedTimestamp": entry.get("timestamp"),
        "stageTimestamp": entry.get("timestamp"),
        "user": {"username": identity.get("principalEmail") or identity.get("principalSubject")},
        "impersonatedUser": {"username": identity.get("authoritySelector")},
        "verb": verb,
        "requestURI": "/" + path.removeprefix("/"),
        "objectRef": None if method == "io.k8s" else _object(path),
        "responseStatus": {"code": 201 if (verb, code) == ("create", 200) else code},
        "annotations": entry.get("labels"),
    }


def _object(path: str) -> Manifest:
    """The path is `GROUP/VERSION[/namespaces/NAMESPACE]/RESOURCE[/NAME[/SUBRESOURCE]]`."""
    group, _, *parts = path.split("/")
    scope = {"apiGroup": "" if group == "core" else group}
    match parts:
        case ["namespaces", namespace, resource, *_] if resource not in _NAMESPACE_SUBRESOURCES:
            scope["namespace"] = namespace
            parts = parts[2:]
    return scope | dict(zip(("resource", "name", "subresource"), parts, strict=False))
