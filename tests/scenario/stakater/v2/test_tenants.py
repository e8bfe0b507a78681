"""A Template in a Tenant's namespace writes only in that Tenant, and in the namespace of its instance."""

import json

import pytest

from copyhold.apis.meta import TENANT_LABEL
from tests.support.api import ref
from tests.support.stage import config_map
from tests.support.templates import TemplateStage
from tests.support.v2 import config, documents, edit, explicit, message, settings

REVERT = {"mode": "revert"}


@pytest.mark.essential
def test_a_template_of_one_tenant_does_not_overwrite_the_object_of_another(stage: TemplateStage) -> None:
    solar = stage.tenant("solar")
    dev, prod, other = (
        stage.namespace("dev", solar),
        stage.namespace("prod", solar),
        stage.namespace("other", stage.tenant("wind")),
    )
    victim = stage.create(config_map("settings", {"a": "theirs"}, other))
    stage.manager()
    text = documents(settings("settings", namespace=prod), settings("settings", namespace=other))
    template = stage.v2_template("app", dev, text, sync=REVERT)
    instance = stage.phase(stage.v2_instance("app", template, dev), "Failed")
    assert f"is in namespace {other}, but Template {dev}/" in message(instance)
    assert stage.read(victim) == victim

    edit(stage, template, gotemplate=settings("settings", namespace=prod))
    stage.there(config("settings", prod))
    stage.phase(instance)
    assert stage.read(victim) == victim


@pytest.mark.e2e
def test_objects_elsewhere_stay_until_the_template_moves_to_the_platform(stage: TemplateStage) -> None:
    solar = stage.tenant("solar")
    dev, other = stage.namespace("dev"), stage.namespace("other")
    stage.manager()
    template = stage.v2_template("app", dev, settings("settings", namespace=other), sync=REVERT)
    instance = stage.phase(stage.v2_instance("app", template, dev))
    before = stage.read(config("settings", other))

    stage.api.merge_patch(ref("v1", "Namespace", dev), {"metadata": {"labels": {TENANT_LABEL: solar}}}).expect(200)
    stage.managers[0].restart().idle()
    edit(stage, template, gotemplate=settings("settings", "{a: '2'}", other))
    assert "in a namespace without a Tenant" in message(stage.phase(instance, "Failed"))
    assert stage.read(before) == before

    moved = stage.v2_template(
        "app", stage.home, settings("settings", "{a: '2'}", other), sync=REVERT, targetNamespaces=explicit(dev)
    )
    edit(stage, instance, templateRef={"name": moved["metadata"]["name"], "namespace": stage.home})
    stage.phase(instance)
    after = stage.read(before)
    assert (after["metadata"]["uid"], after["data"]) == (before["metadata"]["uid"], {"a": "2"})


@pytest.mark.e2e
def test_a_tenants_template_creates_no_cluster_scoped_object(stage: TemplateStage) -> None:
    dev = stage.namespace("dev", stage.tenant("solar"))
    stage.manager()
    role = json.dumps(ref("rbac.authorization.k8s.io/v1", "ClusterRole", stage.name("reader"), dev))
    instance = stage.v2_instance("app", stage.v2_template("app", dev, role), dev)
    assert "is cluster-scoped" in message(stage.phase(instance, "Failed"))


@pytest.mark.e2e(but="by name")
@pytest.mark.parametrize("query", ["by name", "in one namespace", "in selected namespaces"])
def test_the_shared_service_account_reads_no_secret_of_another_tenant(stage: TemplateStage, query: str) -> None:
    dev = stage.namespace("dev", stage.tenant("solar"))
    other = stage.namespace("other", stage.tenant("wind"), read=stage.mark)
    for namespace in (other, stage.home):
        stage.create(ref("v1", "Secret", "db", namespace) | {"stringData": {"password": f"of-{namespace}"}})
    listed = {"apiVersion": "v1", "kind": "Secret", "jsonPath": ".items[*].data.password"}
    source = {
        "by name": {"secretKeyRef": {"namespace": other, "name": "db", "key": "password"}},
        "in one namespace": {"objectFieldRef": listed | {"namespace": other}},
        "in selected namespaces": {"objectFieldRef": listed | {"namespaceSelector": {"matchLabels": {"read": stage.mark}}}},
    }[query]
    stage.manager()
    text = settings("read", "{a: {{ .parameters.value | toString | quote }}}")
    template = stage.v2_template("app", dev, text, parameters=[{"name": "value"}], sync=REVERT)
    instance = stage.v2_instance("app", template, dev, {"name": "value", "valueFrom": source, "defaultValue": "none"})
    assert f"the Secrets of namespace {other} belong to another tenant" in message(stage.phase(instance, "Failed"))
    stage.api.get(config("read", dev)).expect(404)

    of_platform = {"secretKeyRef": {"namespace": stage.home, "name": "db", "key": "password"}}
    edit(stage, instance, parameters=[{"name": "value", "valueFrom": of_platform}])
    assert stage.there(config("read", dev))["data"] == {"a": f"of-{stage.home}"}
