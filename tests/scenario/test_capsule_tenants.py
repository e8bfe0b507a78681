"""With `--tenants capsule`, tenants and their namespaces come from Capsule's Tenant objects."""

import pytest

from copyhold.apis import capsule
from copyhold.policy.tenancy import TenantSource
from tests.support.api import Manifest, eventually, ref
from tests.support.capsule import (
    TENANT_CRD,
    allow_reading_tenants,
    capsule_manager,
    capsule_tenant,
    member_namespace,
    membership,
)
from tests.support.stage import Stage, config_map, group


def distribute(stage: Stage, *groups: Manifest, **spec: object) -> Manifest:
    """A parent for the Tenants of this test. By default it creates the ConfigMap `x`."""
    selector = {"matchLabels": {"plan": stage.mark}}
    return stage.global_resource("fan", *groups or [group(config_map("x"))], tenantSelector=selector, **spec)


def namespace(name: str, **metadata: object) -> Manifest:
    """A Namespace with this metadata."""
    return ref("v1", "Namespace", name) | {"metadata": {"name": name, **metadata}}


def label(stage: Stage, manifest: Manifest, key: str, value: str | None) -> None:
    """Set or remove a label."""
    stage.api.merge_patch(manifest, {"metadata": {"labels": {key: value}}}).expect(200)


def cordon(stage: Stage, parent: Manifest, name: str) -> int:
    """Cordon a namespace once the parent is Ready. Returns the number of the controller's requests when it has seen that."""
    stage.ready(parent)
    label(stage, namespace(name), capsule.CORDONED_LABEL, "true")
    stage.namespace(f"after{len(stage.made)}")  # the same watch delivers it after the label
    stage.catch_up()
    return stage.managers[0].so_far()


def fails_with(stage: Stage, parent: Manifest, text: str) -> str:
    """Wait until the parent is not Ready with this text in its message, and return the reason."""
    eventually(lambda: text in stage.ready(parent, "False")["message"])
    return str(stage.ready(parent, "False")["reason"])


@pytest.mark.essential
def test_a_member_has_the_label_and_the_owner_reference(stage: Stage) -> None:
    tenant = capsule_tenant(stage, plan=stage.mark)
    member, both = member_namespace(stage, "member", tenant), membership(tenant)
    (reference,) = both["ownerReferences"]
    labelled = stage.create(namespace(stage.name("label"), labels=both["labels"]))
    stage.create(namespace(stage.name("reference"), ownerReferences=[reference]))
    living = membership(capsule_tenant(stage, "wind"))["ownerReferences"]  # or the garbage collector deletes the namespace
    stage.create(namespace(stage.name("old"), labels=both["labels"], ownerReferences=[reference | {"uid": "old"}, *living]))
    manager = capsule_manager(stage)
    parent = distribute(stage)
    stage.ready(parent)
    assert list(stage.items(parent)) == [f"ConfigMap {member}/x"]
    stage.api.merge_patch(labelled, {"metadata": both}).expect(200)
    stage.there(config_map("x", namespace=stage.name("label")))
    assert not [sent for sent in manager.writes_since(0) if "/tenants/" in sent.path]


@pytest.mark.e2e
def test_targets_follow_the_labels_and_the_status_of_a_tenant(stage: Stage) -> None:
    tenant = capsule_tenant(stage)
    stage.api.merge_patch(tenant, {"status": {"owners": [{"name": "alice"}]}}, subresource="status").expect(200)
    target = config_map("x", namespace=member_namespace(stage, "a", tenant))
    capsule_manager(stage, patience=0)
    stage.ready(distribute(stage, group(config_map("x", {"owner": "{{ tenant.status.owners[0].name }}"}))))
    label(stage, tenant, "plan", stage.mark)
    assert stage.there(target)["data"] == {"owner": "alice"}
    stage.api.merge_patch(tenant, {"status": {"owners": [{"name": "bob"}]}}, subresource="status").expect(200)
    stage.becomes(target, lambda live: live["data"] == {"owner": "bob"})
    label(stage, tenant, "plan", None)
    stage.gone(target)


