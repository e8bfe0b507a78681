"""While a parent waits for a dependency, withdrawn access still ends wave by wave."""

import pytest

from copyhold.apis.meta import PAUSE_ROLLOUT
from tests.scenario.removal.manifests import binding, reports, subjects
from tests.support.api import eventually
from tests.support.rollouts import later, running, version
from tests.support.stage import group


def withdraw(stage, **rollout):
    before = group(binding("alice"), binding("bob", "carol", name="both"))
    fleet, manager = running(stage, 3, version("1"), before, batchSize=1)
    after = [version("2"), group(binding("carol", name="both"))]
    stage.edit(fleet.parent, resources=after, dependsOn=[{"name": "missing"}], rollout=rollout)
    return fleet, manager


def ended(stage, fleet):
    return [(subjects(stage, space), subjects(stage, space, "both")) == (None, ["carol"]) for space in fleet.spaces]


@pytest.mark.e2e
def test_the_waves_keep_their_order_and_their_interval(stage):
    fleet, manager = withdraw(stage, interval="10m")
    eventually(lambda: ended(stage, fleet) == [True, False, False])
    later(manager, minutes=5)
    assert ended(stage, fleet) == [True, False, False]
    later(manager, minutes=5)
    eventually(lambda: ended(stage, fleet) == [True, True, False])

    manager.restart()
    later(manager, minutes=10)
    eventually(lambda: all(ended(stage, fleet)))
    assert fleet.values() == "1 1 1"
    stage.ready(stage.edit(fleet.parent, dependsOn=None, rollout={"interval": None}))
    assert fleet.values() == "2 2 2"


def test_the_next_wave_needs_no_event(stage, monkeypatch):
    monkeypatch.setattr("copyhold.policy.rollout.blocked.MIN_INTERVAL", 0.05)
    fleet, _ = withdraw(stage)
    eventually(lambda: all(ended(stage, fleet)))


@pytest.mark.e2e(but="pause")
@pytest.mark.parametrize("cause", ["pause", "manual stage"])
def test_a_wave_that_waits_for_a_user_does_not_start(stage, cause):
    stages = [{"name": "all", "selector": {}, "promotion": "Manual"}] if cause == "manual stage" else None
    fleet, manager = withdraw(stage, stages=stages)
    reports(stage, fleet.parent, "RevocationPending", "its wave")
    if cause == "pause":
        stage.api.merge_patch(fleet.parent, {"metadata": {"annotations": {PAUSE_ROLLOUT: "true"}}}).expect(200)
        stage.nudge(fleet.parent)
    for _ in fleet.spaces:
        later(manager, minutes=1)
    assert ended(stage, fleet)[1:] == [False, False]
