"""The admission policy for protected objects."""

import re
from collections.abc import Callable
from functools import partial

import pytest

from copyhold.apis.meta import (
    ACCOUNT_PREFIX,
    ACTIVE_UNTIL_PREFIX,
    MANAGED,
    ORIGIN_PREFIX,
    PARENT_EXTRA,
    PARENT_PREFIX,
    PROTECTED,
    RESTRICTED,
    TARGET_PREFIX,
)
from copyhold.manager.admission.protection import NAME, protection
from tests.manager.admission.actors import Bench, field_manager, title, with_marks, with_metadata
from tests.realserver.access import Access
from tests.support import velero
from tests.support.api import Api, Manifest, Reply, eventually, ref
from tests.support.manager.protected_edits import ATTACKS, PASSES, Attack, field_entry, in_metadata, owner_of, uid
from tests.support.names import fresh
from tests.support.policies import refused


@pytest.fixture(scope="module")
def settings(bench: Bench) -> Manifest:
    """A protected ConfigMap that the tests share, because a refused request does not change it."""
    return bench.held(bench.object("settings", data={"colour": "blue"}), parent="f00d")


def _is_deleted(api: Api, thing: Manifest) -> bool:
    return api.get(thing).status == 404


@pytest.mark.parametrize("who", ["user", "admin", "other"])
@pytest.mark.parametrize("attack", ATTACKS.values(), ids=ATTACKS)
def test_other_users_cannot_change_or_delete_a_protected_object(
    bench: Bench, settings: Manifest, attack: Attack, who: str
) -> None:
    actor: Api = getattr(bench, who)
    refused(attack(actor, settings), NAME)
    assert bench.admin.get(settings).expect(200).body == settings


def test_a_refusal_names_object_parent_and_remedy(bench: Bench, settings: Manifest) -> None:
    """The object has no origin annotation, like those that release 0.1.0 wrote."""
    message = refused(bench.user.delete(settings), NAME)
    assert message.partition("request: ")[2] == (
        f"ConfigMap settings in namespace {bench.namespace} is protected by the tenantresource with UID f00d: "
        "remove the object from the spec of the parent. "
        f"If the parent is deleted, or for other options, run: copyhold explain ConfigMap/settings -n {bench.namespace}"
    )


@pytest.mark.parametrize(("attack", "advice"), [("add a value", "protection: Fields"), ("edit a value", "make the change")])
def test_refusal_suggests_the_smallest_change(bench: Bench, settings: Manifest, attack: str, advice: str) -> None:
    """`tests/scenario/remedies` follows the advice."""
    assert advice in refused(ATTACKS[attack](bench.user, settings), NAME)


def test_a_refusal_names_every_parent(bench: Bench) -> None:
    thing = bench.object(data={"a": "1"})
    bench.held(thing, parent="one")
    bench.held(thing, parent="two")
    bench.manager("three").apply(bench.object(thing["metadata"]["name"], data={"b": "1"}), manager=field_manager("three"))
    message = refused(bench.user.delete(thing), NAME)
    holders = message.partition(" is protected by ")[2].partition(":")[0].split(" and ")
    assert sorted(holders) == ["the tenantresource with UID one", "the tenantresource with UID two"]


def test_parent_without_a_managed_fields_entry_is_named_by_its_uid(bench: Bench) -> None:
    thing = bench.held(bench.object(data={"a": "1"}), parent="f00d")
    component = bench.admin.as_user("system:kube-controller-manager", groups=["system:masters"])
    component.merge_patch(thing, in_metadata(managedFields=[{}])).expect(200)
    assert " is protected by the parent with UID f00d: " in refused(bench.user.delete(thing), NAME)


def test_an_administrator_can_change_finalizers_and_owner_references(bench: Bench) -> None:
    thing = bench.held(bench.object(data={"a": "1"}))
    for name, edit in PASSES.items():
        assert edit(bench.user, thing).status == 200, name


