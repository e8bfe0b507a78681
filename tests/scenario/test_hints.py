"""Namespaces by name, and a Ready message that explains missing targets and follows the cluster."""

from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from copyhold.apis.copyhold import resourcepermittemplate
from copyhold.apis.problems import Invalid
from copyhold.manager.cli.commands import main
from tests.realserver.access import Access
from tests.support.api import Manifest, ref
from tests.support.scenario.hints import label, says
from tests.support.stage import GROUP, VERSION, Stage, config_map, group


def over_tenants(stage: Stage, *groups: Manifest, **spec: Any) -> Manifest:
    """A parent for the tenants of this test that only events trigger."""
    return stage.global_resource("hinted", *groups, tenantSelector={"matchLabels": {"of": stage.mark}}, resyncPeriod="0s", **spec)


def test_a_group_serves_namespaces_by_name(stage: Stage) -> None:
    first, _ = stage.namespace("pr-1"), stage.namespace("pr-keep")
    stage.manager(patience=0)
    names = {"include": [stage.name("pr-*")], "exclude": [stage.name("pr-keep")]}
    parent = stage.global_resource("named", group(config_map("x"), namespaceNames=names), scope="AllNamespaces")
    says(stage, parent, 1)
    second = stage.namespace("pr-2")
    says(stage, parent, 2)
    stage.edit(parent, resources=[group(config_map("x"), namespaceNames=names | {"exclude": ["pr-keep-*", first]})])
    says(stage, parent, 1)
    assert list(stage.items(parent)) == [f"ConfigMap {second}/x"]


def test_a_reserved_namespace_is_served_by_exact_name_and_otherwise_reported(stage: Stage) -> None:
    reserved = stage.name("kube-prometheus")
    stage.manager()
    parent = stage.global_resource(
        "reserved",
        group(config_map("by-name"), namespaceNames={"include": [reserved]}),
        group(config_map("by-label"), namespaceSelector={"matchLabels": {"kubernetes.io/metadata.name": reserved}}),
        group(config_map("by-glob"), namespaceNames={"include": [stage.name("kube-*")]}),
        scope="AllNamespaces",
    )
    says(stage, parent, 0, "matches no namespace")
    stage.namespace("kube-prometheus")
    says(stage, parent, 2, f"spec.resources[2]: left out {reserved}: ", "namespaceNames.include")
    assert list(stage.items(parent)) == [f"ConfigMap {reserved}/by-label", f"ConfigMap {reserved}/by-name"]
    assert reserved in stage.condition(parent, "NamespacesLeftOut")["message"]


def test_a_tenant_resource_never_serves_a_reserved_namespace(stage: Stage) -> None:
    tenant = stage.tenant()
    home, reserved = stage.namespace("seat", tenant), stage.namespace("kube-own")
    stage.service_account("runner", home, cluster_admin=True)
    stage.manager()
    groups = group(config_map("x"), namespaceNames={"include": [home, reserved]})
    parent = stage.tenant_resource("local", home, groups, serviceAccount={"name": "runner"})
    says(stage, parent, 1, f"{reserved} are not in Tenant {tenant}")
    label(stage, reserved, {f"{GROUP}/tenant": tenant})
    says(stage, parent, 1, f"left out {reserved}: a TenantResource never serves")
    label(stage, reserved, {f"{GROUP}/tenant": None})
    says(stage, parent, 1, f"{reserved} are not in Tenant {tenant}")


@pytest.mark.e2e(but="GlobalResourcePermitTemplate")
@pytest.mark.parametrize("kind", ["GlobalResourcePermitTemplate", "ResourcePermitTemplate"])
def test_a_permit_template_refuses_namespace_names(stage: Stage, kind: str) -> None:
    """A permit has no namespaces to choose from."""
    template = ref(VERSION, kind, stage.name("named"), None if kind.startswith("Global") else stage.home)
    reply = stage.api.create(template | {"spec": {"resources": [group(config_map("x"), namespaceNames={"include": ["a"]})]}})
    assert "cannot use namespaceNames" in reply.expect(422).body["message"]


