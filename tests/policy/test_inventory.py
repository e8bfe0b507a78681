"""The stored forms of the inventory lose nothing in a round trip or in a crash."""

import zlib
from base64 import b64decode, b64encode
from collections.abc import Iterator
from dataclasses import replace
from hashlib import sha256

import orjson
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from copyhold.apis.intent import Creation, Deletion, Pace, Policy
from copyhold.apis.meta import Key, Ref
from copyhold.apis.problems import Blocked
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.apis.seen import ConflictBasis, KeptGeneration, MissingTarget, RemovalDigest
from copyhold.policy.state.items import records_of, status_items
from copyhold.policy.state.layout import INLINE, Layout, ShardBy, choose, index_of
from copyhold.policy.state.packing import unpack_fields, unpack_people, unpack_seen
from copyhold.policy.state.shards import decode, encode
from copyhold.policy.state.values import MESSAGE, cut
from copyhold.policy.state.writes import MAX_FAILED_ITEMS, StoredInventory, StoredShard, plan_write

UID = "6f1de4d2-0b3e-4c3a-9a53-0d8f6a4f0001"

TEXT = st.text(max_size=12)
NAME = st.text(min_size=1, max_size=12)
RECORDS = st.builds(
    Record,
    ref=st.builds(Ref, TEXT, TEXT, NAME, TEXT, NAME),
    resource=TEXT,
    cluster_scoped=st.booleans(),
    unit=TEXT,
    tenant=TEXT,
    policy=st.builds(
        Policy, st.sampled_from(Creation), st.booleans(), st.booleans(), st.sampled_from(Deletion), rollout=st.sampled_from(Pace)
    ),
    account=TEXT,
    uid=TEXT,
    created=st.booleans(),
    pending=st.booleans(),
    payload=TEXT,
    fields=TEXT.map(unpack_fields),
    seen=TEXT.map(unpack_seen),
    last_apply=TEXT,
    ok=st.booleans(),
    reason=st.sampled_from(Reason),
    message=TEXT,
    gone=TEXT,
    group_id=TEXT,
    people=TEXT.map(unpack_people),
    baseline=TEXT,
)


def record(namespace: str, name: str, **fields) -> Record:
    """The record of an applied ConfigMap, with `fields` overridden."""
    given = {"ok": True, "reason": Reason.UNCHANGED} | fields
    return Record(
        Ref("", "v1", "ConfigMap", namespace, name), "configmaps", cluster_scoped=False, unit=namespace, tenant="", **given
    )


def many(count: int, *, each: int = 10, **fields) -> dict[Key, Record]:
    """Records of `count` ConfigMaps, `each` of them in one namespace."""
    return keyed(record(f"team-{n // each}", f"settings-{n % each}", **fields) for n in range(count))


def keyed(records: Iterator[Record]) -> dict[Key, Record]:
    """The records by their identity."""
    return {each.key: each for each in records}


class Store:
    """The stored objects of one parent. They are written one at a time, and read as by a restarted controller."""

    def __init__(self) -> None:
        self.shards, self.status = {}, {}

    def write(self, after, *, stop: int = -1, inline: bool = True) -> int:
        """Write `after`, but stop at write number `stop`. Returns the number of writes that are needed in total."""
        plan = plan_write(UID, self.stored(), after, inline=inline)
        writes = [
            *(lambda shard=shard: self.shards.__setitem__(shard.name, shard) for shard in plan.puts),
            lambda: setattr(self, "status", plan.status),
            *(lambda name=name: self.shards.pop(name, None) for name in plan.drops),
        ]
        for write in writes if stop < 0 else writes[:stop]:
            write()
        return len(writes)

    def stored(self) -> StoredInventory:
        """The stored inventory as a new controller sees it."""
        index = index_of(UID, self.status)
        parts = {name: StoredShard(decode(self.shards[name]), self.shards[name].digest) for name in index.names}
        return StoredInventory(index.layout, parts)

    def read(self) -> dict[Key, Record]:
        """The records that a new controller loads."""
        stored = self.stored()
        if not stored.layout.shards:
            return records_of(self.status.get("processedItems", []))
        return {key: each for part in stored.parts.values() for key, each in part.records.items()}


