"""Every wait is visible, and ends."""

import pytest

from copyhold.apis.meta import LEFT_BEHIND, TENANT_LABEL
from tests.scenario.removal.manifests import (
    CONFIRM,
    binding,
    claim,
    confirm,
    exists,
    once,
    reports,
    subjects,
)
from tests.support.api import eventually, ref
from tests.support.rollouts import later, running, version
from tests.support.stage import config_map, group
from tests.support.workloads import shows


def set_finalizers(stage, target, *names):
    stage.api.merge_patch(target, {"metadata": {"finalizers": list(names)}}).expect(200)


@pytest.mark.essential
def test_a_deleted_parent_reports_its_wait_and_ends_without_a_watch(stage):
    stage.manager()
    lease = ref("coordination.k8s.io/v1", "Lease", "unwatched", stage.home)
    parent = once(stage, "owner", group(lease))
    set_finalizers(stage, lease, "example.com/keep")
    stage.api.delete(parent)
    shows(stage, parent, "Deleting", "waits for the finalizer example.com/keep")
    assert stage.condition(parent)["status"] == "False"
    set_finalizers(stage, lease)
    stage.gone(parent)


def test_a_tenant_resource_does_not_keep_its_namespace(stage):
    stage.manager()
    tenant = stage.tenant()
    home = stage.namespace("first", tenant)
    other = stage.namespace("second", tenant)
    stage.service_account("default", home, cluster_admin=True)
    parent = stage.tenant_resource("owner", home, group(claim(), binding("alice"), policy=CONFIRM), group(config_map("slow")))
    stage.ready(parent)
    set_finalizers(stage, config_map("slow", namespace=other), "example.com/keep")

    stage.api.delete(ref("v1", "Namespace", home))
    stage.gone(parent, timeout=60)
    assert exists(stage, claim(namespace=other))
    assert LEFT_BEHIND in stage.read(claim(namespace=other))["metadata"]["labels"]
    assert subjects(stage, other) is None
    set_finalizers(stage, config_map("slow", namespace=other))


@pytest.mark.e2e
def test_a_renamed_immediate_copy_stays_until_the_wave_of_its_namespace(stage):
    def copy(name):
        query = {"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "name": "source", "as": name}
        return group(namespacedItems=[query], name="copy", policy={"rollout": "Immediate"})

    stage.create(config_map("source", {"v": "s"}, stage.home))
    fleet, manager = running(stage, 2, version("1"), copy("old"), batchSize=1)
    fleet.change(version("2"), copy("new"), interval="1h")
    shows(stage, fleet.parent, "Progressing", "interval")
    later(manager, minutes=1)
    assert [fleet.values(name) for name in ("app", "old", "new")] == ["2 1", "- s", "s s"]
    later(manager, hours=1)
    eventually(lambda: fleet.values("old") == "- -")


@pytest.mark.e2e
def test_a_second_confirmation_does_not_undo_the_first(stage, monkeypatch):
    monkeypatch.setattr("copyhold.policy.prune.budget.FLOOR", 1)
    fleet, manager = running(stage, 3, version("1", config_map("a", {"v": "a"}), config_map("b", {"v": "b"})), batchSize=1)
    fleet.change(version("1"), interval="1h")
    confirm(stage, fleet.parent, "6 of 9")
    shows(stage, fleet.parent, "Progressing", "interval")

    stage.api.merge_patch(ref("v1", "Namespace", fleet.spaces[2]), {"metadata": {"labels": {TENANT_LABEL: None}}}).expect(200)
    confirm(stage, fleet.parent, "1 of ")
    eventually(lambda: fleet.values() == "1 1 -")
    fleet.change(version("1"), interval="0s")
    later(manager, minutes=1)
    stage.ready(fleet.parent)
    assert fleet.values("a") == "- - -"


def test_a_target_in_a_missing_namespace_is_retried_with_a_back_off(stage):
    manager = stage.manager()
    parent = stage.global_resource("owner", group(config_map("a", namespace=stage.name("late"))), scope="None")
    stage.ready(parent, "False")
    eventually(lambda: manager.controller.states[parent["metadata"]["uid"]].retries.attempts.get("", 0) > 2)
    stage.namespace("late")
    stage.ready(parent)


def test_a_target_in_a_missing_namespace_reports_the_remedy(stage):
    manager = stage.manager()
    parent = stage.global_resource("owner", group(config_map("x", namespace=stage.name("late"))), scope="None")
    reports(stage, parent, "Ready", "create the namespace")
    reports(stage, parent, "Ready", "NamespaceMissing")
    stage.namespace("late")
    later(manager, minutes=1)
    stage.ready(parent)
