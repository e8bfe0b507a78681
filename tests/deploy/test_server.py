"""An API server accepts every object of the deployment, and the roles grant exactly the intended permissions."""

import subprocess
from collections.abc import Callable
from importlib.metadata import version
from pathlib import Path

import pytest
import yaml

from tests.deploy.values import SETS
from tests.realserver.access import Access
from tests.support.api import Api, eventually, ref
from tests.support.deploy.access import GROUP, MANAGER, NAMESPACE, RBAC, may
from tests.support.helm import CHART, Helm, Manifest, named
from tests.support.timeouts import scaled

pytestmark = pytest.mark.e2e

DISTRIBUTOR = f"system:serviceaccount:{NAMESPACE}:distributor"
THIRD_PARTY_GROUPS = ("cert-manager.io", "monitoring.coreos.com")
"""The API groups that a plain API server does not serve."""


def assert_accepted(api: Api, manifest: Manifest) -> None:
    """Apply the object in a dry run with strict field validation."""
    api.apply(manifest, manager="copyhold-tests", force=True, dryRun="All", fieldValidation="Strict").expect(200, 201)


@pytest.mark.parametrize("values", [pytest.param(values, id=name) for name, values in SETS.items()])
@pytest.mark.essential
@pytest.mark.usefixtures("manager_access")  # it creates the namespace copyhold-accounts
def test_api_server_accepts_every_object_of_the_chart(helm: Helm, api: Api, namespace: str, values: Manifest) -> None:
    for manifest in helm.rendered(values, namespace=namespace):
        if manifest["apiVersion"].partition("/")[0] not in THIRD_PARTY_GROUPS:
            eventually(lambda manifest=manifest: assert_accepted(api, manifest) is None)  # type: ignore[misc]


def test_api_server_accepts_every_object_of_the_kustomize_base(api: Api, kubectl: Path, manager_access: Access) -> None:
    built = subprocess.run(
        [str(kubectl), "kustomize", str(CHART.parent / "manager")],
        capture_output=True,
        text=True,
        check=True,
        timeout=scaled(60),
    )
    manifests = list(yaml.load_all(built.stdout, yaml.CSafeLoader))
    (container,) = named(manifests, "Deployment", "copyhold")["spec"]["template"]["spec"]["containers"]
    assert container["image"] == f"copyhold:{version('copyhold')}"
    for manifest in manifests:
        eventually(lambda manifest=manifest: assert_accepted(api, manifest) is None)  # type: ignore[misc]


# Permissions


HOOKS = ("mutatingwebhookconfigurations", "validatingwebhookconfigurations")