# Forms


@given(st.lists(RECORDS, max_size=8))
def test_status_items_read_back_exactly(records):
    wanted = keyed(records)
    assert records_of(orjson.loads(orjson.dumps(status_items(wanted.values())))) == wanted


@given(st.lists(RECORDS, max_size=8))
def test_a_shard_reads_back_exactly(records):
    wanted = keyed(records)
    assert decode(encode("shard", 1, wanted)) == wanted


@given(st.lists(RECORDS, max_size=8), st.randoms())
def test_the_same_records_in_any_order_give_the_same_bytes(records, random):
    wanted = keyed(records)
    shuffled = dict(random.sample(list(wanted.items()), len(wanted)))
    assert encode("shard", 1, shuffled) == encode("shard", 1, wanted)
    assert status_items(shuffled.values()) == status_items(wanted.values())


def test_status_item_has_the_fields_of_the_api():
    item = record("solar", "settings", uid="u-1", created=True, last_apply="2026-01-01T00:00:00Z")
    assert status_items([item]) == [
        {
            "version": "v1",
            "kind": "ConfigMap",
            "namespace": "solar",
            "name": "settings",
            "uid": "u-1",
            "resource": "configmaps",
            "unit": "solar",
            "status": {
                "type": "Ready",
                "status": "True",
                "reason": "Unchanged",
                "created": True,
                "lastApply": "2026-01-01T00:00:00Z",
                "policy": {"creation": "Owner", "protect": True, "force": False, "deletion": "Remove"},
            },
        }
    ]


@pytest.mark.parametrize(
    ("fields", "status"),
    [
        pytest.param({"ok": True}, "True", id="applied"),
        pytest.param({"ok": False, "reason": Reason.FORBIDDEN}, "False", id="refused"),
        pytest.param({"ok": False, "reason": Reason.WAITING}, "Unknown", id="nothing tried yet"),
        pytest.param({"ok": False, "reason": Reason.UNRESOLVED}, "Unknown", id="source failed"),
    ],
)
def test_item_status_is_unknown_before_an_attempt_and_false_after_a_failure(fields, status):
    assert status_items([record("a", "b", **fields)])[0]["status"]["status"] == status


def test_a_reason_of_a_newer_version_is_read_as_waiting():
    """This happens after a downgrade."""
    items = status_items([record("a", "b", ok=False, reason=Reason.FORBIDDEN)])
    items[0]["status"]["reason"] = "FromTheFuture"
    assert [each.reason for each in records_of(items).values()] == [Reason.WAITING]


@pytest.mark.parametrize("spoil", [{"kind": None}, {"status": {}}, {"status": None}], ids=str)
def test_damaged_item_is_unresolved(spoil):
    item = {key: value for key, value in (status_items([record("a", "b")])[0] | spoil).items() if value is not None}
    with pytest.raises(Blocked) as caught:
        records_of([item])
    assert caught.value.reason is Reason.UNRESOLVED


# Limits


@given(st.text(max_size=200), st.integers(16, 64))
def test_a_cut_message_fits_and_keeps_its_beginning(message, limit):
    """The limit counts bytes of JSON, including escapes."""
    short = cut(message, limit)
    assert len(orjson.dumps(short)) - 2 <= limit
    assert short == message or message.startswith(short[:-1])


@pytest.mark.e2e
def test_ten_thousand_targets_with_long_errors_fit_one_parent():
    records = keyed(
        replace(each, ok=False, reason=Reason.REFUSED, message=f"{n} " + "\x01é" * 5_000)
        for n, each in enumerate(many(10_000).values())
    )
    plan = plan_write(UID, StoredInventory(), records)
    assert len(orjson.dumps(plan.status)) < 300_000
    assert len(plan.status["processedItems"]) == MAX_FAILED_ITEMS
    assert plan.status["records"]["count"] == 10_000
    assert max(len(shard.data) for shard in plan.puts) < 1_000_000