@pytest.mark.e2e
def test_nothing_is_pruned_while_tenants_are_unknown(private_stage: Stage) -> None:
    """The kind is forbidden, then not served at a restart, and then its CRD is deleted."""
    stage = private_stage
    tenant = capsule_tenant(stage, plan=stage.mark)
    home = member_namespace(stage, "a", tenant)
    stage.service_account("default", home, cluster_admin=True)
    stage.catch_up()  # before the start, because this controller cannot cache the Tenant
    manager = stage.manager(tenants=TenantSource.CAPSULE)
    parent = distribute(stage, group(config_map("x", namespace=stage.home)), scope="Tenant")
    own = stage.tenant_resource("own", home, group(config_map("x")))
    optional = "{% if tenant is defined %}{apiVersion: v1, kind: ConfigMap, metadata: {name: z}}{% endif %}"
    everywhere = stage.global_resource("all", group(template=optional), scope="AllNamespaces")
    assert fails_with(stage, parent, "grant it get, list and watch") == "TenantsUnknown"
    stage.ready(stage.global_resource("plain", group(config_map("plain", namespace=stage.home)), scope="None"))
    assert manager.controller is not None
    assert not manager.controller.informers.stalled(0)

    def serve(*, served: bool) -> None:
        stage.api.json_patch(TENANT_CRD, [{"op": "replace", "path": "/spec/versions/0/served", "value": served}]).expect(200)

    allow_reading_tenants(stage)
    label(stage, TENANT_CRD, "retry", "now")
    stage.ready(own)
    stage.there(config_map("z", namespace=home))
    stage.ready(parent)
    manager.stop()
    serve(served=False)
    eventually(lambda: stage.api.get(tenant).expect(404))
    manager.start()
    assert {fails_with(stage, each, "is not served") for each in (parent, own)} == {"TenantsUnknown"}
    eventually(lambda: "reconciled 1 target; the tenants are unknown" in stage.ready(everywhere)["message"])
    manager.idle()
    assert not any(state.retries.unwanted for state in manager.controller.states.values())
    serve(served=True)
    stage.ready(parent)

    stage.delete(TENANT_CRD)
    assert fails_with(stage, parent, "is not served") == "TenantsUnknown"
    assert not [sent for sent in manager.writes_since(0) if sent.method == "DELETE"]


@pytest.mark.e2e
def test_a_user_needs_no_assign_for_a_member_namespace(stage: Stage) -> None:
    """The parent has no resync, so only the event can serve the namespace."""
    tenant, user = capsule_tenant(stage, plan=stage.mark), stage.name("alice")
    stage.grant_user(user, [{"apiGroups": [""], "resources": ["namespaces"], "verbs": ["create"]}])
    capsule_manager(stage)
    stage.ready(distribute(stage, resyncPeriod="0s"))
    stage.made.append(stage.api.as_user(user).create(namespace(stage.name("a"), **membership(tenant))).expect(201).body)
    stage.there(config_map("x", namespace=stage.name("a")))


@pytest.mark.e2e
def test_capsules_labels_are_neither_copied_nor_drift(stage: Stage) -> None:
    """The test relabels the copy as Capsule's admission does."""
    source = member_namespace(stage, "source", capsule_tenant(stage, "wind"))
    copy = ref("v1", "Secret", "pull", member_namespace(stage, "a", capsule_tenant(stage, plan=stage.mark)))
    labels = dict.fromkeys(capsule.MEMBER_LABELS, "wind") | dict.fromkeys(capsule.REPLICATION_LABELS, "replications")
    secret = ref("v1", "Secret", "pull", source) | {"stringData": {".dockerconfigjson": "{}"}}
    secret["metadata"]["labels"] = labels | {"share": "yes"}
    stage.create(secret | {"type": "kubernetes.io/dockerconfigjson"})
    manager = capsule_manager(stage)
    item = {"apiVersion": "v1", "kind": "Secret", "namespace": source, "selector": {"matchLabels": {"share": "yes"}}}
    parent = distribute(stage, group(namespacedItems=[item], policy={"protect": False}))
    stage.ready(parent)
    assert not labels.keys() & stage.read(copy)["metadata"]["labels"].keys()
    for key in capsule.MEMBER_LABELS:
        label(stage, copy, key, "solar")
    manager.restart()  # it lists the relabelled copy
    assert stage.nudge(parent)["status"] == "True"
    assert len([sent for sent in manager.writes_since(0) if "/secrets" in sent.path]) == 1


