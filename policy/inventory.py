"""Stores an inventory inline in `status.processedItems` or, if it is large, in compressed shards that the status indexes.

Every change (1) writes the changed shards, (2) writes the status, and (3) deletes the shards that the status no longer lists.
If the layout stays, step 1 alone records a new target.
This order gives the following guarantees for a crash between any two writes:

- A record that exists both before and after the change is not lost. Within a layout, a target is in exactly one shard, which is
  replaced as a whole. A new layout uses new names, so the old shards stay intact until the status lists the new ones.
- If a shard's digest differs from the one in the status, the shard is newer and is used.
- A listed shard that is missing or damaged is Unresolved. It is never read as empty.

This assumes a single writer (the holder of the Lease for the parent). Each write has the resourceVersion of what it replaces.
"""

import re
from base64 import b64decode, b64encode
from binascii import Error as Base64Error
from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from dataclasses import field, replace
from enum import StrEnum
from functools import cache
from hashlib import sha256
from heapq import nsmallest
from itertools import accumulate, chain
from operator import attrgetter
from sys import intern
from typing import Any
from zlib import compress, decompressobj
from zlib import error as ZlibError  # noqa: N812 - the usual name style for an exception

import orjson

from apis.intent import Creation, Deletion, Pace, Policy
from apis.meta import Key, Manifest, Ref
from apis.problems import Blocked
from apis.reasons import Reason
from apis.record import PendingChange, Record
from apis.seen import parse_seen
from apis.values import value_class
from policy.election.membership import stable_hash
from policy.kube.timestamps import parse_time
from policy.record_index import RecordIndex

INLINE = 200  # the maximum number of records in a status
FAILED = 50  # the maximum number of failed items that a status lists beside its shards
SHARD = 250  # the intended number of records in a shard; a new namespace rewrites one shard
WAVE_SHARD = 2_000  # the same during a rollout, in which each wave rewrites all shards
FULL = 2_500  # above this many records in one shard, the split is by name instead of by namespace

MESSAGE = 1_024  # bytes of one message, as JSON
MESSAGES = 256 * 1_024  # bytes of all messages in one status or one shard
INFLATED = 32 * 1_024 * 1_024  # the maximum size of a decompressed shard

OBJECT = 1_024 * 1_024  # bytes up to which items may fill a parent; etcd accepts 1.5 MiB, and users need room to edit

FORMAT = 1
LEVEL = 3  # the deflate level: as fast as 1, while 6 is much slower and saves only 5 %

REASONS = {reason.value: reason for reason in Reason}

Records = Mapping[Key, Record]


# As status items


def status_items(records: Iterable[Record]) -> list[Manifest]:
    """The items of `status.processedItems`, sorted by key. Empty values are left out, and long messages are truncated."""
    ordered = sorted(records, key=lambda record: record.key)
    limit = _message_limit(ordered)
    return [_item(record, limit) for record in ordered]


def records_of(items: Iterable[Manifest]) -> dict[Key, Record]:
    """Parse the output of `status_items`. Raises Blocked (Unresolved) for an invalid item."""
    try:
        return {record.key: record for record in map(_record_of, items)}
    except (KeyError, TypeError, ValueError, AttributeError) as error:
        raise unreadable(f"status.processedItems has an item that cannot be read ({type(error).__name__})") from error


def unreadable(what: str) -> Blocked:
    """The problem for an inventory that cannot be read. Such an inventory must never be treated as empty."""
    remedy = (
        "nothing is applied or removed until you restore it from a backup; without a backup, delete the parent with "
        "--cascade=orphan, remove Copyhold's finalizer from it, and unlock its targets with `copyhold release --all`"
    )
    return Blocked(Reason.UNRESOLVED, f"{what}; {remedy}")


