"""Placeholders are members without a process. They make outdated replicas assign no shard to themselves.

Outdated replicas (`policy/upgrade/leases.py`) divide the shards among the holders of all member Leases, by `membership.owner`.
"""

from functools import lru_cache
from itertools import pairwise, permutations

from copyhold.policy.election.membership import owner

PLACEHOLDERS = (
    "placeholder-0-7ec6b0d9",
    "placeholder-1-73f28279",
    "placeholder-2-16bd2538",
    "placeholder-3-0c381a21",
)
"""One identity for each shard, found by a search.

Its hash for that shard is in the highest millionth, so it wins the shard.
Its other hashes are low, so it rarely wins a second shard.
"""


@lru_cache(maxsize=16)
def joining_order(outdated: frozenset[str], shards: int) -> tuple[str, ...]:
    """The order in which to add the placeholders. In most other orders, a shard briefly moves between two outdated members."""
    return min(permutations(PLACEHOLDERS[:shards]), key=lambda order: _gains(order, outdated, shards))


def _gains(order: tuple[str, ...], outdated: frozenset[str], shards: int) -> int:
    """How often an outdated member gains a shard while the placeholders are added in this order."""
    memberships = [outdated.union(order[:count]) for count in range(len(order) + 1)]
    gains = 0
    for shard in range(shards):
        owners = [owner(shard, members, shards) for members in memberships]
        gains += sum(after != before and after in outdated for before, after in pairwise(owners))
    return gains
