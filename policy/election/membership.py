"""Assigns parents to shards, and spreads the shards evenly over the live replicas with a rendezvous hash."""

from collections.abc import Iterable, Mapping
from functools import lru_cache
from hashlib import blake2b


@lru_cache(maxsize=256)  # the same parent and namespace are hashed for many targets in a row
def stable_hash(text: str) -> int:
    """A 64-bit hash that is the same in every process and version (the built-in `hash` of a string is salted per process)."""
    return int.from_bytes(blake2b(text.encode("utf-8", "surrogatepass"), digest_size=8).digest(), "big")


def shard_of(uid: str, shards: int) -> int:
    """The shard (0 <= shard < `shards`) that a parent belongs to, by its UID."""
    return stable_hash(uid) % shards


def owner(shard: int, members: Iterable[str], shards: int) -> str | None:
    """The member to which `shard` is assigned, or None if there are no members. The order of `members` does not matter.

    The numbers of shards of any two members differ by at most one. With four shards, a plain rendezvous hash would leave one of
    two replicas idle in one case out of eight. Within that limit the highest hash wins, so few shards move when members change.
    """
    return _owners(shards, tuple(sorted(members))).get(shard)


@lru_cache(maxsize=16)
def _owners(shards: int, members: tuple[str, ...]) -> Mapping[int, str]:
    """The owner of each shard. Pairs are taken in descending order of their hash, while the member has capacity."""
    if not members:
        return {}
    pairs = [(stable_hash(f"{shard}/{member}"), member, shard) for member in members for shard in range(shards)]
    share, larger = divmod(shards, len(members))  # shards for each member, and members that get one more
    count = dict.fromkeys(members, 0)
    found: dict[int, str] = {}
    for _, member, shard in sorted(pairs, reverse=True):
        if shard in found or count[member] > share or (count[member] == share and not larger):
            continue
        larger -= count[member] == share
        count[member] += 1
        found[shard] = member
    return found
