"""Verifies a permit from its own content and the public keys, without a cluster, a clock or a private key.

| Part | Check |
| --- | --- |
| seal | a known key signed the namespace, the name and the spec, including the requester |
| trail | the audit trail is complete, and a known key signed each entry (`policy.permits.status.trail`) |
| requester, phase | they match the first and the last transition, respectively |
| snapshot | it matches its digest, and the last transition was signed with that digest |
| end | it matches the transition that grants the access |
| approvals | there are enough, and each matches a transition (reviewer, time, digest) since the last review began |

If there is a finding, the controller revokes what the permit granted. `copyhold permit verify` prints the findings.
`processedItems`, `addedGrants`, `remains`, the Ready condition and `keepUntil` are not signed. A truncated audit trail can be
detected only by comparing it with the transition hashes in Events and logs.
"""

from collections.abc import Iterator, Mapping
from enum import StrEnum
from functools import partial
from typing import Any

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.permits.signing import ed25519
from copyhold.policy.kube.canonical import canonical
from copyhold.policy.permits.approval.approvals import required_approvals
from copyhold.policy.permits.status.reasons import TransitionReason, approved_by
from copyhold.policy.permits.status.snapshot import digest
from copyhold.policy.permits.status.trail import Verify, seal_texts, verify


class FindingPart(StrEnum):
    """The part of a permit that fails verification."""

    SEAL = "seal"
    TRAIL = "trail"
    REQUESTER = "requester"
    PHASE = "phase"
    SNAPSHOT = "snapshot"
    END = "end"
    APPROVALS = "approvals"


@value_class
class Finding:
    """A verification error. `index` is the index of the transition that it concerns, if any."""

    part: FindingPart
    message: str
    index: int | None = None

    def __str__(self) -> str:
        return self.message


def check(permit: Manifest, public: Mapping[str, bytes], *, known: str = "") -> list[Finding]:
    """Return all verification errors of a permit. The list is empty if the permit is valid.

    `public` has the raw public keys by ID. `known` is the hash of a transition that must be in the audit trail.
    """
    return _check(permit, partial(ed25519.verify, public), known)


def lacks_only_keys(permit: Manifest, public: Mapping[str, bytes], *, known: str = "") -> bool:
    """Whether unknown keys are the only error, as after a replacement of the keys. Such a permit may still be forged.

    Its hashes are intact, so a new entry cannot make changed content valid.
    """

    def verifier(key: str, data: bytes, signature: str) -> bool | None:
        return key not in public or ed25519.verify(public, key, data, signature)

    return any(key not in public for key in key_ids(permit)) and not _check(permit, verifier, known)


def _check(permit: Manifest, verifier: Verify, known: str) -> list[Finding]:
    permit = {field: _dict_field(permit, field) for field in ("metadata", "spec", "status")}
    found = list(_check_seal(permit, verifier))
    transitions = _as_list(permit["status"].get("transitions"))
    broken = verify(transitions, str(permit["metadata"].get("uid") or ""), verifier, known=known)
    if broken is not None:
        # A broken audit trail is unreliable, so nothing is compared with it.
        return [*found, Finding(FindingPart.TRAIL, broken.message, broken.index)]
    return found + [finding for compare in _COMPARISONS for finding in compare(permit, transitions)]


def key_ids(permit: Manifest) -> frozenset[str]:
    """The ids of the keys that a permit was signed with."""
    links = [
        _dict_field(_dict_field(permit, "spec"), "requester").get("seal"),
        *_as_list(_dict_field(permit, "status").get("transitions")),
    ]
    return frozenset(link["key"] for link in links if isinstance(link, dict) and isinstance(link.get("key"), str))


def _check_seal(permit: Manifest, verifier: Verify) -> Iterator[Finding]:
    seal = _dict_field(_dict_field(permit["spec"], "requester"), "seal")
    key, signature = seal.get("key"), seal.get("signature")
    if not isinstance(key, str) or not isinstance(signature, str):
        yield Finding(FindingPart.SEAL, "spec.requester.seal is missing: the permit bypassed admission: request a new one")
        return
    named, unnamed = seal_texts(permit)
    valid = verifier(key, named, signature) or verifier(key, unnamed, signature)
    if valid is None:
        yield Finding(
            FindingPart.SEAL, f"spec.requester.seal was signed by an unknown key: look for {key!r} in the published keys"
        )
    elif not valid:
        yield Finding(FindingPart.SEAL, "spec does not match spec.requester.seal: it was changed, or copied from another permit")


def _check_requester(permit: Manifest, transitions: list[Manifest]) -> Iterator[Finding]:
    requester = {key: value for key, value in _dict_field(permit["spec"], "requester").items() if key != "seal"}
    if transitions and canonical(transitions[0]["actor"]) != canonical({"groups": [], **requester}):
        yield Finding(FindingPart.REQUESTER, "spec.requester is not the actor of status.transitions[0]", 0)


