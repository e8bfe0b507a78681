"""Known failures of similar tools: immutable fields.

The status names the field and the remedy. The live object is unchanged, and is recreated only with `policy.recreate`.
A binding with a new role needs no policy.
"""

import json
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from tests.scenario.cases.reconciles import OPEN, item, look_again, target_writes
from tests.support.api import Manifest, ref
from tests.support.controller import RunningController
from tests.support.stage import RBAC, Stage, config_map, group

pytestmark = pytest.mark.soak


def _none(stage: Stage, word: str, *groups: Manifest, **spec: Any) -> Manifest:
    return stage.global_resource(word, *groups, scope="None", **spec)


def _refused(
    stage: Stage, manager: RunningController, parent: Manifest, of: str, changed: Manifest, field: str, **policy: Any
) -> None:
    """Edit the only target, and check that the refusal names the field and the remedy and that the object is unchanged."""
    before = stage.read(changed)
    mark = manager.so_far()
    stage.edit(parent, resources=[group(changed, policy=policy or OPEN)])
    stage.ready(parent, "False")
    status = item(stage, parent, of)
    assert (status["reason"], stage.condition(parent, "Stalled")["reason"]) == ("Invalid", "Invalid")
    assert field in status["message"]
    assert "cannot be changed on the live object" in status["message"]
    assert "policy.recreate: true" in status["message"]
    assert [(one.method, one.status) for one in target_writes(manager.since(mark))] == [("PATCH", 422)]
    after = stage.read(changed)
    assert after["metadata"]["uid"] == before["metadata"]["uid"]
    assert after["metadata"]["resourceVersion"] == before["metadata"]["resourceVersion"]


def _binding(stage: Stage, role: str, name: str = "team") -> Manifest:
    return ref(f"{RBAC}/v1", "RoleBinding", name, stage.home) | {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role},
        "subjects": [{"apiGroup": RBAC, "kind": "User", "name": "alice"}],
    }


def test_changed_role_ref_replaces_the_binding(stage: Stage) -> None:
    stage.manager()
    parent = _none(stage, "binding", group(_binding(stage, "view"), policy=OPEN))
    stage.ready(parent)
    stage.there(_binding(stage, "view"))
    stage.ready(stage.edit(parent, resources=[group(_binding(stage, "edit"), policy=OPEN)]))
    assert stage.read(_binding(stage, "edit"))["roleRef"]["name"] == "edit"


def test_renamed_binding_is_created_before_the_old_one_is_deleted(stage: Stage) -> None:
    manager = stage.manager()
    parent = _none(stage, "binding", group(_binding(stage, "view")))
    stage.ready(parent)
    mark = manager.so_far()
    stage.edit(parent, resources=[group(_binding(stage, "edit", "team-edit"))])
    stage.ready(parent)
    stage.gone(_binding(stage, "view"))
    assert stage.read(_binding(stage, "edit", "team-edit"))["roleRef"]["name"] == "edit"
    assert [(one.method, one.path.rpartition("/")[2]) for one in target_writes(manager.since(mark))] == [
        ("PATCH", "team-edit"),
        ("DELETE", "team"),
    ]


def _job(stage: Stage, seconds: int | None = None) -> Manifest:
    template = {"spec": {"restartPolicy": "Never", "containers": [{"name": "once", "image": "once"}]}}
    ttl = {} if seconds is None else {"ttlSecondsAfterFinished": seconds}
    return ref("batch/v1", "Job", "once", stage.home) | {"spec": {"template": template, **ttl}}


def _expires(stage: Stage, job: Manifest) -> None:
    """Simulate the TTL controller, which deletes a finished Job."""
    controller = stage.api.as_user("system:serviceaccount:kube-system:ttl-after-finished-controller", groups=["system:masters"])
    controller.delete(job, propagation="Background").expect(200)
    stage.gone(job)


