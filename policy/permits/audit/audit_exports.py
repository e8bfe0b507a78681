"""Finds the audit events in an entry that CloudWatch, Firehose, Cloud Logging or Azure Monitor has exported."""

import json
from collections.abc import Iterator
from enum import StrEnum
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.policy.permits.audit.audit_event import AuditEvent, field_of, parse_event

BATCHES = ("events", "logEvents", "results", "records", "tables", "entries", "items")
"""The keys under which a log service lists entries."""

MESSAGES = ("message", "@message", "log_s", "log", "properties")
"""The keys under which a log service wraps one entry."""

_NEXT_PAGE = ("NextToken", "nextToken", "nextPageToken")
_AKS_TEXTS = {
    "AuditId": "auditID",
    "RequestReceivedTime": "requestReceivedTimestamp",
    "StageReceivedTime": "stageTimestamp",
    "RequestUri": "requestURI",
    "Verb": "verb",
}
_AKS_OBJECTS = {"User": "user", "ObjectRef": "objectRef", "ResponseStatus": "responseStatus", "Annotations": "annotations"}
_WITHOUT_READS = {"Type": "AKSAuditAdmin", "Category": "kube-audit-admin", "category": "kube-audit-admin"}

# By google.rpc.Code. The code 2 means unknown, and has no row.
_HTTP_CODES = {0: 200, 1: 499, 3: 400, 4: 504, 5: 404, 6: 409, 7: 403, 8: 429, 9: 400, 10: 409, 13: 500, 14: 503, 16: 401}
_NAMESPACE_SUBRESOURCES = ("status", "finalize")


class Limit(StrEnum):
    """What an export cannot show."""

    GKE = (
        "GKE's entries have no groups, token IDs or dry-run marks, and have reads only if Data Access logs are enabled: "
        "uses of created tokens and refused requests of a group's members are not listed"
    )
    AKS_TABLE = (
        "the tables AKSAudit and AKSAuditAdmin have no impersonated user: use AzureDiagnostics or a storage account for it"
    )
    NO_READS = "kube-audit-admin has no get or list requests: export the category kube-audit to see reads"
    PAGED = "an export names further pages: pass all of them, or export again without a limit"


def events_in(entry: object) -> Iterator[AuditEvent | Limit | None]:
    """Yield the events of an entry and the limits of their source, and None for each part that is unreadable."""
    try:
        match entry:
            case str():
                yield from events_in(json.loads(entry))
            case [{"field": _}, *_]:  # a row of CloudWatch Logs Insights
                yield from events_in(_columns(entry))
            case list():
                for item in entry:
                    yield from events_in(item)
            case dict():
                yield from _limits(entry)
                yield from _unwrap(entry)
            case _:
                yield None
    except ValueError, KeyError, TypeError, RecursionError:
        yield None


def _columns(cells: Any) -> Manifest:
    return {cell["field"]: cell["value"] for cell in cells}


def _limits(entry: Manifest) -> Iterator[Limit]:
    if any(map(entry.get, _NEXT_PAGE)):
        yield Limit.PAGED
    if any(entry.get(key) == value for key, value in _WITHOUT_READS.items()):
        yield Limit.NO_READS


def _unwrap(entry: Manifest) -> Iterator[AuditEvent | Limit | None]:
    match entry:
        case {"requestReceivedTimestamp": _, "stageTimestamp": _}:
            yield parse_event(entry)
        case {"protoPayload": {"serviceName": "k8s.io"}}:
            yield parse_event(event_of_gke(entry), has_identity=False)
            yield Limit.GKE
        case {"AuditId": _}:
            yield parse_event(_event_of_aks(entry), has_identity=False)
            yield Limit.AKS_TABLE
        case {"messageType": "CONTROL_MESSAGE"}:  # CloudWatch tests whether it can reach Firehose
            return
        case {"columns": list(columns), "rows": list(rows)}:
            names = [column["name"] for column in columns]
            yield from events_in([dict(zip(names, row, strict=True)) for row in rows])
        case _:
            yield from events_in(next((entry[key] for key in BATCHES + MESSAGES if key in entry), None))


def _event_of_aks(row: Manifest) -> Manifest:
    texts = {name: field_of(row, column, str) for column, name in _AKS_TEXTS.items()}
    return texts | {name: _dynamic(row.get(column)) for column, name in _AKS_OBJECTS.items()}


def _dynamic(cell: object) -> object:
    """`az` prints every cell as a string, and a missing value as `None`."""
    if cell in ("", "None"):
        return None
    return json.loads(cell) if isinstance(cell, str) else cell


def event_of_gke(entry: Manifest) -> Manifest:
    """Convert an entry of GKE's Cloud Audit Logs to an audit Event. Raises ValueError if a field has the wrong type."""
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
