"""Nothing unsigned is applied, even if an administrator deletes the webhooks and writes as the controller.

An attacker who also has the private keys from the controller's namespace is out of scope.
"""

from base64 import b64encode
from collections.abc import Callable, Mapping
from hashlib import sha256
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from copyhold.policy.kube.canonical import canonical
from tests.scenario.permits.tampering import absent, active, as_the_manager, given, look, says, without_webhooks
from tests.support.api import Manifest, ref
from tests.support.permit.forgery import approval, unsigned
from tests.support.permits import Permits

pytestmark = pytest.mark.e2e

FUTURE = "2099-01-01T00:00:00Z"
FAILURE = {"stage": "Activation", "retryPhase": "Approved", "reason": "ResourceApplyFailed", "message": "try again"}
Forge = Callable[[Manifest], Manifest]


def other_targets(permit: Manifest) -> Manifest:
    """Other targets under the signed digest."""
    groups = [group | {"targets": [_seized(permit)]} for group in permit["status"]["request"]["resources"]]
    return {"request": {"resources": groups}}


def _seized(permit: Manifest) -> Manifest:
    return ref("v1", "ConfigMap", "seized", permit["metadata"]["namespace"])


BEFORE: Mapping[str, Forge] = {
    "only the phase": lambda _: {"phase": "Retrying", "failure": FAILURE},
    "an approval": approval,
    "active at once": lambda permit: {
        **approval(permit),
        "phase": "Active",
        "active": {"from": "2026-01-01T00:00:00Z", "until": FUTURE},
        "transitions": unsigned(permit, "Active", "ActivatedBySystem", until=FUTURE),
    },
    "other targets": other_targets,
    "another ServiceAccount": lambda _: {"request": {"impersonation": {"namespace": "kube-system", "name": "root"}}},
    "no audit trail": lambda permit: {**approval(permit), "transitions": []},
}


@pytest.mark.parametrize("word", BEFORE)
def test_forged_status_creates_no_targets(permits: Permits, word: str) -> None:
    manager = permits.stage.manager(permits=True)
    permit = permits.asked(permits.template(defaultDuration="1h"))
    without_webhooks(permits)
    as_the_manager(permits, permit, **BEFORE[word](permit))
    look(manager)
    message = says(permits, permit, "TrailBroken")
    assert "nothing is applied" in message
    assert "request a new one" in message
    manager.restart()
    says(permits, permit, "TrailBroken")
    manager.idle()
    absent(permits, given(permits))
    absent(permits, _seized(permit))


def test_approved_phase_without_approvals_ends_the_permit_at_once(permits: Permits) -> None:
    manager = permits.stage.manager(permits=True)
    permit = permits.asked(permits.template(defaultDuration="1h"))
    as_the_manager(permits, permit, phase="Approved")
    permits.ended(permit)
    assert "ActivationBegun" not in [each["reason"] for each in manager.transitions]


def test_unsigned_transition_by_an_administrator_is_ignored(permits: Permits) -> None:
    """Without the webhook, the admission policies accept a transition in the sender's own name."""
    manager = permits.stage.manager(permits=True)
    permit = permits.asked(permits.template())
    without_webhooks(permits)
    root = {"name": "root", "type": "User", "groups": ["system:masters"]}
    forged = approval(permit)
    digest = permit["status"]["request"]["digest"]
    said = {"reviewer": root, "time": permit["status"]["transitions"][-1]["timestamp"], "digest": digest}
    forged["review"] = {"verdict": "Approved", "reviewer": root, "digest": digest, "approvals": [said]}
    forged["transitions"][-1] |= {"actor": root}
    permits.patch(permit, by="root", groups=("system:masters",), **forged).expect(200)
    says(permits, permit, "TrailBroken")
    manager.idle()
    absent(permits, given(permits))


def test_permit_created_without_the_webhook_is_not_processed(permits: Permits) -> None:
    manager = permits.stage.manager(permits=True)
    template = permits.template(approvals={"auto": True})
    without_webhooks(permits)
    for requester in ({}, {"requester": {"name": permits.alice, "type": "User"}}):
        permit = permits.ask(template, **requester).expect(201).body
        message = says(permits, permit, "TrailBroken")
        assert "bypassed admission" in message
    manager.idle()
    absent(permits, given(permits))