def _item(record: Record, limit: int) -> Manifest:
    ref = record.ref
    policy = record.policy
    item = _non_empty(
        group=ref.group,
        version=ref.version,
        kind=ref.kind,
        namespace=ref.namespace,
        name=ref.name,
        tenant=record.tenant,
        uid=record.uid,
        resource=record.resource,
        unit=record.unit,
        resourceGroup=record.group_id,
        item=record.item,
        itemDigest=record.item_digest,
        sharers=record.sharers,
        exclusive=record.exclusive,
        scope=record.scope,
        basis=record.basis,
        generated=record.generated,
        original=record.original,
        templated=record.templated,
        note=record.note,
        people=record.people,
        payload=record.payload,
        baseline=record.baseline,
        fields=record.fields,
        seen=str(record.seen),
    )
    item["status"] = {"type": "Ready", "status": _ready_status(record), "reason": str(record.reason)} | _non_empty(
        message=cut(record.message, limit),
        created=record.created,
        clusterScoped=record.cluster_scoped,
        lastApply=record.last_apply,
        pending=record.pending,
        gone=record.gone,
        account=record.account,
    )
    item["status"]["policy"] = {
        "creation": str(policy.creation),
        "protect": policy.protect,
        "force": policy.force,
        "deletion": str(policy.deletion),
    } | ({"rollout": str(policy.rollout)} if policy.rollout is Pace.IMMEDIATE else {})
    if policy.confirm_deletion:
        item["status"]["policy"]["confirmDeletion"] = True
    if policy.until:
        item["status"]["policy"]["until"] = policy.until
    return item | {"change": _encode_change(record.change)} if record.change else item


def _encode_change(change: PendingChange) -> Manifest:
    return _non_empty(**change._asdict() | {"heirs": list(change.heirs)})


def _decode_change(stored: Manifest) -> PendingChange:
    known = {name: stored[name] for name in PendingChange._fields if name in stored}
    return PendingChange(**known | {"heirs": tuple(stored.get("heirs", ()))})


def _record_of(item: Manifest) -> Record:
    status = item["status"]
    text = item.get
    policy = status["policy"]
    immediate = policy.get("rollout") == Pace.IMMEDIATE
    confirms = policy.get("confirmDeletion", False)
    record = Record(
        ref=Ref(*map(intern, (text("group", ""), text("version", ""), item["kind"], text("namespace", ""), item["name"]))),
        resource=intern(text("resource", "")),
        cluster_scoped=status.get("clusterScoped", False),
        unit=intern(text("unit", "")),
        tenant=intern(text("tenant", "")),
        policy=_policy(policy["creation"], policy["protect"], policy["force"], policy["deletion"], immediate, confirms),
        account=intern(status.get("account", "")),
        uid=text("uid", ""),
        created=status.get("created", False),
        pending=status.get("pending", False),
        payload=text("payload", ""),
        item_digest=text("itemDigest", ""),
        sharers=text("sharers", ""),
        exclusive=intern(text("exclusive", "")),
        scope=intern(text("scope", "")),
        baseline=text("baseline", ""),
        fields=text("fields", ""),
        seen=parse_seen(text("seen", "")),
        last_apply=intern(status.get("lastApply", "")),
        ok=status["status"] == "True",
        reason=_reason(status["reason"]),
        message=status.get("message", ""),
        gone=status.get("gone", ""),
        change=_decode_change(item["change"]) if "change" in item else None,
        group_id=intern(text("resourceGroup", "")),
        item=text("item", ""),
        basis=intern(text("basis", "")),
        generated=text("generated", False),
        original=text("original", False),
        templated=text("templated", False),
        note=intern(text("note", "")),
        people=intern(text("people", "")),
    )
    return _with_until(record, policy["until"]) if "until" in policy else record


def _with_until(record: Record, until: str) -> Record:
    parse_time(until)  # raises ValueError, like any other damage
    return replace(record, policy=replace(record.policy, until=until))


@cache
def _policy(creation: str, protect: bool, force: bool, deletion: str, immediate: bool, confirms: bool) -> Policy:
    """A cached Policy, so that records share it. Their repeated strings are shared through `intern`."""
    pace = Pace.IMMEDIATE if immediate else Pace.WAVES
    return Policy(Creation(creation), protect, force, Deletion(deletion), rollout=pace, confirm_deletion=confirms)


def _non_empty(**values: str | bool) -> Manifest:
    return {name: value for name, value in values.items() if value}


def _ready_status(record: Record) -> str:
    if record.ok:
        return "True"
    return "Unknown" if record.reason in (Reason.WAITING, Reason.UNRESOLVED) else "False"


