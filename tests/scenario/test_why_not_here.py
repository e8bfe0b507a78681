"""`status -n` and `explain` say why a namespace lacks an object, also to a user who administers only that namespace."""

import json
import re
from unittest.mock import AsyncMock

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from copyhold.manager.client.overview import controller_health
from copyhold.manager.client.overview.controller_health import ControllerHealth, Health
from tests.support.api import eventually, ref
from tests.support.chart_values import values_flag
from tests.support.rbac import allowed
from tests.support.shared_console import sharing
from tests.support.stage import VERSION, config_map, group
from tests.support.user_plans import kubeconfig_of

SERVED = "served", "Secret registry"


def runner(kubeconfig):
    def run(line, code=0):
        result = CliRunner().invoke(main, [*line.split(), "--kubeconfig", str(kubeconfig)])
        print(f"$ {line}\n{result.output}")
        assert code in (None, result.exit_code), result.output
        return result.stdout if "json" in line else " ".join(result.output.split())

    return run


@pytest.fixture
def platform(server, tmp_path):
    return runner(server.kubeconfig(tmp_path / "admin"))


def label(stage, namespace, value):
    stage.api.merge_patch(ref("v1", "Namespace", namespace), {"metadata": {"labels": {stage.mark: value}}}).expect(200)


def distribute(stage):
    stage.manager()
    served, shop = stage.namespace("served"), stage.namespace("shop")
    label(stage, served, "prod")
    label(stage, shop, "prd")
    source = stage.create(ref("v1", "Secret", "registry", stage.home) | {"stringData": {"a": "hunter222"}})
    query = {"apiVersion": "v1", "kind": "Secret", "namespace": stage.home, "name": source["metadata"]["name"]}
    copies = {"namespaceSelector": {"matchLabels": {stage.mark: "prod"}}, "namespacedItems": [query]}
    spec = {"scope": "AllNamespaces", "resources": [copies]}
    parent = stage.create(ref(VERSION, "GlobalTenantResource", stage.name("pull")) | {"spec": spec})
    stage.ready(parent)
    return parent, served, shop


def entry(platform, parent, namespace):
    listed = json.loads(platform(f"status -n {namespace} -o json", None))["namespace"]["parents"]
    return next((each["state"], each["cause"]) for each in listed if each["name"] == parent["metadata"]["name"])


def test_a_misspelled_label_and_then_a_cordon_are_named(stage, platform, tmp_path):
    parent, served, shop = distribute(stage)
    title = f"GlobalTenantResource {parent['metadata']['name']}"
    cause = f"spec.resources[0].namespaceSelector needs {stage.mark}=prod, and the namespace has {stage.mark}=prd"
    output = platform(f"explain secret/registry -n {shop}", 1)
    assert f"{title} does not select the namespace: {cause}" in output
    assert "correct the name" not in output
    assert (entry(platform, parent, shop), entry(platform, parent, served)) == (("not selected", cause), SERVED)

    stage.edit(parent, cordoned=True)
    eventually(lambda: "cordoned" in entry(platform, parent, served)[1])
    label(stage, shop, "prod")
    output = platform(f"status -n {shop}", None)
    assert f"held back {title} | it is cordoned" in output
    assert "needs attention" not in output
    assert "held back: it is cordoned" in platform(f"explain secret/registry -n {shop}")
    assert "the state is from before the cordon" in platform(f"explain secret/registry -n {served}")
    output = platform(f"explain gtr/{parent['metadata']['name']}")
    assert " drift " in output
    assert "the state is from before the cordon" in output

    stage.edit(parent, cordoned=False)
    eventually(lambda: entry(platform, parent, shop) == SERVED)


@pytest.mark.e2e
def test_a_missing_source_and_a_missing_namespace_are_named(stage, platform, tmp_path):
    parent, served, _ = distribute(stage)
    stage.edit(parent, resources=[{"namespaceNames": {"include": [served]}} | copy_of("absent", stage.home)])
    stage.ready(parent)
    values = values_flag(tmp_path, defaultServiceAccount={"existing": f"{stage.account.namespace}/{stage.account.name}"})
    output = platform(f"explain cm/absent -n {served} {values}", 1)
    assert "does not render it here" in output
    assert f"{stage.home}/absent" in output
    assert "the namespace does not exist" in platform(f"explain cm/absent -n {stage.name('typo')}", 1)
    output = platform(f"status -n {stage.name('typo')}", None)
    assert "does not exist" in output
    assert "needs attention" not in output


