"""Encodes records as the compressed data of one TargetRecord, a shard, and decodes them.

The data is compressed JSON, in base64. It has one list for each field, with one value for each record:

- `columns`: the fields of `_COLUMNS`, and the booleans as bits of one number. The first `TABLED` hold indexes into `strings`.
- The keys of `_DENSE`: further columns, which are left out if they are empty.
- The keys of `_SPARSE`, `changes` and `ends`: pairs of a record's position and its value, for fields that few records have.
"""

from base64 import b64decode, b64encode
from binascii import Error as Base64Error
from collections.abc import Callable, Iterable, Sequence
from dataclasses import field, fields
from hashlib import sha256
from itertools import chain, repeat
from operator import attrgetter
from sys import intern
from typing import Any, NamedTuple
from zlib import compress, decompressobj
from zlib import error as ZlibError  # noqa: N812 - the usual name style for an exception

import orjson

from copyhold.apis.intent import Pace, Policy
from copyhold.apis.meta import Key, Manifest, Ref
from copyhold.apis.record import Record
from copyhold.apis.values import value_class
from copyhold.policy.state.packing import (
    pack_digests,
    pack_fields,
    pack_people,
    pack_restart,
    pack_seen,
    pack_sharers,
    unpack_all_fields,
    unpack_digests,
    unpack_people,
    unpack_restart,
    unpack_seen,
    unpack_sharers,
)
from copyhold.policy.state.values import (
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
FORMAT = 1  # the version of the stored JSON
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
_MESSAGE = _COLUMNS.index("message")
_FIELDS = _COLUMNS.index("fields")
_SEEN = _COLUMNS.index("seen")


class _Sparse(NamedTuple):
    """A field that only some records have, and its conversion to and from a text."""

    field: str
    pack: Callable[[Any], str] | None = None  # None if the field is a text
    unpack: Callable[[str], Any] = intern
    absent: object = ""


_SPARSE = {
    "notes": _Sparse("note"),
    "people": _Sparse("people", pack_people, unpack_people, absent=None),
    "baselines": _Sparse("baseline"),
    "itemDigests": _Sparse("item_digest"),
    "sharers": _Sparse("sharers", pack_sharers, unpack_sharers, absent=None),
    "exclusive": _Sparse("exclusive", pack_digests, unpack_digests, absent=None),
    "scopes": _Sparse("scope"),
    "stamps": _Sparse("stamp"),
    "restarts": _Sparse("restart", pack_restart, unpack_restart, absent=None),
}
"""The fields that only some records have, by their keys in a shard."""

_DENSE = {"groups": "group_id", "items": "item", "bases": "basis"}
"""The texts that either most records have or none, by their keys in a shard."""

_FLAGS = {"cluster_scoped": 1 << 0, "created": 1 << 1, "pending": 1 << 2, "ok": 1 << 3}
_FLAGS |= {"generated": 1 << 8, "original": 1 << 9, "templated": 1 << 10, "selected": 1 << 11, "delayed": 1 << 12}
"""The bits of `_flags` that are fields of a record. The others belong to its policy."""


def _sparse_texts(sparse: _Sparse, records: Sequence[Record]) -> list[tuple[int, str]]:
    """The position and the text of each record that has this field."""
    values = list(map(attrgetter(sparse.field), records))
    if values.count(sparse.absent) == len(values):
        return []
    if sparse.pack is None:
        return [(at, text) for at, text in enumerate(values) if text]
    return [(at, sparse.pack(value)) for at, value in enumerate(values) if value is not None]


def encode(name: str, number: int, records: Records) -> Shard:
    """Encode records as a shard. The result does not depend on their order."""
    ordered = [records[key] for key in sorted(records)]
    strings, columns = _encode_columns(ordered) if ordered else ([], [])
    raw = orjson.dumps({"format": FORMAT, "strings": strings, "columns": columns} | _encode_optional(ordered))
    return Shard(name, number, len(ordered), _digest(raw), b64encode(compress(raw, LEVEL)).decode())


def _encode_columns(records: Sequence[Record]) -> tuple[list[str], list[list[Any]]]:
    """The table of strings, and the columns. Similar values next to each other compress best."""
    limit = message_limit(records)
    columns = [list(map(attrgetter(name), records)) for name in _COLUMNS]
    columns[_MESSAGE] = [message and cut(message, limit) for message in columns[_MESSAGE]]
    columns[_FIELDS] = [value if type(value) is str else pack_fields(value) for value in columns[_FIELDS]]
    columns[_SEEN] = [pack_seen(seen) if seen else "" for seen in columns[_SEEN]]

    # Number the distinct strings row by row, and replace them with their numbers.
    rows = zip(*columns[:TABLED], strict=True)
    table = {text: index for index, text in enumerate(dict.fromkeys(chain.from_iterable(rows)))}
    indexes = [list(map(table.__getitem__, column)) for column in columns[:TABLED]]
    return list(table), [*indexes, list(map(_flags, records)), *columns[TABLED:]]


def _encode_optional(records: Sequence[Record]) -> Manifest:
    """The keys that a shard has only if a record has a value for them. Earlier releases ignore them."""
    dense = {key: list(map(attrgetter(name), records)) for key, name in _DENSE.items()}
    optional = {
        "changes": [(at, encode_change(record.change)) for at, record in enumerate(records) if record.change],
        "ends": [(at, record.policy.until) for at, record in enumerate(records) if record.policy.until],
        **{key: _sparse_texts(sparse, records) for key, sparse in _SPARSE.items()},
        **{key: texts for key, texts in dense.items() if any(texts)},
    }
    return {key: values for key, values in optional.items() if values}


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
        records = _records(body) if body["columns"] else []
        for at, until in body.get("ends", ()):
            records[at] = with_until(records[at], until)
    except (KeyError, TypeError, ValueError, IndexError, AttributeError) as error:
        raise unreadable(f"TargetRecord {shard.name} has rows that cannot be read ({type(error).__name__})") from error
    if len(records) != shard.count:
        raise unreadable(f"TargetRecord {shard.name} is damaged: it should have {shard.count} targets, but has {len(records)}")
    return {record.ref.key: record for record in records}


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
        | policy.disposable << 13
    )


