"""Replicas that reconcile the same kinds form an election group. Each group has its own Leases, so groups do not compete."""

from collections.abc import Iterable
from dataclasses import dataclass
from hashlib import sha256

from apis.intent import Family
from apis.kind import NATIVE, Kind
from apis.meta import GROUP, Manifest
from policy.election.leases import MEMBER_PREFIX, SHARD_PREFIX

LABEL = f"{GROUP}/crowd"
FAMILIES = f"{GROUP}/families"
PART_OF = {"app.kubernetes.io/part-of": "copyhold"}

READABLE = 40
"""Characters of a word that tell a reader which kinds it stands for; the rest tells crowds apart."""


@dataclass(frozen=True, slots=True)
class ElectionGroup:
    """`word` stands for the kinds; "" is the crowd of those that work for all of them, as far as they serve their `families`."""

    word: str = ""
    families: frozenset[Family] = NATIVE

    @classmethod
    def of(cls, kinds: Iterable[Kind] | None, families: frozenset[Family] = NATIVE) -> "ElectionGroup":
        """The crowd of those that work for these kinds only; None: for all of their families."""
        if kinds is None:
            return cls(families=families)
        names = sorted(kind.crd_name for kind in kinds)
        readable = "-".join(name.partition(".")[0] for name in names)[:READABLE] or "none"
        return cls(f"{readable}-{sha256(' '.join(names).encode()).hexdigest()[:8]}", families)

    @property
    def labels(self) -> dict[str, str]:
        """Those of its Leases."""
        served = ".".join(sorted(self.families - NATIVE))
        return PART_OF | ({LABEL: self.word} if self.word else {}) | ({FAMILIES: served} if served else {})

    def has(self, lease: Manifest) -> bool:
        """Is this Lease one of its own?"""
        metadata = lease["metadata"]
        word = (metadata.get("labels") or {}).get(LABEL, "")
        return bool(metadata["name"].startswith((SHARD_PREFIX, MEMBER_PREFIX))) and word == self.word

    def strangers(self, leases: Iterable[Manifest]) -> list[str]:
        """Who is of this crowd by these Leases, and serves other families: what falls to one of them may be no affair of his."""
        members = (lease for lease in leases if self.has(lease) and lease["metadata"]["name"].startswith(MEMBER_PREFIX))
        holders = {(each.get("spec") or {}).get("holderIdentity") for each in members if served_by(each) != self.families}
        return sorted(holder for holder in holders if holder)

    def named(self, lease: str) -> str:
        """What the server calls a Lease that policy calls so."""
        return f"{lease}.{self.word}" if self.word else lease

    def plain(self, lease: str) -> str:
        """The other way round."""
        return lease.removesuffix(f".{self.word}") if self.word else lease


def served_by(lease: Manifest) -> frozenset[Family]:
    """The families that the holder of a Lease of ours serves. Those of a later version are not known here, and left out."""
    words = ((lease["metadata"].get("labels") or {}).get(FAMILIES) or "").split(".")
    return NATIVE | {family for family in Family if family in words}
