"""Chooses how many shards an inventory has and which one stores a record, and reads that layout from a status.

A small inventory is *inline*: the status lists its records. A larger one is split into shards, each of which is one TargetRecord.
A *fan-out* is a reconcile that creates many targets, such as the first one of a parent for 5,000 namespaces.
"""

import re
from collections import Counter
from enum import StrEnum
from math import ceil

from copyhold.apis.meta import Key, Manifest
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.policy.election.membership import stable_hash
from copyhold.policy.state.values import (
    Records,
    unreadable,
)

INLINE = 200  # the maximum number of records in a status
SHARD = 250  # the intended number of records in a shard; a new namespace rewrites one shard
WAVE_SHARD = 2_000  # the same during a rollout, in which each wave rewrites all shards
FULL = 2_500  # above this many records in one shard, the split is by name instead of by namespace


class ShardBy(StrEnum):
    """The key by which records are assigned to shards. `NAMESPACE` keeps a namespace in one shard. `NAME` spreads evenly."""

    NAMESPACE = "namespace"
    NAME = "name"


@value_class
class Layout:
    """The number of shards (a power of two, or 0 for inline), and how records are assigned to them."""

    shards: int = 0
    by: ShardBy = ShardBy.NAMESPACE

    def number(self, key: Key) -> int:
        """The number of the shard for `key`.

        A layout of 4 shards has the numbers 4 to 7, and one of 8 has 8 to 15. Layouts of different sizes thus share no number.
        """
        text = key.namespace if self.by is ShardBy.NAMESPACE else "\n".join(key)
        return self.shards + stable_hash(text) % self.shards

    def numbers(self) -> range:
        """The numbers of all shards."""
        return range(self.shards, 2 * self.shards)

    def name(self, uid: str, number: int) -> str:
        """The name of a TargetRecord of the parent `uid`. No two layouts share a name."""
        return f"{uid}-{number}" if self.by is ShardBy.NAMESPACE else f"{uid}-name-{number}"

    def names(self, uid: str) -> tuple[str, ...]:
        """The names of all shards of the parent `uid`. The layout can be derived from them."""
        return tuple(self.name(uid, number) for number in self.numbers())

    def split(self, records: Records) -> dict[int, dict[Key, Record]]:
        """The records of each shard, including the empty shards."""
        parts: dict[int, dict[Key, Record]] = {number: {} for number in self.numbers()}
        by_namespace: dict[str, int] = {}
        for key, record in records.items():
            if self.by is ShardBy.NAME:
                parts[self.number(key)][key] = record
                continue
            number = by_namespace.get(key.namespace)
            if number is None:
                number = by_namespace[key.namespace] = self.number(key)
            parts[number][key] = record
        return parts


def fits_inline(count: int) -> bool:
    """Whether a status may list this many records."""
    return count <= INLINE


def choose(
    current: Layout, records: Records, *, inline: bool = True, any_count: bool = False, expected: int = 0, in_waves: bool = False
) -> Layout:
    """The layout for these records. Shards double as they fill, and are merged only when they would be three quarters empty.

    `inline` is False for kinds whose status has no field for items. They use shards from the first record on. During a fan-out,
    the shards are sized for the `expected` number of records, so that they do not double repeatedly.
    With `any_count`, the records stay inline whatever their number. `in_waves` is True during a rollout.
    """
    count = len(records)
    stays_inline = inline and (any_count or fits_inline(max(count, expected)))
    if count == 0 or stays_inline:
        return Layout()
    shards = shards_for(current, max(count, expected), in_waves=in_waves)
    # Return to a split by namespace only if it would be even, so that the layout does not flap at the limit.
    bound = FULL // 2 if current.by is ShardBy.NAME and not expected else FULL
    return Layout(shards, ShardBy.NAMESPACE if _largest(shards, records) <= bound else ShardBy.NAME)


def shards_for(current: Layout, count: int, *, in_waves: bool) -> int:
    """The number of shards for `count` records. The current number stays while it is enough, and a quarter of it is used."""
    size = WAVE_SHARD if in_waves else SHARD
    needed = _power_of_two(ceil(count / size))
    is_a_quarter_full = 4 * count >= size * current.shards
    return current.shards if needed <= current.shards and is_a_quarter_full else needed


def shard_order(namespace: str) -> str:
    """A sort key that keeps the namespaces of each shard together, for any number of shards."""
    return f"{stable_hash(namespace):064b}"[::-1]  # the lowest bits choose the shard, so they come first


def _largest(shards: int, records: Records) -> int:
    """The number of records in the largest shard, if they are split by namespace."""
    layout = Layout(shards)
    sizes: Counter[int] = Counter()
    for namespace, count in Counter(key.namespace for key in records).items():
        sizes[layout.number(Key("", "", namespace, ""))] += count
    return max(sizes.values())


def _power_of_two(at_least: int) -> int:
    return 1 << max(at_least - 1, 0).bit_length()


@value_class
class ShardIndex:
    """The layout of the shards and their names in numerical order, as the status lists them."""

    layout: Layout
    names: tuple[str, ...] = ()


def is_of_predecessor(uid: str, status: Manifest) -> bool:
    """Whether a status was restored from a backup: it lists the TargetRecords of a parent with another UID."""
    match status.get("records"):
        case {"shards": [{"name": str(name)}, *_]}:
            return not name.startswith(uid) and re.match(r"[0-9a-f-]{36}-", name) is not None
    return False


def index_of(uid: str, status: Manifest) -> ShardIndex:
    """The shard index in the status of the parent `uid`. If there is none, the records are inline.

    Raises Blocked (Unresolved) for an invalid index.
    """
    index = status.get("records")
    if index is None or is_of_predecessor(uid, status):
        return ShardIndex(Layout())
    try:
        names = tuple(shard["name"] for shard in index["shards"])
    except (KeyError, TypeError) as error:
        raise unreadable("status.records cannot be read") from error
    for by in ShardBy:
        layout = Layout(len(names), by)
        if names and names == layout.names(uid):
            return ShardIndex(layout, names)
    raise unreadable("status.records lists TargetRecords that do not belong to this parent")