def test_a_namespace_owner_can_remove_an_owner_reference_but_not_add_or_redirect_one(bench: Bench) -> None:
    owner, thing = bench.owner(), bench.held(bench.object(data={"a": "1"}))
    reference = owner_of(bench.admin.get(ref("v1", "Namespace", bench.namespace)).body)
    refused(owner.merge_patch(thing, in_metadata(ownerReferences=[reference])), NAME)
    bench.account.merge_patch(thing, in_metadata(ownerReferences=[reference])).expect(200)
    for field, value in {"uid": "f00d", "name": "missing", "kind": "Node", "apiVersion": "example.com/v1"}.items():
        refused(owner.merge_patch(thing, in_metadata(ownerReferences=[reference | {field: value}])), NAME)
    owner.merge_patch(thing, in_metadata(finalizers=["example.com/wait"])).expect(200)
    owner.merge_patch(thing, in_metadata(finalizers=None, ownerReferences=None)).expect(200)


def test_change_together_with_a_finalizer_is_refused(bench: Bench, settings: Manifest) -> None:
    patch = {"metadata": {"finalizers": ["example.com/wait"]}, "data": {"colour": "red"}}
    refused(bench.user.merge_patch(settings, patch), NAME)


def test_a_big_object_may_get_a_finalizer(bench: Bench) -> None:
    """The comparison of 900 KB must stay within the CEL cost budget."""
    thing = bench.held(bench.object(data={f"key-{i}": "x" * 900 for i in range(1000)}))
    bench.user.merge_patch(thing, in_metadata(finalizers=["example.com/wait"])).expect(200)
    bench.user.merge_patch(thing, in_metadata(finalizers=None)).expect(200)
    refused(bench.user.merge_patch(thing, {"data": {"key-999": "y"}}), NAME)


def test_controller_can_create_a_protected_object(bench: Bench) -> None:
    assert bench.hold(bench.object(data={"a": "1"}), fresh("uid")).status == 201


def test_namespace_owner_cannot_create_a_protected_object(bench: Bench) -> None:
    owner, thing = bench.owner(), with_marks(bench.object(), fresh("uid"), bench.named)
    message = refused(owner.create(thing), NAME)
    assert (
        f"ConfigMap {thing['metadata']['name']} in namespace {bench.namespace} has the metadata of a protected object" in message
    )
    refused(owner.apply(thing), NAME)


def test_administrator_can_restore_a_protected_object_but_not_temporary_access(bench: Bench) -> None:
    """Only Velero is known to restore the managedFields that a revocation may need."""
    thing = with_marks(bench.object(), "f00d", bench.named)
    refused(bench.user.create(with_metadata(thing, {}, {f"{ACTIVE_UNTIL_PREFIX}f00d": "2030-01-01T00:00:00Z"})), NAME)
    bench.user.create(thing).expect(201)
    refused(bench.user.delete(thing), NAME)


def test_only_an_administrator_can_restore_over_a_protected_object(bench: Bench) -> None:
    saved = bench.held(bench.object(data={"a": "saved"}), parent="f00d")
    bench.held(bench.object(saved["metadata"]["name"], data={"a": "new"}), parent="f00d")
    owner = bench.owner()
    assert "update on records.copyhold.dev" in refused(velero.overwrite(owner, saved), NAME)
    assert velero.overwrite(bench.user, saved).expect(200).body["data"] == {"a": "saved"}
    refused(bench.user.merge_patch(saved, {"data": {"a": "edited"}}), NAME)
    refused(bench.user.delete(saved), NAME)
    refused(owner.merge_patch(saved, in_metadata(managedFields=saved["metadata"]["managedFields"])), NAME)


def _of_permit(bench: Bench, thing: Manifest, word: str = "created", namespace: str = "") -> Manifest:
    """A protected target that a permit has applied in this namespace."""
    itself = title(thing).replace("/", f"/{namespace or bench.namespace}/")
    annotations = {
        f"{ORIGIN_PREFIX}f00d": f"{itself} {word} Object ResourcePermit/shop/incident",
        f"{ACTIVE_UNTIL_PREFIX}f00d": "2099-01-01T00:00:00Z",
    }
    return with_metadata(with_marks(thing, "f00d", bench.named), {}, annotations)