@pytest.mark.soak
def test_a_large_parent_is_judged_by_its_inventory(stage, platform):
    served, late = stage.namespace("served"), stage.namespace("late")
    label(stage, served, "prod")
    targets = group(*(config_map(f"c{at}") for at in range(201)), namespaceSelector={"matchLabels": {stage.mark: "prod"}})
    with stage.stopped_manager():
        parent = stage.global_resource("large", targets, scope="AllNamespaces")
        stage.ready(parent)
    assert "records" in stage.read(parent)["status"]
    label(stage, late, "prod")
    assert [entry(platform, parent, each)[0] for each in (served, late)] == ["served", "held back"]


@pytest.mark.e2e
@pytest.mark.soak(but="running")
@pytest.mark.parametrize("health", list(Health))
def test_explain_warns_while_the_controller_is_down(stage, platform, monkeypatch, health):
    monkeypatch.setattr(controller_health, "read_health", AsyncMock(return_value=ControllerHealth(health, "", "1", "system")))
    assert ("the controller is down" in platform(f"explain cm/absent -n {stage.home}", 1)) == (health is Health.DOWN)


def copy_of(name, namespace):
    return {"namespacedItems": [{"apiVersion": "v1", "kind": "ConfigMap", "namespace": namespace, "name": name}]}


@pytest.mark.essential
@pytest.mark.e2e
def test_a_namespace_admin_gets_an_answer_without_the_names_of_others(stage, tmp_path):
    parent, served, shop = distribute(stage)
    user = stage.service_account("ann")
    rules = [{"apiGroups": ["", "copyhold.dev"], "resources": ["*"], "verbs": ["get", "list"]}]
    stage.grant(user, rules, served)
    eventually(lambda: allowed(stage.api, user.user, verb="get", resource="secrets", namespace=served))
    run = runner(kubeconfig_of(stage, tmp_path, "ann"))

    outputs = [run(f"explain secret/registry -n {served}"), run(f"explain secret/other -n {served}", 1)]
    assert f"GlobalTenantResource {parent['metadata']['name']}: created" in outputs[0]
    assert f"left out all parents outside namespace {served}" in outputs[0]
    assert "not checked: the parents that you may not list" in outputs[1]
    outputs.append(run(f"status -n {served}", None))
    assert not any(secret in "".join(outputs) for secret in (shop, stage.home, "hunter222"))


@pytest.mark.e2e
def test_a_namespace_admin_sees_the_state_of_a_local_parent(stage, tmp_path):
    stage.manager()
    home = stage.namespace("team", stage.tenant())
    account = stage.service_account("runner", home)
    for each in (account, user := stage.service_account("ann")):
        stage.grant(each, [{"apiGroups": ["", "copyhold.dev"], "resources": ["*"], "verbs": ["*"]}], home)
    eventually(lambda: allowed(stage.api, user.user, verb="get", resource="secrets", namespace=home))
    spec = {"serviceAccount": {"name": "runner"}, "resources": [group(config_map("a"))]}
    stage.ready(stage.create(ref(VERSION, "TenantResource", stage.name("own"), home) | {"spec": spec}))
    run = runner(kubeconfig_of(stage, tmp_path, "ann"))
    output = run(f"explain cm/a -n {home}")
    assert f"TenantResource {home}/{stage.name('own')}: created" in output
    assert "was not checked" in output
    assert "no longer rendered" not in output
    assert f"served TenantResource {home}/" in run(f"status -n {home}", None)


@pytest.mark.e2e
def test_the_page_of_a_namespace_names_the_selector(stage, server):
    parent, _, shop = distribute(stage)
    user = stage.name("ann")
    stage.grant_user(user, [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list", "watch"]}])
    eventually(lambda: allowed(stage.api, user, verb="list", resource="namespaces"))
    with sharing(server) as console:
        page = " ".join(re.sub("<[^>]*>", " ", console.signed_in(user).get(f"/namespaces/{shop}").text).split())
    cause = f"spec.resources[0].namespaceSelector needs {stage.mark}=prod, and the namespace has {stage.mark}=prd"
    assert f"{parent['metadata']['name']} GlobalTenantResource {cause} not selected" in page


@pytest.mark.e2e
def test_a_source_without_the_label_of_the_selector_is_named(stage, platform):
    stage.manager()
    shop, source = stage.namespace("shop"), ref("v1", "Secret", "registry", stage.home)
    source["metadata"]["labels"] = {"share": "al"}
    stage.create(source)
    query = {"apiVersion": "v1", "kind": "Secret", "namespace": stage.home, "selector": {"matchLabels": {"share": "all"}}}
    copies = group(namespacedItems=[query], namespaceNames={"include": [shop]})
    stage.ready(parent := stage.global_resource("shared", copies, scope="AllNamespaces"))
    output = platform(f"explain secret/registry -n {shop}", 1)
    assert f"{parent['metadata']['name']} does not select the source" in output
    assert f"selector needs share=all, and Secret {stage.home}/registry has share=al" in output
    assert "correct the name" not in output