def test_expired_job_is_not_recreated_after_the_deadline_in_its_condition(stage: Stage) -> None:
    """The condition needs a deadline: `object == null` alone would run the Job again whenever it is missing."""
    manager = stage.manager()
    until = (datetime.now(UTC) + timedelta(minutes=5)).strftime("%Y-%m-%dT%H:%M:%SZ")
    policy = {"condition": f"object == null && now < timestamp('{until}')"}
    parent = _none(stage, "once", group(_job(stage, 60), policy=policy))
    stage.ready(parent)
    job = stage.there(_job(stage))
    look_again(stage, manager, parent)
    assert stage.read(job)["metadata"]["uid"] == job["metadata"]["uid"]
    assert item(stage, parent, f"Job {stage.home}/once")["reason"] == "ConditionNotMet"
    manager.clock.forward(minutes=10)
    _expires(stage, job)
    look_again(stage, manager, parent)
    stage.gone(job)
    assert stage.condition(parent)["status"] == "True"
    assert item(stage, parent, f"Job {stage.home}/once")["reason"] == "ConditionNotMet"


def test_finished_job_without_a_ttl_stays_and_is_not_run_again(stage: Stage) -> None:
    manager = stage.manager()
    parent = _none(stage, "once", group(_job(stage)))
    stage.ready(parent)
    job = stage.there(_job(stage))
    mark = manager.so_far()
    look_again(stage, manager, parent)
    manager.restart()
    look_again(stage, manager, parent)
    assert target_writes(manager.since(mark)) == []
    assert stage.read(job)["metadata"]["uid"] == job["metadata"]["uid"]
    stage.delete(parent)
    stage.gone(job)


def test_expired_job_without_a_condition_is_recreated(stage: Stage) -> None:
    stage.manager()
    parent = _none(stage, "again", group(_job(stage, 60)))
    stage.ready(parent)
    job = stage.there(_job(stage))
    controller = stage.api.as_user("system:serviceaccount:kube-system:ttl-after-finished-controller", groups=["system:masters"])
    controller.delete(job, propagation="Background").expect(200)
    again = stage.becomes(job, lambda live: bool(live["metadata"]["uid"] != job["metadata"]["uid"]))
    assert "deletionTimestamp" not in again["metadata"]


def test_a_secret_of_another_type_is_refused_and_the_old_one_stays(stage: Stage) -> None:
    manager = stage.manager()
    content = {"username": "solar", "password": "correct-horse-battery"}
    secret = ref("v1", "Secret", "login", stage.home) | {"type": "Opaque", "stringData": content}
    parent = _none(stage, "secret", group(secret, policy=OPEN))
    stage.ready(parent)
    stage.there(secret)
    _refused(stage, manager, parent, f"Secret {stage.home}/login", secret | {"type": "kubernetes.io/basic-auth"}, "type")
    assert stage.read(secret)["type"] == "Opaque"
    status = json.dumps(stage.read(parent)["status"])
    assert content["password"] not in status


def test_an_immutable_config_map_is_neither_changed_nor_made_mutable(stage: Stage) -> None:
    manager = stage.manager()
    frozen = config_map("frozen", {"a": "1"}, stage.home) | {"immutable": True}
    parent = _none(stage, "frozen", group(config_map("frozen", {"a": "1"}, stage.home), policy=OPEN))
    stage.ready(parent)
    stage.edit(parent, resources=[group(frozen, policy=OPEN)])
    stage.ready(parent)
    assert stage.there(frozen)["immutable"] is True
    of = f"ConfigMap {stage.home}/frozen"
    _refused(stage, manager, parent, of, frozen | {"data": {"a": "2"}}, "data")
    stage.edit(parent, resources=[group(frozen, policy=OPEN)])
    stage.ready(parent)
    _refused(stage, manager, parent, of, frozen | {"immutable": False}, "immutable")
    assert stage.read(frozen)["data"] == {"a": "1"}
