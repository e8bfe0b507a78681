"""The state machine of `spec.rollout`, case by case. `test_rollout_rules.py` checks its rules in random histories."""

from dataclasses import replace
from datetime import timedelta

import pytest

from copyhold.apis.intent import Stage
from copyhold.apis.meta import GROUP, PAUSE_ROLLOUT, RESUME_ROLLOUT
from copyhold.apis.record import SHARED
from copyhold.policy.rollout.advance import SETTLE, Evidence, advance, next_check
from copyhold.policy.rollout.progress import Phase, Progress, Requests
from copyhold.policy.upgrade.migrate import migrate
from tests.policy.rollout.world import CANARY, PLAIN, STAGED, START, World, edited, selecting
from tests.support.policy.rollout_steps import ALL, FIRST_WAVE, fleet, second_wave, step


def halted(spec=CANARY):
    """The image 1 has failed in the canary."""
    world = World(spec).set(image=1, down="z").set(600)
    assert world.progress.phase is Phase.HALTED
    return world


@pytest.mark.parametrize(
    ("spec", "waves"),
    [
        (CANARY, "z ab cd os t"),
        (replace(CANARY, batch_size=99), "z abcdost"),
        (replace(CANARY, batch_size="1%"), "z a b c d o s t"),
        (replace(PLAIN, batch_size="60%"), "abcdo stz"),
        (STAGED, "z s t ab cd o"),
        (replace(PLAIN, stages=(Stage("prod", selecting("prod"), "30%"), Stage("again", selecting("prod")))), "ab cd os tz"),
        (replace(PLAIN, batch_size="10%", stages=(Stage("staging", selecting("staging")),)), "s t a b c d o z"),
    ],
)
def test_the_waves_follow_the_stages_and_then_the_names(spec, waves):
    assert list(fleet(spec).waves(frozenset(ALL))) == list(map(frozenset, waves.split()))
    assert fleet(spec).wave_count(frozenset(ALL)) == len(waves.split())


def test_preferred_units_never_overtake_an_earlier_stage():
    waves = list(fleet(STAGED).waves(frozenset(ALL), first=frozenset("c"), overdue=frozenset("dot")))
    assert waves == list(map(frozenset, ["z", "t", "s", "c", "da", "b", "o"]))
    assert fleet(STAGED).wave_count(frozenset(ALL), frozenset("c")) == len(waves)


def test_a_selector_without_effect_has_a_hint():
    """Otherwise the intended namespaces would silently come last."""
    hints = fleet(canary=selecting("typo"), stages=(Stage("production", selecting("typo")),)).hints
    assert [("canary" in hint, "production" in hint) for hint in hints] == [(True, False), (False, True)]


@pytest.mark.parametrize(
    ("units", "promoted", "gate"),
    [("zo", "", ""), ("s", "", "empty"), ("s", "empty", ""), ("a", "empty", "production"), ("o", "production", ""), ("", "", "")],
)
def test_a_wave_needs_the_promotion_of_the_last_manual_stage_up_to_its_own(units, promoted, gate):
    stages = (Stage("empty", selecting("typo"), manual=True), *STAGED.stages)
    assert fleet(stages=stages).closed_gate(frozenset(units), {promoted}) == gate


def test_a_plan_copies_the_units_only_if_one_joins_or_leaves():
    """The cost of a repair must not grow with the number of namespaces."""
    before = fleet()
    assert before.updated(["a"], {"a": {}}).units is before.units
    assert before.updated(["a", "g"], {"g": {}}).units == frozenset("bcdgostz")


def test_a_wave_must_stay_healthy_for_the_whole_interval():
    healthy = step(FIRST_WAVE, 0)
    assert next_check(healthy, CANARY, Evidence(), START) == 30
    assert step(healthy, 29.9) == healthy
    assert step(step(step(healthy, 10, awaited="z"), 20), 49).position.wave == 1
    assert (second_wave().due, second_wave().updated, second_wave().summary.waves) == ({"a", "b"}, 1, 5)


def test_the_last_wave_needs_no_interval():
    done = step(edited(FIRST_WAVE, pending=frozenset()), 0)
    assert (done.phase, done.updated, done.changed, next_check(done, CANARY, Evidence(), START)) == (
        Phase.COMPLETE,
        8,
        set(),
        None,
    )
    assert step(done, 1000, failed="a") == done


def test_the_timeout_counts_from_the_apply():
    """The controller may be down between storing a wave and applying it."""
    applied = step(FIRST_WAVE, 5000, awaited="z")
    assert step(applied, 5599, awaited="z").phase is Phase.PROGRESSING
    assert step(applied, 5600, awaited="z").phase is Phase.HALTED


def test_a_scale_up_during_a_long_interval_has_the_whole_timeout():
    slow = fleet(interval=86400)
    scaling = step(step(FIRST_WAVE, 0, of=slow), 5000, awaited="z", of=slow)
    assert next_check(scaling, slow.spec, Evidence(), START + timedelta(seconds=5000)) == 600
    assert step(scaling, 5599, awaited="z", of=slow).phase is Phase.PROGRESSING
    assert step(scaling, 5600, awaited="z", of=slow).phase is Phase.HALTED