@pytest.mark.parametrize(
    ("kind", "word", "namespace", "status"),
    [
        pytest.param("ConfigMap", "created", "", 201, id="a watched kind"),
        pytest.param("ConfigMap", "created", "elsewhere", 403, id="from another namespace"),
        pytest.param("Endpoints", "created", "", 403, id="another kind"),
        pytest.param("Endpoints", "adopted", "", 201, id="adopted"),
        pytest.param("Endpoints", "orphan", "", 201, id="Orphan"),
    ],
)
def test_velero_restores_the_target_of_a_permit_if_it_is_revoked_or_has_data(
    bench: Bench, kind: str, word: str, namespace: str, status: int
) -> None:
    sent = velero.labelled(_of_permit(bench, bench.object(kind=kind), word, namespace))
    bench.owner().create(sent, fieldManager=velero.FIELD_MANAGER).expect(403)
    bench.user.create(sent, fieldManager=velero.FIELD_MANAGER).expect(status)


def test_an_administrator_can_delete_the_restored_target_of_a_permit(bench: Bench) -> None:
    saved = bench.held(_of_permit(bench, bench.object()), parent="f00d")
    assert "copyhold release" in refused(bench.user.delete(saved), NAME)
    bench.account.delete(saved).expect(200)
    velero.restore(bench.user, saved)
    assert "an administrator can delete it" in refused(bench.owner().delete(saved), NAME)
    bench.user.delete(saved).expect(200)


def test_a_restore_changes_only_its_own_labels_on_the_target_of_a_permit(bench: Bench) -> None:
    live = bench.held(_of_permit(bench, bench.object(data={"a": "approved"})), parent="f00d")
    refused(velero.update(bench.user, live | {"data": {"a": "saved"}}), NAME)


def test_object_with_a_generated_name_is_not_protected_by_forged_metadata(bench: Bench) -> None:
    thing = with_marks(bench.object("thing-"), "gen", bench.named)
    thing["metadata"]["generateName"] = thing["metadata"].pop("name")
    path = f"/api/v1/namespaces/{bench.namespace}/configmaps"
    # The target annotation cannot contain the generated name, so the object is not protected.
    made = bench.user.request("POST", path, thing).expect(201).body
    bench.user.delete(made).expect(200)


@pytest.mark.parametrize("copied", ["ConfigMap./another", "Secret./{name}", "ConfigMap.apps/{name}", "{name}", ""])
def test_target_annotation_for_another_object_protects_nothing(bench: Bench, copied: str) -> None:
    """Some controllers copy labels and annotations to other objects."""
    thing = with_marks(bench.object(), "away", bench.named)
    thing["metadata"]["annotations"][f"{TARGET_PREFIX}away"] = copied.format(name=thing["metadata"]["name"])
    bench.user.create(thing).expect(201)
    bench.user.merge_patch(thing, {"data": {"a": "1"}}).expect(200)
    bench.user.delete(thing).expect(200)


@pytest.mark.parametrize(
    "edit",
    [
        lambda api, it: api.merge_patch(it, {"data": {"a": "2"}}),
        lambda api, it: api.merge_patch(it, in_metadata(labels={"mine": "yes"})),
        lambda api, it: api.delete(it),
    ],
    ids=["data", "labels", "delete"],
)
def test_annotated_service_account_can_write_without_the_user_extra(bench: Bench, edit: Attack) -> None:
    edit(bench.account, bench.held(bench.object(data={"a": "1"}))).expect(200)


def test_service_account_cannot_add_itself_to_the_annotations(bench: Bench, settings: Manifest) -> None:
    annotations = {f"{ACCOUNT_PREFIX}new": bench.unnamed, f"{TARGET_PREFIX}new": title(settings)}
    refused(bench.other.merge_patch(settings, in_metadata(annotations=annotations)), NAME)


