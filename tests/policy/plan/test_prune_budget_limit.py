"""What the delete budget stores in the records, and how it reads them in a later reconcile."""

from dataclasses import replace
from typing import Any

import pytest

from copyhold.apis.meta import CONFIRM_PRUNE, Key
from copyhold.apis.reasons import Reason
from copyhold.apis.record import PendingChange, Record
from copyhold.apis.seen import RemovalDigest
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.budget import LimitedPlan, Pruned, interrupted_removals, limit, within_budget
from copyhold.policy.record_index import RecordIndex
from tests.support import pruning
from tests.support.build import OWNER, hold, item, live, parent, policy, record, want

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
DIGEST = next(iter(BLOCKED.values())).removal_digest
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
    assert (len(result.plan.removals), {each.removal_digest for each in result.records.values()}) == (16, {DIGEST})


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


def confirmations(plan: Plan) -> set[Key]:
    """The targets whose records contain the confirmation of the budget."""
    changes = {each.key: each.item.record.change for each in plan.decisions if each.item.record}
    return {key for key, change in changes.items() if change and change.confirmed == Reason.PRUNE_BLOCKED}


def test_a_confirmation_is_stored_only_in_the_removals_that_it_covers() -> None:
    assert confirmations(limited(inventory(16)).plan) == set()
    assert confirmations(limited(inventory(16), confirmed=DIGEST).plan) == BLOCKED.keys()
    assert confirmations(limited(LAST | inventory(1, "new"), confirmed=DIGEST).plan) == LAST.keys()


def test_a_stored_confirmation_lasts_until_the_annotation_is_removed() -> None:
    confirmed = inventory(16, change=PendingChange(3, confirmed=Reason.PRUNE_BLOCKED))
    assert len(limited(confirmed, confirmed="a later digest").plan.removals) == 16
    assert {(each.reason, each.change) for each in limited(confirmed).records.values()} == {
        (Reason.PRUNE_BLOCKED, PendingChange(3))
    }


@pytest.mark.parametrize(("reason", "removed"), [(Reason.SUCCEEDED, 16), (Reason.PRUNE_BLOCKED, 0)])
def test_renamed_targets_are_exempt_unless_they_are_already_blocked(reason: Reason, removed: int) -> None:
    assert len(limited(inventory(16, reason=reason, change=PendingChange(3, replacement="new"))).plan.removals) == removed


def test_confirmed_deletions_of_data_count_once_against_further_ones() -> None:
    leaving = inventory(10, generated=True, seen=RemovalDigest(DIGEST)) | inventory(1, "new", generated=True)
    result = limited(leaving, inventory(50, "plain") | inventory(10, "data", generated=True), confirmed=DIGEST)
    assert len(result.plan.removals) == 10
    assert "1 of 11 targets that may contain data" in result.message


def test_an_interrupted_removal_does_not_ask_for_its_confirmation_again() -> None:
    records = RecordIndex(LAST | inventory(1, "other", reason=Reason.PRUNE_BLOCKED, seen=RemovalDigest("another digest")))
    interrupted = interrupted_removals(parent(annotations={CONFIRM_PRUNE: DIGEST}), records)
    assert interrupted.keys() == LAST.keys()
    assert all("is confirmed" in each.message for each in interrupted.values())


@pytest.mark.parametrize(
    ("kind", "staying", "removed"), [("TenantResource", 0, 0), ("TenantResource", 16, 16), ("ResourcePermit", 0, 16)]
)
def test_without_the_annotation_only_a_permit_removes_most_of_its_targets(kind: str, staying: int, removed: int) -> None:
    confirmed = limited(inventory(16), confirmed=DIGEST).plan
    records = inventory(16) | inventory(staying, "staying")
    assert len(within_budget(confirmed, parent(kind=kind), records, (), pruning.NOW, bool).plan.removals) == removed


@pytest.mark.parametrize(
    ("of_teams", "others", "removed"), [(12, 0, 0), (12, 1, 1), (10, 1, 1), (9, 1, 10), (1, 12, 0), (12, 13, 0)]
)
def test_the_data_that_teams_withdraw_blocks_no_other_removal(of_teams: int, others: int, removed: int) -> None:
    data = inventory(of_teams, "data", generated=True, change=PendingChange(1, follows=True))
    assert len(limited(data | inventory(others)).plan.removals) == removed


@pytest.mark.parametrize(
    ("fields", "has_left", "blocked"),
    [
        pytest.param({"people": ("alice",)}, False, False, id="people"),
        pytest.param({"people": ("alice",)}, True, True, id="a deselected namespace"),
        pytest.param({"people": ()}, False, True, id="only ServiceAccounts"),
        pytest.param({"people": ("alice",), "policy": policy(deletion="Orphan")}, False, True, id="orphans"),
        pytest.param({"people": ("alice",), "reason": Reason.PRUNE_BLOCKED}, False, True, id="blocked before"),
    ],
)
def test_the_bindings_of_people_count_only_in_a_deselected_namespace(fields, has_left, blocked):
    assert len(limited(inventory(24, **fields), is_deselected=lambda _record: has_left).plan.removals) == (0 if blocked else 24)