def test_an_unhealthy_earlier_wave_delays_the_next_one_and_then_halts():
    down = step(step(second_wave(), 30), 40, awaited="z")
    assert (step(down, 639, awaited="z").position.wave, step(down, 60).position.wave) == (2, 3)
    assert step(down, 640, awaited="z").failures == {"z"}


def test_a_wave_waits_for_a_status_that_is_newer_than_the_apply():
    for before, of in ((FIRST_WAVE, fleet(interval=5)), (edited(FIRST_WAVE, pending=frozenset()), fleet())):
        waiting = step(step(before, 0, of=of, unconfirmed={"z": START}), 5, of=of, unconfirmed={"z": START})
        assert (waiting.waiting_for, next_check(waiting, of.spec, Evidence({}, {"z": START}), START)) == ("Status", SETTLE)
        assert (
            "z"
            not in step(waiting, 6, of=of).position.current
            | step(waiting, SETTLE, of=of, unconfirmed={"z": START}).position.current
        )


def test_a_failed_read_delays_the_next_wave_but_not_for_another_interval():
    """The evidence is not fresh, and does not show a failure either."""
    progress, now = World(CANARY).set(image=1).progress, START + timedelta(seconds=30)
    unread = advance(progress, fleet(), Evidence(unread=True), Requests(), now)
    assert (unread.position.wave, advance(unread, fleet(), Evidence(), Requests(), now).position.wave) == (1, 2)


def test_timeout_of_a_wave_stored_by_release_0_2_0_continues():
    """That release stored no `unhealthy` field."""
    stored = {"phase": "Progressing", "wave": 1, "current": ["z"], "pending": ["a"], "appliedAt": "2025-12-31T23:51:00.900Z"}
    before = Progress.of(migrate(GROUP, {"kind": "TenantResource", "metadata": {}, "status": {"rollout": stored}})["status"])
    assert [step(before, seconds, awaited="z").phase for seconds in (59, 60)] == [Phase.PROGRESSING, Phase.HALTED]


@pytest.mark.parametrize(("failed", "counted"), [("a", "a"), ("z", "z"), ("t", ""), (SHARED, "ab")])
def test_only_units_that_have_the_change_can_fail(failed, counted):
    after = step(second_wave(), 31, failed=failed)
    assert (after.failures, after.phase is Phase.HALTED) == (set(counted), bool(counted))


def test_failures_add_up_over_the_waves():
    lenient = fleet(max_failures=1, interval=0)
    second = step(step(FIRST_WAVE, 0, awaited="z", of=lenient), 600, awaited="z", of=lenient)
    assert (second.position.wave, second.failures) == (2, {"z"})
    assert step(second, 601, awaited="z", failed="a", of=lenient).phase is Phase.HALTED
    assert step(second, 601, failed="a", of=lenient).position.wave == 3


def test_a_halt_outlasts_a_recovery_until_it_is_resumed():
    stopped = step(step(step(second_wave(), 31, failed="a", resume="old"), 8000), 9000, resume="old")
    assert (stopped.phase, next_check(stopped, CANARY, Evidence(), START)) == (Phase.HALTED, None)
    resumed = step(stopped, 9001, failed="a", resume=stopped.resume_token)
    assert (resumed.phase, resumed.health.accepted) == (Phase.PROGRESSING, {"a"})
    again = step(step(resumed, 9002, failed="ab", resume=stopped.resume_token), 9003, failed="ab", resume=stopped.resume_token)
    assert again.phase is Phase.HALTED
    assert again.resume_token != stopped.resume_token
    assert Requests.of({RESUME_ROLLOUT: "x" * 99}) != Requests.of({RESUME_ROLLOUT: "x" * 98})


def test_raising_max_failures_resumes():
    assert step(step(second_wave(), 31, failed="a"), 32, failed="a", of=fleet(max_failures=1)).phase is Phase.PROGRESSING


def test_a_halt_for_a_missing_permission_ends_when_it_is_granted():
    stopped = step(FIRST_WAVE, 0, forbidden="z")
    granted = step(step(stopped, 5000, forbidden="z"), 9000, awaited="z")
    assert (stopped.phase, granted.phase, granted.failures) == (Phase.HALTED, Phase.PROGRESSING, set())
    assert step(step(step(granted, 9600, awaited="z"), 9601, forbidden="z"), 9602).phase is Phase.HALTED


def test_another_change_waits_for_the_halt_and_is_named():
    world = halted().set(down="").set(secret=1).restart().set(3600, secret=2)
    assert (world.progress.phase, world.having(1), world.having(2, "pull")) == (Phase.HALTED, "z", "")
    assert (world.progress.halt.targets, world.progress.halt.others) == ({"Deployment web"}, {"Secret pull"})
    world.set(down="z").set(resume="go").set(30)
    assert (world.having(1), world.having(2, "pull")) == ("z", "z")
    assert world.set(30).having(2, "pull") == "abz"


