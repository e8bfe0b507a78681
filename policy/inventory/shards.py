"""Encodes records as the compressed data of one TargetRecord, a shard, and decodes them."""

from base64 import b64decode, b64encode
from binascii import Error as Base64Error
from collections.abc import Iterable
from dataclasses import field
from hashlib import sha256
from itertools import chain
from operator import attrgetter
from sys import intern
from typing import Any
from zlib import compress, decompressobj
from zlib import error as ZlibError  # noqa: N812 - the usual name style for an exception

import orjson

from apis.intent import Pace
from apis.meta import Key, Manifest, Ref
from apis.record import Record
from apis.seen import parse_seen
from apis.values import value_class
from policy.inventory.values import (
    Records,
    cut,
    decode_change,
    encode_change,
    message_limit,
    parse_reason,
    shared_policy,
    unreadable,
    with_until,
)

INFLATED = 32 * 1_024 * 1_024  # the maximum size of a decompressed shard
FORMAT = 1
LEVEL = 3  # the deflate level: as fast as 1, while 6 is much slower and saves only 5 %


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
    "restarts": "restart",
}
"""The texts that only some records have, by their keys in a shard."""


def _sparse(texts: Iterable[str]) -> list[tuple[int, str]]:
    return [(at, text) for at, text in enumerate(texts) if text]


def encode(name: str, number: int, records: Records) -> Shard:
    """Encode records as a shard. The result does not depend on their order."""
    ordered = [records[key] for key in sorted(records)]
    limit = message_limit(ordered)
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
        "changes": [(at, encode_change(record.change)) for at, record in enumerate(ordered) if record.change],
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
        rare: list[Manifest] = [{} for _ in rows]
        for at, change in body.get("changes", ()):
            rare[at]["change"] = decode_change(change)
        for key, field in _SPARSE.items():
            for at, text in body.get(key, ()):
                rare[at][field] = intern(text)
        records = [_record(strings, *values) for values in zip(rows, rare, *optional, strict=True)]
        for at, until in body.get("ends", ()):
            records[at] = with_until(records[at], until)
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
        | record.selected << 11
        | record.delayed << 12
    )


def _record(strings: list[str], row: Row, rare: Manifest, group_id: str, basis: str, item: str) -> Record:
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
        policy=shared_policy(creation, bool(flags & 16), bool(flags & 32), deletion, bool(flags & 64), bool(flags & 128)),
        account=account,
        uid=uid,
        created=bool(flags & 2),
        pending=bool(flags & 4),
        payload=payload,
        fields=fields,
        seen=seen and parse_seen(seen),
        last_apply=intern(last_apply),
        ok=bool(flags & 8),
        reason=parse_reason(reason),
        message=message,
        gone=gone,
        group_id=intern(group_id),
        basis=intern(basis),
        item=item,
        generated=bool(flags & 256),
        original=bool(flags & 512),
        templated=bool(flags & 1024),
        selected=bool(flags & 2048),
        delayed=bool(flags & 4096),
        **rare,
    )


def _digest(raw: bytes) -> str:
    return sha256(raw).hexdigest()[:32]
