"""How the units of a large parent are divided into batches."""

from collections import Counter
from dataclasses import replace

import pytest

from copyhold.apis.intent import ScopeKind
from copyhold.apis.meta import Key
from copyhold.apis.record import SHARED
from copyhold.policy.agenda.batching import is_independent, next_batch
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Item
from copyhold.policy.plan.order import Plan
from copyhold.policy.state.layout import Layout, shard_order
from copyhold.policy.state.packing import unpack_sharers
from tests.support.build import OWNER, record, want

UNITS = sorted((f"team-{number}" for number in range(1000)), key=shard_order)


def batches(size):
    """All batches, in their order."""
    waiting = UNITS
    while waiting:
        yield (batch := next_batch(waiting, size))
        assert batch == frozenset(waiting[: len(batch)])
        waiting = waiting[len(batch) :]


@pytest.mark.parametrize(("size", "fewest", "most"), [(1, 1, 1), (2, 2, 3), (50, 34, 75), (100, 67, 150)])
def test_batch_has_about_the_requested_size(size, fewest, most):
    *full, last = map(len, batches(size))
    assert (min(full) >= fewest, max(*full, last) <= most, sum(full) + last) == (True, True, len(UNITS))


def test_most_target_records_belong_to_one_batch():
    """Ten targets in each namespace need 16 TargetRecords. Batches of exactly 50 namespaces would need 35 writes."""
    touched = Counter(number for batch in batches(50) for number in {Layout(16).number(Key("", "", unit, "")) for unit in batch})
    assert touched.total() <= 20


@pytest.mark.parametrize(("sharers", "independent"), [("/a/ /b/", True), ("/a/ /b/ /c/", False), ("", False)])
def test_no_batch_changes_the_sharers_of_a_target(sharers, independent):
    """A concurrent batch would store the list that it had read before."""
    target = replace(want(kind="Secret", namespace="central"), unit=SHARED, sharers=unpack_sharers(sharers))
    item = Item(target.key, target, None, record(target, sharers=unpack_sharers("/a/ /b/")))
    assert is_independent(Plan(OWNER, (decide(item, OWNER),)), ScopeKind.NAMESPACE) == independent
