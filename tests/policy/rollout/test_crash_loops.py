"""A rollout notices Pods that are healthy for a moment after each start."""

from dataclasses import replace
from datetime import timedelta

import pytest

from copyhold.apis.intent import Group, Intent, Pace, Policy, Query, Scope, ScopeKind
from copyhold.apis.meta import Key
from copyhold.policy.rollout.advance import Evidence, next_check, wave_deadline
from copyhold.policy.rollout.progress import Phase
from copyhold.policy.rollout.workloads import declared_interval_warnings, pod_hint
from tests.policy.rollout.world import CANARY, STAGED, START, World
from tests.support.policy.rollout_steps import FIRST_WAVE, fleet, second_wave, step


def crashing(progress, starts, *, unit="z", up=10, **options):
    """The unit is healthy for `up` seconds after each start."""
    for start in starts:
        progress = step(step(progress, start, **options), start + up, awaited=unit, **options)
    return progress


def test_a_healthy_moment_does_not_restart_the_timeout():
    looping = crashing(step(FIRST_WAVE, 0, awaited="z"), (5, 25, 55, 105, 195, 365))
    assert next_check(looping, CANARY, Evidence(), START + timedelta(seconds=375)) == 255
    assert [step(looping, seconds, awaited="z").phase for seconds in (629, 630)] == [Phase.PROGRESSING, Phase.HALTED]


def test_an_interval_that_has_begun_in_time_may_end_after_the_deadline():
    recovered = step(crashing(step(FIRST_WAVE, 0, awaited="z"), [300]), 620)
    assert step(step(recovered, 640), 650).position.wave == 2
    assert step(recovered, 640, awaited="z").phase is Phase.HALTED


def test_crashes_that_are_rarer_than_the_timeout_fail_a_long_interval():
    slow = fleet(interval=3600)
    looping = crashing(step(FIRST_WAVE, 0, awaited="z", of=slow), (10, 1510), up=1490, of=slow)
    assert looping.phase is Phase.PROGRESSING
    assert crashing(looping, [3010], up=1490, of=slow).phase is Phase.HALTED


def test_a_scale_up_after_a_healthy_interval_has_the_whole_timeout():
    """The controller need not have run at the end of the interval."""
    scaling = step(step(step(FIRST_WAVE, 0, awaited="z"), 5), 5000, awaited="z")
    assert step(scaling, 5599, awaited="z").phase is Phase.PROGRESSING


def test_frequent_scale_ups_in_an_earlier_wave_are_no_failure():
    slow = fleet(interval=3600)
    progress = second_wave()
    for start in range(100, 5000, 100):
        progress = step(step(progress, start, awaited="z", of=slow), start + 5, of=slow)
    assert (progress.phase, progress.position.wave) == (Phase.PROGRESSING, 3)


@pytest.mark.parametrize("tolerated", [False, True], ids=["resumed", "maxFailures"])
def test_a_crash_loop_that_may_fail_delays_no_further_wave(tolerated):
    of = fleet(max_failures=int(tolerated))
    failed = step(crashing(step(FIRST_WAVE, 0, awaited="z"), [300]), 630, awaited="z", of=of)
    options = {"of": of, "resume": "" if tolerated else failed.resume_token}
    looping = crashing(step(failed, 631, awaited="z", **options), range(640, 1000, 20), **options)
    assert looping.phase is Phase.COMPLETE


def test_a_fix_gets_a_new_deadline():
    world = World(CANARY).set(image=1, down="z").set(300, down="").set(10, down="z").set(320)
    assert world.progress.phase is Phase.HALTED
    assert world.set(image=2).set(599).progress.phase is Phase.PROGRESSING


def test_a_wave_has_a_deadline_unless_it_waits_for_a_user():
    world = World(STAGED).set(image=1)
    assert wave_deadline(world.progress, STAGED) == START + timedelta(seconds=630)
    assert wave_deadline(world.set(paused=True).progress, STAGED) is None
    assert wave_deadline(world.set(paused=False).set(30).set(30).set(30).progress, STAGED) is None


WEB = {"kind": "Deployment", "spec": {}}


@pytest.mark.parametrize(
    ("group", "interval", "warns"),
    [
        (Group("", targets=(WEB,)), 0, True),
        (Group("", targets=(WEB | {"spec": "{{ spec }}"},)), 0, True),
        (Group("", copies=(Query("", "apps/v1", "StatefulSet"),)), 0, True),
        (Group("", template="apiVersion: apps/v1\nkind: DaemonSet"), 0, True),
        (Group("", targets=(WEB,)), 30, False),
        (Group("", targets=(WEB | {"spec": {"minReadySeconds": 10}},)), 0, False),
        (Group("", targets=({"kind": "ConfigMap"},)), 0, False),
        (Group("", Policy(rollout=Pace.IMMEDIATE), targets=(WEB,)), 0, False),
        (Group("", template="kind: Deployment\nspec: {minReadySeconds: 5}"), 0, False),
        (Group("", template="kind: HorizontalPodAutoscaler\nspec:\n  scaleTargetRef:\n    kind: Deployment"), 0, False),
    ],
)
def test_a_workload_without_an_interval_gets_a_warning(group, interval, warns):
    intent = Intent((group,), Scope(ScopeKind.NAMESPACE), rollout=replace(CANARY, interval=interval))
    assert ["minReadySeconds" in warning for warning in declared_interval_warnings(intent)] == [True] * warns


def test_only_a_workload_has_a_hint_about_pods():
    claim = Key("", "PersistentVolumeClaim", "a", "data")
    assert pod_hint([claim]) == ""
    assert "describe pods web- --namespace b" in pod_hint([claim, Key("apps", "Deployment", "b", "web")])
