"""The delete budget: its two limits, its one-hour window, and the confirmation of one set of removals."""

from collections.abc import Sequence

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Decision, Verb
from copyhold.policy.prune.budget import FLOOR, SHARE, WINDOW, BudgetVerdict, Pruned, budget
from tests.support.build import OWNER, hold, item, live, record, want

NOW = 1_700_000_000.0


def removals(count: int, *, uid: str = "u") -> list[Decision]:
    """Decisions that remove `count` targets. `uid` is the prefix of the live objects' UIDs."""
    return [
        decide(item(None, live(hold(), uid=f"{uid}{n}"), record(want(f"t{n}"), uid=f"{uid}{n}")), OWNER) for n in range(count)
    ]


def judge(
    planned: Sequence[Decision], *, total: int, recent: Sequence[Pruned] = (), confirmed: str = "", now: float = NOW
) -> BudgetVerdict:
    """The verdict about these removals."""
    return budget(planned, total=total, recent=recent, confirmed=confirmed, now=now)


def test_builder_of_these_tests_makes_removals() -> None:
    assert {decision.verb for decision in removals(3)} == {Verb.REMOVE}


@pytest.mark.parametrize(
    ("planned", "total", "gone", "allowed", "reason"),
    [
        pytest.param(0, 100, 99, True, "nothing is removed", id="nothing"),
        pytest.param(10, 10, 0, True, "up to ten removals are allowed, even of all targets", id="all of ten"),
        pytest.param(11, 11, 0, False, "eleven of eleven are more than ten and more than half", id="all of eleven"),
        pytest.param(11, 22, 0, True, "exactly half is allowed", id="exactly half"),
        pytest.param(11, 21, 0, False, "more than half", id="just more than half"),
        pytest.param(500, 1000, 0, True, "half of many targets", id="half of many"),
        pytest.param(501, 1000, 0, False, "more than half of many targets", id="more than half of many"),
        pytest.param(1, 12, 9, True, "ten removals within one hour", id="the tenth"),
        pytest.param(1, 11, 10, False, "the eleventh of twenty-one within one hour: single removals add up", id="one by one"),
        pytest.param(1, 12, 10, True, "eleven of twenty-two is exactly half", id="one by one, half"),
    ],
)
def test_removing_more_than_half_and_more_than_ten_targets_needs_a_confirmation(
    planned: int, total: int, gone: int, allowed: bool, reason: str
) -> None:
    recent = [Pruned(NOW - 10, gone)] if gone else []
    assert judge(removals(planned), total=total, recent=recent).allowed is allowed, reason


@pytest.mark.parametrize(
    ("age", "allowed"),
    [(0.0, False), (WINDOW - 1, False), (WINDOW, True), (WINDOW + 1, True)],
)
def test_removals_older_than_an_hour_do_not_count(age: float, allowed: bool) -> None:
    assert judge(removals(5), total=20, recent=[Pruned(NOW - age, 20)]).allowed is allowed


def test_message_has_the_counts_and_the_annotation() -> None:
    verdict = judge(removals(20), total=30, recent=[Pruned(NOW - 1, 4)])
    assert verdict.message == (
        "20 of 30 targets would be removed (4 were within the last hour), more than the budget of 10 and 50%: "
        f"to confirm exactly these removals, annotate the parent with copyhold.dev/confirm-prune={verdict.digest}"
    )


def test_confirmation_allows_exactly_these_removals() -> None:
    planned = removals(20)
    shown = judge(planned, total=20)
    assert not shown.allowed
    assert judge(planned, total=20, confirmed=shown.digest).allowed
    assert not judge(planned, total=20, confirmed="yes").allowed


def test_the_order_of_removals_does_not_matter() -> None:
    planned = removals(20)
    assert judge(planned[::-1], total=20).digest == judge(planned, total=20).digest


def test_additional_removal_needs_another_confirmation() -> None:
    shown = judge(removals(20), total=30)
    assert not judge(removals(21), total=30, confirmed=shown.digest).allowed


def test_confirmation_is_valid_only_once() -> None:
    """The annotation stays on the parent, and must not apply to the same targets after they are recreated."""
    shown = judge(removals(20), total=20)
    assert not judge(removals(20, uid="v"), total=20, recent=[Pruned(NOW - 1, 20)], confirmed=shown.digest).allowed


COUNTS = st.integers(0, 60)


@given(COUNTS, COUNTS, COUNTS)
def test_limits_apply_to_all_counts(planned: int, rest: int, gone: int) -> None:
    total = planned + rest
    verdict = judge(removals(planned), total=total, recent=[Pruned(NOW, gone)])
    over = planned > 0 and gone + planned > FLOOR and gone + planned > SHARE * (total + gone)
    assert verdict.allowed is not over
    assert bool(verdict.message) is over


@given(st.lists(st.integers(1, 12), max_size=30), st.integers(11, 60))
def test_no_sequence_of_small_removals_gets_past_the_budget(sizes: list[int], start: int) -> None:
    recent: list[Pruned] = []
    left = start
    for at, size in enumerate(sizes):
        planned = removals(min(size, left))
        if judge(planned, total=left, recent=recent, now=NOW + at).allowed and planned:
            recent.append(Pruned(NOW + at, len(planned)))
            left -= len(planned)
    gone = start - left
    assert gone <= max(FLOOR, SHARE * start)
