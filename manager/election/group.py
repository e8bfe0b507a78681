"""Replicas that reconcile the same kinds form an election group. Each group has its own Leases, so groups do not compete."""

from collections.abc import Iterable
from hashlib import sha256

from copyhold.apis.intent import Family
from copyhold.apis.kind import NATIVE, Kind
from copyhold.apis.meta import GROUP, Manifest
from copyhold.apis.values import value_class
from copyhold.policy.election.leases import MEMBER_PREFIX, SHARD_PREFIX

LABEL = f"{GROUP}/crowd"
FAMILIES = f"{GROUP}/families"
PART_OF = {"app.kubernetes.io/part-of": "copyhold"}

READABLE = 40
"""The maximum length of the readable part of a group's name. A hash after it makes the name unique."""


@value_class
class ElectionGroup:
    """`word` names the kinds of the group. It is empty for the replicas that reconcile all kinds of their API groups."""

    word: str = ""
    families: frozenset[Family] = NATIVE

    @classmethod
    def of(cls, kinds: Iterable[Kind] | None, families: frozenset[Family] = NATIVE) -> ElectionGroup:
        """The group of the replicas that reconcile only these kinds. None means all kinds of their API groups."""
        if kinds is None:
            return cls(families=families)
        names = sorted(kind.crd_name for kind in kinds)
        readable = "-".join(name.partition(".")[0] for name in names)[:READABLE] or "none"
        return cls(f"{readable}-{sha256(' '.join(names).encode()).hexdigest()[:8]}", families)

    @property
    def labels(self) -> dict[str, str]:
        """The labels of the group's Leases."""
        served = ".".join(sorted(self.families - NATIVE))
        return PART_OF | ({LABEL: self.word} if self.word else {}) | ({FAMILIES: served} if served else {})

    def has(self, lease: Manifest) -> bool:
        """Whether a Lease belongs to this group."""
        metadata = lease["metadata"]
        word = (metadata.get("labels") or {}).get(LABEL, "")
        return bool(metadata["name"].startswith((SHARD_PREFIX, MEMBER_PREFIX))) and word == self.word

    def strangers(self, leases: Iterable[Manifest]) -> list[str]:
        """The members of this group that serve other API groups. A shard may assign them a parent that they do not reconcile."""
        members = (lease for lease in leases if self.has(lease) and lease["metadata"]["name"].startswith(MEMBER_PREFIX))
        holders = {(each.get("spec") or {}).get("holderIdentity") for each in members if served_by(each) != self.families}
        return sorted(holder for holder in holders if holder)

    def named(self, lease: str) -> str:
        """The name of a Lease on the server, from its name in `policy.election`."""
        return f"{lease}.{self.word}" if self.word else lease

    def plain(self, lease: str) -> str:
        """The name of a Lease in `policy.election`, from its name on the server."""
        return lease.removesuffix(f".{self.word}") if self.word else lease


def served_by(lease: Manifest) -> frozenset[Family]:
    """The API groups that the holder of a Lease serves. API groups that this version does not know are left out."""
    words = ((lease["metadata"].get("labels") or {}).get(FAMILIES) or "").split(".")
    return NATIVE | {family for family in Family if family in words}