def _policy(creation: str, deletion: str, flags: int) -> Policy:
    """The policy of a record, from the bits that `_flags` has set."""
    protect = bool(flags & 1 << 4)
    force = bool(flags & 1 << 5)
    immediate = bool(flags & 1 << 6)
    confirms = bool(flags & 1 << 7)
    disposable = bool(flags & 1 << 13)
    return shared_policy(creation, protect, force, deletion, immediate, confirms, disposable)


def _records(body: Manifest) -> list[Record]:
    """Build the records column by column, which is faster than row by row."""
    # 1. Name the stored columns, and look up their strings.
    stored = body["columns"]
    strings = body["strings"]
    flags = stored[TABLED]
    tabled = [list(map(strings.__getitem__, indexes)) for indexes in stored[:TABLED]]
    column: dict[str, Sequence[Any]] = dict(zip(_COLUMNS, [*tabled, *stored[TABLED + 1 :]], strict=True))
    column |= {name: body[key] for key, name in _DENSE.items() if body.get(key)}
    if any(len(values) != len(flags) for values in column.values()):
        raise ValueError("the columns differ in length")

    # 2. Convert them to one column for each field of `Record`.
    for name in column.keys() & {"ref.name", "last_apply", "group_id", "basis"}:
        column[name] = list(map(intern, column[name]))
    column["ref"] = list(map(Ref, *(column[f"ref.{member.name}"] for member in fields(Ref)), strict=True))
    column["policy"] = list(map(_policy, column["policy.creation"], column["policy.deletion"], flags, strict=True))
    column["fields"] = unpack_all_fields(column["fields"])
    column["seen"] = [unpack_seen(text) if text else None for text in column["seen"]]
    column["reason"] = list(map(parse_reason, column["reason"]))
    column |= {name: [value & bit != 0 for value in flags] for name, bit in _FLAGS.items()}
    if changes := body.get("changes"):
        column["change"] = _expand_sparse(changes, decode_change, [None] * len(flags))
    for key, sparse in _SPARSE.items():
        if key in body:
            column[sparse.field] = _expand_sparse(body[key], sparse.unpack, [sparse.absent] * len(flags))

    # 3. Pass them in the order of the fields. A field without a column has its default.
    arguments = (column.get(member.name, repeat(member.default)) for member in fields(Record))
    return list(map(Record, *arguments, strict=False))


def _expand_sparse(sparse: Iterable[tuple[int, Any]], parse: Callable[[Any], Any], defaults: Sequence[Any]) -> list[Any]:
    """A whole column, from pairs of a position and a stored value."""
    values = list(defaults)
    for at, value in sparse:
        values[at] = parse(value)
    return values


def _digest(raw: bytes) -> str:
    return sha256(raw).hexdigest()[:32]
