"""`policy.wait` and `policy.readyExpr` on a running controller."""

import pytest

from tests.scenario.cases.widgets import definition, install, version, watchable, widget
from tests.support.api import eventually, ref
from tests.support.stage import config_map, group
from tests.support.workloads import deployment, report, shows


def waiting(stage, *targets, spec=None, **policy):
    """A parent that renders its targets once."""
    return stage.global_resource("app", group(*targets, policy=policy or {"wait": True}), scope="None", **spec or {})


@pytest.mark.essential
def test_ready_and_dependants_follow_the_health_of_a_deployment(stage):
    manager, after = stage.manager(), config_map("after", namespace=stage.home)
    parent = waiting(stage, deployment(namespace=stage.home), config_map("plain", namespace=stage.home))
    dependant = stage.global_resource("after", group(after), scope="None", dependsOn=[{"name": stage.name("app")}])
    shows(stage, parent, "Progressing", "0 of 1 Pods are created")
    shows(stage, dependant, "DependencyNotReady")
    assert stage.condition(parent, "Reconciling")["status"] == "True"
    assert [item["status"]["reason"] for item in stage.items(parent).values()] == ["Succeeded", "Progressing"]

    report(stage, stage.home)
    stage.ready(dependant)
    report(stage, stage.home, healthy=False)
    shows(stage, parent, "Unhealthy", "ProgressDeadlineExceeded")
    shows(stage, dependant, "DependencyNotReady")

    manager.watches("", "ConfigMap")
    mark = manager.so_far()
    stage.nudge(parent)
    assert not [sent for sent in manager.since(mark) if f"/{stage.home}/" in sent.path]

    manager.stop()
    report(stage, stage.home)
    manager.start()
    stage.ready(parent)
    stage.edit(parent, resources=[group(deployment("web:2", stage.home), policy={"wait": True})])
    shows(stage, parent, "Progressing", "current generation")
    stage.edit(parent, cordoned=True)
    shows(stage, parent, "Cordoned", "waiting for 1 target")
    stage.edit(parent, cordoned=False, resources=[group(deployment("web:2", stage.home))])
    stage.ready(parent)


def test_a_ready_expression_waits_for_a_missing_field(stage):
    stage.manager()
    target = config_map("bundle", {"a": "b"}, stage.home)
    parent = waiting(stage, target, readyExpr="object.data.ca != ''", protect=False)
    shows(stage, parent, "Progressing", "no such key: `ca`")
    stage.api.merge_patch(target, {"data": {"ca": "pem"}}).expect(200)
    stage.ready(parent)
    stage.edit(parent, resources=[group(target, policy={"readyExpr": "object.data.ca == ''", "protect": False})])
    shows(stage, parent, "Progressing", "readyExpr is false")
    stage.edit(parent, resources=[group(target, policy={"readyExpr": "object.data.ca =="})])
    shows(stage, parent, "Invalid", "spec.resources[0].policy.readyExpr")
    stage.delete(parent)
    stage.gone(target)


def test_a_target_that_is_created_once_is_still_checked(stage):
    stage.manager()
    parent = waiting(stage, deployment(namespace=stage.home), wait=True, condition="object == null")
    report(stage, stage.home, healthy=False)
    shows(stage, parent, "Unhealthy")
    report(stage, stage.home)
    stage.ready(parent)


def test_the_health_is_read_as_the_service_account(stage):
    """The controller itself may read Deployments."""
    account = stage.service_account("writer")
    stage.grant(account, [{"apiGroups": ["apps"], "resources": ["deployments"], "verbs": ["create", "patch", "delete"]}])
    stage.manager()
    spec = {"serviceAccount": {"namespace": account.namespace, "name": account.name}}
    shows(stage, waiting(stage, deployment(namespace=stage.home), spec=spec), "Failed", "policy.wait reads the target")


def test_a_kind_that_cannot_be_watched_is_polled(stage, monkeypatch):
    """By default, the controller may not watch Pods."""
    monkeypatch.setattr("copyhold.manager.reconcile.write.health.POLL_PERIOD", 0.05)
    stage.manager()
    pod = ref("v1", "Pod", "task", stage.home) | {"spec": {"containers": [{"name": "task", "image": "task:1"}]}}
    parent = waiting(stage, pod)
    shows(stage, parent, "Progressing", "it is not Ready yet")
    stage.becomes(parent, lambda live: "WatchForbidden" in str(live.get("status")))
    stage.api.merge_patch(pod, {"status": {"phase": "Succeeded"}}, subresource="status").expect(200)
    stage.ready(parent)


@pytest.mark.e2e(but="in the status")
@pytest.mark.parametrize("inline", [200, 1], ids=["in the status", "in TargetRecords"])
def test_the_status_names_the_kinds_whose_health_is_unknown(stage, monkeypatch, inline):
    monkeypatch.setattr("copyhold.policy.state.layout.INLINE", inline)
    served = version("v1", storage=True)
    served["schema"]["openAPIV3Schema"]["x-kubernetes-preserve-unknown-fields"] = True
    install(stage, definition(stage, served))
    watchable(stage)
    manager, target = stage.manager(), widget(stage, "w", {"a": "1"}, stage.home)
    budget = ref("policy/v1", "PodDisruptionBudget", "web", stage.home) | {"spec": {"maxUnavailable": 1}}
    parent = waiting(stage, target, budget, wait=True, protect=False)
    status = shows(stage, parent, "Succeeded", "cannot judge the health of Widget: set policy.readyExpr")
    assert bool(status.get("records")) == (inline == 1)
    if inline > 1:
        item = stage.items(parent)[f"Widget {stage.home}/w"]["status"]
        assert (item["status"], item["reason"]) == ("True", "Succeeded")
        assert "policy.readyExpr" in item["message"]

    manager.watches(f"{stage.mark}.test", "Widget")
    mark = manager.so_far()
    manager.restart()
    manager.watches(f"{stage.mark}.test", "Widget")
    assert not [sent for sent in manager.writes_since(mark) if "copyhold.dev" in sent.path or f"/{stage.home}/" in sent.path]
    mark = manager.so_far()
    stage.api.merge_patch(target, {"status": {"size": 1}}).expect(200)
    eventually(lambda: any(sent.path.endswith("/widgets/w") for sent in manager.since(mark)))
    assert not manager.writes_since(mark)

    stage.api.merge_patch(target, {"status": {"phase": "Running"}}).expect(200)
    stage.becomes(parent, lambda live: "readyExpr" not in str(live["status"]))
    stage.ready(parent)
    stage.api.merge_patch(target, {"status": {"phase": "Degraded"}}).expect(200)
    shows(stage, parent, "Unhealthy", "status.phase is Degraded")
