"""What the delete budget stores in the records, and how it reads them in a later reconcile."""

from dataclasses import replace
from typing import Any

import pytest

from apis.meta import Key
from apis.reasons import Reason
from apis.record import Record
from policy.plan.decide import decide
from policy.plan.order import Plan
from policy.plan.prune_budget import LimitedPlan, Pruned, limit
from tests.support.build import OWNER, hold, item, live, record, want

NOW = 1_700_000_000.0


def inventory(count: int, word: str = "t", **known: Any) -> dict[Key, Record]:
    """The records of `count` targets."""
    records = (record(want(f"{word}{number}"), uid=f"{word}{number}", **known) for number in range(count))
    return {each.key: each for each in records}


def limited(leaving: dict[Key, Record], staying: dict[Key, Record] | None = None, **facts: Any) -> LimitedPlan:
    """The plan that removes `leaving`, within the budget."""
    plan = Plan(OWNER, tuple(decide(item(None, live(hold(), uid=each.uid), each), OWNER) for each in leaving.values()))
    return limit(plan, leaving | (staying or {}), **{"recent": (), "confirmed": "", "expired": "", "now": NOW} | facts)


BLOCKED = dict(limited(inventory(16)).records)
DIGEST = next(iter(BLOCKED.values())).seen
LAST = dict(list(BLOCKED.items())[:1])


@pytest.mark.parametrize(
    ("leaving", "facts", "removed"),
    [
        pytest.param(BLOCKED, {}, 0, id="all, among many new targets"),
        pytest.param(LAST, {}, 0, id="the last one"),
        pytest.param(LAST | inventory(1, "new"), {}, 0, id="together with a new removal"),
        pytest.param(BLOCKED, {"confirmed": "yes"}, 0, id="with another annotation"),
        pytest.param(BLOCKED, {"confirmed": DIGEST}, 16, id="confirmed"),
        pytest.param(LAST, {"confirmed": DIGEST, "recent": [Pruned(NOW, 150)]}, 1, id="the rest of a confirmed set"),
        pytest.param(BLOCKED | inventory(50, "new"), {"confirmed": DIGEST}, 16, id="confirmed, and more that exceed the budget"),
        pytest.param(BLOCKED, {"confirmed": DIGEST, "expired": DIGEST}, 0, id="with an expired confirmation"),
    ],
)
def test_a_blocked_removal_needs_its_confirmation(leaving: dict[Key, Record], facts: dict[str, Any], removed: int) -> None:
    """The parent has 50 other targets, so the numbers alone would allow 16 removals."""
    assert len(limited(leaving, inventory(50, "kept"), **facts).plan.removals) == removed


def test_a_confirmed_removal_that_failed_needs_no_second_confirmation() -> None:
    failed = {key: replace(each, reason=Reason.FORBIDDEN) for key, each in LAST.items()}
    assert len(limited(failed, confirmed=DIGEST, recent=[Pruned(NOW, 15)]).plan.removals) == 1


def test_a_confirmation_in_advance_is_stored_in_the_records() -> None:
    """`copyhold plan` shows the digest before the edit is applied."""
    result = limited(inventory(16), confirmed=DIGEST)
    assert (len(result.plan.removals), {each.seen for each in result.records.values()}) == (16, {DIGEST})


@pytest.mark.parametrize(
    "known", [{"reason": Reason.TERMINATING}, {"gone": "2026-01-01T00:00:00Z"}], ids=["terminating", "deleted"]
)
def test_targets_that_were_removed_already_do_not_widen_the_budget(known: dict[str, Any]) -> None:
    """Ten of twenty were removed, and their records still exist."""
    result = limited(inventory(5), inventory(5, "kept") | inventory(10, "old", **known), recent=[Pruned(NOW, 10)])
    assert result.message.startswith("5 of 10 targets would be removed")


def test_the_message_does_not_claim_that_few_removals_exceed_the_budget() -> None:
    message = limited(LAST, inventory(50, "kept")).message
    assert message.startswith("1 of 51 targets would be removed, including removals that the delete budget blocked earlier: ")
