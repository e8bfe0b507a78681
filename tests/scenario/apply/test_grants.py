"""The permissions that `copyhold apply` announces and grants."""

import pytest

from copyhold.apis.meta import TENANT_LABEL
from copyhold.policy.render.bind_roles import BIND_ROLES
from tests.scenario.apply.user import parent_of, permitted
from tests.support.api import eventually, ref
from tests.support.edits import BINDING
from tests.support.stage import config_map

pytestmark = pytest.mark.e2e


def test_a_computed_role_is_bound_once_the_parent_lists_it(stage, admin, impatient):
    stage.manager()
    target = BINDING | {"roleRef": BINDING["roleRef"] | {"name": "{{ 'cluster-admin' }}"}}
    parent = parent_of(stage, stage.namespace("team"), target)
    stage.service_account("generated")  # for a new one, the command would write nothing
    with impatient:
        assert f"`{BIND_ROLES}: view,edit`" in admin.run("apply --yes", parent, code=1)
    eventually(lambda: BIND_ROLES in stage.nudge(parent)["message"])
    assert "cluster-admin" not in permitted(stage)

    parent["metadata"]["annotations"] = {BIND_ROLES: "view, cluster-admin,*"}
    assert "* in the annotation" in admin.run("apply --yes", parent)
    assert "generated RBAC" not in admin.run("apply --dry-run", parent)


def test_a_namespace_of_a_tenant_gets_assign(stage, admin):
    stage.manager()
    target = ref("v1", "Namespace", stage.name("new"))
    target["metadata"]["labels"] = {TENANT_LABEL: "solar"}
    parent = parent_of(stage, "", scope="None", resources=[{"targets": [target]}])
    assert "assign on tenants.copyhold.dev named solar" in admin.run("apply --yes", parent)


def test_the_plan_names_all_revocations_and_only_shared_service_accounts(stage, admin):
    stage.manager()
    space = stage.namespace("team")
    admin.run("apply --yes", parent_of(stage, space, config_map("a")))
    edited = parent_of(stage, space, config_map("b"))
    plan = " ".join(admin.run("apply --dry-run", edited).split())
    assert "revoke get, create, patch, delete on configmaps named a" in plan
    assert "already exists" not in plan
    assert "already exists" in admin.run("apply --dry-run", edited | {"metadata": {"name": stage.name("other")}})
