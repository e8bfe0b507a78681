"""A parent that is deleted with its ServiceAccount and a hand-written role leaves no copied Secret and no binding."""

import pytest

from tests.deploy.values import SETS
from tests.scenario.removal.manifests import claim
from tests.support.api import eventually, ref
from tests.support.deploy.access import MANAGER
from tests.support.helm import named
from tests.support.stage import RBAC, VERSION, group

pytestmark = pytest.mark.soak

ADMIN = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "admin"}
BINDING = ref(f"{RBAC}/v1", "RoleBinding", "contractor") | {
    "roleRef": ADMIN,
    "subjects": [{"apiGroup": RBAC, "kind": "User", "name": "carol"}],
}


def secret(name, namespace=None):
    return ref("v1", "Secret", name, namespace) | {"stringData": {"password": name}}


def account_with_role(name):
    """A ServiceAccount, its role and its binding."""
    rules = [
        {"apiGroups": ["", RBAC], "resources": ["secrets", "persistentvolumeclaims", "rolebindings"], "verbs": ["*"]},
        {"apiGroups": [RBAC], "resources": ["clusterroles"], "verbs": ["bind"]},
    ]
    subjects = [{"kind": "ServiceAccount", "name": name, "namespace": "copyhold-accounts"}]
    return [
        ref("v1", "ServiceAccount", name, "copyhold-accounts"),
        ref(f"{RBAC}/v1", "ClusterRole", name) | {"rules": rules},
        ref(f"{RBAC}/v1", "ClusterRoleBinding", name) | {"roleRef": ADMIN | {"name": name}, "subjects": subjects},
    ]


def parent_of(name, tenant, *groups):
    spec = {"serviceAccount": {"name": name}, "tenantSelector": {"matchLabels": {"tenant": tenant}}, "resources": list(groups)}
    return ref(VERSION, "GlobalTenantResource", name) | {"spec": spec}


def copy_of(installation, name):
    installation.api.create(secret(name, "default")).expect(201)
    return group(namespacedItems=[{"apiVersion": "v1", "kind": "Secret", "namespace": "default", "name": name}])


def created(installation, parent):
    """Apply a parent with its permissions, and return these."""
    permissions = account_with_role(parent["metadata"]["name"])
    installation.kubectl("apply -f -", *permissions, parent)
    installation.ready(parent)
    return permissions


@pytest.mark.parametrize("order", ["last", "first", "only-the-role"])
def test_the_copy_and_the_binding_are_deleted(installation, order):
    installation.tenant(order, order)
    parent = parent_of(order, order, copy_of(installation, order), group(BINDING))
    permissions = created(installation, parent)
    targets = [secret(order, order), BINDING | {"metadata": {"name": "contractor", "namespace": order}}]
    assert all(map(installation.exists, targets))

    files = {"last": [*permissions, parent], "first": [parent, *permissions], "only-the-role": [permissions[1], parent]}
    installation.kubectl("delete --timeout=40s -f -", *files[order])
    assert not any(map(installation.exists, targets))
    assert installation.exists(secret(order, "default"))


def test_a_claim_that_cannot_be_unlocked_does_not_keep_the_copy(installation):
    installation.tenant("claim", "claim")
    parent = parent_of("claim", "claim", copy_of(installation, "claim"), group(claim()))
    installation.kubectl("delete --wait=false -f -", *created(installation, parent), parent)
    eventually(lambda: not installation.exists(secret("claim", "claim")))
    assert "deletionTimestamp" not in installation.api.get(claim(namespace="claim")).expect(200).body["metadata"]


@pytest.mark.parametrize("deleted", ["everything", "only-the-role"])
def test_a_person_leaves_an_adopted_binding(installation, deleted):
    """With only the role deleted, the same commit removes the person from the parent."""
    name = f"adopted-{deleted}"
    installation.tenant(name, name)
    existing = BINDING | {"metadata": {"name": "contractor", "namespace": name}}
    installation.api.create(existing).expect(201)
    eve = {"apiGroup": RBAC, "kind": "User", "name": "eve"}
    policy = {"creation": "Merge", "force": True}
    parent = parent_of(name, name, group(BINDING | {"subjects": [*BINDING["subjects"], eve]}, policy=policy))
    permissions = created(installation, parent)
    assert eve in installation.api.get(existing).body["subjects"]

    if deleted == "everything":
        installation.kubectl("delete --wait=false -f -", *permissions, parent)
    else:
        installation.kubectl("delete -f -", permissions[1])
        installation.kubectl("apply -f -", parent_of(name, name, group(BINDING, policy=policy)))
    eventually(lambda: eve not in (installation.api.get(existing).expect(200).body.get("subjects") or ()))


def test_data_and_adopted_shared_and_orphaned_targets_stay(installation):
    installation.tenant("kept", "kept")
    installation.api.create(secret("adopted", "kept")).expect(201)
    created(installation, parent_of("other", "kept", group(secret("shared"))))
    parent = parent_of(
        "kept",
        "kept",
        group(secret("generated"), policy={"condition": "object == null", "disposable": True}),
        group(secret("adopted"), policy={"creation": "Merge"}),
        group(secret("orphaned"), BINDING, policy={"deletion": "Orphan"}),
        group(secret("shared"), secret("plain")),
    )
    installation.kubectl("delete --wait=false -f -", *created(installation, parent), parent)

    eventually(lambda: not installation.exists(parent), timeout=120)
    left = installation.api.list("v1", "Secret", "kept").expect(200).body["items"]
    assert {each["metadata"]["name"] for each in left} == {"generated", "adopted", "orphaned", "shared"}
    assert installation.exists(BINDING | {"metadata": {"name": "contractor", "namespace": "kept"}})


@pytest.mark.parametrize("labels", [{}, {"parent.copyhold.dev/f00d": "adopted"}], ids=["unmanaged", "adopted"])
def test_admission_keeps_the_controller_from_deleting_other_secrets(installation, labels):
    manifest = secret(f"other-{len(labels)}", "default")
    manifest["metadata"]["labels"] = labels
    installation.api.create(manifest).expect(201)
    assert "copyhold-controller-secrets" in installation.api.as_user(MANAGER).delete(manifest).expect(403).message


@pytest.mark.parametrize(
    "options", [{"propagationPolicy": "Orphan"}, {"propagationPolicy": "Foreground"}, {"orphanDependents": True}]
)
def test_a_deletion_does_not_show_the_controller_a_secret(installation, options):
    """With `watch.secrets: false`, the controller may not read it."""
    manifest = secret("created", "default")
    manifest["metadata"]["labels"] = {"parent.copyhold.dev/f00d": "created"}
    installation.api.apply(manifest).expect(200, 201)
    controller, path = installation.api.as_user(MANAGER), "/api/v1/namespaces/default/secrets/created"
    assert "data" not in controller.request("DELETE", path, {"dryRun": ["All"]}).expect(200).body
    assert "only in the background" in controller.request("DELETE", path, options | {"dryRun": ["All"]}).expect(403).message


@pytest.mark.parametrize("values", SETS.values(), ids=SETS)
def test_every_set_of_values_has_the_permission_and_its_policy(helm, values):
    rendered = helm.rendered(values)
    assert named(rendered, "ClusterRoleBinding", "copyhold-cleanup")
    assert named(rendered, "ValidatingAdmissionPolicyBinding", "copyhold-controller-secrets")