def test_a_status_beside_shards_lists_no_target_that_only_waits_for_its_first_apply():
    refused = record("z", "refused", ok=False, pending=True, reason=Reason.UNAVAILABLE)
    unhealthy = record("z", "starting", ok=False, reason=Reason.PROGRESSING)
    records = many(1_000, ok=False, pending=True, reason=Reason.PROGRESSING) | {refused.key: refused, unhealthy.key: unhealthy}
    status = plan_write(UID, StoredInventory(), records).status
    assert [item["name"] for item in status["processedItems"]] == ["refused", "starting"]
    assert status["records"]["ready"] == 0


def test_size_of_the_largest_inline_status_is_limited():
    records = many(INLINE, ok=False, reason=Reason.REFUSED, message="\x01" * 5_000)
    size = len(orjson.dumps(plan_write(UID, StoredInventory(), records).status))
    assert size < INLINE * (MESSAGE + 600)


# Layouts


@pytest.mark.parametrize(
    ("current", "count", "expected"),
    [
        pytest.param(Layout(), 200, Layout(), id="few are inline"),
        pytest.param(Layout(), 201, Layout(1), id="more need one shard"),
        pytest.param(Layout(1), 200, Layout(), id="few again"),
        pytest.param(Layout(1), 251, Layout(2), id="grows when full"),
        pytest.param(Layout(), 501, Layout(4), id="always a power of two"),
        pytest.param(Layout(4), 250, Layout(4), id="a quarter full: stays"),
        pytest.param(Layout(4), 249, Layout(1), id="less than a quarter: shrinks"),
    ],
)
def test_shards_double_when_full_and_merge_when_mostly_empty(current, count, expected):
    assert choose(current, many(count)) == expected


def test_one_large_namespace_is_split_by_name():
    large = many(4_500, each=4_500)
    assert choose(Layout(), large) == Layout(32, ShardBy.NAME)
    smaller = many(1_500, each=1_500)
    assert choose(Layout(8, ShardBy.NAME), smaller) == Layout(8, ShardBy.NAME)
    assert choose(Layout(8), smaller) == Layout(8)


def test_no_two_layouts_share_a_name():
    """A new layout never overwrites a shard that the status still counts."""
    layouts = [Layout(2**n, by) for n in range(8) for by in ShardBy]
    names = [name for layout in layouts for name in layout.names(UID)]
    assert len(names) == len(set(names))


def test_kinds_without_items_have_shards_from_the_first_record():
    """The status of another project's API has no field for the items."""
    plan = plan_write(UID, StoredInventory(), many(1), inline=False)
    assert [shard.count for shard in plan.puts] == [1]
    assert "processedItems" not in plan.status
    assert plan_write(UID, plan.stored, {}, inline=False).drops == (plan.puts[0].name,)


# Changes


def test_only_the_shard_that_changed_is_written():
    records = many(3_000)
    plan = plan_write(UID, StoredInventory(), records)
    assert not plan_write(UID, plan.stored, dict(records)).puts
    key = next(iter(records))
    second = plan_write(UID, plan.stored, records | {key: replace(records[key], uid="new")})
    assert [shard.number for shard in second.puts] == [plan.stored.layout.number(key)]


SIZES = {
    "nothing": {},
    "inline": many(15),
    "one shard": many(30),
    "two shards": many(150),
    "four shards": many(250),
    "by name": many(250, each=250),
    "others": keyed(record(f"other-{n}", "x") for n in range(40)),
    "changed": {key: replace(each, pending=True) for key, each in many(160).items()},
}


@pytest.fixture(scope="module")
def small() -> Iterator[None]:
    """Small shards give the same layouts with fewer records."""
    with pytest.MonkeyPatch.context() as patch:
        for name, value in (("layout.INLINE", 20), ("layout.SHARD", 100), ("layout.FULL", 200), ("writes.FULL", 200)):
            patch.setattr(f"copyhold.policy.state.{name}", value)
        yield


@pytest.mark.usefixtures("small")
def test_small_shard_size_covers_every_layout():
    layouts = {choose(Layout(), records) for records in SIZES.values()}
    assert layouts == {Layout(), Layout(1), Layout(2), Layout(4), Layout(4, ShardBy.NAME)}


