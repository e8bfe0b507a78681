"""The namespaces that `--platform` reserves."""

import pytest
from click.testing import CliRunner

from manager.cli.commands import main
from policy.platforms import PRESETS
from tests.scenario.removal.manifests import binding, claim, confirm, deleted, exists, reports
from tests.support.api import ref
from tests.support.stage import VERSION, config_map, group

OPENSHIFT = PRESETS["openshift"]


def everywhere(stage, *targets):
    selected = group(*targets, namespaceSelector={"matchLabels": {"of": stage.mark}})
    parent = stage.global_resource("all", selected, scope="AllNamespaces")
    stage.ready(parent)
    return parent


def test_only_the_namespaces_outside_tenants_are_reserved(stage):
    stage.manager(platform=OPENSHIFT)
    system = stage.namespace("openshift-dns", of=stage.mark)
    own = stage.namespace("openshift-x", stage.tenant(), of=stage.mark)
    parent = everywhere(stage, config_map("a"))
    assert list(stage.items(parent)) == [f"ConfigMap {own}/a"]
    reports(stage, parent, "NamespacesLeftOut", system)

    stage.edit(parent, resources=[group(config_map("a"), namespaceNames={"include": [system, own]})])
    stage.ready(parent)
    assert exists(stage, config_map("a", namespace=system))


def test_a_namespace_is_served_when_a_tenant_selects_it(stage):
    stage.manager(platform=OPENSHIFT)
    space = stage.namespace("openshift-x", of=stage.mark)
    everywhere(stage, config_map("a"))
    stage.create(
        ref(VERSION, "Tenant", stage.name("late")) | {"spec": {"namespaceSelector": {"matchLabels": {"of": stage.mark}}}}
    )
    stage.becomes(config_map("a", namespace=space), bool)


def test_a_new_preset_revokes_access_and_keeps_data_until_a_confirmation(stage):
    space = stage.namespace("openshift-dns", of=stage.mark)
    with stage.stopped_manager():
        parent = everywhere(stage, claim(), binding("ann"))
    manager = stage.manager(platform=OPENSHIFT, patience=0)
    deleted(stage, binding(namespace=space))
    reports(stage, parent, "PruneBlocked", "--platform")
    manager.idle()
    assert exists(stage, claim(namespace=space))
    confirm(stage, parent)
    deleted(stage, claim(namespace=space))


@pytest.mark.e2e
@pytest.mark.parametrize("count", [1, 2])
def test_a_new_preset_keeps_cluster_scoped_data_of_reserved_namespaces(stage, count):
    for number in range(count):
        stage.namespace(f"openshift-{number}", of=stage.mark)
    target = ref("v1", "Namespace", stage.name("made"))
    with stage.stopped_manager():
        parent = everywhere(stage, target)
    stage.manager(platform=OPENSHIFT, patience=0)
    reports(stage, parent, "PruneBlocked", "--platform")
    assert exists(stage, target)
    confirm(stage, parent)
    deleted(stage, target)


FILES = """
{apiVersion: v1, kind: Namespace, metadata: {name: gke-managed-cim}}
---
apiVersion: copyhold.dev/v1alpha1
kind: GlobalTenantResource
metadata: {name: all}
spec:
  scope: AllNamespaces
  serviceAccount: {namespace: default, name: default}
  resources: [{targets: [{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}]}]
"""


@pytest.mark.parametrize("flags", [[], ["--platform", "gke"]])
def test_plan_warns_only_without_the_preset(flags):
    result = CliRunner().invoke(main, ["plan", "-f", "-", *flags], input=FILES)
    assert "GlobalTenantResource" in result.stdout
    assert ("--platform gke" in " ".join(result.output.split())) == (not flags), result.output
    assert ("gke-managed-cim" in result.output) == (not flags)