@pytest.mark.parametrize(
    ("user", "verb", "what", "where", "name", "allowed"),
    [
        # The controller's own requests.
        pytest.param(MANAGER, "patch", f"resourcepermits/status.{GROUP}", "a", "", True, id="writes the status of permits"),
        pytest.param(MANAGER, "delete", f"resourcepermits.{GROUP}", "a", "", True, id="deletes expired permits"),
        pytest.param(MANAGER, "create", f"resourcepermits.{GROUP}", "a", "", False, id="cannot create permits"),
        pytest.param(MANAGER, "list", f"clusterrolebindings.{RBAC}", "", "", True, id="resolves bindings"),
        pytest.param(MANAGER, "delete", f"rolebindings.{RBAC}", "a", "", True, id="deletes RoleBindings"),
        pytest.param(MANAGER, "create", f"rolebindings.{RBAC}", "a", "", False, id="cannot create RoleBindings"),
        pytest.param(MANAGER, "escalate", f"clusterroles.{RBAC}", "", "", False, id="cannot escalate"),
        pytest.param(MANAGER, "impersonate", "users", "", "alice", False, id="cannot impersonate users"),
        pytest.param(MANAGER, "impersonate", "groups", "", "system:masters", False, id="cannot impersonate groups"),
        pytest.param(MANAGER, "delete", "configmaps", "a", "", False, id="cannot delete targets without impersonation"),
        pytest.param(MANAGER, "create", "pods", "a", "", False, id="cannot create Pods"),
        *(
            pytest.param(
                MANAGER, verb, f"{what}.admissionregistration.k8s.io", "", "copyhold", True, id=f"{verb}: its own {what}"
            )
            for what in HOOKS
            for verb in ("get", "create", "update", "patch", "delete")
        ),
        *(
            pytest.param(
                MANAGER, verb, f"{what}.admissionregistration.k8s.io", "", "theirs", False, id=f"{verb}: no other {what}"
            )
            for what in (*HOOKS, "validatingadmissionpolicies", "validatingadmissionpolicybindings")
            for verb in ("get", "create", "update", "patch", "delete")
        ),
        # In its own namespace and in others.
        pytest.param(MANAGER, "create", "secrets", NAMESPACE, "", True, id="creates Secrets in its namespace"),
        pytest.param(MANAGER, "delete", "secrets", NAMESPACE, "", True, id="deletes Secrets in its namespace"),
        pytest.param(MANAGER, "create", "secrets", "a", "", False, id="cannot create Secrets in other namespaces"),
        pytest.param(MANAGER, "update", "configmaps", NAMESPACE, "copyhold-permit-keys", True, id="publishes keys"),
        pytest.param(MANAGER, "update", "configmaps", NAMESPACE, "kube-root-ca.crt", False, id="changes no other ConfigMap"),
        pytest.param(MANAGER, "update", "leases.coordination.k8s.io", NAMESPACE, "", True, id="renews Leases"),
        # The default ServiceAccount.
        pytest.param(DISTRIBUTOR, "patch", "resourcequotas", "a", "", True, id="the distributor writes ResourceQuotas"),
        pytest.param(
            DISTRIBUTOR, "create", "networkpolicies.networking.k8s.io", "a", "", True, id="the distributor writes NetworkPolicies"
        ),
        pytest.param(DISTRIBUTOR, "get", "secrets", "a", "", False, id="the distributor reads no Secret"),
        pytest.param(DISTRIBUTOR, "create", "configmaps", "a", "", False, id="the distributor cannot create ConfigMaps"),
        pytest.param(
            DISTRIBUTOR, "create", f"rolebindings.{RBAC}", "a", "", False, id="the distributor cannot create RoleBindings"
        ),
        # Any authenticated user.
        pytest.param(
            "alice", "get", "configmaps", NAMESPACE, "copyhold-permit-keys", True, id="any user can read the public keys"
        ),
        pytest.param(
            "alice", "get", "secrets", NAMESPACE, "copyhold-permit-keys", False, id="users cannot read the private keys"
        ),
        pytest.param(
            "alice", "get", "leases.coordination.k8s.io", NAMESPACE, "copyhold-shard-3", True, id="any user can read the health"
        ),
        pytest.param("alice", "list", "leases.coordination.k8s.io", NAMESPACE, "", False, id="users cannot list Leases"),
    ],
)
def test_kustomize_base_grants_only_the_needed_permissions(
    api: Api, manager_access: Access, user: str, verb: str, what: str, where: str, name: str, allowed: bool
) -> None:
    groups = ("system:authenticated",)
    # The authorizer and the role aggregation see a change after a short delay.
    eventually(lambda: may(api, user, verb, what, namespace=where, name=name, groups=groups) is allowed)


V1, LEGACY, V2 = "templates.stakater.com", "tenantoperator.stakater.com", "templates.v2.stakater.com"
TEMPLATES = f"system:serviceaccount:{NAMESPACE}:copyhold-templates"
TEMPLATES_V2 = f"{TEMPLATES}-v2"
INSTANCES = [(V1, "clustertemplateinstances"), (LEGACY, "templategroupinstances")]
INSTANCES += [(group, "templateinstances") for group in (V1, LEGACY, V2)]
KINDS = [(group, "templates") for group in (V1, LEGACY, V2)] + INSTANCES


