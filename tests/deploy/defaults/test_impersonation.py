"""The controller may impersonate only the ServiceAccounts in `copyhold-accounts`, and `copyhold-runner`."""

import pytest

from copyhold.policy.permits.activation.fail_safe import timer_job
from tests.support.api import ref
from tests.support.deploy.access import MANAGER, RBAC
from tests.support.stage import VERSION, config_map, group

pytestmark = pytest.mark.soak


@pytest.mark.parametrize(("name", "reason"), [("copyhold-runner", "Succeeded"), ("deployer", "ImpersonationFailed")])
def test_a_tenant_resource_must_name_the_runner(installation, name, reason):
    installation.tenant(name, name)
    installation.kubectl(f"create serviceaccount {name} -n {name}")
    installation.kubectl(f"create rolebinding runner -n {name} --clusterrole edit --serviceaccount {name}:{name}")
    spec = {"serviceAccount": {"name": name}, "resources": [group(config_map("a"))]}
    parent = installation.api.create(ref(VERSION, "TenantResource", "app", name) | {"spec": spec}).expect(201).body
    installation.ready(parent, reason)
    assert installation.exists(config_map("a", namespace=name)) is (reason == "Succeeded")


def test_the_controller_cannot_change_an_unmanaged_object(installation):
    api = installation.api
    unmanaged = api.create(config_map("unmanaged", namespace="default")).expect(201).body
    assert "copyhold-controller-targets" in api.as_user(MANAGER).merge_patch(unmanaged, {"data": {"a": "b"}}).expect(403).message


def test_the_controller_can_create_only_jobs_that_start_no_pod(installation):
    controller, timer = installation.api.as_user(MANAGER), timer_job("default", "probe")
    selected = {"metadata": {"labels": {"app": "a"}}} | timer["spec"]["template"]
    for change in (
        {"completions": 1},
        {"completions": None},
        {"parallelism": 1},
        {"completionMode": "Indexed"},
        {"suspend": True},
        {"managedBy": "example.com/queue"},
        {"manualSelector": True, "selector": {"matchLabels": {"app": "a"}}, "template": selected},
    ):
        assert "copyhold-controller-timers" in controller.create(timer | {"spec": timer["spec"] | change}).expect(403).message
    controller.create(timer | ref("batch/v1", "Job", "other", "default")).expect(403)

    controller.create(timer).expect(201)
    assert "copyhold-controller-targets" in controller.delete(timer).expect(403).message  # it lacks the label of a permit


@pytest.mark.parametrize("kind", ["RoleBinding", "ClusterRoleBinding"])
def test_the_controller_can_remove_the_subjects_of_a_binding_and_add_none(installation, kind):
    alice, bob = ({"apiGroup": RBAC, "kind": "User", "name": name} for name in ("alice", "bob"))
    robot = {"kind": "ServiceAccount", "name": "robot", "namespace": "default"}
    binding = ref(f"{RBAC}/v1", kind, "admins", "default" if kind == "RoleBinding" else None)
    role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "cluster-admin"}
    installation.api.create(binding | {"roleRef": role, "subjects": [alice, bob, robot]}).expect(201)
    controller = installation.api.as_user(MANAGER)

    controller.merge_patch(binding, {"subjects": [robot, alice]}).expect(200)
    for added in (bob, robot | {"namespace": "copyhold-accounts"}, alice | {"kind": "Group"}):
        assert "but add none" in controller.merge_patch(binding, {"subjects": [added]}).expect(403).message
    controller.merge_patch(binding, {"subjects": None}).expect(200)
    assert "but add none" in controller.merge_patch(binding, {"subjects": [alice]}).expect(403).message
