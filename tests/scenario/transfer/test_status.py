"""What `plan` and the status say about a takeover, and what protects the data in it."""

import json
import subprocess
import sys

import pytest

from copyhold.apis.meta import TAKEN_FROM
from tests.scenario.cases.reconciles import writes_of_another_look
from tests.support.api import ref
from tests.support.edits import OTHER, Edits, claim
from tests.support.scenario.transfers import HTTP, TAKE, web
from tests.support.stage import config_map, group
from tests.support.workloads import shows


def test_content_of_another_writer_is_named_until_it_is_removed(stage):
    it = Edits(stage)
    target = config_map("x", {"a": "1"})
    stage.create(it.at(target))
    stage.api.merge_patch(it.at(target), {"data": {"local": "1"}}, fieldManager="team").expect(200)
    parent = it.parent("a", group(target, policy=TAKE))
    assert "field manager 'team' (.data.local)" in stage.condition(parent, "OtherWriters")["message"]

    it.edit(parent, group(target, policy={"protection": "Fields"}))
    it.manager.watches("", "ConfigMap")
    stage.api.merge_patch(it.at(target), {"data": {"local": None}}).expect(200)
    stage.becomes(parent, lambda live: "OtherWriters" not in str(live["status"]))


@pytest.mark.e2e
def test_the_next_edit_completes_a_takeover_of_release_0_3(stage):
    """That release wrote no annotation, and left the other fields with the creator."""
    it = Edits(stage)
    target = it.at(config_map("x", {"a": "1"}))
    parent = it.parent("a", group(target, policy={"protect": False}))
    for name, key in (("kubectl-create", "old"), ("team", "local")):
        stage.api.merge_patch(target, {"data": {key: "1"}}, fieldManager=name).expect(200)
    stage.api.merge_patch(target, {"data": {"a": None}}).expect(200)
    shows(stage, parent, "Succeeded", "'kubectl-create' has leftover fields from before the takeover (.data.old)")
    stage.becomes(target, lambda live: live["data"] == {"a": "1", "old": "1", "local": "1"})
    assert not writes_of_another_look(stage, it.manager, parent)

    assert "leftover" not in it.edit(parent, group(config_map("x", {"a": "2"})))
    live = stage.read(target)
    assert (live["data"], live["metadata"]["annotations"][TAKEN_FROM]) == ({"a": "2", "local": "1"}, "kubectl-create")


@pytest.mark.essential
def test_a_claim_from_helm_needs_a_confirmation_also_in_a_later_parent(stage):
    it = Edits(stage)
    [target] = claim("fast")["targets"]
    old = it.at(target)
    old["metadata"]["annotations"] = {"meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": it.space}
    stage.api.create(old, fieldManager="helm").expect(201)
    first = it.parent("a", group(target, policy=TAKE))
    assert f"kubectl delete secret -n {it.space} -l owner=helm,name=shop" in stage.condition(first, "OtherWriters")["message"]
    assert "Helm" not in it.edit(first, group(target))

    second = it.parent("b", group(target))
    stage.delete(first)
    message = it.edit(second, group(OTHER), ready="False")
    assert ("may contain data" in message, bool(it.uid(target))) == (True, True)
    it.confirm(second, message)
    stage.ready(second)
    assert it.uid(target) is None


@pytest.mark.e2e
def test_a_disposable_claim_needs_no_confirmation(stage):
    it = Edits(stage)
    parent = it.parent("a", claim("fast", disposable=True, **TAKE))
    it.edit(parent, claim("fast", disposable=True, protect=False, **TAKE))
    it.edit(parent, group(OTHER))
    assert it.uid(claim("fast")["targets"][0]) is None


@pytest.mark.e2e
def test_values_that_no_manifest_has_need_a_confirmation(stage):
    it = Edits(stage)
    secret = ref("v1", "Secret", "db", it.space)
    stage.api.create(secret | {"data": {"password": "YQ=="}}, fieldManager="helm").expect(201)
    parent = it.parent("a", group(secret, policy=TAKE))
    message = it.edit(parent, group(OTHER), ready="False")
    assert stage.read(secret)["data"] == {"password": "YQ=="}
    it.confirm(parent, message)
    stage.gone(secret)


@pytest.mark.soak
def test_a_plan_shows_the_removed_fields_and_warns_of_helm(stage, server, tmp_path):
    old, new = web(probe=HTTP, hostPID=True), web(probe=HTTP)
    old["metadata"]["namespace"] = new["metadata"]["namespace"] = stage.home
    stage.api.create(old, fieldManager="helm").expect(201)
    parent = stage.global_resource("web", group(new, policy=TAKE), scope="None")
    kubeconfig = server.kubeconfig(tmp_path / "kubeconfig")

    command = ["plan", "--kubeconfig", str(kubeconfig), "-o", "json", f"gtr/{parent['metadata']['name']}"]
    done = subprocess.run([sys.executable, "-m", "copyhold", *command], capture_output=True, check=False)
    [planned] = json.loads(done.stdout)["parents"]
    assert [change["path"] for change in planned["targets"][0]["changes"]] == [".spec.template.spec.hostPID"]
    assert ["helm uninstall" in warning for warning in planned["warnings"]] == [True]
    assert "copyhold.dev" not in str(stage.read(old))
