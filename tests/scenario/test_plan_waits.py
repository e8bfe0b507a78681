"""`plan` shows each wait with its end, and the controller then does what the plan says."""

import pytest

from tests.scenario.removal.manifests import binding, claim, distribute, for_tenant, once, subjects
from tests.support.api import eventually, ref
from tests.support.scenario.edited_file import edited
from tests.support.stage import RBAC, config_map, group
from tests.support.user_plans import planned, viewer


@pytest.fixture
def as_admin(server, tmp_path):
    return str(server.kubeconfig(tmp_path / "admin"))


def outcomes(plan):
    changing = (target for target in plan.report.targets if target.outcome.succeeds)
    return [(target.outcome.verb, target.decision.key.name, *target.wait_ends) for target in changing]


@pytest.mark.essential
def test_a_cordoned_parent_shows_its_waiting_changes(stage, tmp_path):
    stage.manager()
    parent, *spaces = distribute(stage, group(config_map("old")), count=2)
    stage.edit(parent, cordoned=True, resources=[group(config_map("old"), config_map("new"))])
    plan = planned(viewer(stage, tmp_path, "copyhold-platform"), parent)
    assert outcomes(plan) == [("Create", "new", "when the parent is uncordoned")] * 2
    assert not plan.changes
    stage.edit(parent, cordoned=False)
    for space in spaces:
        stage.there(config_map("new", namespace=space))


def test_a_cordoned_parent_that_would_fail_keeps_its_exit_code(stage, as_admin):
    stage.manager()
    parent, _ = distribute(stage, group(config_map("old")))
    plan = planned(as_admin, parent, edited(parent, group(config_map("{{ typo }}")), cordoned=True))
    assert plan.code == 0
    assert "typo" in plan.report.notes[-1]


@pytest.mark.essential
def test_a_leaver_is_revoked_after_the_service_account_is_deleted(stage, as_admin, tmp_path):
    stage.manager()
    parent, space = distribute(stage, group(binding("ann", "bob")))
    user = viewer(stage, tmp_path, "copyhold-platform", rules=({"apiGroups": [RBAC], "resources": ["*"], "verbs": ["get"]},))
    without = edited(parent, group(binding("ann")), serviceAccount={"name": "deleted", "namespace": stage.home})
    for kubeconfig in (as_admin, user):
        assert [target.revoked for target in planned(kubeconfig, parent, without).report.targets] == [("User bob",)]
    stage.edit(parent, **without["spec"])
    eventually(lambda: subjects(stage, space) == ["ann"])


@pytest.mark.e2e
@pytest.mark.parametrize(("policy", "ends", "code"), [({"disposable": True}, [], 2), ({}, ["after a confirmation"], 1)])
def test_the_data_of_a_deleted_tenant_is_shown_with_all_its_waits(stage, as_admin, policy, ends, code):
    stage.manager()
    tenant = stage.tenant(of=stage.mark)
    stage.namespace("shop", tenant)
    stage.ready(parent := for_tenant(stage, "owner", group(claim(), policy=policy)))
    plan = planned(as_admin, parent, deleted=(f"tenants.copyhold.dev/{tenant}",))
    assert outcomes(plan) == [("Remove", "data", "after two minutes", *ends)]
    assert plan.code == code


def test_each_change_has_its_wave(stage, as_admin):
    stage.manager()
    parent, *_ = distribute(stage, group(config_map("x", {"v": "1"})), count=3)
    plan = planned(as_admin, parent, edited(parent, group(config_map("x", {"v": "2"})), rollout={"batchSize": 1}))
    assert outcomes(plan) == [("Apply", "x"), ("Apply", "x", "in wave 2"), ("Apply", "x", "in wave 3")]


@pytest.mark.e2e
def test_an_edit_beside_a_generated_password_is_shown_without_the_password(stage, as_admin):
    def login(host):
        secret = ref("v1", "Secret", "login", stage.home) | {"stringData": {"host": host, "password": "{{ random_string() }}"}}
        return group(secret, policy={"condition": "object == null"})

    stage.manager()
    parent = once(stage, "owner", login("old"))
    assert outcomes(planned(as_admin, parent)) == []
    plan = planned(as_admin, parent, edited(parent, login("new")))
    assert outcomes(plan) == [("Apply", "login", "when its condition is true")]
    assert [(change.path, change.after) for change in plan.report.targets[0].later.preview.changes] == [(".data.host", None)]
    assert plan.code == 0


def test_a_target_in_a_missing_namespace_fails_unless_the_files_create_it(stage, as_admin):
    parent = stage.global_resource("owner", group(config_map("x", namespace=stage.name("late"))), scope="None")
    assert "does not exist: create it" in planned(as_admin, parent).messages
    assert outcomes(planned(as_admin, parent, ref("v1", "Namespace", stage.name("late")))) == [("Create", "x")]
