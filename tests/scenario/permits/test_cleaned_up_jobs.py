"""A Job of a permit that Kubernetes deletes when it has finished."""

import pytest

from tests.support.api import eventually
from tests.support.stage import group
from tests.support.workloads import clean_up, job


@pytest.mark.e2e
def test_one_approval_runs_a_job_once(permits):
    stage, target = permits.stage, job(permits.home, ttlSecondsAfterFinished=0)
    manager = stage.manager(permits=True)
    permit = permits.asked(permits.template("migrate", group(target, policy={"protect": False}), defaultDuration="1h"))
    permits.approve(permit)
    permits.reaches(permit, "Active")
    manager.watches("batch", "Job")
    clean_up(stage, permits.home)
    eventually(lambda: stage.items(permit)[f"Job {permits.home}/migrate"]["status"]["reason"] == "CleanedUp")
    stage.gone(target)
    permits.reaches(permit, "Active")
    assert stage.ready(permit)["reason"] == "Succeeded"
    stage.api.get(target).expect(404)
    permits.patch(permit, phase="Expired").expect(200)
    permits.ended(permit)
