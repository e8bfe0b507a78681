"""Plans the writes that store a change of an inventory.

Every change (1) writes the changed shards, (2) writes the status, and (3) deletes the shards that the status no longer lists.
If the layout stays, step 1 alone records a new target.
This order gives the following guarantees for a crash between any two writes:

- A record that exists both before and after the change is not lost. Within a layout, a target is in exactly one shard, which is
  replaced as a whole. A new layout uses new names, so the old shards stay intact until the status lists the new ones.
- If a shard's digest differs from the one in the status, the shard is newer and is used.
- A listed shard that is missing or damaged is Unresolved. It is never read as empty.

This assumes a single writer (the holder of the Lease for the parent). Each write has the resourceVersion of what it replaces.

A *shard* is one TargetRecord. The *layout* says how many shards there are, and whether the records are split by namespace or by
name (`layout.py`). A small inventory has no shards, and is *inline* in the status.

The inventory of a reconcile saves itself with one of three functions:
- `plan_write` compares all records, and may choose a new layout. It always has a result.
- `plan_update` is the shortcut for a caller that knows which keys have changed. If it returns None, call `plan_write`.
- `plan_shards` is the same shortcut without the status. If it returns None, the caller must save the status too.
"""

from collections.abc import Collection, Mapping
from dataclasses import field, replace
from heapq import nsmallest
from itertools import accumulate

from copyhold.apis.meta import Key, Manifest
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.policy.kube.deep_json import encode_json
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.state.items import ready_status, status_items
from copyhold.policy.state.layout import FULL, Layout, ShardBy, choose, fits_inline, shards_for
from copyhold.policy.state.shards import Shard, encode
from copyhold.policy.state.values import Records

MAX_FAILED_ITEMS = 50  # the maximum number of failed items that a status lists beside its shards
MAX_PARENT_BYTES = 1_024 * 1_024  # bytes up to which items may fill a parent; etcd accepts 1.5 MiB, and users need room to edit


@value_class
class StoredShard:
    """The last known content of a stored shard."""

    records: Records = field(repr=False)
    digest: str


@value_class
class StoredInventory:
    """The stored inventory: its layout, and each shard by name."""

    layout: Layout = field(default_factory=Layout)
    parts: Mapping[str, StoredShard] = field(default_factory=dict)


@value_class
class WritePlan:
    """The writes for one change of an inventory, in the order of the fields. `status` has the inventory's status fields."""

    puts: tuple[Shard, ...]  # the shards to write
    status: Manifest
    drops: tuple[str, ...]  # the names of the shards to delete
    stored: StoredInventory = field(repr=False)  # the state after all writes


def stored_size(value: object) -> int:
    """The bytes of a value in etcd. Go's JSON encoder writes each of `<`, `>` and `&` as six bytes."""
    raw = encode_json(value)
    return len(raw) + 5 * sum(map(raw.count, (b"<", b">", b"&")))


