"""When the next wave starts, and which namespaces it has."""

from functools import partial

import pytest

from copyhold.apis.meta import PAUSE_ROLLOUT, PROMOTE_ROLLOUT
from tests.scenario.cases import widgets
from tests.support.api import eventually
from tests.support.rollouts import CANARY, Rollouts, copy_of, later, running, tick, version
from tests.support.stage import config_map, group
from tests.support.workloads import deployment, report, shows


class Widgets:
    """A custom resource without `observedGeneration` in two namespaces. The controller may not watch it."""

    def __init__(self, stage, **rollout):
        served = widgets.version() | {"subresources": {"status": {}}}
        served["schema"]["openAPIV3Schema"]["x-kubernetes-preserve-unknown-fields"] = True
        widgets.install(stage, widgets.definition(stage, served))
        self.stage, self.fleet, self.manager = stage, Rollouts(stage, 2), stage.manager()
        self.parent = self.fleet.create(self.group("1"), canary=CANARY, batchSize=1)
        stage.edit(self.parent, rollout=None)
        for space in self.fleet.spaces:
            self.report("True", space)
        self.fleet.change(self.group("2"), canary=CANARY, **rollout)
        eventually(lambda: self.values() == "1 2")

    def group(self, value):
        """The group with this version."""
        return group(widgets.widget(self.stage, "w", {"v": value}), policy={"wait": True})

    def values(self):
        """The version in each namespace."""
        return " ".join(self.stage.read(widgets.widget(self.stage, "w", {}, space))["spec"]["v"] for space in self.fleet.spaces)

    def report(self, ready, space=None, **status):
        """Write the status, by default in the canary."""
        live = self.stage.there(widgets.widget(self.stage, "w", {}, space or self.fleet.spaces[1]))
        status["conditions"] = [{"type": "Ready", "status": ready}]
        self.stage.api.merge_patch(live, {"status": status}, subresource="status").expect(200)


def test_a_wave_is_read_again_before_the_next_one_starts(stage):
    made = Widgets(stage, interval="1h")
    made.report("True", phase="Running")
    shows(stage, made.parent, "Progressing", "interval")
    later(made.manager, minutes=1)
    made.report("False")
    tick(made.manager, made.parent, hours=1)
    assert (made.values(), stage.read(made.parent)["status"]["rollout"]["waitingFor"]) == ("1 2", "Health")
    tick(made.manager, made.parent, minutes=10)
    shows(stage, made.parent, "RolloutHalted", "not healthy within")


@pytest.mark.e2e
@pytest.mark.essential
def test_status_from_before_the_apply_neither_passes_nor_halts_a_wave(stage):
    made = Widgets(stage)
    shows(stage, made.parent, "Progressing", "a status that is newer than the apply")
    made.report("False", phase="Degraded")
    shows(stage, made.parent, "RolloutHalted", "Degraded")
    assert made.values() == "1 2"

    made.fleet.change(made.group("3"))
    eventually(lambda: made.values() == "1 3")
    tick(made.manager, made.parent, minutes=5)
    assert stage.read(made.parent)["status"]["rollout"]["phase"] == "Progressing"
    made.report("True", phase="Running")
    tick(made.manager, made.parent, minutes=5)
    eventually(lambda: made.values() == "3 3")
    shows(stage, made.parent, "Progressing", "a status that is newer than the apply")
    tick(made.manager, made.parent, seconds=15)
    stage.ready(made.parent)


def pods(stage, space, ready):
    """Report this number of ready Pods, without a failure."""
    counts = {"readyReplicas": ready, "availableReplicas": ready}
    stage.api.merge_patch(deployment(namespace=space), {"status": counts}, subresource="status").expect(200)


