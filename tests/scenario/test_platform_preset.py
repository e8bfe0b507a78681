"""The namespaces that `--platform` reserves."""

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from copyhold.policy.platforms import PRESETS, detected_preset
from tests.scenario.removal.manifests import binding, claim, confirm, deleted, exists, reports
from tests.support.api import ref
from tests.support.chart_values import values_flag
from tests.support.stage import VERSION, config_map, group

OPENSHIFT = PRESETS["openshift"]
DETECTED = detected_preset("openshift")


def everywhere(stage, *targets):
    selected = group(*targets, namespaceSelector={"matchLabels": {"of": stage.mark}}, policy={"disposable": True})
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


def served_before_detection(stage):
    """A parent of an earlier release, with a binding, a ConfigMap and a merged label in a namespace of OpenShift."""
    space = stage.namespace("openshift-config-x", of=stage.mark)
    stage.create(config_map("theirs", namespace=space))
    selector = {"matchLabels": {"of": stage.mark}}
    merged = group(config_map("theirs", labels={"team": "a"}), namespaceSelector=selector, policy={"creation": "Merge"})
    groups = [group(binding("ann"), config_map("a"), namespaceSelector=selector), merged]
    with stage.stopped_manager():
        parent = stage.global_resource("all", *groups, scope="AllNamespaces")
        stage.ready(parent)
    targets = [
        stage.read(each) for each in (binding(namespace=space), *(config_map(name, namespace=space) for name in ("a", "theirs")))
    ]
    stage.manager(platform=DETECTED, patience=0)
    reports(stage, parent, "PruneBlocked", f"platform reserves namespace {space}")
    stage.managers[-1].idle()
    assert [stage.read(each) for each in targets] == targets
    return parent, space, groups, targets


@pytest.mark.essential
def test_every_removal_that_detection_causes_waits_for_a_confirmation(stage):
    parent, _, _, (team, settings, theirs) = served_before_detection(stage)
    reports(stage, parent, "RevocationPending", "ann")
    confirm(stage, parent)
    deleted(stage, team)
    deleted(stage, settings)
    stage.becomes(theirs, lambda live: "team" not in live["metadata"].get("labels", {}))


@pytest.mark.e2e
@pytest.mark.parametrize("choice", ["include", "exclude", "remove the targets", "delete the parent"])
def test_the_users_own_edit_needs_no_confirmation(stage, choice):
    parent, space, groups, (team, *_) = served_before_detection(stage)
    if choice == "delete the parent":
        stage.delete(parent)
    elif choice == "remove the targets":
        stage.edit(parent, resources=[groups[0] | {"targets": [config_map("other")]}])
    else:
        stage.edit(parent, resources=[each | {"namespaceNames": {choice: [space]}} for each in groups])

    if choice == "include":
        assert stage.ready(parent)
        assert stage.read(team)["metadata"]["uid"] == team["metadata"]["uid"]
    else:
        deleted(stage, team)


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


@pytest.mark.parametrize("platform", ["", "gke"])
def test_a_plan_without_a_cluster_needs_the_chart_value(tmp_path, platform):
    flags = [values_flag(tmp_path, platform=platform)] if platform else []
    result = CliRunner().invoke(main, ["plan", "-f", "-", *flags], input=FILES)
    assert "GlobalTenantResource" in result.stdout
    assert ("gke-managed-cim" in result.output) == (not flags)
