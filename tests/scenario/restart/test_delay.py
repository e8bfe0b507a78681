"""A restart waits for the other writes of a change, and serves them all."""

import pytest

from tests.support.api import eventually, ref
from tests.support.rollouts import CANARY, later
from tests.support.rotation import Rotation, user_of
from tests.support.stage import config_map
from tests.support.workloads import shows

pytestmark = pytest.mark.e2e

HOUR = 3600.0


def server_time(stage):
    return (
        stage.api.create(config_map("clock", namespace=stage.home), dryRun="All")
        .expect(201)
        .body["metadata"]["creationTimestamp"]
    )


@pytest.mark.essential
def test_several_parents_restart_a_workload_once_after_all_their_writes(stage):
    manager, fleet = stage.manager(restart_delay=HOUR), Rotation(stage, 1)
    names = [f"part{number}" for number in range(4)]
    sources = [stage.create(ref("v1", "Secret", name, stage.home)) for name in names]
    workload = stage.create(user_of(*names, namespace=fleet.spaces[0], name="all"))
    selector = {"matchLabels": {"of": stage.mark}}
    parents = [stage.global_resource(name, fleet.copies(name), tenantSelector=selector) for name in names]
    for parent, source in zip(parents, sources, strict=True):
        stage.ready(parent)
        stage.api.merge_patch(source, {"stringData": {"v": "1"}}).expect(200)
        shows(stage, parent, "Succeeded", "the restart for 1 target is not complete")
    assert stage.read(workload)["metadata"]["generation"] == 1

    written = server_time(stage)
    eventually(lambda: server_time(stage) > written)
    later(manager, hours=1)
    assert stage.read(workload)["metadata"]["generation"] == 2
    assert not any("restart" in stage.ready(parent)["message"] for parent in parents)


def test_a_wave_ends_after_its_restarts(stage, monkeypatch):
    monkeypatch.setattr("copyhold.policy.rollout.advance.SETTLE", 3 * HOUR)
    manager, fleet = stage.manager(restart_delay=HOUR), Rotation(stage, 2)
    fleet.start(rollout={"canary": CANARY})
    fleet.rotate("1")
    fleet.reaches(waitingFor="Status")
    assert fleet.state() == "0:0 1:0"
    later(manager, hours=1)
    fleet.becomes("1:0 1:1")
    later(manager, hours=1)
    fleet.reaches(phase="Complete")
    assert fleet.state() == "1:1 1:1"
