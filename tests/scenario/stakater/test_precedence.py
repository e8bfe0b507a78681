"""An instance and another parent render the same object."""

import pytest

from tests.support.api import eventually
from tests.support.stage import config_map, group
from tests.support.templates import OUTPUT_FINALIZER, labelled
from tests.support.v2 import explicit

EVERYTHING = [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}]
SETTINGS = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings, namespace: NAMESPACE}\ndata: {b: '2'}\n"


def instance(stage, version, namespace, *, elsewhere="", mode="revert"):
    """An instance that renders the key `b`, and a function that waits until it has succeeded or failed."""
    if version == "v1":
        made = stage.instance("settings", stage.template("settings", config_map("settings", {"b": "2"})), namespace, sync=True)
        return made, lambda ok: stage.deployed(made) if ok else stage.failed(made)
    template = stage.v2_template(
        "settings",
        stage.home,
        SETTINGS.replace("NAMESPACE", elsewhere or namespace),
        sync={"mode": mode},
        targetNamespaces=explicit(namespace),
    )
    made = stage.v2_instance("settings", template, namespace)
    return made, lambda ok: stage.phase(made, "Ready" if ok else "Failed")


@pytest.mark.e2e(but="v2")
@pytest.mark.parametrize("version", ["v1", "v2"])
def test_a_protected_object_moves_to_an_instance_with_its_uid(stage, version):
    stage.manager(patience=0)
    target = config_map("settings", {"a": "1"}, stage.home)
    platform = stage.global_resource("platform", group(target), scope="None")
    stage.ready(platform)
    before = stage.read(target)
    _, ends = instance(stage, version, stage.home)
    assert "Protected" in str(ends(False)["status"])
    assert stage.read(target) == before

    stage.delete(platform)
    ends(True)
    live = stage.read(target)
    assert (live["metadata"]["uid"], live["data"]) == (before["metadata"]["uid"], {"b": "2"})


@pytest.mark.parametrize("version", ["v1", "v2"])
def test_the_platform_takes_the_object_of_an_instance_for_good(stage, version):
    stage.manager(patience=0)
    made, ends = instance(stage, version, stage.home, mode="strict")
    ends(True)
    target = config_map("settings", {"a": "1"}, stage.home)
    uid = stage.read(target)["metadata"]["uid"]
    stage.ready(stage.global_resource("platform", group(target, policy={"creation": "TakeOver"}), scope="None"))
    ends(False)
    stage.delete(made)

    live = stage.read(target)
    assert (live["metadata"]["uid"], live["data"]) == (uid, {"a": "1"})
    assert made["metadata"]["uid"] not in str(live)
    assert OUTPUT_FINALIZER not in str(live)


def test_an_instance_does_not_overwrite_the_value_of_a_cluster_instance(stage):
    space = stage.namespace("space", of=stage.mark)
    stage.manager()
    stage.cluster_instance("all", stage.template("all", config_map("settings", {"b": "1"})), labelled(of=stage.mark), sync=True)
    target = config_map("settings", namespace=space)
    stage.there(target)
    _, ends = instance(stage, "v2", space)
    assert "FieldTaken" in str(ends(False)["status"])
    assert stage.read(target)["data"] == {"b": "1"}


@pytest.mark.e2e
@pytest.mark.parametrize("team", ["solar", "wind"])
def test_only_an_instance_of_the_same_team_shares_the_object_of_a_tenant_resource(stage, team):
    tenants = {word: stage.tenant(word) for word in ("solar", "wind")}
    space = stage.namespace("space", tenants["solar"])
    other = stage.namespace("other", tenants[team])
    stage.grant(stage.service_account("default", space), EVERYTHING)
    stage.manager()
    stage.ready(stage.tenant_resource("team", space, group(config_map("settings", {"a": "1"}))))

    _, ends = instance(stage, "v2", other, elsewhere=space)
    status = ends(team == "solar")["status"]
    assert ("a TenantResource of another team protects the object" in str(status)) == (team == "wind")
    added = {"b": "2"} if team == "solar" else {}
    eventually(lambda: stage.read(config_map("settings", namespace=space))["data"] == {"a": "1"} | added)
