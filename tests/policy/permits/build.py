"""Builders for permits in each phase, as admission and the controller store them."""

from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.policy.permits.lifecycle import controller_steps, user_steps
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.status.snapshot import Snapshot
from copyhold.policy.permits.status.transition import Transition

MADE = datetime(2026, 8, 31, 10, tzinfo=UTC)
NOW = MADE + timedelta(minutes=5)
UID = "5d0e2c9e-0000-4000-8000-000000000001"

ALICE: Manifest = {"name": "alice", "type": "User", "uid": "u-alice", "groups": ["dev"]}
"""The requester."""
SUE: Manifest = {"name": "sue", "type": "User", "uid": "u-sue", "groups": ["sre"]}
TOM: Manifest = {"name": "tom", "type": "User", "groups": ["sre"]}
"""The reviewers."""
BOT: Manifest = {"name": "system:serviceaccount:ci:bot", "type": "ServiceAccount", "uid": "u-bot", "groups": ["sre"]}

PODS = {"subject": "User/alice", "namespace": "solar-prod", "verbs": ["get"], "apiGroups": [""], "resources": ["pods"]}
ROLE = {"kind": "Role", "namespace": "solar-prod", "name": "reader", "uid": "r", "rulesDigest": "sha256:1"}
SECRETS = PODS | {"resources": ["secrets"]}


def at(minutes: float = 0, *, hours: float = 0) -> datetime:
    """A time after the creation of the permit."""
    return MADE + timedelta(minutes=minutes, hours=hours)


def rules(**changes: Any) -> Manifest:
    """The approval rules of the template."""
    return {"auto": False, "required": 1, "selfApproval": "Deny", "validFor": "24h"} | changes


def request(approvals: Manifest | None = None, **changes: Any) -> Manifest:
    """The snapshot, without its digest; a field that is None is left out."""
    target = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a", "namespace": "solar-prod"}, "data": {"k": "v"}}
    made = {
        "template": {"kind": "ResourcePermitTemplate", "name": "pod-reader", "uid": "t", "generation": 1},
        "impersonation": {"namespace": "solar-prod", "name": "permit-runner"},
        "approvals": rules() if approvals is None else approvals,
        "duration": "30m",
        "maxDuration": "8h",
        "keepFor": "30d",
        "resources": [{"name": "reader", "policy": {"creation": "Owner"}, "targets": [target]}],
    }
    return {field: value for field, value in (made | changes).items() if value is not None}


def snapshot(approvals: Manifest | None = None, *, grants: Any = (PODS,), **changes: Any) -> Snapshot:
    """The result of rendering and of the dry run."""
    preview = {"kind": "ConfigMap", "name": "a", "namespace": "solar-prod", "verb": "Create"}
    return Snapshot(request(approvals, **changes), [preview], list(grants), [ROLE])


def permit(status: Manifest | None = None, **metadata: Any) -> Manifest:
    """The permit of alice."""
    made: Manifest = {
        "apiVersion": "copyhold.dev/v1alpha1",
        "kind": "ResourcePermit",
        "metadata": {"name": "incident", "namespace": "solar-prod", "uid": UID, "creationTimestamp": "2026-08-31T10:00:00Z"}
        | metadata,
        "spec": {
            "template": {"kind": "ResourcePermitTemplate", "name": "pod-reader"},
            "requester": ALICE | {"seal": {"key": "k", "signature": "s"}},
        },
    }
    return made if status is None else made | {"status": status}


def ended(stepped: tuple[Manifest, Transition]) -> Manifest:
    """The status after a step, with an unsigned transition in its audit trail."""
    status, step = stepped
    transition: Manifest = {"type": str(step.type), "actor": step.actor, "reason": step.reason, "message": step.message}
    transition["timestamp"] = "2026-08-31T10:05:00Z"
    if "request" in status:
        transition["digest"] = status["request"]["digest"]
    return status | {"transitions": [*status.get("transitions", ()), transition]}


def created() -> Manifest:
    """The initial status."""
    return ended(controller_steps.create(permit(), MADE))


def requested(of: Snapshot | None = None) -> Manifest:
    """The status of a permit that waits for its review."""
    return ended(controller_steps.await_review(created(), of or snapshot(), MADE))


def approved(of: Snapshot | None = None, *, when: datetime = NOW) -> Manifest:
    """The status after sue approved."""
    change = user_steps.apply_request(permit(requested(of)), {"phase": "Approved"}, SUE, when)
    assert change.step is not None
    return ended((change.status, change.step))


def begun(of: Snapshot | None = None, *, when: datetime = NOW) -> Manifest:
    """The status right before the first write."""
    return ended(controller_steps.begin(approved(of, when=when), when))


def active(of: Snapshot | None = None, *, when: datetime = NOW) -> Manifest:
    """The status of an Active permit with one recorded target."""
    item = {"kind": "ConfigMap", "name": "a", "namespace": "solar-prod", "version": "v1", "uid": "x"}
    return ended(controller_steps.activate(begun(of, when=when) | {"processedItems": [item], "size": 1}, when))


def in_phase(phase: Phase | None, of: Snapshot | None = None) -> Manifest:
    """The status in a phase, reached by the usual steps. It is empty for a permit that is not reconciled yet."""
    match phase:
        case None:
            return {}
        case Phase.CREATED:
            return created()
        case Phase.REQUESTED:
            return requested(of)
        case Phase.PENDING:
            return requested(of) | {"phase": "Pending"}
        case Phase.DENIED:
            return _asked(requested(of), "Denied")
        case Phase.APPROVED:
            return approved(of)
        case Phase.ACTIVE:
            return active(of)
        case Phase.FAILED:
            return ended(controller_steps.fail(approved(of), "ResourceApplyFailed", "no", NOW))
        case Phase.RETRYING:
            return _asked(in_phase(Phase.FAILED, of), "Retrying")
        case Phase.EXPIRED:
            return _asked(active(of), "Expired")


def _asked(status: Manifest, phase: str) -> Manifest:
    change = user_steps.apply_request(permit(status), status | {"phase": phase}, SUE, NOW)
    assert change.step is not None
    return ended((change.status, change.step))


def wish(status: Manifest, phase: str, **review: Any) -> Manifest:
    """The stored status after a merge patch that requests a phase."""
    sent = status | {"phase": phase}
    return sent | {"review": status.get("review", {}) | review} if review else sent


def refusal(status: Manifest, wanted: Any, actor: Manifest = SUE, now: datetime = NOW, **metadata: Any) -> Refused:
    """The expected refusal of a request."""
    with pytest.raises(Refused) as caught:
        user_steps.apply_request(permit(status, **metadata), wanted, actor, now)
    return caught.value