def test_account_annotation_does_not_exempt_an_ordinary_user(bench: Bench) -> None:
    thing = bench.object(data={"a": "1"})
    bench.hold(with_metadata(thing, {}, {}), "person").expect(201)
    marks = with_marks(thing, "person", bench.person)
    bench.manager("person").apply(marks, manager=field_manager("person"), force=True).expect(200)
    refused(bench.user.delete(thing), NAME)


def test_a_service_account_is_not_exempt_from_the_protection_of_another_parent(bench: Bench) -> None:
    thing = bench.object(data={"a": "1"})
    bench.held(thing, parent="first")
    bench.hold(thing, "second", bench.unnamed).expect(200)
    for account in (bench.account, bench.other):
        refused(account.merge_patch(thing, {"data": {"a": "2"}}), NAME)
        refused(account.merge_patch(thing, in_metadata(labels={PROTECTED: None})), NAME)
        refused(account.delete(thing), NAME)


@pytest.mark.parametrize(
    ("origin", "allowed"),
    [
        ("Object GlobalTenantResource//x", set()),
        ("Fields GlobalTenantResource//x", {"add"}),
        ("Object TenantResource/team/x", {"add", "overwrite", "delete"}),
    ],
)
def test_a_request_for_a_local_parent_cannot_change_what_the_platform_protects(
    bench: Bench, origin: str, allowed: set[str]
) -> None:
    """The plan refuses these requests too, but it may be older than the protection."""
    thing = bench.object(data={"a": "1"})
    value = f"ConfigMap./{bench.namespace}/{thing['metadata']['name']} created {origin}"
    bench.held(with_metadata(thing, {}, {f"{ORIGIN_PREFIX}first": value}), parent="first")
    local = bench.admin.as_user(bench.unnamed, extra={PARENT_EXTRA: ["local", RESTRICTED]})

    def apply(**data: str) -> Reply:
        return local.apply(with_marks(thing | {"data": data}, "local", bench.unnamed), manager=field_manager("local"), force=True)

    replies = {"add": apply(b="1"), "overwrite": apply(a="2"), "delete": local.delete(thing)}
    assert {name: reply.status for name, reply in replies.items()} == {name: 200 if name in allowed else 403 for name in replies}


def test_service_account_of_a_non_protecting_parent_needs_the_user_extra(bench: Bench) -> None:
    thing = bench.held(bench.object(data={"a": "1"}), parent="strict")
    mild = with_metadata(
        bench.object(thing["metadata"]["name"], data={"b": "1"}),
        {MANAGED: "true", f"{PARENT_PREFIX}mild": "adopted"},
        {f"{ACCOUNT_PREFIX}mild": bench.unnamed},
    )
    bench.manager("mild", bench.unnamed).apply(mild, manager=field_manager("mild")).expect(200)
    refused(bench.other.merge_patch(thing, {"data": {"a": "2"}}), NAME)
    mild["data"]["b"] = "2"
    bench.manager("mild", bench.unnamed).apply(mild, manager=field_manager("mild")).expect(200)


def test_only_the_controller_can_protect_an_existing_object(bench: Bench) -> None:
    thing = bench.object(data={"theirs": "1"})
    bench.user.create(thing).expect(201)
    marks = with_marks(bench.object(thing["metadata"]["name"]), "adopter", bench.named)
    for actor in (bench.account, bench.user, bench.admin):
        refused(actor.apply(marks), NAME)
    bench.hold(marks, "adopter").expect(200)
    refused(bench.user.delete(thing), NAME)


def test_fields_of_other_field_managers_are_protected_too(bench: Bench) -> None:
    thing = bench.object(data={"a": "1"}, binaryData={"theirs": "AA=="})
    bench.user.create(thing).expect(201)
    bench.held(bench.object(thing["metadata"]["name"], data={"ours": "1"}))
    refused(bench.user.merge_patch(thing, {"binaryData": {"theirs": "AAA="}}), NAME)
    refused(bench.user.merge_patch(thing, {"binaryData": None}), NAME)


