"""`copyhold apply` pulls the chart of an instance only if the change affects that instance."""

from unittest.mock import AsyncMock

import pytest

from copyhold.apis.intent import Family, Identity
from copyhold.apis.kind import EVERY
from copyhold.manager.cli.apply.readers import UserView
from copyhold.manager.cli.plan.sources import PlanSources
from copyhold.manager.render.helm.archives import Archives, RepositoryUnreachable
from copyhold.manager.render.helm.binary import Programs
from copyhold.policy.account import Accounts
from copyhold.policy.settings import ControllerSettings
from tests.scenario.apply.user import User, parent_of
from tests.support.api import ref

pytestmark = pytest.mark.e2e


@pytest.mark.parametrize("changed", ["nothing", "source", "copied source", "template"])
def test_only_the_chart_of_an_affected_instance_is_pulled(stage, server, tmp_path, monkeypatch, changed):
    pull = AsyncMock(side_effect=RepositoryUnreachable("no route"))
    monkeypatch.setattr(Archives, "get", pull)
    monkeypatch.setattr(Programs, "of", AsyncMock(return_value="helm"))
    accounts = Accounts(families={Family.V1: Identity(stage.home, "default")})
    settings = ControllerSettings(families=EVERY, accounts=accounts)
    monkeypatch.setattr(PlanSources, "settings", property(lambda _self: settings))
    monkeypatch.setattr(UserView, "_actor_or_user", lambda _self, _actor: None)  # the ServiceAccount has no roles
    repository = {"name": "hello", "version": "1.0.0", "repoUrl": "oci://charts.example/team"}
    login = {"name": "login", "namespace": stage.home, "key": "password"}
    source = {"chart": {"repository": repository | {"username": login, "password": login}}, "releaseName": "web"}
    template = stage.template("web", helm=source)
    stage.instance("web", template, stage.home, sync=True)

    secret = ref("v1", "Secret", "login", stage.home) | {"stringData": {"password": "a"}}
    target = secret if changed == "copied source" else ref("v1", "ConfigMap", "other")
    edited = ref(template["apiVersion"], "Template", template["metadata"]["name"])
    edited["resources"] = {"helm": source | {"releaseName": "new"}}
    files = {"source": [secret], "template": [edited, secret]}.get(changed, [])
    if changed == "nothing":
        stage.api.create(secret)
    user = User(str(server.kubeconfig(tmp_path / "admin")))
    output = user.run(
        "apply --dry-run --allow-exposed-service-account --allow-externally-managed", parent_of(stage, stage.home, target), *files
    )
    assert (pull.called, "TemplateInstance" in output) == (changed != "nothing",) * 2
