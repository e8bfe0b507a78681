"""The state machine of `spec.rollout`."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from hypothesis import given
from hypothesis import strategies as st

from apis.copyhold.rollout import RolloutStatus
from apis.intent import Rollout
from apis.record import SHARED
from policy.plan.rollout import Fleet, Phase, Progress, Unready, advance, begin, next_check, resume_request

START = datetime(2026, 1, 1, microsecond=900_000, tzinfo=UTC)
SPEC = Rollout(None, 2, interval=30, timeout=600, max_failures=0)
FLEET = Fleet(SPEC, frozenset("abcdefz"), frozenset("z"))


def fleet(**spec):
    """The seven units with another spec."""
    return replace(FLEET, spec=replace(SPEC, **spec))


def change(before=None, revision="1", outdated=FLEET.units, content=None, of=FLEET):
    """A survey. By default, each revision renders other targets."""
    return begin(before or Progress(), of, revision, frozenset(outdated), lambda _units: content or revision)


def step(before, seconds, *, failed="", awaited="", forbidden="", resume="", of=FLEET):
    """A reconcile by a controller that knows only the stored status."""
    RolloutStatus.model_validate(before.stored())
    unready = {unit: why for why, units in zip(Unready, (awaited, forbidden, failed), strict=True) for unit in units}
    return advance(Progress.of({"rollout": before.stored()}), of, unready, resume, START + timedelta(seconds=seconds))


def second_wave():
    """The canary has passed, and `a` and `b` are due."""
    return step(step(change(), 0), 30)


@pytest.mark.parametrize(("size", "waves"), [(2, "z ab cd ef"), (99, "z abcdef"), ("1%", "z a b c d e f"), ("50%", "z abcd ef")])
def test_canaries_come_first_and_a_percentage_is_rounded_up(size, waves):
    """The other units follow by name."""
    assert fleet(batch_size=size).waves(FLEET.units) == list(map(frozenset, waves.split()))


def test_a_wave_must_stay_healthy_for_the_whole_interval():
    """A relapse starts the interval again."""
    healthy = step(change(), 0)
    assert next_check(healthy, SPEC, START) == 30
    assert step(healthy, 29.9) == healthy
    assert step(step(step(healthy, 10, awaited="z"), 20), 49).wave == 1
    assert (second_wave().due, second_wave().updated, second_wave().waves) == ({"a", "b"}, 1, 4)


def test_the_last_wave_needs_no_interval():
    """A complete rollout lists no unit, and does not change with time."""
    done = step(change(outdated="a"), 0)
    assert (done.phase, done.updated, done.earlier | done.current, next_check(done, SPEC, START)) == (
        Phase.COMPLETE,
        7,
        set(),
        None,
    )
    assert step(done, 1000, failed="a") == done


def test_the_timeout_counts_from_the_apply():
    """The controller may be down between storing a wave and applying it."""
    applied = step(change(), 5000, awaited="z")
    assert step(applied, 5599, awaited="z").phase is Phase.PROGRESSING
    assert step(applied, 5600, awaited="z").phase is Phase.HALTED


@pytest.mark.parametrize(("failed", "counted"), [("a", "a"), ("z", "z"), ("f", ""), (SHARED, "ab")])
def test_only_units_that_have_the_change_can_fail(failed, counted):
    """That includes earlier waves. A shared target counts for the current wave."""
    after = step(second_wave(), 31, failed=failed)
    assert (after.failures, after.phase is Phase.HALTED) == (set(counted), bool(counted))


def test_failures_add_up_over_the_waves():
    """A unit that has timed out stays failed until it is healthy."""
    lenient = fleet(max_failures=1, interval=0)
    second = step(step(change(), 0, awaited="z", of=lenient), 600, awaited="z", of=lenient)
    assert (second.wave, second.failures) == (2, {"z"})
    assert step(second, 601, awaited="z", failed="a", of=lenient).phase is Phase.HALTED
    assert step(second, 601, failed="a", of=lenient).wave == 3


def test_a_halt_outlasts_a_recovery_until_it_is_resumed():
    """Each value of the annotation resumes once, and a value that was set before the halt does not."""
    halted = step(step(second_wave(), 31, failed="a", resume="old"), 9000, resume="old")
    assert (halted.phase, next_check(halted, SPEC, START)) == (Phase.HALTED, None)
    resumed = step(halted, 9001, failed="a", resume=halted.token)
    assert (resumed.phase, resumed.accepted) == (Phase.PROGRESSING, {"a"})
    again = step(step(resumed, 9002, failed="ab", resume=halted.token), 9003, failed="ab", resume=halted.token)
    assert again.phase is Phase.HALTED
    assert again.token != halted.token
    assert resume_request({"copyhold.dev/resume-rollout": "x" * 99}) != resume_request({"copyhold.dev/resume-rollout": "x" * 98})


@pytest.mark.parametrize("of", [fleet(max_failures=1), replace(FLEET, units=FLEET.units - {"a"})])
def test_a_halt_ends_if_the_failure_is_allowed_or_leaves_the_scope(of):
    """No annotation is needed."""
    assert step(step(second_wave(), 31, failed="a"), 32, failed="a", of=of).phase is Phase.PROGRESSING


def test_a_halt_for_a_missing_permission_ends_when_it_is_granted():
    """The timeout starts then. A missing permission does not erase an earlier failure."""
    halted = step(change(), 0, forbidden="z")
    granted = step(step(halted, 5000, forbidden="z"), 9000, awaited="z")
    assert (halted.phase, granted.phase, granted.failures) == (Phase.HALTED, Phase.PROGRESSING, set())
    assert step(step(step(granted, 9600, awaited="z"), 9601, forbidden="z"), 9602).phase is Phase.HALTED


def test_a_further_change_starts_with_the_failed_units():
    """A revision that renders the same targets is no further change."""
    halted = step(second_wave(), 31, failed="b")
    again = change(halted, "2")
    assert (again.phase, again.wave, again.due, again.pending) == (Phase.PROGRESSING, 1, {"b"}, FLEET.units - {"b"})
    assert change(halted, "2", "bcdef", content="1") == replace(halted, revision="2")


def test_a_change_of_waiting_units_does_not_skip_the_current_wave():
    """`a` and `b` have not proven the first change yet."""
    assert change(step(second_wave(), 31, awaited="a"), "2", "cdef").current == {"a", "b"}


SOME = st.sets(st.sampled_from(sorted(FLEET.units)), max_size=2)


@given(st.lists(st.tuples(st.sampled_from([0, 29, 30, 600]), SOME, SOME), max_size=30))
def test_units_leave_pending_only_after_a_healthy_wave(steps):
    """A reconcile that is repeated changes nothing either."""
    progress, now = change(), 0
    for seconds, failed, awaited in steps:
        now += seconds
        before, progress = progress, step(progress, now, failed=failed, awaited=awaited)
        if progress.pending == before.pending:
            assert step(progress, now, failed=failed, awaited=awaited) == progress
        else:
            assert before.pending - progress.pending == FLEET.waves(before.pending)[0]
            assert not before.current & (failed | awaited)
            assert not before.earlier & failed
            assert before.healthy_since <= START + timedelta(seconds=now - 30)


@pytest.mark.parametrize("size", [1, 2, 10, "1%", "50%"])
@pytest.mark.parametrize("pending", ["", "z", "a", "abc", "abcdefz"])
def test_the_wave_count_matches_the_waves(size, pending):
    """With and without canaries, and with a partial last batch."""
    sized = fleet(batch_size=size)
    assert sized.wave_count(frozenset(pending)) == len(sized.waves(frozenset(pending)))


def test_a_plan_copies_the_units_only_if_one_joins_or_leaves():
    """The cost of a repair must not grow with the number of namespaces."""
    assert FLEET.updated(["a"], {"a": {}}).units is FLEET.units
    assert FLEET.updated(["a", "g"], {"g": {}}).units == frozenset("bcdefgz")
