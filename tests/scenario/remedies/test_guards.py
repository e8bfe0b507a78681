"""A request that a guard refuses passes when the user follows the advice. `tests/manager/admission` follows the RBAC advice."""

import pytest

from copyhold.apis.meta import FINALIZER, GROUP, ORIGIN_PREFIX, TENANT_LABEL
from tests.scenario.remedies.rows import X, in_a
from tests.scenario.remedies.scene import Scene
from tests.support.api import Manifest, ref
from tests.support.policies import ALLOWED, refused
from tests.support.stage import VERSION, Stage, group

pytestmark = pytest.mark.soak


def test_parent_in_a_reserved_namespace_is_not_advised_to_name_another_service_account(stage: Stage) -> None:
    """Every ServiceAccount that it can name is refused."""

    def parent(namespace: str) -> Manifest:
        return ref(VERSION, "TenantResource", stage.name("app"), namespace) | {"spec": {"resources": [group(X)]}}

    message = refused(stage.api.create(parent("kube-system"), dryRun="All"), "copyhold-accounts")
    assert ("create the parent in another namespace" in message, "name another one" in message) == (True, False)
    stage.api.create(parent(stage.home), dryRun="All").expect(201)


def test_global_parent_is_accepted_with_another_or_an_allowed_service_account(stage: Stage) -> None:
    """The policies of the tests are installed with one allowed ServiceAccount."""

    def parent(namespace: str, name: str) -> Manifest:
        spec = {"resources": [group(X)], "serviceAccount": {"namespace": namespace, "name": name}}
        return ref(VERSION, "GlobalTenantResource", stage.name("app")) | {"spec": spec}

    namespace, allowed = ALLOWED.split("/")
    message = refused(stage.api.create(parent(namespace, "other"), dryRun="All"), "copyhold-accounts")
    assert "name another one in spec.serviceAccount, or ask the administrator to allow this one" in message
    for account in ((stage.home, "other"), (namespace, allowed)):
        stage.api.create(parent(*account), dryRun="All").expect(201)


def test_a_user_without_assign_creates_and_labels_a_namespace(stage: Stage) -> None:
    name, namespace = stage.name("alice"), ref("v1", "Namespace", stage.name("hers"))
    rule = {"apiGroups": [""], "resources": ["namespaces", "namespaces/finalize"], "verbs": ["create", "update"]}
    stage.grant_user(name, [rule])
    alice = stage.api.as_user(name)

    def labelled(labels: Manifest) -> Manifest:
        return namespace | {"metadata": namespace["metadata"] | {"labels": labels}}

    assert "or remove the labels" in refused(alice.create(labelled({TENANT_LABEL: stage.mark})), "copyhold-tenant-label")
    stage.made.append(namespace := alice.create(namespace).expect(201).body)
    message = refused(alice.replace(labelled({"a": "1"}), subresource="finalize"), "copyhold-tenant-label")
    assert "change them on the namespace itself" in message
    alice.replace(labelled({"a": "1"})).expect(200)


def test_both_finalizers_of_an_orphaning_parent_are_removed_together(stage: Stage) -> None:
    scene = Scene(stage)
    scene.ready(group(X))
    before = stage.there(in_a(scene, X))
    stage.managers[0].stop()
    stage.api.delete(scene.parent, propagation="Orphan").expect(200, 202)
    message = refused(stage.api.merge_patch(scene.parent, {"metadata": {"finalizers": [FINALIZER]}}), "copyhold-orphaning")
    assert message.endswith(f"or also remove the finalizer {FINALIZER}")
    stage.api.merge_patch(scene.parent, {"metadata": {"finalizers": None}}).expect(200)
    stage.gone(scene.parent)
    assert stage.read(before)["metadata"]["uid"] == before["metadata"]["uid"]


@pytest.mark.parametrize("advice", ["remove it", f"the verb update on records.{GROUP}, cluster-wide"])
def test_a_saved_target_is_created_again(stage: Stage, advice: str) -> None:
    """The copy has the origin annotation, which only Copyhold sets."""
    scene, name = Scene(stage), stage.name("alice")
    scene.ready(group(X, policy={"protect": False}))
    saved = stage.there(in_a(scene, X))
    stage.delete(scene.parent)
    stage.gone(saved)
    metadata = {key: saved["metadata"][key] for key in ("name", "namespace", "labels", "annotations")}
    stage.grant_user(name, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["create"]}], scene.a)
    alice = stage.api.as_user(name)
    message = refused(alice.create(saved | {"metadata": metadata}), "copyhold-origin")
    assert advice in message
    if advice == "remove it":
        [origin] = [key for key in metadata["annotations"] if key.startswith(ORIGIN_PREFIX) and key in message]
        del metadata["annotations"][origin]
    else:
        stage.grant_user(name, [{"apiGroups": [GROUP], "resources": ["records"], "verbs": ["update"]}])
    assert alice.create(saved | {"metadata": metadata}).expect(201).body["data"] == X["data"]