@pytest.mark.parametrize("down", ["", "z"])
def test_a_source_that_changed_together_with_the_failed_image_is_no_fix(down):
    world = World(CANARY).set(image=1, secret=1, down="z").set(600).set(down=down).set(secret=2).set(down="").set(3600)
    assert (world.progress.phase, world.having(1)) == (Phase.HALTED, "z")


@pytest.mark.parametrize(("image", "first"), [(2, "ab"), (0, "")])
def test_a_halt_outlasts_the_failed_namespace_and_can_still_be_fixed(image, first):
    world = halted().set(units=set(ALL) - {"z"}).set(3600, secret=1).set(secret=0)
    assert (world.progress.phase, world.progress.failures, world.having(1)) == (Phase.HALTED, {"z"}, "")
    assert world.set(image=image).progress.position.current == set(first)


def test_image_that_is_pending_only_in_the_middle_of_a_stage_counts_as_failed():
    """The first and the last namespace already have the image, and wait only for the Secret."""
    world = World(CANARY).set(units=set(ALL) - {"t"}).set(image=1).set(30).set(units=ALL).set(secret=1, down="z").set(600)
    assert (world.having(1), world.progress.halt.targets) == ("abtz", {"Deployment web"})
    assert world.set(down="").set(secret=2).progress.phase is Phase.HALTED


def test_a_halt_in_the_last_wave_ends_with_the_recovery():
    world = World(replace(PLAIN, batch_size="100%")).set(image=1, down="a").set(600).set(secret=1)
    assert (world.progress.phase, world.having(1, "pull")) == (Phase.HALTED, "")
    assert world.set(down="").set(30).having(1, "pull") == ALL


def test_a_fix_starts_with_the_canary_and_then_the_failed_wave():
    world = World(CANARY).set(image=1).set(30).set(30).set(down="d").set(600).set(image=2, down="")
    assert [world.having(2), world.set(30).having(2), world.set(30).having(2)] == ["z", "cdz", "abcdz"]


def test_a_tolerated_failure_does_not_overtake_the_canary():
    world = World(replace(CANARY, max_failures=1, interval=0)).set(image=1, down="d").set(600)
    assert (world.progress.phase, world.progress.failures) == (Phase.COMPLETE, {"d"})
    assert world.set(spec=replace(CANARY, max_failures=1), secret=1).having(1, "pull") == "z"


def test_an_interrupted_rollout_continues_with_the_overdue_namespaces():
    world = World(CANARY).set(secret=1).set(30).set(secret=2)
    assert [world.having(2, "pull"), world.set(30).having(2, "pull")] == ["z", "cdz"]


def test_a_source_that_keeps_changing_is_deferred_for_one_wave():
    def churning():
        return World(CANARY).set(secret=1).set(secret=2).set(secret=3).set(10, secret=4)

    world = churning()
    assert (world.progress.backlog.superseded, world.having(3, "pull")) == (True, "z")
    assert (world.set(20).having(3, "pull"), world.having(4, "pull")) == ("ab", "z")
    assert churning().set(secret=0).having(0, "pull") == ALL
    assert churning().set(paused=True).set(paused=False).having(4, "pull") == "z"
    world = churning()
    assert (world.set(promote=world.progress.full_promotion).having(3, "pull"), world.having(4, "pull")) == ("", "z")


def test_a_manual_stage_waits_for_the_promotion_of_this_change():
    world = World(STAGED).set(image=1).set(30).set(30)
    interval = world.progress.promotion
    assert world.set(3600).set(promote=interval).progress.waiting_for == "Promotion"
    seen = world.progress.promotion
    world.set(image=2).set(30).set(30).set(30).set(promote=seen)
    assert (world.having(2), world.progress.summary.next_stage) == ("stz", "production")
    assert world.set(spec=world.spec).set(promote=world.progress.promotion).having(2) == "abstz"
    assert world.set(promote=world.progress.promotion).having(2) == "abcdstz"


def test_a_source_that_changes_after_every_promotion_reaches_the_end_of_the_stage():
    """The manual stage is the first one, so each version starts with the same wave."""
    world = World(replace(PLAIN, stages=STAGED.stages[1:]))
    for version in (2, 4, 6):
        world.set(secret=version - 1).set(secret=version)
        world.set(promote=world.progress.promotion)
    assert world.set(secret=7).set(30).having(6, "pull") == "abcd"


def test_a_full_promotion_overrides_a_pause_but_no_halt():
    world = World(STAGED).set(paused=True).set(image=1)
    assert (world.having(1), world.progress.waiting_for) == ("", "Resume")
    assert world.set(promote=world.progress.full_promotion).having(1) == ALL
    assert world.set(paused=False).set(image=0).having(0) == "z"
    world = World(CANARY).set(image=1, down="z")
    full = world.progress.full_promotion
    assert world.set(600).set(promote=full).having(1) == "z"


@pytest.mark.parametrize(("value", "paused"), [("true", True), ("yes", True), ("False", False), ("", False)])
def test_any_pause_value_except_false_or_empty_pauses(value, paused):
    assert Requests.of({PAUSE_ROLLOUT: value}).paused is paused