@pytest.mark.parametrize(
    ("user", "verb", "what", "allowed"),
    [
        # The controller writes finalizers and the status.
        *(pytest.param(MANAGER, "patch", f"{kind}.{group}", True, id=f"patches {kind}.{group}") for group, kind in KINDS),
        *(
            pytest.param(MANAGER, "patch", f"{kind}/status.{group}", True, id=f"writes the status of {kind}.{group}")
            for group, kind in KINDS
        ),
        *(pytest.param(MANAGER, "create", f"{kind}.{group}", False, id=f"creates no {kind}.{group}") for group, kind in KINDS),
        *(pytest.param(MANAGER, "delete", f"{kind}.{group}", False, id=f"deletes no {kind}.{group}") for group, kind in KINDS),
        pytest.param(MANAGER, "list", "deployments.apps", True, id="lists Deployments to find Template Operator"),
        pytest.param(MANAGER, "list", "leases.coordination.k8s.io", True, id="lists Leases to find Template Operator"),
        pytest.param(MANAGER, "update", "leases.coordination.k8s.io", False, id="cannot update Leases of other namespaces"),
        # The ServiceAccount of v1 has the role `admin`, and what the examples in Template Operator's docs need.
        pytest.param(TEMPLATES, "patch", "deployments.apps", True, id="v1 renders Deployments"),
        pytest.param(TEMPLATES, "patch", "networkpolicies.networking.k8s.io", True, id="v1 renders NetworkPolicies"),
        pytest.param(TEMPLATES, "create", "limitranges", True, id="v1 renders LimitRanges"),
        pytest.param(TEMPLATES, "get", "secrets", True, id="v1 copies Secrets"),
        pytest.param(TEMPLATES, "create", f"clusterroles.{RBAC}", False, id="v1 renders no ClusterRoles"),
        pytest.param(TEMPLATES, "create", "namespaces", False, id="v1 renders no Namespaces"),
        *(
            pytest.param(TEMPLATES, "update", f"{kind}/finalizers.{group}", True, id=f"v1 may name {kind}.{group} as an owner")
            for group, kind in KINDS
            if group != V2
        ),
        # The ServiceAccount of v2 has only the permissions that Template Operator's docs list.
        pytest.param(TEMPLATES_V2, "create", f"templateinstances.{V2}", True, id="v2 renders instances"),
        pytest.param(TEMPLATES_V2, "list", "namespaces", True, id="v2 reads namespaces"),
        pytest.param(TEMPLATES_V2, "create", "configmaps", False, id="v2 cannot create ConfigMaps by default"),
        pytest.param(TEMPLATES_V2, "get", "secrets", False, id="v2 reads no Secret"),
    ],
)
def test_api_group_components_grant_only_the_needed_permissions(
    api: Api, families_access: Access, user: str, verb: str, what: str, allowed: bool
) -> None:
    eventually(lambda: may(api, user, verb, what, namespace="" if what == "namespaces" else "a") is allowed)


@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: ".".join(reversed(kind)))
def test_editors_can_write_viewers_can_read_and_neither_can_write_the_status(
    api: Api,
    families_access: Access,
    unique: Callable[[str], str],
    temporary: Callable[[Manifest], Manifest],
    kind: tuple[str, str],
) -> None:
    group, plural = kind
    for role, verb, other in (("editor", "delete", "escalate"), ("viewer", "watch", "create")):
        user = unique(role)
        name = f"template-operator-{group}-{plural.removesuffix('s')}-{role}-role"
        binding = ref(f"{RBAC}/v1", "ClusterRoleBinding", user) | {
            "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": name},
            "subjects": [{"apiGroup": RBAC, "kind": "User", "name": user}],
        }
        temporary(binding)
        eventually(lambda user=user, verb=verb: may(api, user, verb, f"{plural}.{group}"))
        assert may(api, user, "get", f"{plural}/status.{group}")
        assert not may(api, user, "patch", f"{plural}/status.{group}")
        assert not may(api, user, other, f"{plural}.{group}")


