"""A parent is Ready only while the controller may impersonate its ServiceAccount."""

from dataclasses import replace

import pytest

from copyhold.apis.meta import REQUEST_RECONCILE
from copyhold.policy.account import Accounts
from copyhold.policy.agenda.requests import HANDLED
from tests.support.api import eventually, ref
from tests.support.permits import role_binding
from tests.support.rbac import allowed, in_force
from tests.support.stage import VERSION, config_map, group

pytestmark = [pytest.mark.e2e, pytest.mark.essential]


def viewer(user):
    return role_binding("viewer", "", "view", user) | {"metadata": {"name": "viewer"}}


@pytest.mark.parametrize("remedy", ["name the other", "allow this one"])
def test_an_unchanged_parent_reports_the_loss_of_impersonate(stage, server, remedy):
    shop = stage.namespace("shop", stage.tenant())
    for name in ("old", "runner"):
        stage.service_account(name, shop, cluster_admin=True)
    controller = stage.service_account("controller")
    rules = [
        {"apiGroups": ["copyhold.dev"], "resources": ["*"], "verbs": ["*"]},
        {"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list", "watch"]},
        {"apiGroups": ["authentication.k8s.io"], "resources": ["*"], "verbs": ["impersonate"]},
        {"apiGroups": [""], "resources": ["serviceaccounts"], "resourceNames": ["runner"], "verbs": ["impersonate"]},
    ]
    stage.grant(controller, rules)
    binding = role_binding("impersonator", shop, "edit", controller.user)
    in_force(stage.api, stage.create(binding))
    manager = stage.stopped_manager(accounts=Accounts(impersonation=("*/runner",)))
    manager.access = replace(server, tokens={"admin": server.account_token(controller.namespace, controller.name)})
    with manager:
        spec = {"serviceAccount": {"name": "old"}, "resources": [group(config_map("a"), viewer("bob"))]}
        parent = stage.create(ref(VERSION, "TenantResource", stage.name("app"), shop) | {"spec": spec})
        stage.ready(parent)
        stage.delete(binding)
        permission = {"verb": "impersonate", "resource": "serviceaccounts", "namespace": shop, "name": "old"}
        eventually(lambda: not allowed(stage.api, controller.user, **permission))

        def request(token):
            stage.api.merge_patch(parent, {"metadata": {"annotations": {REQUEST_RECONCILE: token}}}).expect(200)
            eventually(lambda: stage.read(parent)["status"][HANDLED] == token)
            return stage.condition(parent, "Ready")

        ready = request("first")
        assert (ready["status"], ready["reason"]) == ("False", "ImpersonationFailed")
        assert "set spec.serviceAccount.name to runner" in ready["message"]
        assert request("second") == ready
        stage.read(ref("v1", "ConfigMap", "a", shop))

        stage.edit(parent, resources=[group(config_map("a"), viewer("carol"))])
        eventually(lambda: "may not impersonate" in stage.condition(parent, "RevocationPending")["message"])

        if remedy == "name the other":
            stage.edit(parent, serviceAccount={"name": "runner"})
        else:
            stage.create(binding)
        stage.ready(parent)
