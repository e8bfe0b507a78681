"""What a canary proves about new data, and what happens if it proves nothing."""

import pytest

from tests.support.api import ref
from tests.support.rollouts import CANARY, later
from tests.support.rotation import WAIT, Rotation, restart_annotations, user_of
from tests.support.workloads import report, shows

pytestmark = pytest.mark.e2e


def canary_groups(fleet, **policy):
    """Only the last namespace has `wait`."""
    others = fleet.copies(policy={"restart": True} | policy, namespaceNames={"exclude": fleet.spaces[-1:]})
    return [others, fleet.copies(policy=WAIT | policy, namespaceSelector=CANARY)]


def with_canary(fleet, **rollout):
    return fleet.start(*canary_groups(fleet), rollout={"canary": CANARY, "batchSize": 1, **rollout})


def running(stage, fleet, *numbers, healthy=True):
    for number in numbers:
        report(stage, fleet.spaces[number], healthy=healthy)


def test_the_next_waves_stand_in_for_an_empty_canary_until_a_workload_has_passed(stage):
    """The first namespace cannot stand in, because its workload has failed before the rotation."""
    manager, fleet = stage.manager(), Rotation(stage, 4)
    stage.api.merge_patch(fleet.workloads[3], {"metadata": {"labels": None}}).expect(200)
    with_canary(fleet)
    running(stage, fleet, 1, 2)
    for count, password in enumerate(("bad", "worse"), 1):
        fleet.rotate(password)
        fleet.becomes(f"bad:1 {password}:{count} 0:0 {password}:0")
        running(stage, fleet, 1, healthy=False)
        later(manager, minutes=11)
        shows(stage, fleet.parent, "RolloutHalted", "Deployment web is not ready after its restart")
        assert fleet.passwords()[2] == "0"

    fleet.rotate("1")
    stage.becomes(fleet.workloads[1], lambda live: live["metadata"]["generation"] == 4)
    running(stage, fleet, 1)
    later(manager, seconds=1)
    fleet.becomes("1:2 1:3 1:1 1:0")
    stage.ready(fleet.parent)  # the last workload is not awaited


@pytest.mark.essential
def test_a_container_that_restarts_during_the_interval_halts_the_rollout(stage):
    manager, fleet = stage.manager(), Rotation(stage, 2)
    with_canary(fleet, interval="1h")  # the first copies have nothing to watch
    canary = fleet.spaces[1]
    fleet.rotate("1")
    fleet.becomes("0:0 1:1")
    report(stage, canary)
    fleet.reaches(waitingFor="Interval")

    stage.service_account("web", canary)
    template = stage.read(fleet.workloads[1])["spec"]["template"]
    pod = ref("v1", "Pod", "web-1", canary) | {"spec": template["spec"] | {"serviceAccountName": "web"}}
    pod["metadata"] |= template["metadata"]
    container = {"name": "web", "image": "web:1", "imageID": "", "ready": True, "restartCount": 1}
    container["lastState"] = {"terminated": {"reason": "Error", "exitCode": 1}}
    stage.api.merge_patch(stage.create(pod), {"status": {"containerStatuses": [container]}}, subresource="status").expect(200)
    later(manager, hours=1)
    shows(stage, fleet.parent, "RolloutHalted", "container web of Pod web-1 has restarted (Error, exit code 1)")
    assert fleet.state() == "0:0 1:1"

    fleet.annotate("1")
    fleet.reaches(waitingFor="Interval")
    later(manager, hours=1)
    fleet.becomes("1:1 1:1")
    later(manager, seconds=1)
    stage.ready(fleet.parent)


def test_a_pull_secret_restarts_only_the_workloads_of_the_canary_that_always_pull(stage):
    manager, fleet = stage.manager(), Rotation(stage, 2)
    cached = stage.create(user_of(namespace=fleet.spaces[1], name="cached"))
    for workload, pull in (*((each, "Always") for each in fleet.workloads), (cached, "IfNotPresent")):
        pod = {"imagePullSecrets": [{"name": "db"}], "containers": [{"name": "web", "image": "web:1", "imagePullPolicy": pull}]}
        stage.api.merge_patch(workload, {"spec": {"template": {"spec": pod}}}).expect(200)
    with_canary(fleet)
    running(stage, fleet, 0)
    fleet.rotate("1")
    fleet.becomes("0:1 1:2")
    report(stage, fleet.spaces[1])
    later(manager, seconds=1)
    fleet.reaches(phase="Complete")
    assert (fleet.state(), restart_annotations(stage, cached)) == ("1:1 1:2", {})


def test_an_immutable_copy_stays_until_its_data_changes_and_tests_nothing(stage):
    manager, fleet = stage.manager(), Rotation(stage, 3)
    stage.api.merge_patch(fleet.source, {"immutable": True}).expect(200)
    fleet.start(fleet.copies(policy={}))
    copies = [ref("v1", "Secret", "db", space) for space in fleet.spaces]
    uids = [stage.read(each)["metadata"]["uid"] for each in copies]
    groups = canary_groups(fleet, recreate=True)
    stage.ready(stage.edit(fleet.parent, resources=groups, rollout={"canary": CANARY, "batchSize": 1}))
    assert [(live["metadata"]["uid"], live["immutable"]) for live in map(stage.read, copies)] == [(uid, True) for uid in uids]
    assert "immutable" not in stage.there(ref("v1", "Secret", "db", stage.namespace("n99", fleet.tenant)))
    stage.ready(fleet.parent)

    running(stage, fleet, 0, 1, 2)
    manager.stop()
    stage.api.delete(fleet.source).expect(200)
    stage.api.create(ref("v1", "Secret", "db", stage.home) | {"stringData": {"password": "1"}, "immutable": True}).expect(201)
    manager.start()
    fleet.becomes("0:0 0:0 1:1")
    assert "immutable" not in stage.read(copies[2])
    running(stage, fleet, 2)
    fleet.becomes("1:1 0:0 1:1")
    later(manager, seconds=1)
    shows(stage, fleet.parent, "Progressing", "Deployment web is not ready after its restart")
    assert fleet.state() == "1:1 0:0 1:1"
