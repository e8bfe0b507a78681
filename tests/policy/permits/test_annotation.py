"""Transitions that are requested with the annotation: permissions, and single use of a signed request."""

import json
from hashlib import sha256

import pytest

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.copyhold.resourcepermit import TRANSITION
from copyhold.apis.meta import Manifest
from copyhold.policy.permits.lifecycle.annotation import authorize, parse, pending, perform, signed
from copyhold.policy.permits.status.errors import Refused
from tests.policy.permits.build import ALICE, NOW, SUE, TOM, at, in_phase, permit, requested, rules, snapshot


def sign(data: bytes) -> tuple[str, str]:
    """A stand-in for a signature."""
    return "k", sha256(data).hexdigest()


def performed(stored: Manifest, value: str, minutes: float = 5) -> tuple[str, str] | None:
    """The phase and the actor that the controller records for this annotation, if any."""
    stored = stored | {"metadata": stored["metadata"] | {"annotations": {TRANSITION: value}}}
    request = pending(stored)
    change = request and perform(stored, request, lambda _key, data, signature: sign(data)[1] == signature, at(minutes))
    return (change.step.type, change.step.actor["name"]) if change else None


def at_head(status: Manifest, head: str, **metadata: str) -> Manifest:
    """A permit whose last transition has this hash."""
    return permit(status | {"transitions": [*status["transitions"][:-1], status["transitions"][-1] | {"hash": head}]}, **metadata)


def value(phase: str, *, signer=sign) -> str:
    """The annotation that admission stores for sue's request, when the last transition has the hash `one`."""
    stored = at_head(requested(), "one")
    return signed(stored, parse(phase, stored), SUE, NOW, signer)


@pytest.mark.parametrize(
    ("stored", "annotation", "expected"),
    [
        pytest.param(at_head(requested(), "one"), value("Approved"), ("Approved", "sue"), id="at the signed audit trail entry"),
        pytest.param(at_head(requested(), "two"), value("Approved"), None, id="after another transition"),
        pytest.param(at_head(in_phase(Phase.ACTIVE), "two"), value("Expired"), ("Expired", "sue"), id="an expiry at any entry"),
        pytest.param(at_head(in_phase(Phase.EXPIRED), "two"), value("Expired"), None, id="already expired"),
        pytest.param(at_head(requested(), "one", uid="other"), value("Expired"), None, id="on another permit"),
        pytest.param(at_head(requested(), "one"), value("Denied").replace("Denied", "Approved"), None, id="edited"),
        pytest.param(at_head(requested(), "one"), value("Expired", signer=None), None, id="from a dry run"),
        pytest.param(at_head(requested(), "one"), "Expired", None, id="written without the webhook"),
        pytest.param(
            at_head(requested(snapshot(rules(deadline="1m"))), "one"), value("Approved"), None, id="past the approval deadline"
        ),
    ],
)
def test_the_controller_performs_only_what_admission_signed(stored: Manifest, annotation: str, expected: object) -> None:
    assert performed(stored, annotation) == expected


@pytest.mark.parametrize(
    ("kind", "actor", "may_review", "allowed"),
    [
        ("ResourcePermitTemplate", ALICE, False, {"Expired"}),
        ("GlobalResourcePermitTemplate", ALICE, False, {"Expired"}),
        ("ResourcePermitTemplate", TOM, False, set()),
        ("ResourcePermitTemplate", TOM, True, {"Approved", "Denied", "Expired", "Retrying"}),
        ("GlobalResourcePermitTemplate", TOM, True, set()),
    ],
)
@pytest.mark.parametrize("phase", ["Approved", "Denied", "Expired", "Retrying"])
def test_allowed_phases_depend_on_the_role_of_the_user(
    kind: str, actor: Manifest, may_review: bool, allowed: set[str], phase: str
) -> None:
    stored = permit(requested())
    stored["spec"]["template"]["kind"] = kind
    try:
        authorize(stored, {"phase": phase}, actor, may_review=may_review)
    except Refused as refused:
        assert (refused.code, phase in allowed) == (403, False)  # noqa: PT017 - both outcomes are in the table
    else:
        assert phase in allowed


@pytest.mark.parametrize(
    "text", ["", "expired", "{", "{}", '{"phase": ["Expired"]}', value("Expired"), pytest.param("{" + '"a":[' * 9999, id="deep")]
)
def test_a_malformed_value_is_refused(text: str) -> None:
    with pytest.raises(Refused) as caught:
        parse(text, permit(requested()))
    assert caught.value.code == 422


def test_only_the_fields_of_a_status_patch_are_signed() -> None:
    sent = {"phase": "Approved", "review": {"message": "ok", "reviewer": TOM}, "request": {"duration": "5m", "resources": []}}
    expected = {"phase": "Approved", "review": {"message": "ok", "digest": ""}, "request": {"duration": "5m"}}
    assert parse(json.dumps(sent), permit(requested())) == expected
