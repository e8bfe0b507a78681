"""The indexes of a parent's records, and the incremental save, equal the plain computation after any sequence of changes."""

from collections import Counter
from unittest.mock import patch

from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.policy.record_index import UNJUDGED_NOTE, RecordIndex
from copyhold.policy.state.layout import Layout, shard_order
from copyhold.policy.state.writes import MAX_PARENT_BYTES, StoredInventory, plan_update, plan_write
from tests.support.build import record, want

PLACES = st.sampled_from(["", "a", "b", "c"])
REASONS = (Reason.SUCCEEDED, Reason.PRUNE_BLOCKED, Reason.TERMINATING)
TARGETS = st.builds(want, st.sampled_from("xy"), namespace=PLACES, unit=PLACES)
MESSAGES = st.sampled_from(["", UNJUDGED_NOTE])
RECORDS = st.builds(record, TARGETS, ok=st.booleans(), reason=st.sampled_from(REASONS), message=MESSAGES)
CHANGES = st.lists(st.tuples(RECORDS, st.booleans()), min_size=12)


def change(records, one, present) -> None:
    """Set or remove a record."""
    if present:
        records |= {one.key: one}
    else:
        records.pop(one.key, None)


@given(CHANGES)
def test_each_lookup_equals_a_scan_of_all_records(changes) -> None:
    index, plain = RecordIndex(), {}
    for each in changes:
        change(index, *each)
        change(plain, *each)
        assert index == plain
        assert index.failed == {key: one for key, one in plain.items() if not one.ok}
        counted = Counter((tally.ok, tally.reason) for tally in Counter(index.counts).elements())
        assert counted == Counter((one.ok, one.reason) for one in plain.values())
        assert index.unjudged == Counter(one.ref.kind for one in plain.values() if one.message == UNJUDGED_NOTE)
        for name in "abc":
            assert set(index.of([name])) == {key for key, one in plain.items() if one.unit == name}
            assert index.units_in({name}) == {one.unit for key, one in plain.items() if name in (key.namespace, one.unit)}
        for reason in REASONS:
            assert set(index.with_reason(reason)) == {one for one in plain.values() if one.reason == reason}
    index.clear()
    assert not any((index.units, index.elsewhere, index.failed, index.counts, index.unjudged))


@given(CHANGES)
def test_incremental_update_writes_the_same_as_a_full_comparison(changes) -> None:
    records = RecordIndex({(one := record(want(namespace=f"n{number}"))).key: one for number in range(13)})
    with (
        patch.multiple("copyhold.policy.state.layout", INLINE=2, SHARD=4, FULL=12),
        patch("copyhold.policy.state.writes.FULL", 12),
    ):
        stored, updates = plan_write("uid", StoredInventory(), records).stored, []
        for each in changes:
            change(records, *each)
            plain = plan_write("uid", stored, records)
            updates.append(plan_update("uid", stored, records, records.drain(), inline=True, room=MAX_PARENT_BYTES))
            assert updates[-1] == (plain if plain.stored.layout == stored.layout else None)
            stored = plain.stored
    assert any(updates)


def test_the_shard_order_visits_each_shard_once() -> None:
    names = sorted((f"team-{number}" for number in range(300)), key=shard_order)
    for shards in (2, 16):
        numbers = [Layout(shards).number(Key("", "", name, "")) for name in names]
        assert numbers == sorted(numbers, key=numbers.index)
