"""`plan` shows the deletions that fail, or that wait for another parent."""

import json

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.scenario.removal.manifests import claim, namespace, once
from tests.support.scenario.edited_file import edited
from tests.support.stage import config_map, group
from tests.support.user_plans import planned


@pytest.fixture
def as_admin(stage, server, tmp_path):
    stage.manager()
    return str(server.kubeconfig(tmp_path / "admin"))


def test_a_deletion_without_the_permission_fails(stage, as_admin):
    account = stage.service_account("limited")
    rule = {"apiGroups": [""], "resources": ["configmaps"]}
    stage.grant(account, [rule | {"verbs": ["get", "list", "create", "patch"]}])
    a, b = (config_map(name, namespace=stage.home) for name in "ab")
    named = {"name": account.name, "namespace": account.namespace}
    stage.ready(parent := stage.global_resource("owner", group(a, b), scope="None", serviceAccount=named))
    plan = planned(as_admin, parent, edited(parent, group(a)))
    assert plan.changes == {("failed", stage.home, "b")}
    assert "cannot delete configmaps" in plan.messages
    stage.grant(account, [rule | {"verbs": ["delete"]}])
    assert planned(as_admin, parent, edited(parent, group(a))).changes == {("remove", stage.home, "b")}


@pytest.mark.e2e
def test_a_namespace_has_the_wait_of_a_claim_in_it(stage, as_admin):
    stage.create(config_map("item", namespace=stage.home))
    once(stage, "outer", group(namespace(stage), policy={"disposable": True}))
    items = {"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "name": "item"}
    once(stage, "inner", group(claim(namespace=stage.name("made")), forEach=items, policy={"disposable": True}))
    outer, inner = (f"gtr/{stage.name(word)}" for word in ("outer", "inner"))
    words = ["plan", "-ojson", "--kubeconfig", as_admin, outer, inner, "--delete", outer, "--delete", f"cm/{stage.home}/item"]
    parents = json.loads(CliRunner().invoke(main, words).stdout)["parents"]
    assert [target.get("waits") for parent in parents for target in parent["targets"]] == [["after two minutes"]] * 2
