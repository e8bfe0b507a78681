"""`policy.restart`: what restarts a workload, what stops a rotation, and what the restarting identity may do."""

import pytest

from copyhold.apis.meta import REQUEST_RECONCILE, RESTART
from copyhold.policy.rollout.advance import SETTLE
from tests.support.api import eventually, ref
from tests.support.rollouts import CANARY, later
from tests.support.rotation import RESTARTER, WAIT, Rotation, restart_annotations, user_of
from tests.support.stage import RBAC, config_map, group
from tests.support.workloads import report, shows


def condition(stage, parent, type_="RestartPending"):
    return next((each["message"] for each in stage.read(parent)["status"]["conditions"] if each["type"] == type_), "")


def test_only_a_change_of_the_data_restarts_the_labelled_users(stage):
    manager, fleet = stage.manager(), Rotation(stage, 2)
    space, copy = fleet.spaces[0], ref("v1", "Secret", "db", fleet.spaces[0])
    unlabelled = user_of("db", namespace=space, name="unlabelled")
    del unlabelled["metadata"]["labels"]
    others = [stage.create(each) for each in (unlabelled, user_of("other", namespace=space, name="other"))]
    fleet.start(fleet.copies(policy={"protect": False}))
    stage.ready(stage.edit(fleet.parent, resources=[fleet.copies(policy={"protect": False, "restart": True})]))
    stage.api.merge_patch(fleet.source, {"metadata": {"labels": {"tier": "1"}}}).expect(200)
    stage.becomes(copy, lambda live: "tier" in live["metadata"]["labels"])
    stage.api.delete(copy).expect(200)
    stage.there(copy)
    manager.restart()
    manager.idle()
    assert fleet.state() == "0:0 0:0"

    fleet.rotate("1")
    fleet.becomes("1:1 1:1")
    version = stage.read(copy)["metadata"]["resourceVersion"]
    assert restart_annotations(stage, fleet.workloads[0]) == {"restart.copyhold.dev/secret.db": version}
    stage.ready(fleet.parent)
    stage.delete(fleet.parent)
    assert [stage.read(each)["metadata"]["generation"] for each in (*others, *fleet.workloads)] == [1, 1, 2, 2]


@pytest.mark.e2e
@pytest.mark.essential
def test_each_kind_gets_one_patch_for_all_its_secrets(stage):
    manager, fleet = stage.manager(), Rotation(stage, 1)
    names, space = ("db", "x" * 80), fleet.spaces[0]
    second = stage.create(ref("v1", "Secret", names[1], stage.home))
    workloads = [stage.create(user_of(*names, namespace=space, kind=kind)) for kind in ("DaemonSet", "StatefulSet")]
    fleet.start(fleet.copies(*names))
    manager.stop()
    fleet.rotate("1")
    stage.api.merge_patch(second, {"stringData": {"token": "1"}}).expect(200)
    stage.manager()
    fleet.becomes("1:1")
    for each in workloads:
        eventually(lambda each=each: len(restart_annotations(stage, each)) == 2)
        assert stage.read(each)["metadata"]["generation"] == 2


@pytest.mark.e2e
@pytest.mark.essential
def test_two_bad_values_stop_in_the_canary_and_the_revert_repairs_it(stage):
    manager, fleet = stage.manager(), Rotation(stage, 3)
    canary = fleet.spaces[2]
    rest = fleet.copies(namespaceNames={"exclude": [canary]})
    fleet.start(rest, fleet.copies(policy=WAIT, namespaceSelector=CANARY), rollout={"canary": CANARY, "batchSize": 1})
    for count, password in enumerate(("bad", "worse"), 1):
        fleet.rotate(password)
        fleet.becomes(f"0:0 0:0 {password}:{count}")
        report(stage, canary, healthy=False)
        later(manager, minutes=10)
        shows(stage, fleet.parent, "RolloutHalted", "Deployment web is not ready after its restart: ProgressDeadlineExceeded")
        assert fleet.state() == f"0:0 0:0 {password}:{count}"

    for password, before, after in (("0", "0:0 0:0 0:3", "0:0 0:0 0:3"), ("1", "0:0 0:0 1:4", "1:1 1:1 1:4")):
        fleet.rotate(password)
        fleet.becomes(before)
        shows(stage, fleet.parent, "Progressing", "Deployment web is not ready after its restart")
        report(stage, canary)
        later(manager, seconds=1)
        fleet.becomes(after)
        stage.ready(fleet.parent)

    report(stage, canary, healthy=False)  # a later deployment of the team
    later(manager, minutes=10)
    stage.ready(fleet.parent)


