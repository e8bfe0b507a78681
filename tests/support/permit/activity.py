"""An exported permit and its audit events, for `copyhold permit activity`."""

import json
from typing import Any

from click.testing import CliRunner, Result

from copyhold.apis.meta import Manifest
from copyhold.manager.cli.commands import main
from copyhold.policy.permits.audit.audit_event import CREDENTIAL, ISSUED_CREDENTIAL, REASON
from tests.support.permits import role_binding


def at(minute: int) -> str:
    return f"2026-03-01T12:{minute:02}:00Z"


BEGUN = {"type": "Approved", "reason": "ActivationBegun", "timestamp": at(10), "until": at(20)}
EXPIRED = {"type": "Expired", "reason": "ExpiredByUser", "timestamp": at(12)}


def exported(name: str = "incident", **changes: Any) -> Manifest:
    """A permit from minute 10 to 20, which binds alice and widens a Role of the group sre."""
    status = {
        "transitions": [BEGUN],
        "request": {"resources": [{"targets": [role_binding("own", "shop", "admin", "alice")]}]},
        "grants": [{"subject": "Group/sre", "via": "Role shop/wider through RoleBinding shop/standing"}],
    }
    return {"kind": "ResourcePermit", "metadata": {"namespace": "shop", "name": name, "uid": name}, "status": status | changes}


def event(minute: int = 15, binding: str = "own/shop", token: str = "", issues: str = "", **changes: Any) -> Manifest:
    """All events have the same audit ID, as a client can arrange."""
    reason = f'RBAC: allowed by RoleBinding {json.dumps(binding)} of ClusterRole "admin" to User "alice"'
    return {
        "auditID": "same",
        "requestReceivedTimestamp": at(minute),
        "stageTimestamp": at(minute),
        "user": {"username": "alice", "groups": ["sre"], "extra": {CREDENTIAL: [token]}},
        "verb": "get",
        "objectRef": {"resource": "pods"},
        "responseStatus": {"code": 201},
        "annotations": {REASON: reason, ISSUED_CREDENTIAL: issues},
    } | changes


def lines(*documents: object) -> bytes:
    return "".join(json.dumps(each) + "\n" for each in documents).encode()


def run(log: bytes, *words: str) -> Result:
    return CliRunner().invoke(main, ["permit", "activity", "./permit.json", "--audit-log", "-", *words], input=log)


def report(log: bytes, *words: str) -> Any:
    result = run(log, "-o", "json", *words)
    assert result.exit_code == 0, result.output
    return json.loads(result.stdout)


def listed(field: str, *events: Manifest) -> list[Any]:
    return [each[field] for each in report(lines(*events))["requests"]]