def test_object_with_forged_annotations_cannot_be_adopted(bench: Bench) -> None:
    """The policy does not see objects without the label.

    After an adoption, the forged annotation would exempt its ServiceAccount.
    """
    thing = bench.object(data={"theirs": "1"})
    forged = {f"{TARGET_PREFIX}forged": title(thing), f"{ACCOUNT_PREFIX}forged": bench.unnamed}
    bench.user.create(with_metadata(thing, {}, forged)).expect(201)
    message = refused(bench.hold(bench.object(thing["metadata"]["name"]), "adopter"), NAME)
    assert f"remove the annotation {TARGET_PREFIX}forged" in message
    bench.user.merge_patch(thing, in_metadata(annotations={f"{TARGET_PREFIX}forged": None})).expect(200)
    bench.hold(bench.object(thing["metadata"]["name"]), "adopter").expect(200)
    refused(bench.other.delete(thing), NAME)


def test_protected_label_cannot_be_added_to_forged_annotations(bench: Bench) -> None:
    thing = bench.object()
    bench.user.create(with_metadata(thing, {}, {f"{TARGET_PREFIX}forged": title(thing)})).expect(201)
    refused(bench.user.merge_patch(thing, in_metadata(labels={PROTECTED: "true"})), NAME)


def test_orphaned_object_is_not_protected(bench: Bench) -> None:
    thing = bench.held(bench.object(data={"a": "1"}), parent="leaver")
    entry, metadata = field_entry(thing), thing["metadata"]
    operations = [
        {"op": "test", "path": "/metadata/resourceVersion", "value": metadata["resourceVersion"]},
        {"op": "remove", "path": "/metadata/labels"},
        {"op": "remove", "path": "/metadata/annotations"},
        {"op": "remove", "path": f"/metadata/managedFields/{entry}"},
    ]
    bench.manager("leaver").json_patch(thing, operations).expect(200)
    bench.user.merge_patch(thing, {"data": {"a": "2"}}).expect(200)


def test_controller_can_reapply_change_and_delete_a_target(bench: Bench) -> None:
    thing = bench.object(data={"a": "1"})
    for value in ("1", "1", "2"):
        bench.hold(thing | {"data": {"a": value}}, "parent").expect(200, 201)
    bench.manager("parent").delete(thing).expect(200)


def test_dry_run_gets_the_same_verdict(bench: Bench, settings: Manifest) -> None:
    refused(bench.user.merge_patch(settings, {"data": {"colour": "red"}}, dryRun="All"), NAME)
    bench.account.merge_patch(settings, {"data": {"colour": "red"}}, dryRun="All").expect(200)


def test_sending_the_user_extra_needs_an_rbac_permission(bench: Bench, server: Access, settings: Manifest) -> None:
    bench.grant("carol", [{"apiGroups": [""], "resources": ["serviceaccounts"], "verbs": ["impersonate"]}])
    carol = bench.admin.with_token(server.tokens["carol"])
    eventually(lambda: carol.as_user(bench.named).get(settings).status == 200)
    forger = carol.as_user(bench.named, extra={PARENT_EXTRA: ["f00d"]})
    assert 'cannot impersonate resource "userextras/copyhold.dev/parent"' in forger.delete(settings).expect(403).message