@pytest.mark.e2e
def test_a_workload_that_fails_during_the_interval_halts_the_rollout(stage):
    manager, fleet = stage.manager(), Rotation(stage, 2)
    fleet.start(fleet.copies(policy=WAIT), rollout={"canary": CANARY})
    stage.ready(stage.edit(fleet.parent, rollout={"interval": "1h"}))
    fleet.rotate("1")
    fleet.becomes("0:0 1:1")
    report(stage, fleet.spaces[1])
    fleet.reaches(waitingFor="Interval")
    report(stage, fleet.spaces[1], healthy=False)
    for _ in range(2):
        later(manager, hours=1)
    shows(stage, fleet.parent, "RolloutHalted")
    assert fleet.state() == "0:0 1:1"


@pytest.mark.e2e
def test_a_rollback_in_the_canary_halts_the_rollout_until_it_is_resumed(stage):
    manager, fleet = stage.manager(), Rotation(stage, 2)
    canary = fleet.copies(policy=WAIT, namespaceSelector=CANARY)
    fleet.start(fleet.copies(namespaceNames={"exclude": fleet.spaces[1:]}), canary, rollout={"canary": CANARY})
    fleet.rotate("1")
    fleet.becomes("0:0 1:1")
    shows(stage, fleet.parent, "Progressing", "is not ready after its restart")
    stage.api.merge_patch(fleet.workloads[1], {"spec": {"template": {"metadata": {"annotations": None}}}}).expect(200)
    report(stage, fleet.spaces[1])
    later(manager, minutes=11)
    shows(stage, fleet.parent, "RolloutHalted", "rolled back")
    assert fleet.state() == "0:0 1:2"
    fleet.annotate("1")
    fleet.becomes("1:1 1:2")
    later(manager, seconds=1)
    stage.ready(fleet.parent)


@pytest.mark.e2e
def test_a_second_bad_value_stops_although_the_team_has_deleted_the_failing_workload(stage):
    manager, fleet = stage.manager(), Rotation(stage, 2)
    canary = fleet.copies(policy=WAIT, namespaceSelector=CANARY)
    fleet.start(fleet.copies(namespaceNames={"exclude": fleet.spaces[1:]}), canary, rollout={"canary": CANARY})
    fleet.rotate("bad")
    shows(stage, fleet.parent, "Progressing", "is not ready after its restart")
    stage.api.delete(fleet.workloads[1]).expect(200)
    fleet.rotate("worse")
    stage.becomes(ref("v1", "Secret", "db", fleet.spaces[1]), lambda live: live["data"] == stage.read(fleet.source)["data"])
    later(manager, minutes=11)
    shows(stage, fleet.parent, "RolloutHalted", "or removed")
    fleet.rotate("0")
    stage.ready(fleet.parent)
    assert stage.read(fleet.workloads[0])["metadata"]["generation"] == 1


@pytest.mark.e2e
def test_a_conflict_in_a_namespace_without_wait_stops_no_other(stage):
    stage.manager()
    fleet = Rotation(stage, 3)
    stage.create(ref("v1", "Secret", "db", fleet.spaces[0]) | {"stringData": {"password": "mine"}})
    groups = fleet.copies(namespaceNames={"exclude": fleet.spaces[2:]}), fleet.copies(policy=WAIT, namespaceSelector=CANARY)
    rollout = {"canary": CANARY, "batchSize": 1}
    fleet.parent = stage.global_resource("app", *groups, tenantSelector={"matchLabels": {"of": stage.mark}}, rollout=rollout)
    fleet.reaches(phase="Complete")
    shows(stage, fleet.parent, "Failed", "Foreign")
    assert fleet.state() == "mine:0 0:0 0:0"


@pytest.mark.e2e
def test_a_paused_deployment_is_reported_and_not_awaited(stage):
    manager, fleet = stage.manager(), Rotation(stage, 1)
    stage.api.merge_patch(fleet.workloads[0], {"spec": {"paused": True}}).expect(200)
    fleet.start(fleet.copies(policy=WAIT))
    fleet.rotate("1")
    eventually(lambda: f"`kubectl rollout resume deployment/web --namespace {fleet.spaces[0]}`" in condition(stage, fleet.parent))
    stage.ready(fleet.parent)
    stage.api.merge_patch(fleet.workloads[0], {"spec": {"paused": False}}).expect(200)
    later(manager, seconds=1)
    stage.ready(fleet.parent)
    assert condition(stage, fleet.parent) == ""