@pytest.mark.e2e
def test_a_canary_that_loses_its_pods_stops_the_rollout_and_a_scale_up_does_not(stage):
    fleet, manager = Rollouts(stage, 3), stage.manager()
    parent = fleet.create(version("1"), group(deployment(), policy={"wait": True}), canary=CANARY, batchSize=1, interval="1h")
    canary = fleet.spaces[2]
    report(stage, canary)
    shows(stage, parent, "Progressing", "interval")
    later(manager, minutes=30)
    pods(stage, canary, 0)
    shows(stage, parent, "Progressing", "0 of 1 Pods")
    later(manager, minutes=9)
    pods(stage, canary, 1)
    shows(stage, parent, "Progressing", "interval")
    later(manager, hours=1)

    report(stage, fleet.spaces[0])
    shows(stage, parent, "Progressing", "wave 2 of 3; waiting for spec.rollout.interval")
    later(manager, minutes=55)
    pods(stage, canary, 0)
    shows(stage, parent, "Progressing", "0 of 1 Pods")
    later(manager, minutes=6)
    assert fleet.values() == "1 - 1"
    later(manager.restart(), minutes=4)
    shows(stage, parent, "RolloutHalted", f"1 namespace failed ({canary})")


@pytest.mark.soak
def test_a_source_that_changes_within_every_interval_reaches_every_namespace(stage):
    source = stage.create(config_map("app", {"v": "0"}, stage.home))
    query = {"index": "app", "apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "name": "app"}
    prompt = group(config_map("prompt", {"v": "{{ context.app[0].data.v }}"}), context={"resources": [query]})
    copy = copy_of(config_map("app", namespace=stage.home))
    fleet, manager = running(stage, 3, copy, prompt | {"policy": {"rollout": "Immediate"}}, canary=CANARY, batchSize=1)
    stage.edit(fleet.parent, rollout={"interval": "1h"})

    def rests(values, number):
        assert (fleet.values(), fleet.values("prompt")) == (values, f"{number} {number} {number}")
        return stage.read(fleet.parent)["status"]["rollout"].get("waitingFor") == "Interval"

    # The values after a change, and 40 minutes later.
    steps = ("0 0 1", "0 0 1"), ("0 0 2", "0 0 2"), ("0 0 3", "0 0 3"), ("0 0 3", "3 0 4"), ("3 0 5", "3 0 5"), ("3 0 5", "3 5 6")
    for number, (first, second) in enumerate(steps, 1):
        stage.api.merge_patch(source, {"data": {"v": str(number)}}).expect(200)
        later(manager, seconds=0)
        eventually(partial(rests, first, number))
        later(manager, minutes=40)
        eventually(partial(rests, second, number))


def test_stages_pause_and_are_promoted_with_annotations(stage):
    fleet, manager = running(stage, 3, version("1"), group(config_map("other", {"v": "1"}), policy={"protect": False}))
    stages = [
        {"name": "staging", "selector": {"matchLabels": {"stage": "dev"}}},
        {"name": "production", "selector": {"matchLabels": {"stage": "prod"}}, "batchSize": "50%", "promotion": "Manual"},
    ]
    groups = stage.read(fleet.parent)["spec"]["resources"]
    fleet.change(version("2"), groups[1], stages=stages)
    status = shows(
        stage, fleet.parent, "Progressing", "wave 1 of 3 (stage staging); the stage production waits for its promotion"
    )
    fleet.annotate("true", PAUSE_ROLLOUT)
    shows(stage, fleet.parent, "Progressing", "paused")
    stage.api.delete(config_map("other", namespace=fleet.spaces[0])).expect(200)
    fleet.spaces.append(stage.namespace("new", fleet.tenant))
    eventually(lambda: (fleet.values(), fleet.values("other")) == ("1 1 2 2", "1 1 1 1"))

    fleet.change(version("3"), groups[1])
    shows(stage, fleet.parent, "Progressing", "before wave 1 of 4; the rollout is paused")
    fleet.annotate(None, PAUSE_ROLLOUT)
    shows(stage, fleet.parent, "Progressing", "waits for its promotion")
    fleet.annotate(status["rollout"]["promotion"], PROMOTE_ROLLOUT)
    eventually(lambda: any(one.reason == "RolloutPromotionIgnored" for one in manager.told))
    assert fleet.values() == "1 1 3 2"
    fleet.annotate(stage.condition(fleet.parent)["message"].rpartition("=")[2], PROMOTE_ROLLOUT)
    stage.ready(fleet.parent)
    assert fleet.values() == "3 3 3 3"
