"""A Job with `ttlSecondsAfterFinished` runs once for each version of its manifest."""

import pytest

from tests.support.api import eventually, ref
from tests.support.rollouts import running
from tests.support.stage import group
from tests.support.workloads import clean_up, job, shows

TTL = {"ttlSecondsAfterFinished": 0}
OPEN = {"protect": False}  # the test deletes the Job, and is no system component


def started(stage, manifest, **policy):
    """A controller that watches Jobs, and a parent whose Job exists."""
    manager = stage.manager()
    parent = stage.global_resource("migrate", group(manifest, policy=OPEN | policy), scope="None")
    stage.there(manifest)
    manager.watches("batch", "Job")
    return manager, parent


def skipped(stage, parent, namespace, text=""):
    """Wait until the Job is deleted and its record explains why it is not recreated."""
    stage.gone(job(namespace))

    def check():
        status = stage.items(parent)[f"Job {namespace}/migrate"]["status"]
        assert status["reason"] == "CleanedUp", status
        return text in status["message"]

    eventually(check)


@pytest.mark.essential
def test_a_job_runs_again_only_when_its_manifest_changes(stage):
    target = job(stage.home, **TTL)
    manager, parent = started(stage, target)
    clean_up(stage, stage.home)
    skipped(stage, parent, stage.home, "the Job is complete")

    manager.stop()
    stage.manager()
    other = stage.service_account("other", cluster_admin=True)
    stage.edit(parent, resources=[group(target, policy={"wait": True})], serviceAccount={"name": other.name})
    stage.ready(parent)
    stage.api.get(target).expect(404)

    stage.edit(parent, resources=[group(job(stage.home, "migrate:2", **TTL), policy=OPEN)])
    stage.there(target)
    stage.delete(parent)
    stage.gone(target)


@pytest.mark.e2e
@pytest.mark.parametrize("policy", [{}, {"condition": "object == null"}])
def test_a_failed_job_that_was_cleaned_up_stays_unhealthy(stage, policy):
    _, parent = started(stage, job(stage.home, **TTL), wait=True, **policy)
    clean_up(stage, stage.home, "Failed")
    shows(stage, parent, "Unhealthy", "has failed, and Kubernetes has deleted it: to run it again, change its manifest")
    stage.gone(job(stage.home))
    assert stage.nudge(parent)["reason"] == "Unhealthy"

    again = job(stage.home, **TTL)
    again["metadata"]["annotations"] = {"attempt": "2"}
    stage.edit(parent, resources=[group(again, policy=OPEN | {"wait": True} | policy)])
    clean_up(stage, stage.home)
    skipped(stage, parent, stage.home, "the Job is complete")
    stage.ready(parent)


@pytest.mark.e2e
def test_a_job_that_ends_while_the_controller_is_down_does_not_run_again(stage):
    target = job(stage.home, **TTL)
    manager, parent = started(stage, target)
    stage.ready(parent)
    manager.stop()
    clean_up(stage, stage.home)
    stage.gone(target)
    stage.manager()
    skipped(stage, parent, stage.home, "its result is unknown")
    stage.edit(parent, resources=[group(target, policy=OPEN | {"wait": True})])
    shows(stage, parent, "Progressing", "its result is unknown")
    stage.api.get(target).expect(404)


@pytest.mark.e2e
@pytest.mark.parametrize("finished", [False, True], ids=["unfinished", "without-ttl"])
def test_a_job_that_a_user_deletes_is_created_again(stage, finished):
    """Kubernetes deletes only finished Jobs that have `ttlSecondsAfterFinished`."""
    target = job(stage.home, **({} if finished else TTL))
    _, parent = started(stage, target)
    stage.ready(parent)
    uid = stage.read(target)["metadata"]["uid"]
    clean_up(stage, stage.home) if finished else stage.api.delete(target, propagation="Background").expect(200)
    stage.becomes(target, lambda live: live["metadata"]["uid"] != uid)


@pytest.mark.e2e
def test_a_job_runs_in_a_namespace_that_is_created_again(stage):
    """The results of the first run were deleted with the namespace."""
    team = stage.namespace("team")
    _, parent = started(stage, job(team, **TTL))
    clean_up(stage, team)
    skipped(stage, parent, team)
    stage.delete(ref("v1", "Namespace", team))
    stage.namespace("team")
    stage.there(job(team))


@pytest.mark.e2e
def test_a_new_job_waits_for_its_wave_and_is_not_missing(stage):
    fleet, manager = running(stage, 2, group(job(**TTL), ref("v1", "ConfigMap", "app"), policy=OPEN), batchSize=1)
    manager.watches("batch", "Job")
    first, second = fleet.spaces
    for space in fleet.spaces:
        clean_up(stage, space)
        skipped(stage, fleet.parent, space)
    fleet.change(group(job(image="migrate:2", **TTL), policy=OPEN), interval="1h")
    stage.there(job(first))

    def waits():
        status = stage.items(fleet.parent)[f"Job {second}/migrate"]["status"]
        return (status["status"], status["message"]) == ("True", "the change waits for its wave")

    eventually(waits)
    fleet.change(group(job(**TTL), ref("v1", "ConfigMap", "app"), policy=OPEN | {"recreate": True}), interval="0s")
    skipped(stage, fleet.parent, second, "the Job is complete")
