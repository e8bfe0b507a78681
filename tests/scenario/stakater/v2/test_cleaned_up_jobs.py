"""A Job of a v2 instance that Kubernetes deletes. Copyhold's finalizer is on it then."""

import json

import pytest

from tests.scenario.cases.reconciles import look_again
from tests.support.workloads import clean_up, job


@pytest.mark.soak
def test_a_finished_job_loses_its_finalizer_and_is_not_created_again(stage):
    manager, target = stage.manager(), job(stage.home, ttlSecondsAfterFinished=0)
    template = stage.v2_template("app", stage.home, json.dumps(target, indent=1), sync={"mode": "revert"})
    instance = stage.phase(stage.v2_instance("app", template, stage.home))
    manager.watches("batch", "Job")
    clean_up(stage, stage.home)
    stage.gone(target)
    look_again(stage, manager, instance)
    stage.phase(instance)
    stage.api.get(target).expect(404)