@pytest.mark.e2e(but="policy0")
@pytest.mark.parametrize(
    "policy", [{"protection": "Fields"}, {"recreate": True}, {"mergeLists": [".subjects"]}, {"wait": True}, {"readyExpr": "true"}]
)
def test_a_permit_template_refuses_a_policy_that_its_snapshot_cannot_record(stage: Stage, policy: dict[str, object]) -> None:
    """The field would otherwise be ignored."""
    template = ref(VERSION, "ResourcePermitTemplate", "reader", stage.home)
    reply = stage.api.create(template | {"spec": {"resources": [group(config_map("x"), policy=policy)]}})
    assert "cannot use protection: Fields, recreate or mergeLists" in reply.expect(422).body["message"]


def test_a_permit_template_refuses_an_immediate_group(stage: Stage) -> None:
    """A permit has no waves."""
    template = ref(VERSION, "ResourcePermitTemplate", "reader", stage.home)
    template["spec"] = {"resources": [group(config_map("x"), policy={"rollout": "Immediate"})]}
    assert "cannot use policy.rollout: Immediate" in stage.api.create(template).expect(422).body["message"]
    with pytest.raises(Invalid, match=r"cannot use policy\.rollout: Immediate"):
        resourcepermittemplate.KIND.parse(template)


def test_the_message_leads_from_an_empty_selection_to_the_first_target(stage: Stage) -> None:
    tenant = stage.tenant()
    stage.manager()
    parent = over_tenants(stage, group(config_map("x"), namespaceSelector={"matchLabels": {"stage": stage.mark}}))
    says(stage, parent, 0, "spec.tenantSelector", "matches no Tenant")
    stage.api.merge_patch(ref(VERSION, "Tenant", tenant), {"metadata": {"labels": {"of": stage.mark}}}).expect(200)
    says(stage, parent, 0, f"the selected Tenants have no namespaces ({tenant})")
    stage.namespace("other", tenant)
    says(stage, parent, 0, "namespaceSelector", "matches no namespace")
    free = stage.namespace("free")
    label(stage, free, {"stage": stage.mark})
    says(stage, parent, 0, f"namespaces without a Tenant ({free})", f"{GROUP}/tenant")
    label(stage, free, {f"{GROUP}/tenant": tenant})
    says(stage, parent, 1)


@pytest.mark.e2e
def test_empty_sources_are_reported_until_they_return_objects(stage: Stage, server: Access, tmp_path: Path) -> None:
    tenant = stage.tenant(of=stage.mark)
    stage.namespace("first", tenant)
    source = {"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home}
    copies = [source | {"name": "misspelt"}, source | {"selector": {"matchLabels": {"copy": "yes"}}}]
    template = (
        "{% if namespace.metadata.labels.extra is defined %}{apiVersion: v1, kind: ConfigMap, metadata: {name: extra}}{% endif %}"
    )
    manager = stage.manager(patience=0)
    parent = over_tenants(stage, group(config_map("x"), namespacedItems=copies, template=template))
    texts = f"ConfigMap {stage.home}/misspelt does not exist", "'copy in (yes)'", "spec.resources[0].template: renders no object"
    says(stage, parent, 1, *texts)
    second = stage.namespace("second", tenant)
    says(stage, parent, 2, *texts)
    mark = manager.so_far()
    assert manager.restart().writes_since(mark) == []
    kubeconfig = str(server.kubeconfig(tmp_path / "kubeconfig"))
    output = CliRunner().invoke(main, ["plan", "--kubeconfig", kubeconfig, f"gtr/{stage.name('hinted')}"]).output
    assert [output.count(text) for text in ("misspelt", *texts[1:])] == [1, 1, 1]
    stage.create(config_map("misspelt", {}, stage.home, labels={"copy": "no"}))
    stage.create(config_map("labelled", {}, stage.home, labels={"copy": "yes"}))
    label(stage, second, {"extra": "yes"})
    says(stage, parent, 7)
    label(stage, second, {f"{GROUP}/tenant": None})
    says(stage, parent, 3, texts[2])
