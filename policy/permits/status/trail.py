"""The tamper-evident audit trail of a permit. Each transition is signed and includes the hash of the previous one.

    text       canonical JSON of {"permit": <uid>, "transition": <all fields but hash, key, signature and eventTime>}
    hash       "sha256:" and the hexadecimal SHA-256 of that text
    previous   the hash of the previous transition; absent in the first one
    signature  of the ASCII bytes of `hash`, made with the key whose ID is `key`

Every transition includes the digest of the snapshot, and one that grants access includes its end (`until`). If `verify` finds no
flaw, each entry was signed for this permit, in this order. Entries that were removed from the end can be detected only with a
hash that was recorded elsewhere, such as in Events or logs.
"""

from collections.abc import Callable, Mapping, Sequence
from datetime import datetime
from enum import StrEnum
from hashlib import sha256
from typing import Any

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.policy.kube.canonical import canonical
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.permits.status.transition import Transition
from copyhold.policy.upgrade.permits import signed_seal

Sign = Callable[[bytes], tuple[str, str]]
"""Signs bytes. Returns the ID of the key, and the signature in base64."""

Verify = Callable[[str, bytes, str], bool | None]
"""Verifies (key ID, signed bytes, signature in base64). Returns None if the key is unknown."""

_UNHASHED_FIELDS = frozenset({"hash", "key", "signature", "eventTime"})
"""The hash, its signature, and the time of the Event are all set after the hash is computed."""


class Flaw(StrEnum):
    """The reason why an entry of the audit trail fails verification."""

    SHAPE = "shape"  # the entry is not an object
    INDEX = "index"  # its index does not match its position
    PREVIOUS = "previous"  # `previous` is not the hash of the previous entry
    HASH = "hash"  # its content does not match its hash
    UNSIGNED = "unsigned"
    UNKNOWN_KEY = "unknown key"
    SIGNATURE = "signature"
    CUT = "cut"  # a transition with a known hash is missing


_MESSAGES = {
    Flaw.SHAPE: "it is not a transition",
    Flaw.INDEX: "its index is wrong: a transition was removed, inserted or moved",
    Flaw.PREVIOUS: "it does not contain the hash of the previous transition",
    Flaw.HASH: "its content does not match its hash",
    Flaw.UNSIGNED: "it has no signature",
    Flaw.UNKNOWN_KEY: "it was signed by an unknown key: look for the id in the published keys",
    Flaw.SIGNATURE: "its signature does not match the key that it names",
    Flaw.CUT: "the audit trail has no transition with the known hash",
}


@value_class
class Broken:
    """The index and the flaw of the first entry that fails verification."""

    index: int
    flaw: Flaw

    @property
    def message(self) -> str:
        """A sentence that names the field."""
        return f"status.transitions[{self.index}] fails verification: {_MESSAGES[self.flaw]}"


def append(status: Manifest, uid: str, step: Transition, now: datetime, sign: Sign | None) -> Manifest:
    """Return the status with one more transition. Without `sign` (a dry run) it is unsigned, and would fail verification."""
    transitions = list(status.get("transitions") or [])
    made: Manifest = {
        "index": len(transitions),
        "type": str(step.type),
        "timestamp": format_time(now),
        "actor": {key: value for key, value in step.actor.items() if value is not None},
        "reason": step.reason,
    }
    optional = {
        "message": step.message,
        "until": step.until,
        "digest": (status.get("request") or {}).get("digest"),
        "previous": head(status),
    }
    made |= {key: value for key, value in optional.items() if value}
    made["hash"] = hash_of(uid, made)
    if sign is not None:
        made["key"], made["signature"] = sign(made["hash"].encode())
    return status | {"transitions": [*transitions, made]}


def head(status: Manifest) -> str:
    """The hash of the last transition; empty before the first."""
    transitions = status.get("transitions") or []
    return str(transitions[-1].get("hash") or "") if transitions else ""


def end_entry(status: Manifest) -> Manifest:
    """The transition that made the permit Expired, which need not be the last. Empty if there is none."""
    return next((each for each in status.get("transitions") or () if each.get("type") == Phase.EXPIRED), {})


def hash_of(uid: str, transition: Manifest) -> str:
    """The hash that a transition of the permit with this UID must carry."""
    covered = {key: value for key, value in transition.items() if key not in _UNHASHED_FIELDS}
    return "sha256:" + sha256(canonical({"permit": uid, "transition": covered})).hexdigest()


def verify(transitions: Sequence[Any], uid: str, verifier: Verify, *, known: str = "") -> Broken | None:
    """Return the first invalid entry of an audit trail, or None. `known` is the hash of a transition that must be in it."""
    previous = ""
    for index, transition in enumerate(transitions):
        flaw = _flaw(transition, index, previous, uid, verifier)
        if flaw is not None:
            return Broken(index, flaw)
        previous = transition["hash"]
    if known and all(transition["hash"] != known for transition in transitions):
        return Broken(len(transitions), Flaw.CUT)
    return None


def _flaw(transition: Any, index: int, previous: str, uid: str, verifier: Verify) -> Flaw | None:
    if not isinstance(transition, Mapping):
        return Flaw.SHAPE
    if transition.get("index") != index:
        return Flaw.INDEX
    if transition.get("previous", "") != previous:
        return Flaw.PREVIOUS
    if transition.get("hash") != hash_of(uid, dict(transition)):
        return Flaw.HASH
    key, signature = transition.get("key"), transition.get("signature")
    if not isinstance(key, str) or not isinstance(signature, str) or not key or not signature:
        return Flaw.UNSIGNED
    right = verifier(key, transition["hash"].encode(), signature)
    if right is None:
        return Flaw.UNKNOWN_KEY
    return None if right else Flaw.SIGNATURE


# The signature of the request (`spec.requester.seal`).


def seal_text(permit: Manifest) -> bytes:
    """The text that the admission webhook signs for a new permit.

    It is the canonical JSON of the namespace, the name, and the spec without key and signature. A permit with `generateName` has
    no name at admission, so an empty name is signed.
    """
    return _seal_text(permit, (permit.get("metadata") or {}).get("name") or "")


def seal_texts(permit: Manifest) -> tuple[bytes, bytes]:
    """The two texts that may have been signed for a stored permit: with its name, and with an empty name."""
    return seal_text(permit), _seal_text(permit, "")


def _seal_text(permit: Manifest, name: str) -> bytes:
    spec = dict(permit.get("spec") or {})
    if isinstance(spec.get("requester"), Mapping):
        requester = dict(spec["requester"])
        seal = requester.pop("seal", None)
        spec["requester"] = requester | signed_seal(seal)
    return canonical({"name": name, "namespace": (permit.get("metadata") or {}).get("namespace") or "", "spec": spec})
