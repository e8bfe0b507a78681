"""The commands know which ServiceAccounts the controller may impersonate."""

import pytest

from copyhold.apis.intent import Identity
from copyhold.manager.app.publisher import settings_of
from copyhold.manager.cli.apply import accounts
from copyhold.manager.cli.shared import controller_settings
from copyhold.policy.account import Accounts
from copyhold.policy.settings import DEFAULTS
from tests.scenario.apply.user import generated, parent_of
from tests.support.permits import role_binding
from tests.support.stage import config_map

pytestmark = pytest.mark.e2e


@pytest.fixture
def publish(monkeypatch):
    def limit(*entries):
        async def found(_cluster):
            return DEFAULTS.namespace, [settings_of(DEFAULTS.with_flags(impersonation=entries))]

        monkeypatch.setattr(controller_settings, "find_controllers", found)

    return limit


def test_apply_refuses_an_unlisted_service_account_before_its_first_write(stage, admin, publish, monkeypatch):
    shop = stage.namespace("shop")
    stage.manager()
    parent = parent_of(stage, shop, config_map("a"), serviceAccount={"name": stage.name("app"), "namespace": shop})
    publish("copyhold-accounts/*", "*/copyhold-runner")
    with monkeypatch.context() as patch:
        patch.setattr(accounts, "controller_account", lambda _binding: Identity(shop, "without-roles"))
        output = admin.run("apply --yes", parent, code=1)
        assert f'serviceAccounts: ["*/copyhold-runner", "{shop}/{stage.name("app")}"]' in output
        assert "set spec.serviceAccount.namespace to copyhold-accounts" in output
        assert generated(stage) == []
        stage.api.get(parent).expect(404)
        admin.run("apply --dry-run --allow-exposed-service-account --allow-externally-managed", parent, code=1)
        admin.run("apply --dry-run --allow-unlisted-service-account", parent)
        admin.run("apply --yes", parent_of(stage, shop, config_map("a"), serviceAccount={"name": stage.name("app")}))
    admin.run("apply --yes", parent)  # the installed controller has a role that the list does not describe


def test_the_service_account_of_teams_needs_a_flag_and_is_reported(stage, admin, publish):
    shop, entries = stage.namespace("shop"), ("copyhold-accounts/*", "*/copyhold-runner")
    stage.manager(accounts=Accounts(impersonation=entries))
    publish(*entries)
    parent = parent_of(stage, shop, config_map("a"), serviceAccount={"name": "copyhold-runner", "namespace": shop})
    assert "only the entry */copyhold-runner" in admin.run("apply --yes", parent, code=1)
    assert generated(stage) == []
    stage.create(config_map("source", namespace=shop))
    export = f"copy configmap/source -n {shop} --to blog --service-account {shop}/copyhold-runner --export"
    assert "only the entry */copyhold-runner" in admin.run(export, code=1)
    admin.run(f"{export} --allow-exposed-service-account")
    admin.run("apply --yes --allow-exposed-service-account", parent)
    message, own = stage.condition(parent, "AccountExposed")["message"], f"gtr-{parent['metadata']['name']}"
    assert "*/copyhold-runner" in message
    assert f"set spec.serviceAccount.name to {own}, remove spec.serviceAccount.namespace and run `copyhold apply`" in message
    admin.run("apply --yes", parent_of(stage, shop, config_map("a"), serviceAccount={"name": own}))
    assert "AccountExposed" not in str(stage.read(parent)["status"])


def test_status_notes_a_service_account_in_the_namespace_of_a_source(stage, admin):
    shop = stage.namespace("shop")
    stage.manager()
    parent = parent_of(stage, shop, config_map("a"), serviceAccount={"name": "copy", "namespace": shop})
    admin.run("apply --yes", parent)
    assert "kubectl get rolebindings" not in admin.status(parent)
    stage.create(role_binding("team", shop, "edit", "mallory"))
    assert f"kubectl get rolebindings -n {shop}" in admin.status(parent)
    admin.run("apply --yes", parent_of(stage, shop, config_map("a"), serviceAccount={"name": stage.name("app")}))
    assert "kubectl get rolebindings" not in admin.status(parent)