@pytest.mark.e2e
def test_a_failed_restart_stops_no_wave_and_is_repeated(stage):
    manager, fleet = stage.manager(), Rotation(stage, 2)
    fleet.start(rollout={"canary": CANARY})
    binding = stage.read(ref(f"{RBAC}/v1", "ClusterRoleBinding", "copyhold-restarter"))
    stage.api.merge_patch(binding, {"subjects": None}).expect(200)
    try:
        eventually(lambda: stage.api.as_user(RESTARTER).request("GET", "/apis/apps/v1/deployments").status == 403)
        fleet.rotate("1")
        fleet.becomes("0:0 1:0")
        later(manager, seconds=SETTLE)
        fleet.becomes("1:0 1:0")
        eventually(lambda: "apply deploy/manager/restarter.yaml" in condition(stage, fleet.parent))
        stage.ready(fleet.parent)
        manager.stop()
    finally:
        stage.api.merge_patch(binding, {"subjects": binding["subjects"]}).expect(200)
    stage.manager()
    fleet.becomes("1:1 1:1")
    eventually(lambda: not condition(stage, fleet.parent))


@pytest.mark.e2e
def test_too_many_labelled_workloads_fail_only_in_their_namespace(stage, monkeypatch):
    monkeypatch.setattr("copyhold.manager.reconcile.write.workloads.MOST_BYTES", 50_000)
    stage.manager()
    fleet = Rotation(stage, 2)
    large = user_of("db", namespace=fleet.spaces[0], name="large")
    large["metadata"]["annotations"] = {"padding": "x" * 50_000}
    stage.create(large)
    fleet.start()
    fleet.rotate("1")
    fleet.becomes("1:0 1:1")
    eventually(lambda: "label fewer workloads" in condition(stage, fleet.parent))
    stage.api.merge_patch(large, {"metadata": {"labels": None}}).expect(200)
    stage.api.merge_patch(fleet.parent, {"metadata": {"annotations": {REQUEST_RECONCILE: "1"}}}).expect(200)
    fleet.becomes("1:1 1:1")


@pytest.mark.e2e
def test_the_revert_of_a_refused_change_restarts_nothing(stage):
    manager, fleet = stage.manager(), Rotation(stage, 1)
    fleet.start(fleet.copies(policy={"restart": True, "protect": False}))
    stage.api.merge_patch(ref("v1", "Secret", "db", fleet.spaces[0]), {"immutable": True}).expect(200)
    fleet.rotate("1")
    stage.ready(fleet.parent, "False")
    fleet.rotate("0")
    stage.ready(fleet.parent)
    manager.idle()
    assert fleet.state() == "0:0"


@pytest.mark.e2e
def test_the_field_is_refused_for_another_kind(stage):
    stage.manager()
    fleet = Rotation(stage, 1)
    fleet.start()
    account = "{apiVersion: v1, kind: ServiceAccount, metadata: {name: a}}"
    for fields in ({"targets": [config_map("a"), ref("v1", "ServiceAccount", "a")]}, {"template": account}):
        stage.edit(fleet.parent, resources=[group(policy={"restart": True}, **fields)])
        stage.ready(fleet.parent, "False")
        assert "policy.restart applies only to Secrets and ConfigMaps" in condition(stage, fleet.parent, "Ready")
        assert fleet.state() == "0:0"


@pytest.mark.e2e
@pytest.mark.essential
def test_the_restarter_can_change_only_its_annotations_on_a_labelled_workload(stage):
    restarter, space = stage.api.as_user(RESTARTER), stage.namespace("shop")

    def template(**fields):
        return {"spec": {"template": fields}}

    allowed = template(metadata={"annotations": {"restart.copyhold.dev/secret.db": "1"}})
    for kind in ("Deployment", "DaemonSet", "StatefulSet"):
        workload = stage.create(user_of("db", namespace=space, kind=kind))
        stage.api.merge_patch(workload, template(metadata={"annotations": {"own": "1"}})).expect(200)
        refused = [
            {"spec": {"minReadySeconds": 5}},
            {"metadata": {"labels": {RESTART: None}}},
            {"metadata": {"labels": {"copyhold.dev/protected": "true"}}},
            {"metadata": {"annotations": {"restart.copyhold.dev/secret.db": "1"}}},
            {"metadata": {"finalizers": ["example.com/keep"]}},
            template(spec={"serviceAccountName": "other"}),
            template(metadata={"labels": {"other": "1"}}),
            template(metadata={"annotations": {"own": None}}),
            template(metadata={"annotations": {"x.restart.copyhold.dev/a": "1"}}),
        ]
        eventually(lambda each=workload, patch=refused[0]: restarter.merge_patch(each, patch, dryRun="All").status == 403)
        for patch in refused:
            assert "a restart may change only" in restarter.merge_patch(workload, patch).expect(403).message
        of_admission = {"metadata": {"labels": {"example.com/cost": "1"}, "annotations": {"example.com/seen": "1"}}}
        restarter.merge_patch(workload, allowed | of_admission).expect(200)
        stage.api.merge_patch(workload, {"metadata": {"labels": None}}).expect(200)
        restarter.merge_patch(workload, template(metadata={"annotations": {"restart.copyhold.dev/secret.db": "2"}})).expect(403)
        restarter.delete(workload).expect(403)
