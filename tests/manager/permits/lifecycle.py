"""Simulates the life cycle of a permit, with a key that signs its audit trail."""

import json
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Any

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from copyhold.apis.meta import Manifest
from copyhold.manager.permits.signing import ed25519
from copyhold.manager.permits.signing.verify import FindingPart, check
from copyhold.policy.permits.lifecycle import controller_steps
from copyhold.policy.permits.lifecycle.user_steps import apply_request
from copyhold.policy.permits.status.snapshot import Snapshot
from copyhold.policy.permits.status.trail import append, seal_text
from copyhold.policy.permits.status.transition import Transition

START = datetime(2026, 3, 1, 12, 0, 0, tzinfo=UTC)
UID = "0b3c5a1e-0000-4000-8000-000000000001"
ALICE: Manifest = {"name": "alice", "type": "User", "groups": ["sre"], "uid": "u-1"}
BOB: Manifest = {"name": "bob", "type": "User", "groups": ["sre"]}
CAROL: Manifest = {"name": "carol", "type": "User", "groups": []}
MALLORY: Manifest = {"name": "mallory", "type": "User", "groups": []}
ROLE: Manifest = {"kind": "Role", "namespace": "solar", "name": "reader", "uid": "r-1", "rulesDigest": "sha256:11"}
GRANT: Manifest = {"subject": "User/alice", "namespace": "solar", "verbs": ["get"], "apiGroups": [""], "resources": ["pods"]}


def snapshot(*, name: str = "readers", required: int = 2, auto: bool = False, duration: str | None = "30m") -> Snapshot:
    """A rendered snapshot."""
    binding = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": {"name": name}}
    request: Manifest = {
        "template": {"kind": "ResourcePermitTemplate", "name": "pods", "uid": "t-1", "generation": 1},
        "impersonation": {"namespace": "solar", "name": "runner"},
        "approvals": {"auto": auto, "required": required, "selfApproval": "Deny", "validFor": "24h"},
        "resources": [{"name": "0", "policy": {"creation": "Owner"}, "targets": [binding]}],
        "keepFor": "30d",
    }
    return Snapshot(request | ({"duration": duration} if duration else {}), (), (GRANT,), (ROLE,))


@dataclass
class Life:
    """A permit whose transitions are signed as in a cluster. Each transition advances the clock by one second."""

    now: datetime = START
    key: Ed25519PrivateKey = field(default_factory=Ed25519PrivateKey.generate)
    public: dict[str, bytes] = field(default_factory=dict)
    permit: Manifest = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.public = {ed25519.key_id(ed25519.raw(self.key)): ed25519.raw(self.key)}
        metadata = {"namespace": "solar", "name": "inc-1042", "uid": UID, "creationTimestamp": "2026-03-01T12:00:00Z"}
        spec: Manifest = {"template": {"kind": "ResourcePermitTemplate", "name": "pods"}, "requester": dict(ALICE)}
        self.permit = {"apiVersion": "copyhold.dev/v1alpha1", "kind": "ResourcePermit", "metadata": metadata, "spec": spec}
        self.seal()

    def sign(self, data: bytes) -> tuple[str, str]:
        """Sign with the present key."""
        return ed25519.key_id(ed25519.raw(self.key)), ed25519.sign(self.key, data)

    def seal(self) -> None:
        """Sign the request, as admission does."""
        key, signature = self.sign(seal_text(self.permit))
        self.permit["spec"]["requester"]["seal"] = {"key": key, "signature": signature}

    def rotate(self) -> None:
        """Sign with another key from now on."""
        self.key = Ed25519PrivateKey.generate()
        self.public[ed25519.key_id(ed25519.raw(self.key))] = ed25519.raw(self.key)

    def take(self, changed: tuple[Manifest, Transition | None]) -> Life:
        """Record a transition."""
        status, step = changed
        assert step is not None
        stored = append(status, self.permit["metadata"]["uid"], step, self.now, self.sign)
        self.permit = json.loads(json.dumps(self.permit | {"status": stored}))
        self.now += timedelta(seconds=1)
        return self

    @property
    def status(self) -> Manifest:
        """The status as it is now."""
        found: Manifest = self.permit["status"]
        return found

    def ask(self, phase: str, actor: Manifest, **wanted: Any) -> Life:
        """Request a transition, as a user does."""
        change = apply_request(self.permit, self.status | {"phase": phase} | wanted, actor, self.now)
        return self.take((change.status, change.step))

    def created(self) -> Life:
        """Advance to Created."""
        return self.take(controller_steps.create(self.permit, self.now))

    def requested(self, **kind: Any) -> Life:
        """Advance to Requested."""
        return self.created().take(controller_steps.await_review(self.status, snapshot(**kind), self.now))

    def approved(self, **kind: Any) -> Life:
        """Advance to Approved, with two approvals."""
        return self.requested(**kind).ask("Approved", BOB).ask("Approved", CAROL)

    def begun(self, **kind: Any) -> Life:
        """Advance to just before the first write."""
        return self.approved(**kind).take(controller_steps.begin(self.status, self.now))

    def active(self, **kind: Any) -> Life:
        """Advance to Active."""
        return self.begun(**kind).take(controller_steps.activate(self.status, self.now))

    def failed(self) -> Life:
        """Advance to Failed, after the activation was rolled back."""
        return self.begun().take(controller_steps.fail(self.status, "ResourceApplyFailed", "Role solar/reader: no", self.now))

    def auto(self) -> Life:
        """Approve automatically."""
        return self.created().take(controller_steps.auto_approve(self.status, snapshot(auto=True, required=1), self.now))

    def found(self, **known: str) -> list[tuple[FindingPart, int | None]]:
        """The findings of the verification, each with its part and its transition."""
        return [(finding.part, finding.index) for finding in check(self.permit, self.public, **known)]