ACTIVE: Mapping[str, Forge] = {
    "a later end": lambda _: {"active": {"until": FUTURE}},
    "no end": lambda _: {"active": {"until": None}},
    "other targets": other_targets,
    "a longer duration": lambda _: {"request": {"duration": "9000h"}},
    "a truncated audit trail": lambda permit: {"transitions": permit["status"]["transitions"][:-1], "phase": "Approved"},
    "no audit trail": lambda _: {"transitions": []},
    "an older status": lambda permit: {
        "phase": "Requested",
        "transitions": permit["status"]["transitions"][:2],
        "review": {"verdict": "Pending", "reviewer": None, "approvals": None, "digest": None},
        "active": None,
        "keepUntil": None,
    },
    "an unsigned system entry": lambda permit: {"transitions": unsigned(permit, "Active", "ActivatedBySystem", until=FUTURE)},
    "an emptied inventory": lambda _: {"processedItems": None, "size": 0, "active": {"until": FUTURE}},
}


@pytest.mark.parametrize("word", ACTIVE)
def test_targets_are_deleted_when_the_audit_trail_stops_verifying(permits: Permits, word: str) -> None:
    manager = permits.stage.manager(permits=True)
    permit = active(permits, permits.template(defaultDuration="1h", keepFor="1h"))
    without_webhooks(permits)
    as_the_manager(permits, permit, **ACTIVE[word](permit))
    permits.stage.gone(given(permits))
    says(permits, permit, "TrailBroken")
    manager.idle()
    absent(permits, given(permits))
    absent(permits, _seized(permit))


@pytest.mark.parametrize("word", ["a later end", "no end", "other targets", "no audit trail", "an emptied inventory"])
def test_targets_of_a_permit_forged_during_an_outage_are_deleted(permits: Permits, word: str) -> None:
    manager = permits.stage.manager(permits=True)
    permit = active(permits, permits.template(defaultDuration="1h", keepFor="1h"))
    manager.stop()
    without_webhooks(permits)
    as_the_manager(permits, permit, **ACTIVE[word](permit))
    manager.start()
    permits.stage.gone(given(permits))
    says(permits, permit, "TrailBroken")


@pytest.mark.parametrize("running", [True, False], ids=["controller running", "controller stopped"])
def test_targets_hidden_by_a_forged_denial_are_deleted(permits: Permits, running: bool) -> None:
    manager = permits.stage.manager(permits=True)
    permit = active(permits, permits.template(defaultDuration="1h"))
    if not running:
        manager.stop()
    forged = {"phase": "Denied", "transitions": unsigned(permit, "Denied", "DeniedByReviewer")}
    as_the_manager(permits, permit, processedItems=None, size=0, **forged)
    if not running:
        manager.start()
    permits.stage.gone(given(permits))


def test_permit_with_a_broken_audit_trail_can_be_ended(permits: Permits) -> None:
    manager = permits.stage.manager(permits=True)
    permit = active(permits, permits.template(defaultDuration="1h"))
    as_the_manager(permits, permit, active={"until": FUTURE})
    look(manager)
    permits.stage.gone(given(permits))
    says(permits, permit, "TrailBroken")
    permits.patch(permit, phase="Expired").expect(200)
    permits.ended(permit)


def test_signature_with_a_key_published_by_an_attacker_is_rejected(permits: Permits) -> None:
    stage = permits.stage
    manager = stage.manager(permits=True)
    permit = permits.asked(permits.template())
    key = Ed25519PrivateKey.generate()
    keys = ref("v1", "ConfigMap", "copyhold-permit-keys", "copyhold-system")
    public = b64encode(key.public_key().public_bytes_raw()).decode()
    stage.api.merge_patch(keys, {"data": {"forged0000000000": public}}).expect(200)
    try:
        without_webhooks(permits)
        forged = approval(permit)
        forged["transitions"][-1] |= {"key": "forged0000000000"}
        as_the_manager(permits, permit, **_signed(forged, permit, key))
        assert permits.reaches(permit, "Expired")["status"]["transitions"][3]["reason"] == "SigningKeyUnknown"
        manager.idle()
        absent(permits, given(permits))
    finally:
        stage.api.merge_patch(keys, {"data": {"forged0000000000": None}}).expect(200)


def _signed(forged: Manifest, permit: Manifest, key: Any) -> Manifest:
    """Hash the last transition like an audit trail entry, and sign it with this key."""
    *before, last = forged["transitions"]
    outside = {"hash", "key", "signature", "eventTime"}
    text = {
        "permit": permit["metadata"]["uid"],
        "transition": {name: value for name, value in last.items() if name not in outside},
    }
    hashed = f"sha256:{sha256(canonical(text)).hexdigest()}"
    made = last | {"hash": hashed, "signature": b64encode(key.sign(hashed.encode())).decode()}
    return forged | {"transitions": [*before, made]}
