"""`plan` and `rbac` for users who have fewer permissions than the controller."""

import pytest
from click.testing import CliRunner

from copyhold.apis.meta import GROUP
from copyhold.apis.problems import Forbidden
from copyhold.manager.cli.commands import main
from tests.support import templates
from tests.support.api import ref
from tests.support.stage import RBAC, config_map, group
from tests.support.user_plans import copies, in_tenant, kubeconfig_of, planned, viewer

pytestmark = pytest.mark.e2e

BINDING = ref(f"{RBAC}/v1", "RoleBinding", "people") | {
    "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"},
    "subjects": [{"apiGroup": RBAC, "kind": "User", "name": "alice"}],
}


def reading(api_group, *resources):
    return {"apiGroups": [api_group], "resources": list(resources), "verbs": ["get", "list"]}


def hiding(result):
    return {each.kind for each in result.omissions if each.may_hide_changes}


def verbs(result):
    return {verb for verb, _, _ in result.changes}


@pytest.fixture
def space(stage):
    stage.manager()
    return stage.namespace("shop", stage.tenant(of=stage.mark))


@pytest.fixture
def family_stage(api, families_access, policies):
    yield from templates.stage(api, families_access)


@pytest.mark.parametrize("impersonated", ["users", "serviceaccounts"])
def test_unreadable_source_and_target_are_reported_for_the_user(stage, space, tmp_path, impersonated):
    """The second user may impersonate the ServiceAccount, but not the extra with the parent's UID."""
    parent = in_tenant(stage, copies(stage.create(ref("v1", "Secret", "token", stage.home))), group(BINDING))
    rule = {"apiGroups": [""], "resources": [impersonated], "verbs": ["impersonate"], "resourceNames": ["runner"]}
    result = planned(viewer(stage, tmp_path, "copyhold-platform", rules=(rule,)), parent)
    assert f"you may not get secrets in namespace {stage.home}" in result.messages
    assert f"you may not get rolebindings.{RBAC} in namespace {space}" in result.messages
    assert "ServiceAccount" not in result.messages
    assert (result.code, verbs(result)) == (1, {"failed"})


def test_unreadable_tenants_remove_nothing(stage, space, tmp_path):
    parent = in_tenant(stage, group(config_map("plain"), BINDING))
    rules = (reading(GROUP, "globaltenantresources"), reading(RBAC, "rolebindings"))
    result = planned(viewer(stage, tmp_path, rules=rules), parent)
    assert f"Tenant.{GROUP}" in hiding(result)
    assert f"you may not list tenants.{GROUP}" in result.messages
    assert not result.changes


def test_unreadable_parents_are_named_and_the_others_are_planned(stage, space, tmp_path):
    stage.service_account("default", space, cluster_admin=True)
    parent = stage.tenant_resource("local", space, group(config_map("plain"), config_map("old")))
    stage.ready(parent)
    user = viewer(stage, tmp_path, rules=(reading(GROUP, "tenants", "tenantresources"),))
    result = planned(user, parent)
    assert f"GlobalTenantResource.{GROUP}" in hiding(result)
    assert (result.code, [each.count for each in result.report.targets]) == (1, ["unchanged"] * 2)


@pytest.mark.parametrize(("role", "unreadable"), [("copyhold-platform", "templates"), ("copyhold-view", "targetrecords")])
def test_unreadable_template_or_inventory_removes_nothing(family_stage, tmp_path, role, unreadable):
    stage = family_stage
    stage.manager()
    instance = stage.instance("settings", stage.template("settings", config_map("settings", {"a": "1"})), stage.home, sync=True)
    stage.deployed(instance)
    result = planned(viewer(stage, tmp_path, role, rules=(reading("*", "templateinstances"),)), instance)
    assert "you may not " in result.messages
    assert f" {unreadable}." in result.messages
    assert (result.code, result.changes) == (1, set())


def test_user_without_namespaces_learns_which_roles_to_ask_for(stage, tmp_path):
    with pytest.raises(Forbidden, match=r"you may not list namespaces.*copyhold-auditor"):
        planned(kubeconfig_of(stage, tmp_path, "default"), ref("v1", "TenantResource", "any"))


def test_rbac_warns_of_unreadable_kinds_and_prints_the_same_roles(stage, space, kubeconfig, tmp_path):
    name = f"gtr/{in_tenant(stage, group(config_map('plain')))['metadata']['name']}"
    user = viewer(stage, tmp_path, rules=(reading(GROUP, "globaltenantresources"),))
    full, limited = (CliRunner().invoke(main, ["rbac", name, "--kubeconfig", each]) for each in (kubeconfig, user))
    assert (limited.exit_code, limited.stdout) == (0, full.stdout), limited.stderr
    assert f"Tenant.{GROUP} is left out" in limited.stderr
