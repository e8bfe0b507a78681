"""Orders the writes of shards, so that withdrawals are saved before the changes that they wait for.

An edit renames a target: the old one is withdrawn, and the new one is a change. Both records get the number of that plan, and
the old target stays while a change with at least its number is not Ready. A crash can end a save after any of its shards.
If it left the change without its withdrawal, the withdrawal would get a higher number in the next plan, and its target would be
pruned although the replacement had failed.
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
                if records == after[shard.name]:  # the shard has no other change, so one write is enough
                    first.append((shard, after.pop(shard.name)))
                else:  # write only the withdrawals now, and the whole shard later
                    first.append((encode(shard.name, shard.number, records), records))

    rest = [(shard, after[shard.name]) for shard in plan.puts if shard.name in after]
    return [writes[at : at + AT_ONCE] for writes in (first, rest) for at in range(0, len(writes), AT_ONCE)]


def _has_unfinished_change(records: Records) -> bool:
    return any(record.change and record.change.payload for record in records.values())


def _newly_withdrawn(before: Records, after: Records) -> dict[Key, Record]:
    return {
        key: record for key, record in after.items() if _withdrawal_number(record) and not _withdrawal_number(before.get(key))
    }


def _withdrawal_number(record: Record | None) -> int:
    """The number of the plan that has withdrawn a target, or 0."""
    change = withdrawal(record)
    return change.number if change else 0