@pytest.mark.parametrize("kind", ["Role", "RoleBinding"])
def test_an_unlimited_controller_can_empty_a_role_or_binding_that_another_finalizer_keeps(
    api: Api, manager_access: Access, namespace: str, kind: str
) -> None:
    """This includes a binding to a role with more permissions than the controller has."""
    manifest = ref(f"{RBAC}/v1", kind, "kept", namespace)
    manifest["metadata"]["finalizers"] = ["example.com/kept"]
    if kind == "Role":
        manifest["rules"] = [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}]
    else:
        manifest["roleRef"] = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "cluster-admin"}
        manifest["subjects"] = [{"apiGroup": RBAC, "kind": "User", "name": "zoe"}]
    api.create(manifest).expect(201)
    manager = api.as_user(MANAGER)
    eventually(lambda: may(api, MANAGER, "bind", f"clusterroles.{RBAC}"))
    manager.delete(manifest).expect(200)
    try:
        manager.merge_patch(manifest, {"rules": None} if kind == "Role" else {"subjects": None}).expect(200)
        left = api.get(manifest).expect(200).body
        assert not left.get("rules")
        assert not left.get("subjects")
    finally:
        api.merge_patch(manifest, {"metadata": {"finalizers": None}}).expect(200)


@pytest.mark.parametrize(
    ("role", "verb", "what", "allowed"),
    [
        pytest.param("copyhold-permit-requester", "create", f"resourcepermits.{GROUP}", True, id="a requester creates permits"),
        pytest.param(
            "copyhold-permit-requester", "get", f"resourcepermittemplates.{GROUP}", True, id="a requester reads templates"
        ),
        pytest.param(
            "copyhold-permit-requester", "patch", f"resourcepermits/status.{GROUP}", False, id="a requester cannot approve"
        ),
        pytest.param(
            "copyhold-permit-requester",
            "create",
            f"resourcepermittemplates.{GROUP}",
            False,
            id="a requester cannot create templates",
        ),
        pytest.param("copyhold-permit-reviewer", "patch", f"resourcepermits/status.{GROUP}", True, id="a reviewer approves"),
        pytest.param(
            "copyhold-permit-reviewer", "create", f"resourcepermits.{GROUP}", False, id="a reviewer cannot create permits"
        ),
        pytest.param(
            "copyhold-permit-template-author",
            "create",
            f"resourcepermittemplates.{GROUP}",
            True,
            id="an author creates templates",
        ),
        pytest.param(
            "copyhold-permit-template-author", "patch", f"resourcepermits/status.{GROUP}", False, id="an author cannot approve"
        ),
        pytest.param("copyhold-platform", "delete", f"records.{GROUP}", True, id="the platform deletes any permit"),
        pytest.param("admin", "delete", f"records.{GROUP}", False, id="admin cannot force the deletion of a permit"),
        pytest.param("view", "create", f"resourcepermits.{GROUP}", False, id="view cannot create permits"),
        pytest.param("view", "get", f"resourcepermits.{GROUP}", True, id="view reads permits"),
        *(
            pytest.param(role, "get", f"{kind}.{GROUP}", role == "edit", id=f"{role} and {kind}")
            for role in ("view", "edit")
            for kind in ("tenantresources", "resourcepermittemplates")
        ),
        pytest.param("edit", "create", f"resourcepermits.{GROUP}", True, id="edit creates permits"),
        pytest.param("edit", "create", f"resourcepermittemplates.{GROUP}", False, id="edit writes no template"),
        pytest.param("admin", "create", f"resourcepermittemplates.{GROUP}", True, id="admin writes templates"),
        pytest.param("admin", "patch", f"resourcepermits/status.{GROUP}", False, id="admin cannot approve"),
    ],
)
def test_user_facing_roles_grant_only_their_permissions(
    api: Api,
    manager_access: Access,
    namespace: str,
    unique: Callable[[str], str],
    role: str,
    verb: str,
    what: str,
    allowed: bool,
) -> None:
    user = unique("person")
    binding = ref(f"{RBAC}/v1", "RoleBinding", "person", namespace) | {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role},
        "subjects": [{"apiGroup": RBAC, "kind": "User", "name": user}],
    }
    api.create(binding).expect(201)
    read = (f"resourcepermits.{GROUP}", f"resourcepermittemplates.{GROUP}")  # every one of these roles reads one of them
    eventually(lambda: any(may(api, user, "get", each, namespace=namespace) for each in read))
    eventually(lambda: may(api, user, verb, what, namespace=namespace) is allowed)
