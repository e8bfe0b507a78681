"""Saves withdrawals before the changes that they wait for.

A crash can end a save after any of its shards. If a crash left a change without its withdrawal, the withdrawal would get a higher
number, and its target would be pruned although the replacement had failed.
"""

from copyhold.apis.meta import Key
from copyhold.apis.record import Record
from copyhold.policy.plan.changes import withdrawal
from copyhold.policy.state.shards import Shard, encode
from copyhold.policy.state.values import Records
from copyhold.policy.state.writes import StoredInventory, WritePlan

ShardWrite = tuple[Shard, Records]

AT_ONCE = 8
"""The most shards that are written concurrently."""


def shard_writes(before: StoredInventory, plan: WritePlan) -> list[list[ShardWrite]]:
    """The shards to write, each with its records. The writes of one inner list may happen in any order."""
    after = {shard.name: plan.stored.parts[shard.name].records for shard in plan.puts}
    first: list[ShardWrite] = []
    can_be_torn = len(plan.puts) > 1 and plan.stored.layout == before.layout
    if can_be_torn and any(map(_has_unfinished_change, after.values())):
        for shard in plan.puts:
            stored = before.parts[shard.name].records
            if withdrawn := _newly_withdrawn(stored, after[shard.name]):
                records = {**stored, **withdrawn}
                if records == after[shard.name]:
                    first.append((shard, after.pop(shard.name)))
                else:
                    first.append((encode(shard.name, shard.number, records), records))

    rest = [(shard, after[shard.name]) for shard in plan.puts if shard.name in after]
    return [writes[at : at + AT_ONCE] for writes in (first, rest) for at in range(0, len(writes), AT_ONCE)]


def _has_unfinished_change(records: Records) -> bool:
    return any(record.change and record.change.payload for record in records.values())


def _newly_withdrawn(before: Records, after: Records) -> dict[Key, Record]:
    return {key: record for key, record in after.items() if _number(record) and not _number(before.get(key))}


def _number(record: Record | None) -> int:
    change = withdrawal(record)
    return change.number if change else 0
