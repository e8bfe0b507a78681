"""`policy.recreate` passes the rules for data."""

import pytest

from tests.scenario.remedies.commands import run
from tests.scenario.removal.manifests import CONFIRM, ORPHAN, claim, confirm, exists, once, reports
from tests.support.api import eventually, ref
from tests.support.servers import REAL
from tests.support.stage import config_map, group

__all__ = ["run"]

RECREATE = {"recreate": True}


def frozen(stage, value):
    return config_map("frozen", {"v": value}, stage.home) | {"immutable": True}


@pytest.mark.e2e(but="requested")
@pytest.mark.parametrize("policy", [CONFIRM, {"condition": "true"}], ids=["requested", "generated"])
def test_recreate_waits_for_the_confirmation(stage, policy):
    stage.manager()
    parent = once(stage, "owner", group(frozen(stage, "1"), policy=policy))
    stage.edit(parent, resources=[group(frozen(stage, "2"), policy=RECREATE)])
    reports(stage, parent, "PruneBlocked", "policy.recreate")
    assert stage.read(frozen(stage, "1"))["data"] == {"v": "1"}
    confirm(stage, parent)
    stage.becomes(frozen(stage, "2"), lambda live: live["data"] == {"v": "2"})


def test_recreate_sees_a_change_to_orphan_that_came_after_the_plan(stage):
    def editing(cluster):
        apply = cluster.apply

        async def edit_first(resource, namespace, name, body, **options):
            if b'"v":"2"' in body:
                stage.api.merge_patch(parent, {"spec": {"resources": [group(frozen(stage, "1"), policy=ORPHAN)]}})
            return await apply(resource, namespace, name, body, **options)

        cluster.apply = edit_first
        return cluster

    stage.wrapped_manager(editing)
    parent = once(stage, "owner", group(frozen(stage, "1")))
    uid = stage.read(frozen(stage, "1"))["metadata"]["uid"]
    stage.edit(parent, resources=[group(frozen(stage, "2"), policy=RECREATE)])
    stage.becomes(parent, lambda live: live["status"]["observedGeneration"] == 3)
    assert stage.read(frozen(stage, "1"))["metadata"]["uid"] == uid


@pytest.mark.e2e
def test_a_crd_is_recreated_only_after_its_orphan_is_deleted(stage, run):
    api_group = f"{stage.mark}.example.com"
    versions = [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]
    spec = {"group": api_group, "scope": "Namespaced", "names": {"kind": "Store", "plural": "stores"}, "versions": versions}
    crd = ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"stores.{api_group}") | {"spec": spec}
    stage.made.append(crd)
    store = ref(f"{api_group}/v1", "Store", "orders", stage.home)
    stage.manager(patience=0)
    owner = once(stage, "owner", group(crd))
    user = once(stage, "user", group(store, policy=ORPHAN))

    stage.edit(owner, resources=[group(crd | {"spec": spec | {"scope": "Cluster"}}, policy=RECREATE)])
    reports(stage, owner, "Ready", "would also delete")
    stage.delete(user)
    assert "would also delete" in run("plan", f"GlobalTenantResource/{stage.name('owner')}", code=1)
    stage.delete(store)
    confirm(stage, owner)
    stage.becomes(crd, lambda live: live["spec"]["scope"] == "Cluster")


@pytest.mark.essential
@pytest.mark.parametrize("server", [REAL], indirect=True)
def test_recreate_keeps_a_claim_whose_successor_a_second_quota_refuses(stage, server):
    """The test does the work of the quota controller. The API server may report either quota."""
    stage.manager()
    old = claim(namespace=stage.home)
    parent = once(stage, "owner", group(old))
    limits = {"a": {"persistentvolumeclaims": "1"}, "b": {"fast.storageclass.storage.k8s.io/requests.storage": "0"}}
    for name, hard in limits.items():
        quota = stage.create(ref("v1", "ResourceQuota", name, stage.home) | {"spec": {"hard": hard}})
        stage.api.merge_patch(quota, {"status": {"hard": hard, "used": hard}}, subresource="status").expect(200)
    path = f"/api/v1/namespaces/{stage.home}/persistentvolumeclaims?dryRun=All"
    eventually(lambda: "exceeded quota" in stage.api.request("POST", path, body=old).body["message"])

    stage.edit(parent, resources=[group(old | {"spec": old["spec"] | {"storageClassName": "fast"}}, policy=RECREATE)])
    assert "fast.storageclass" in stage.ready(parent, "False")["message"]
    assert exists(stage, old)