@pytest.mark.e2e
@pytest.mark.usefixtures("small")
@pytest.mark.parametrize("inline", [True, False], ids=["inline", "shards only"])
@pytest.mark.parametrize("before", SIZES)
@pytest.mark.parametrize("after", SIZES)
def test_no_crash_between_two_writes_loses_a_record(before, after, inline):
    old, new = SIZES[before], SIZES[after]
    start = Store()
    start.write(old, inline=inline)
    total = start.write(new, stop=0, inline=inline)
    for stop in range(total + 1):
        store = Store()
        store.shards, store.status = dict(start.shards), start.status
        store.write(new, stop=stop, inline=inline)
        found = store.read()
        assert old.keys() & new.keys() <= found.keys() <= old.keys() | new.keys()
        assert all(each in (old.get(key), new.get(key)) for key, each in found.items())
        if stop == 0:
            assert found == old
        if stop == total:
            assert found == new
            assert not store.stored().layout.shards or set(store.stored().parts) == set(store.shards)
        store.write(old, inline=inline)
        assert store.read() == old


@pytest.mark.usefixtures("small")
@settings(max_examples=30, deadline=None)
@given(st.lists(st.tuples(st.sampled_from(sorted(SIZES)), st.integers(0, 8)), max_size=6), st.sampled_from(sorted(SIZES)))
def test_repeated_crashes_never_lose_a_wanted_record(steps, last):
    store = Store()
    common = set(SIZES[steps[0][0]]) if steps else set()
    for n, (name, stop) in enumerate(steps):
        common &= SIZES[name].keys()
        store.write(SIZES[name], stop=-1 if n == 0 else stop)
        assert common <= store.read().keys()
    store.write(SIZES[last])
    assert store.read() == SIZES[last]


# Damage


def test_a_damaged_shard_is_unresolved():
    shard = encode("shard", 1, many(3))
    other = encode("shard", 1, many(4))
    broken = [
        replace(shard, data=shard.data[:-8]),
        replace(shard, data="not base64!"),
        replace(shard, data=""),
        replace(shard, data=other.data),
        replace(shard, digest=other.digest),
        replace(shard, count=2),
    ]
    for each in broken:
        with pytest.raises(Blocked, match="TargetRecord shard is damaged") as caught:
            decode(each)
        assert caught.value.reason is Reason.UNRESOLVED


@pytest.mark.parametrize("column", [0, 12, 13, 19])
def test_a_shard_with_a_short_column_is_unresolved(column):
    shard = encode("shard", 1, many(3))
    body = orjson.loads(zlib.decompress(b64decode(shard.data)))
    body["columns"][column].pop()
    raw = orjson.dumps(body)
    short = replace(shard, count=2, digest=sha256(raw).hexdigest()[:32], data=b64encode(zlib.compress(raw)).decode())
    with pytest.raises(Blocked, match="TargetRecord shard has rows that cannot be read"):
        decode(short)


@pytest.mark.parametrize(
    "index",
    [
        pytest.param({"count": 3}, id="no shards"),
        pytest.param({"shards": []}, id="an empty list"),
        pytest.param({"shards": [{"name": "another-1"}]}, id="another parent's"),
        pytest.param({"shards": [{"name": f"{UID}-{n}"} for n in (2, 3, 4)]}, id="three shards"),
    ],
)
def test_a_damaged_index_is_unresolved(index):
    with pytest.raises(Blocked) as caught:
        index_of(UID, {"records": index})
    assert caught.value.reason is Reason.UNRESOLVED


@pytest.mark.parametrize(
    ("seen", "stored"),
    [
        (ConflictBasis(payload="ab", version="7", forcing=""), "ab:7:"),
        (RemovalDigest("0123456789abcdef"), "0123456789abcdef"),
        (KeptGeneration(3), "generation 3"),
        (MissingTarget(), "Missing"),
        (RemovalDigest("unknown"), "unknown"),
    ],
)
def test_seen_is_stored_as_plain_text_and_read_with_its_type(seen, stored):
    written = record("solar", "settings", seen=seen)
    (item,) = status_items([written])
    assert (type(item["seen"]), item["seen"]) == (str, stored)

    for records in (records_of([item]), decode(encode("shard", 1, {written.key: written}))):
        assert records == {written.key: written}
        assert type(records[written.key].seen) is type(seen)