@pytest.mark.e2e
def test_a_cordoned_namespace_waits_and_the_others_continue(stage: Stage) -> None:
    """This holds for a create, a change, a removal and the deletion of the parent."""
    tenant = capsule_tenant(stage, plan=stage.mark)
    cordoned, other = (member_namespace(stage, word, tenant) for word in "ab")
    manager = capsule_manager(stage, patience=0)
    parent = distribute(stage, group(config_map("x"), config_map("old")), resyncPeriod="0s")

    def uncordon(mark: int) -> None:
        fails_with(stage, parent, "is cordoned")
        assert not [sent for sent in manager.writes_since(mark) if cordoned in sent.path]
        reasons = {item["status"]["reason"] for name, item in stage.items(parent).items() if cordoned in name}
        assert reasons == {"NamespaceCordoned"}
        label(stage, namespace(cordoned), capsule.CORDONED_LABEL, None)

    mark = cordon(stage, parent, cordoned)
    stage.edit(parent, resources=[group(config_map("x", {"a": "b"}), config_map("new"))])
    stage.there(config_map("new", namespace=other))
    stage.gone(config_map("old", namespace=other))
    uncordon(mark)
    stage.ready(parent)
    assert stage.read(config_map("x", namespace=cordoned))["data"] == {"a": "b"}
    stage.gone(config_map("old", namespace=cordoned))
    mark = cordon(stage, parent, cordoned)
    stage.api.delete(parent).expect(200, 202)
    stage.gone(config_map("x", namespace=other))
    uncordon(mark)
    stage.gone(parent)


@pytest.mark.e2e
def test_a_tenant_resource_in_a_cordoned_namespace_waits(stage: Stage) -> None:
    """Capsule would refuse to add or remove its finalizer."""
    tenant = capsule_tenant(stage)
    home, other = member_namespace(stage, "a", tenant, **{capsule.CORDONED_LABEL: "true"}), member_namespace(stage, "b", tenant)
    stage.service_account("default", home, cluster_admin=True)
    manager = capsule_manager(stage)
    parent = stage.tenant_resource("own", home, group(config_map("x"), namespaceNames={"include": [other]}))
    assert fails_with(stage, parent, "is cordoned") == "NamespaceCordoned"
    assert not [sent for sent in manager.writes_since(0) if "/status" not in sent.path]
    label(stage, namespace(home), capsule.CORDONED_LABEL, None)
    stage.there(config_map("x", namespace=other))
    cordon(stage, parent, home)
    stage.api.delete(parent).expect(200, 202)
    stage.gone(config_map("x", namespace=other))
    assert fails_with(stage, parent, "is cordoned") == "NamespaceCordoned"
    label(stage, namespace(home), capsule.CORDONED_LABEL, None)
    stage.gone(parent)


@pytest.mark.e2e
def test_a_rollout_does_not_wait_for_a_cordoned_namespace(stage: Stage) -> None:
    tenant = capsule_tenant(stage, plan=stage.mark)
    cordoned, other = (member_namespace(stage, word, tenant) for word in "ab")
    capsule_manager(stage, patience=0)
    parent = distribute(stage, rollout={"batchSize": 1})
    cordon(stage, parent, cordoned)
    stage.edit(parent, resources=[group(config_map("y"))])
    stage.there(config_map("y", namespace=other))
    label(stage, namespace(cordoned), capsule.CORDONED_LABEL, None)
    stage.there(config_map("y", namespace=cordoned))
    stage.ready(parent)
