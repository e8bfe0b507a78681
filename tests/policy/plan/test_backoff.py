"""Retry delays by class of error, and rate limits for contested targets and frequently changing sources."""

from itertools import pairwise

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from copyhold.apis.problems import Blocked, Conflict, Expired, Forbidden, Gone, Invalid, Problem, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.policy.write.backoff import (
    FIGHT_CAP,
    FIGHT_LIMIT,
    FIGHT_WINDOW,
    FOLLOW_BURST,
    FOLLOW_EVERY,
    backoff,
    follow,
    repair_delay,
)

INVALID = Invalid(Reason.INVALID, "m")
BLOCKED = Blocked(Reason.NO_TENANT, "m")
FORBIDDEN = Forbidden("m")
UNAVAILABLE = Unavailable("m")
TOLD = Unavailable("m", retry_after=7.0)
STALE = Stale("m")


@pytest.mark.parametrize(
    ("problem", "first", "reason"),
    [
        pytest.param(INVALID, [None] * 6, "only an edit can fix it", id="invalid"),
        pytest.param(FORBIDDEN, [1.0, 2.0, 4.0, 8.0, 16.0, 30.0, 30.0], "no event reports a new permission", id="forbidden"),
        pytest.param(BLOCKED, [1.0, 2.0, 4.0, 8.0, 16.0, 30.0, 30.0], "the event that unblocks it may be missed", id="blocked"),
        pytest.param(UNAVAILABLE, [0.25, 0.5, 1.0, 2.0, 4.0, 8.0, 16.0, 30.0], "retries must not overload the server", id="down"),
        pytest.param(Expired("m"), [0.25, 0.5, 1.0], "the list request is restarted", id="expired"),
        pytest.param(TOLD, [7.0, 7.0, 7.0], "the delay from the server is used", id="Retry-After"),
        pytest.param(
            Unavailable("m", retry_after=0.0), [0.25, 0.5], "a zero delay would cause a hot loop", id="Retry-After of zero"
        ),
        pytest.param(STALE, [0.1, 0.2, 0.4, 0.8, 1.6, 3.2, 6.4, 6.4], "the object changed: retry soon", id="stale"),
    ],
)
def test_delay_depends_on_the_class_of_the_error(problem: Problem, first: list[float | None], reason: str) -> None:
    assert [backoff(problem, attempt, 0.0) for attempt in range(len(first))] == pytest.approx(first), reason


@pytest.mark.parametrize(
    ("problem", "cap"),
    [(FORBIDDEN, 30.0), (BLOCKED, 30.0), (UNAVAILABLE, 60.0), (STALE, 12.8), (Conflict("m", {}), 12.8), (Gone("m"), 12.8)],
)
@given(attempt=st.integers(0, 10_000), jitter=st.floats(0, 1, exclude_max=True))
def test_no_wait_is_longer_than_its_cap(problem: Problem, cap: float, attempt: int, jitter: float) -> None:
    wait = backoff(problem, attempt, jitter)
    assert wait is not None
    assert 0 < wait <= cap


@given(st.floats(0, 1, exclude_max=True), st.floats(0.01, 3600))
def test_retry_is_never_earlier_than_retry_after(jitter: float, wanted: float) -> None:
    wait = backoff(Unavailable("m", retry_after=wanted), 0, jitter)
    assert wait is not None
    assert wanted <= wait <= wanted * 1.5


def test_jitter_spreads_simultaneous_retries() -> None:
    waits = [backoff(UNAVAILABLE, 3, jitter) for jitter in (0.0, 0.5, 0.999)]
    assert waits == pytest.approx([2.0, 3.0, 4.0], rel=0.01)


# Contested targets.


@pytest.mark.parametrize(
    ("repairs", "now", "wait", "reason"),
    [
        pytest.param([], 0.0, 0.0, "nothing was repaired", id="none"),
        pytest.param([0.0] * 4, 0.0, 0.0, "a few repairs are normal", id="four at once"),
        pytest.param([0.0] * 5, 0.0, 1.0, "the fifth repair starts a delay", id="five at once"),
        pytest.param([0.0] * 5, 1.0, 0.0, "the first delay lasts one second", id="five, a second later"),
        pytest.param([0.0] * 6, 0.0, 2.0, "each further repair doubles the delay", id="six"),
        pytest.param([0.0] * 9, 0.0, 16.0, "each further repair doubles the delay", id="nine"),
        pytest.param([0.0] * 40, 0.0, 60.0, "the delay is at most one minute", id="forty"),
        pytest.param([0.0] * 9, 120.0, 0.0, "two minutes without a repair reset the count", id="long ago"),
    ],
)
def test_repairs_of_a_contested_target_are_slowed_down(repairs: list[float], now: float, wait: float, reason: str) -> None:
    assert repair_delay(repairs, now) == pytest.approx(wait), reason


MOST = 12
"""The maximum number of repairs of one target in a minute."""


@settings(max_examples=50)
@given(st.lists(st.floats(0, 5), min_size=1, max_size=40))
def test_repairs_of_a_target_per_minute_are_limited_but_never_stop(pauses: list[float]) -> None:
    now, repairs, turn = 0.0, list[float](), 0
    while now < 1200:
        now += pauses[turn % len(pauses)]
        turn += 1
        now += repair_delay(repairs, now)
        assert repair_delay(repairs, now) == pytest.approx(0.0, abs=1e-6)
        repairs.append(now)
        assert sum(at > now - FIGHT_WINDOW for at in repairs) <= MOST
    gaps = [after - before for before, after in pairwise(repairs)]
    assert max(gaps) <= FIGHT_CAP + 5 + 1e-6


@given(st.lists(st.floats(0, 1000), max_size=20), st.floats(0, 1000))
def test_repair_delay_is_never_negative_and_never_long(times: list[float], later: float) -> None:
    repairs = sorted(times)
    now = (repairs[-1] if repairs else 0.0) + later
    assert 0.0 <= repair_delay(repairs, now) <= FIGHT_CAP


def test_a_few_repairs_a_minute_are_never_slowed() -> None:
    repairs: list[float] = []
    for turn in range(FIGHT_LIMIT):
        assert repair_delay(repairs, turn * 10.0) == 0.0
        repairs.append(turn * 10.0)


@given(st.lists(st.floats(0, 5), max_size=200))
def test_reconciles_for_a_changing_source_are_rate_limited(pauses: list[float]) -> None:
    now, mark, looks = 1000.0, 0.0, list[float]()
    for pause in pauses:
        now += pause
        mark, wait = follow(mark, now)
        assert 0.0 <= wait <= FOLLOW_EVERY
        now += wait
        looks.append(now)
    for begin in looks[::10]:
        within = [at for at in looks if begin <= at <= begin + 10]
        assert len(within) <= FOLLOW_BURST + 10 / FOLLOW_EVERY + 1