def _reason(word: str) -> Reason:
    # A newer version may have written an unknown reason. That is harmless, because the reason does not identify the target.
    return REASONS.get(word, Reason.WAITING)


# Messages


def cut(message: str, limit: int) -> str:
    """The message, truncated with an ellipsis to `limit` bytes of JSON."""
    message = message.encode("utf-8", "replace").decode()
    if _json_size(message) <= limit:
        return message
    low = 0
    high = min(len(message), limit)
    while low < high:
        middle = (low + high + 1) // 2
        low, high = (middle, high) if _json_size(message[:middle] + "…") <= limit else (low, middle - 1)
    return message[:low] + "…"


def _json_size(message: str) -> int:
    return len(orjson.dumps(message)) - 2


def _message_limit(records: Iterable[Record]) -> int:
    speaking = sum(1 for record in records if record.message)
    return min(MESSAGE, MESSAGES // max(speaking, 1))


# As shards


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

        It is between `shards` and twice that, so that each shard count has its own numbers.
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
        known: dict[str, int] = {}
        for key, record in records.items():
            if self.by is ShardBy.NAME:
                parts[self.number(key)][key] = record
                continue
            number = known.get(key.namespace)
            if number is None:
                number = known[key.namespace] = self.number(key)
            parts[number][key] = record
        return parts


def choose(
    current: Layout, records: Records, *, inline: bool = True, any_count: bool = False, expected: int = 0, in_waves: bool = False
) -> Layout:
    """The layout for these records. Shards double as they fill, and are merged only when they would be three quarters empty.

    `inline` is False for kinds whose status has no field for items. They use shards from the first record on. During a fan-out,
    the shards are sized for the `expected` number of records, so that they do not double repeatedly.
    """
    count = len(records)
    if count == 0 or (inline and (any_count or max(count, expected) <= INLINE)):
        return Layout()
    shards = _shards_for(current, max(count, expected), in_waves=in_waves)
    # Return to a split by namespace only if it would be even, so that the layout does not flap at the limit.
    bound = FULL // 2 if current.by is ShardBy.NAME and not expected else FULL
    return Layout(shards, ShardBy.NAMESPACE if _largest(shards, records) <= bound else ShardBy.NAME)


def _shards_for(current: Layout, count: int, *, in_waves: bool) -> int:
    size = WAVE_SHARD if in_waves else SHARD
    needed = _power_of_two(-(-count // size))
    return current.shards if needed <= current.shards and 4 * count >= size * current.shards else needed


def shard_order(namespace: str) -> str:
    """A sort key that keeps the namespaces of each shard together, for any number of shards."""
    return f"{stable_hash(namespace):064b}"[::-1]


def _largest(shards: int, records: Records) -> int:
    layout = Layout(shards)
    sizes: Counter[int] = Counter()
    for namespace, count in Counter(key.namespace for key in records).items():
        sizes[layout.number(Key("", "", namespace, ""))] += count
    return max(sizes.values())


def _power_of_two(at_least: int) -> int:
    return 1 << max(at_least - 1, 0).bit_length()


@value_class
class Shard:
    """One stored shard. `digest` covers the decompressed rows, so it does not depend on the version of zlib."""

    name: str
    number: int
    count: int
    digest: str
    data: str = field(repr=False)


TABLED = 12  # the leading columns, whose values repeat, are indexes into a table of strings

_COLUMNS = (
    *("ref.group", "ref.version", "ref.kind", "ref.namespace", "resource", "unit", "tenant", "account", "reason"),
    *("policy.creation", "policy.deletion", "message"),
    # The column of flags is inserted here.
    *("ref.name", "uid", "payload", "fields", "seen", "last_apply", "gone"),
)

_SPARSE = {
    "notes": "note",
    "people": "people",
    "baselines": "baseline",
    "itemDigests": "item_digest",
    "sharers": "sharers",
    "exclusive": "exclusive",
    "scopes": "scope",
}
"""The texts that only some records have, by their keys in a shard."""


def _sparse(texts: Iterable[str]) -> list[tuple[int, str]]:
    return [(at, text) for at, text in enumerate(texts) if text]


def encode(name: str, number: int, records: Records) -> Shard:
    """Encode records as a shard. The result does not depend on their order."""
    ordered = [records[key] for key in sorted(records)]
    limit = _message_limit(ordered)
    # The rows are stored by column, because similar values next to each other compress best.
    columns = [list(map(attrgetter(name), ordered)) for name in _COLUMNS] if ordered else []
    table: dict[str, int] = {}
    if ordered:
        columns[TABLED - 1] = [message and cut(message, limit) for message in columns[TABLED - 1]]
        table = {text: at for at, text in enumerate(dict.fromkeys(chain.from_iterable(zip(*columns[:TABLED], strict=True))))}
        columns[:TABLED] = [*(list(map(table.__getitem__, column)) for column in columns[:TABLED]), list(map(_flags, ordered))]
    group_ids = [record.group_id for record in ordered]
    bases = [record.basis for record in ordered]
    items = [record.item for record in ordered]
    rare = {  # earlier releases ignore them
        "changes": [(at, _encode_change(record.change)) for at, record in enumerate(ordered) if record.change],
        "ends": [(at, record.policy.until) for at, record in enumerate(ordered) if record.policy.until],
        **{key: _sparse(map(attrgetter(field), ordered)) for key, field in _SPARSE.items()},
        "groups": group_ids if any(group_ids) else [],
        "items": items if any(items) else [],
        "bases": bases if any(bases) else [],
    }
    raw = orjson.dumps(
        {"format": FORMAT, "strings": list(table), "columns": columns} | {key: rare[key] for key in rare if rare[key]}
    )
    return Shard(name, number, len(ordered), _digest(raw), b64encode(compress(raw, LEVEL)).decode())


def decode(shard: Shard) -> dict[Key, Record]:
    """The records of a shard. Raises Blocked (Unresolved) if its digest, count or format is wrong."""
    try:
        inflate = decompressobj()
        raw = inflate.decompress(b64decode(shard.data, validate=True), INFLATED)
    except (Base64Error, ZlibError, ValueError) as error:
        raise unreadable(f"TargetRecord {shard.name} is damaged: its data cannot be decompressed") from error
    if not inflate.eof or _digest(raw) != shard.digest:
        raise unreadable(f"TargetRecord {shard.name} is damaged: its data does not match its digest")
    try:
        body = orjson.loads(raw)
        if body["format"] != FORMAT:
            raise unreadable(f"TargetRecord {shard.name} has format {body['format']!r}, which another version of Copyhold wrote")
        strings = body["strings"]
        rows = list(zip(*body["columns"], strict=True))
        optional = [body.get(name) or [""] * len(rows) for name in ("groups", "bases", "items")]
        records = [_record(strings, *values) for values in zip(rows, *optional, strict=True)]
        for at, change in body.get("changes", ()):
            records[at] = replace(records[at], change=_decode_change(change))
        for key, field in _SPARSE.items():
            for at, text in body.get(key, ()):
                stored: Manifest = {field: intern(text)}
                records[at] = replace(records[at], **stored)
        for at, until in body.get("ends", ()):
            records[at] = _with_until(records[at], until)
    except (KeyError, TypeError, ValueError, IndexError, AttributeError) as error:
        raise unreadable(f"TargetRecord {shard.name} has rows that cannot be read ({type(error).__name__})") from error
    if len(records) != shard.count:
        raise unreadable(f"TargetRecord {shard.name} is damaged: it should have {shard.count} targets, but has {len(records)}")
    return {record.key: record for record in records}


Row = tuple[Any, ...]


def _flags(record: Record) -> int:
    policy = record.policy
    return (
        record.cluster_scoped
        | record.created << 1
        | record.pending << 2
        | record.ok << 3
        | policy.protect << 4
        | policy.force << 5
        | (policy.rollout is Pace.IMMEDIATE) << 6
        | policy.confirm_deletion << 7
        | record.generated << 8
        | record.original << 9
        | record.templated << 10
    )


def _record(strings: list[str], row: Row, group_id: str, basis: str, item: str) -> Record:
    group, version, kind, namespace, resource, unit, tenant, account, reason, creation, deletion, message = map(
        strings.__getitem__, row[:TABLED]
    )
    flags, name, uid, payload, fields, seen, last_apply, gone = row[TABLED:]
    return Record(
        ref=Ref(group, version, kind, namespace, intern(name)),
        resource=resource,
        cluster_scoped=bool(flags & 1),
        unit=unit,
        tenant=tenant,
        policy=_policy(creation, bool(flags & 16), bool(flags & 32), deletion, bool(flags & 64), bool(flags & 128)),
        account=account,
        uid=uid,
        created=bool(flags & 2),
        pending=bool(flags & 4),
        payload=payload,
        fields=fields,
        seen=seen and parse_seen(seen),
        last_apply=intern(last_apply),
        ok=bool(flags & 8),
        reason=_reason(reason),
        message=message,
        gone=gone,
        group_id=intern(group_id),
        basis=intern(basis),
        item=item,
        generated=bool(flags & 256),
        original=bool(flags & 512),
        templated=bool(flags & 1024),
    )


def _digest(raw: bytes) -> str:
    return sha256(raw).hexdigest()[:32]


# The index in the status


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


# The plan of a write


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

    puts: tuple[Shard, ...]
    status: Manifest
    drops: tuple[str, ...]
    stored: StoredInventory = field(repr=False)  # the state after all writes


def stored_size(value: object) -> int:
    """The bytes of a value in etcd. Go's JSON encoder writes each of `<`, `>` and `&` as six bytes."""
    raw = orjson.dumps(value)
    return len(raw) + 5 * sum(map(raw.count, (b"<", b">", b"&")))


def plan_write(
    uid: str,
    before: StoredInventory,
    after: Records,
    *,
    inline: bool = True,
    room: int = OBJECT,
    any_count: bool = False,
    expected: int = 0,
    in_waves: bool = False,
) -> WritePlan:
    """The writes that store `after` for parent `uid`. Only changed shards are written.

    Items take at most `room` bytes. With `any_count`, only that limits their number.
    """
    items = status_items(after.values()) if inline and (any_count or len(after) <= INLINE) else []
    # Records return from shards to the status only if they need half of the space, so that the layout does not flap.
    fits = stored_size(items) <= (room // 2 if before.layout.shards else room)
    layout = choose(before.layout, after, inline=inline and fits, any_count=any_count, expected=expected, in_waves=in_waves)
    drops = () if layout == before.layout else tuple(sorted(before.parts))
    if not layout.shards:
        return WritePlan((), {"size": len(after)} | ({"processedItems": items} if inline else {}), drops, StoredInventory())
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
    may_resize: bool = True,
) -> WritePlan | None:
    """The result of `plan_write`, computed only from the shards of the `changed` keys. None if the layout may have to change."""
    layout = before.layout
    count = max(len(after), expected)
    if len(after) <= INLINE or len(changed) > 2 * FULL:
        return None
    if may_resize and layout.shards != _shards_for(layout, count, in_waves=in_waves):
        return None
    if layout.by is ShardBy.NAME and (expected or not all(key in after for key in changed)):
        return None
    touched: dict[int, dict[Key, Record]] = {}
    for key in changed:
        if (number := layout.number(key)) not in touched:
            touched[number] = dict(before.parts[layout.name(uid, number)].records)
        if key in after:
            touched[number][key] = after[key]
        else:
            touched[number].pop(key, None)
    if any(len(records) > FULL for records in touched.values()):
        return None
    puts, stored = _encode_changed(uid, before, layout, touched)
    return WritePlan(puts, _index_status(stored, len(after), after.failed, room if inline else None), (), stored)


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
    listed = [{"name": name, "count": len(part.records), "digest": part.digest} for name, part in stored.parts.items()]
    status: Manifest = {"size": count, "records": {"count": count, "ready": count - len(failed), "shards": listed}}
    return status if room is None else status | {"processedItems": _failed_items(failed, room)}


def _failed_items(records: Records, room: int) -> list[Manifest]:
    ranked = ((record.reason == Reason.PROGRESSING, key) for key, record in records.items() if _ready_status(record) == "False")
    items = status_items(records[key] for _, key in nsmallest(FAILED, ranked))
    return [item for item, size in zip(items, accumulate(map(stored_size, items)), strict=True) if size <= room]
