"""The lineage of a target: the queries and the copied objects from which it descends. An annotation stores their digests."""

from collections.abc import Iterable
from functools import lru_cache
from hashlib import blake2b
from typing import NamedTuple

from copyhold.apis.meta import Key

MAX_INHERITED = 200
"""How many ancestors of its sources a target keeps."""

_QUERY = "q"
_OBJECT = "o"
_MERGED = {_QUERY: f"{_QUERY}m", _OBJECT: "m"}
_DIGITS = 12


class Lineage(NamedTuple):
    """The ancestors of a target. Its own group has the `direct` ones, and its sources have the `inherited` ones."""

    direct: frozenset[str] = frozenset()
    inherited: frozenset[str] = frozenset()
    siblings: frozenset[str] = frozenset()  # for the copy of a copy: the fingerprints of its source; they are not stored
    via: Key | None = None  # that source

    @property
    def ancestors(self) -> frozenset[str]:
        """Both sets together."""
        return self.direct | self.inherited

    @property
    def is_copy(self) -> bool:
        """Whether the target has a single source object."""
        return any(ancestor.startswith(_OBJECT) for ancestor in self.direct)

    def is_detour_of(self, other: Lineage) -> bool:
        """Whether this copy gets the same original as the other one, through further copies."""
        return self.is_copy and other.is_copy and other.direct <= self.inherited

    def joined(self, other: Lineage) -> Lineage:
        """The lineage of a target that descends from both."""
        return Lineage(self.direct | other.direct, self.inherited | other.inherited, self.siblings & other.siblings)


NO_LINEAGE = Lineage()


def query_id(*parts: str) -> str:
    """The ancestor that stands for a query."""
    return _QUERY + fingerprint("\n".join(parts))


def object_id(key: Key) -> str:
    """The ancestor that stands for a copied object. It has no UID, so it also covers a later object with that name."""
    return _OBJECT + fingerprint("\n".join(key))


def as_merged(ancestors: Iterable[str]) -> frozenset[str]:
    """The ancestors as an adopted object passes them on: only some of its fields descend from them, so no query leaves it out."""
    split = ((ancestor[:-_DIGITS], ancestor[-_DIGITS:]) for ancestor in ancestors)
    return frozenset(_MERGED.get(prefix, prefix) + digest for prefix, digest in split)


def queries_among(ancestors: Iterable[str]) -> frozenset[str]:
    """The ancestors that stand for queries."""
    return frozenset(ancestor for ancestor in ancestors if ancestor.startswith(_QUERY))


@lru_cache(maxsize=256)
def format_lineage(lineage: Lineage) -> str:
    """The value of the annotation, or "" for a target without sources."""
    return f"{','.join(sorted(lineage.direct))};{','.join(sorted(lineage.inherited)[:MAX_INHERITED])}".removesuffix(";")


def parse_lineage(text: str) -> Lineage:
    """The inverse of `format_lineage`."""
    direct, _, inherited = text.partition(";")
    return Lineage(frozenset(direct.split(",")) - {""}, frozenset(inherited.split(",")) - {""})


def fingerprint(text: str) -> str:
    """A short digest, or "" for an empty text."""
    return text and blake2b(text.encode(), digest_size=_DIGITS // 2).hexdigest()


def is_outdated(stated: str, lineage: Lineage) -> bool:
    """Whether an annotation with this fingerprint needs an apply. A missing one waits until a source has a lineage."""
    return bool(stated or lineage.inherited) and stated != fingerprint(format_lineage(lineage))