def plan_write(
    uid: str,
    before: StoredInventory,
    after: Records,
    *,
    inline: bool = True,
    room: int = MAX_PARENT_BYTES,
    any_count: bool = False,
    expected: int = 0,
    in_waves: bool = False,
) -> WritePlan:
    """The writes that store `after` for parent `uid`. Only changed shards are written.

    `inline` is whether the status of this kind can list records, as items of `processedItems`. Items take at most `room` bytes.
    With `any_count`, only `room` limits their number. `expected` is the number of records that the reconcile will reach, and
    `in_waves` is True during a rollout. Both only size the shards.
    """
    may_be_inline = inline and (any_count or fits_inline(len(after)))
    items = status_items(after.values()) if may_be_inline else []
    # Records return from shards to the status only if they need half of the space, so that the layout does not flap.
    fits = stored_size(items) <= (room // 2 if before.layout.shards else room)
    layout = choose(before.layout, after, inline=inline and fits, any_count=any_count, expected=expected, in_waves=in_waves)
    drops = () if layout == before.layout else tuple(sorted(before.parts))

    if not layout.shards:
        status: Manifest = {"size": len(after)}
        if inline:
            status["processedItems"] = items
        return WritePlan((), status, drops, StoredInventory())

    puts, stored = _encode_changed(uid, before, layout, layout.split(after))
    failed = {key: record for key, record in after.items() if not record.ok}
    return WritePlan(puts, _index_status(stored, len(after), failed, room if inline else None), drops, stored)


def plan_update(
    uid: str,
    before: StoredInventory,
    after: RecordIndex,
    changed: Collection[Key],
    *,
    inline: bool,
    room: int,
    expected: int = 0,
    in_waves: bool = False,
) -> WritePlan | None:
    """The result of `plan_write`, computed only from the shards of the `changed` keys. None if the layout may have to change."""
    layout = before.layout
    if layout.shards != shards_for(layout, max(len(after), expected), in_waves=in_waves):
        return None
    if layout.by is ShardBy.NAME and expected:  # `choose` may return to a split by namespace
        return None
    plan = plan_shards(uid, before, after, changed)
    if plan is None:
        return None
    return replace(plan, status=_index_status(plan.stored, len(after), after.failed, room if inline else None))


def plan_shards(uid: str, before: StoredInventory, after: Records, changed: Collection[Key]) -> WritePlan | None:
    """The writes of the shards of the `changed` keys, without a status. None if the records do not fit the stored layout."""
    layout = before.layout
    # Leave it to `plan_write` if the records are inline, or may return to the status. The same goes for a change of more records
    # than two full shards hold. That bound only limits this shortcut, and `plan_write` stores a change of any size.
    if not layout.shards or fits_inline(len(after)) or len(changed) > 2 * FULL:
        return None
    if layout.by is ShardBy.NAME and not all(key in after for key in changed):
        return None  # after a removal, the records may fit a split by namespace again, which only `plan_write` checks

    touched: dict[int, dict[Key, Record]] = {}
    for key in changed:
        if (number := layout.number(key)) not in touched:
            touched[number] = dict(before.parts[layout.name(uid, number)].records)
        if key in after:
            touched[number][key] = after[key]
        else:
            touched[number].pop(key, None)
    # A shard that overflows may need another layout.
    if any(len(records) > FULL for records in touched.values()):
        return None
    puts, stored = _encode_changed(uid, before, layout, touched)
    return WritePlan(puts, {}, (), stored)


def _encode_changed(
    uid: str, before: StoredInventory, layout: Layout, shards: Mapping[int, Records]
) -> tuple[tuple[Shard, ...], StoredInventory]:
    """Encode the shards that differ from the stored ones. Also returns the inventory after they are written."""
    puts: list[Shard] = []
    parts = dict(before.parts) if layout == before.layout else {}
    for number, records in sorted(shards.items()):
        name = layout.name(uid, number)
        if name not in parts or parts[name].records != records:
            puts.append(encode(name, number, records))
            parts[name] = StoredShard(records, puts[-1].digest)
    return tuple(puts), StoredInventory(layout, parts)


def _index_status(stored: StoredInventory, count: int, failed: Records, room: int | None) -> Manifest:
    """The status beside shards. It lists failed items in up to `room` bytes. With None, it has no `processedItems`."""
    listed = [{"name": name, "count": len(part.records), "digest": part.digest} for name, part in stored.parts.items()]
    status: Manifest = {"size": count, "records": {"count": count, "ready": count - len(failed), "shards": listed}}
    return status if room is None else status | {"processedItems": _failed_items(failed, room)}


def _failed_items(records: Records, room: int) -> list[Manifest]:
    """The first failed items that fit into `room` bytes. Those that are only progressing come last."""
    listed = (record for record in records.values() if ready_status(record) == "False" and not _is_unsent(record))
    ranked = ((record.reason == Reason.PROGRESSING, record.key) for record in listed)
    items = status_items(records[key] for _, key in nsmallest(MAX_FAILED_ITEMS, ranked))
    return [item for item, size in zip(items, accumulate(map(stored_size, items)), strict=True) if size <= room]


def _is_unsent(record: Record) -> bool:
    """Whether a target only waits for its first apply. Listing these would triple the status while many targets are created."""
    return record.pending and record.reason == Reason.PROGRESSING
