"""Capsule's tenancy without Capsule: a minimal Tenant CRD, Tenants, and their namespaces."""

from typing import Any

from copyhold.apis import capsule
from copyhold.policy.tenancy import TenantSource
from tests.support.api import Manifest, eventually, ref
from tests.support.controller import RunningController
from tests.support.stage import Stage

_ANY = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}

TENANT_CRD: Manifest = ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"tenants.{capsule.GROUP}") | {
    "spec": {
        "group": capsule.GROUP,
        "scope": "Cluster",
        "names": {"kind": "Tenant", "plural": "tenants"},
        "versions": [
            {
                "name": capsule.VERSION,
                "served": True,
                "storage": True,
                "subresources": {"status": {}},
                "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": _ANY, "status": _ANY}}},
            }
        ],
    }
}

TENANTS = f"/apis/{capsule.API_VERSION}/tenants"

CONTROLLER = "system:serviceaccount:copyhold-system:copyhold"


def install_tenant_crd(stage: Stage) -> None:
    """Serve Capsule's Tenants. The CRD stays, because other tests on this server may be using it."""
    stage.api.create(TENANT_CRD).expect(201, 409)
    eventually(lambda: stage.api.request("GET", TENANTS).expect(200))
    eventually(lambda: stage.api.request("GET", f"/apis/{capsule.API_VERSION}").expect(200))


def capsule_tenant(stage: Stage, word: str = "solar", **labels: str) -> Manifest:
    """Create a Capsule Tenant, and return it as stored."""
    install_tenant_crd(stage)
    manifest = ref(capsule.API_VERSION, "Tenant", stage.name(word)) | {"spec": {"owners": [{"kind": "User", "name": "alice"}]}}
    manifest["metadata"]["labels"] = labels
    return stage.create(manifest)


def membership(tenant: Manifest, **labels: str) -> Manifest:
    """The metadata that Capsule sets on a namespace of this Tenant."""
    name, uid = tenant["metadata"]["name"], tenant["metadata"]["uid"]
    reference = {"apiVersion": capsule.API_VERSION, "kind": "Tenant", "name": name, "uid": uid}
    return {"labels": {capsule.TENANT_LABEL: name, **labels}, "ownerReferences": [reference]}


def member_namespace(stage: Stage, word: str, tenant: Manifest, **labels: str) -> str:
    """Create a namespace of a Capsule Tenant with the ServiceAccount `default`, and return its name."""
    name = stage.name(word)
    stage.create(ref("v1", "Namespace", name) | {"metadata": {"name": name, **membership(tenant, **labels)}})
    stage.service_account("default", name)
    return name


def allow_reading_tenants(stage: Stage) -> None:
    """Grant the controller what the chart grants with `tenants: capsule`."""
    stage.grant_user(CONTROLLER, [{"apiGroups": [capsule.GROUP], "resources": ["tenants"], "verbs": ["get", "list", "watch"]}])


def capsule_manager(stage: Stage, **settings: Any) -> RunningController:
    """Start the stage's controller with `--tenants capsule`. It does not cache the Tenants of `Stage.tenant`."""
    install_tenant_crd(stage)
    allow_reading_tenants(stage)
    return stage.manager(tenants=TenantSource.CAPSULE, **settings)