def test_endpoint_slices_of_a_protected_service_are_not_protected(bench: Bench) -> None:
    """The EndpointSlice controller copies the labels of the Service."""
    service = bench.held(bench.object(api_version="v1", kind="Service", spec={"ports": [{"port": 80}], "selector": {"app": "x"}}))
    selector = f"kubernetes.io/service-name={service['metadata']['name']}"

    def slices() -> list[Manifest]:
        found = bench.admin.list("discovery.k8s.io/v1", "EndpointSlice", bench.namespace, labelSelector=selector)
        items: list[Manifest] = found.expect(200).body["items"]
        return items

    appeared: Manifest = {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice"} | eventually(slices)[0]
    assert appeared["metadata"]["labels"][PROTECTED] == "true"
    bench.user.merge_patch(appeared, in_metadata(labels={"mine": "yes"})).expect(200)


@pytest.fixture
def deployment(bench: Bench) -> Manifest:
    """A protected Deployment with two replicas."""
    template = {"metadata": {"labels": {"app": "x"}}, "spec": {"containers": [{"name": "x", "image": "x"}]}}
    spec = {"replicas": 2, "selector": {"matchLabels": {"app": "x"}}, "template": template}
    return bench.held(bench.object(api_version="apps/v1", kind="Deployment", spec=spec))


def test_protected_deployment_can_be_scaled_but_not_edited(bench: Bench, deployment: Manifest) -> None:
    """Autoscalers need the subresource `scale`."""
    bench.user.merge_patch(deployment, {"spec": {"replicas": 3}}, subresource="scale").expect(200)
    refused(bench.user.merge_patch(deployment, {"spec": {"replicas": 4}}), NAME)


def test_status_of_a_protected_object_can_be_written(bench: Bench, deployment: Manifest) -> None:
    bench.user.merge_patch(deployment, {"status": {"replicas": 1}}, subresource="status").expect(200)
    patch = in_metadata(annotations={"example.com/revision": "7"})
    bench.user.merge_patch(deployment, patch, subresource="status").expect(200)


@pytest.mark.parametrize(
    "patch",
    [
        lambda it: in_metadata(annotations={f"{TARGET_PREFIX}{uid(it)}": None}),
        lambda it: in_metadata(annotations={f"{ACCOUNT_PREFIX}{uid(it)}": "system:serviceaccount:x:y"}),
        lambda it: in_metadata(annotations=None),
        lambda it: in_metadata(
            annotations={f"{ACCOUNT_PREFIX}new": "system:serviceaccount:x:y", f"{TARGET_PREFIX}new": title(it)}
        ),
    ],
    ids=["target annotation", "account annotation", "all annotations", "annotations of a new parent"],
)
@pytest.mark.parametrize("who", ["user", "admin", "other"])
def test_protection_annotations_cannot_be_changed_through_a_subresource(
    bench: Bench, deployment: Manifest, patch: Callable[[Manifest], Manifest], who: str
) -> None:
    """The API server accepts annotation changes through `status`."""
    actor: Api = getattr(bench, who)
    message = refused(actor.merge_patch(deployment, patch(deployment), subresource="status"), NAME)
    assert "cannot be changed through the subresource status" in message


def test_managed_fields_are_not_wiped_through_a_subresource(bench: Bench, deployment: Manifest) -> None:
    """The API server itself keeps the entries of the main resource."""
    patch = {"metadata": {"managedFields": [{}]}, "status": {"replicas": 1}}
    answer = bench.user.merge_patch(deployment, patch, subresource="status").expect(200).body
    kept = deployment["metadata"]["managedFields"]
    assert [entry for entry in answer["metadata"]["managedFields"] if entry.get("subresource") != "status"] == kept


def test_protected_cluster_scoped_object_cannot_be_deleted(bench: Bench) -> None:
    role = ref("rbac.authorization.k8s.io/v1", "ClusterRole", fresh("held")) | {"rules": []}
    bench.held(role, parent="global")
    for actor in (bench.admin, bench.user):
        message = refused(actor.delete(role), NAME)
        assert message.endswith(f"copyhold explain ClusterRole.rbac.authorization.k8s.io/{role['metadata']['name']}")
    bench.manager("global").delete(role).expect(200)


@pytest.mark.e2e
def test_namespace_with_protected_objects_can_be_deleted(bench: Bench) -> None:
    namespace = ref("v1", "Namespace", fresh("going"))
    bench.admin.create(namespace).expect(201)
    for kind in ("ConfigMap", "Secret"):
        bench.held(ref("v1", kind, "held", namespace["metadata"]["name"]))
    bench.user.delete(namespace).expect(200)
    eventually(lambda: bench.admin.get(namespace).status == 404, timeout=20)


def test_objects_in_a_terminating_namespace_are_not_protected(bench: Bench) -> None:
    namespace = ref("v1", "Namespace", fresh("going"))
    bench.admin.create(namespace).expect(201)
    thing = ref("v1", "ConfigMap", "held", namespace["metadata"]["name"])
    bench.held(thing | {"metadata": thing["metadata"] | {"finalizers": ["example.com/wait"]}})
    bench.user.delete(namespace).expect(200)
    eventually(lambda: bench.user.merge_patch(thing, {"data": {"a": "1"}}).expect(200))
    bench.user.delete(thing).expect(200)
    bench.user.merge_patch(thing, in_metadata(finalizers=None)).expect(200)
    eventually(lambda: bench.admin.get(namespace).status == 404, timeout=20)


def test_only_the_controller_can_delete_a_protected_namespace(bench: Bench) -> None:
    namespace = ref("v1", "Namespace", fresh("held"))
    bench.held(namespace, parent="owner")
    refused(bench.user.delete(namespace), NAME)
    refused(bench.user.merge_patch(namespace, in_metadata(labels={PROTECTED: None}), subresource="status"), NAME)
    bench.manager("owner").delete(namespace).expect(200)
    eventually(lambda: bench.admin.get(namespace).status == 404, timeout=20)


def test_garbage_collector_deletes_a_protected_dependent(bench: Bench) -> None:
    for propagation in ("Background", "Foreground"):
        owner = bench.admin.create(bench.object()).expect(201).body
        dependent = bench.object()
        dependent["metadata"]["ownerReferences"] = [owner_of(owner) | {"blockOwnerDeletion": True}]
        bench.held(dependent)
        bench.user.delete(owner, propagation=propagation).expect(200)
        eventually(partial(_is_deleted, bench.admin, dependent))


@pytest.mark.parametrize(
    "system",
    [
        "system:serviceaccount:kube-system:persistent-volume-binder",
        "system:kube-scheduler",
        "system:kube-controller-manager",
        "system:apiserver",
    ],
)
def test_system_components_can_write_protected_objects(bench: Bench, system: str) -> None:
    size = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    claim = bench.held(bench.object(kind="PersistentVolumeClaim", spec=size))
    # The group only provides the RBAC permission. The policy checks the user name.
    component = bench.admin.as_user(system, groups=["system:masters"])
    patch = in_metadata(annotations={"pv.kubernetes.io/bind-completed": "yes"})
    component.merge_patch(claim, patch).expect(200)


@pytest.mark.parametrize("lookalike", ["system:serviceaccount:kube-system-x:a", "x:system:kube-scheduler", "system:node:a"])
def test_names_similar_to_system_components_are_not_exempt(bench: Bench, settings: Manifest, lookalike: str) -> None:
    actor = bench.admin.as_user(lookalike, groups=["system:masters"])
    refused(actor.merge_patch(settings, {"data": {"colour": "red"}}), NAME)


def test_kubelet_can_delete_a_protected_pod_that_is_terminating(bench: Bench) -> None:
    pod = bench.object(kind="Pod", spec={"nodeName": "nowhere", "containers": [{"name": "x", "image": "x"}]})
    bench.held(pod, parent="owner")
    node = bench.admin.as_user("system:node:nowhere", groups=["system:masters"])
    refused(node.delete(pod), NAME)
    bench.manager("owner").delete(pod).expect(200)
    assert bench.admin.get(pod).expect(200).body["metadata"]["deletionTimestamp"]
    node.request(
        "DELETE",
        bench.admin.path("v1", "Pod", namespace=bench.namespace, name=pod["metadata"]["name"]),
        {"apiVersion": "v1", "kind": "DeleteOptions", "gracePeriodSeconds": 0},
    ).expect(200)
    assert bench.admin.get(pod).status == 404


def test_policy_names_only_system_users() -> None:
    """Every replica must write the same policy, regardless of its ServiceAccount."""
    text = str(protection().manifests())
    assert set(re.findall(r"system:[a-z:-]+", text)) == {
        "system:apiserver",
        "system:kube-controller-manager",
        "system:kube-scheduler",
        "system:serviceaccount:kube-system:",
        "system:serviceaccount:",
    }
    assert protection() == protection()