def _check_phase(permit: Manifest, transitions: list[Manifest]) -> Iterator[Finding]:
    phase, last = permit["status"].get("phase"), transitions[-1].get("type") if transitions else None
    if phase != last:
        told = f"the last transition leads to {last}" if last else "there is no transition"
        yield Finding(FindingPart.PHASE, f"status.phase is {phase or 'empty'}, and {told}", _last_index(transitions))


def _check_snapshot(permit: Manifest, transitions: list[Manifest]) -> Iterator[Finding]:
    status = permit["status"]
    request = _dict_field(status, "request")
    signed = transitions[-1].get("digest") if transitions else None
    if request.get("digest") != signed:
        told = "has a different digest" if signed else "has no digest"
        message = f"status.request.digest is not the signed digest: the last transition {told}"
        yield Finding(FindingPart.SNAPSHOT, message, _last_index(transitions))
    if request.get("digest") and request["digest"] != digest(
        request, _as_list(status.get("grants")), _as_list(status.get("roles"))
    ):
        message = "status.request, status.grants or status.roles does not match status.request.digest: the snapshot was changed"
        yield Finding(FindingPart.SNAPSHOT, message)


def _check_end(permit: Manifest, transitions: list[Manifest]) -> Iterator[Finding]:
    given = [each for each in transitions if each["type"] == Phase.ACTIVE or each["reason"] == TransitionReason.ACTIVATION_BEGUN]
    active = permit["status"].get("active")
    if active is None and not (given and given[-1] is transitions[-1]):
        return  # the permit is not active, and no activation is in progress
    signed, says = given[-1].get("until") if given else None, _dict_field({"active": active}, "active").get("until")
    if not given or says != signed:
        told = f"{signed or 'no end'} was signed" if given else "no transition activated the permit"
        yield Finding(
            FindingPart.END, f"status.active.until is {says or 'absent'}, and {told}", given[-1]["index"] if given else None
        )


def _check_approvals(permit: Manifest, transitions: list[Manifest]) -> Iterator[Finding]:
    status = permit["status"]
    approvals, rules = (
        _as_list(_dict_field(status, "review").get("approvals")),
        _dict_field(_dict_field(status, "request"), "approvals"),
    )
    said = [_transition_key(each) for each in _since_review(transitions) if _is_approval(each, auto=bool(rules.get("auto")))]
    proved = []
    for index, approval in enumerate(approvals):
        mine = _approval_key(approval if isinstance(approval, dict) else {})
        if mine in said:
            said.remove(mine)  # one transition is one approval
            proved.append(approval)
        else:
            yield Finding(FindingPart.APPROVALS, f"status.review.approvals[{index}] has no transition since the review began")
    wanted = required_approvals(rules, proved)
    if status.get("phase") in (Phase.APPROVED, Phase.ACTIVE) and len(approvals) < wanted:
        yield Finding(
            FindingPart.APPROVALS, f"status.review.approvals has {len(approvals)} of the {wanted} approvals that are required"
        )


def _last_index(transitions: list[Manifest]) -> int | None:
    return len(transitions) - 1 if transitions else None


def _since_review(transitions: list[Manifest]) -> list[Manifest]:
    """The transitions after the start of the last review. Starting a review clears the earlier approvals."""
    asked = [at for at, each in enumerate(transitions) if each["type"] == Phase.REQUESTED]
    begun = [at for at in asked if transitions[at]["reason"] != TransitionReason.APPROVAL_RECORDED]
    return transitions[begun[-1] + 1 :] if begun else transitions


def _is_approval(transition: Manifest, *, auto: bool) -> bool:
    """Whether a transition is an approval by its actor. With `auto`, a successful retry also counts as an approval."""
    reason = transition["reason"]
    return reason in (TransitionReason.APPROVAL_RECORDED, approved_by(transition["actor"])) or (
        auto and reason == TransitionReason.RETRY_SUCCEEDED
    )


def _transition_key(transition: Manifest) -> bytes:
    return canonical([transition["actor"], transition["timestamp"], transition.get("digest")])


def _approval_key(approval: Manifest) -> bytes:
    return canonical([approval.get("reviewer"), approval.get("time"), approval.get("digest")])


_COMPARISONS = (_check_requester, _check_phase, _check_snapshot, _check_end, _check_approvals)


# An exported file may contain anything, so a value of the wrong type is treated as absent.


def _dict_field(holder: Manifest, field: str) -> Manifest:
    found = holder.get(field)
    return found if isinstance(found, dict) else {}


def _as_list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else []
