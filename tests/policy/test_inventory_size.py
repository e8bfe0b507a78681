"""The inventory leaves the status when its items do not fit into the parent."""

from dataclasses import replace

import pytest

from copyhold.apis.meta import Ref
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.state.items import status_items
from copyhold.policy.state.writes import StoredInventory, plan_write, stored_size

RECORDS = {
    record.key: record
    for number in range(10)
    for record in [Record(Ref("", "v1", "ConfigMap", "solar", f"x{number}"), "configmaps", False, "solar", "", ok=True)]
}
SIZE = stored_size(status_items(RECORDS.values()))


@pytest.mark.parametrize(
    ("sharded_before", "room", "sharded"),
    [(False, SIZE, False), (False, SIZE - 1, True), (False, -1, True), (True, SIZE, True), (True, 2 * SIZE, False)],
)
def test_records_move_to_a_shard_by_size_and_return_only_well_below_the_limit(
    sharded_before: bool, room: int, sharded: bool
) -> None:
    before = plan_write("uid", StoredInventory(), RECORDS, room=0).stored if sharded_before else StoredInventory()
    assert ("records" in plan_write("uid", before, RECORDS, room=room).status) is sharded


def test_the_status_lists_as_many_failures_as_fit() -> None:
    failed = {key: replace(record, ok=False, reason=Reason.INVALID, message="x" * 1000) for key, record in RECORDS.items()}
    assert len(plan_write("uid", StoredInventory(), failed, room=3000).status["processedItems"]) == 2


def test_characters_that_go_escapes_count_six_bytes() -> None:
    """A spec full of XML is much larger in etcd than in its file."""
    assert stored_size("<a&b>") == len(r'"\u003ca\u0026b\u003e"')
