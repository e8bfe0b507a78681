"""Lets `copyhold test` and `copyhold up` use Capsule's Tenants on a cluster without Capsule."""

from dataclasses import replace

from copyhold.apis import capsule
from copyhold.apis.meta import Manifest, Ref, text_at
from copyhold.manager.client.examples.example import Setup
from copyhold.manager.kube.dynamic import DynamicClient
from copyhold.policy.tenancy import CAPSULE_CRD, as_member, is_capsule_tenant

_SCHEMA = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}

TENANT_CRD: Manifest = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": CAPSULE_CRD},
    "spec": {
        "group": capsule.GROUP,
        "scope": "Cluster",
        "names": {"kind": "Tenant", "plural": "tenants"},
        "versions": [{"name": capsule.VERSION, "served": True, "storage": True, "schema": _SCHEMA}],
    },
}
"""It has no status subresource, so that a file can set the status that Capsule would compute."""


async def with_tenants_first(client: DynamicClient, setup: Setup) -> Setup:
    """The setup with Capsule's Tenants before their namespaces, and with a CRD for them if none exists."""
    crd = Ref.of(TENANT_CRD)
    exists = crd in map(Ref.of, setup.cluster) or await client.read(crd) is not None
    objects = setup.cluster if exists else (TENANT_CRD, *setup.cluster)
    return replace(setup, cluster=tuple(sorted(objects, key=lambda one: (Ref.of(one) != crd, not is_capsule_tenant(one)))))


async def admitted(client: DynamicClient, manifest: Manifest) -> Manifest:
    """Add the owner reference to a Namespace with Capsule's tenant label. A file cannot know the UID of the Tenant."""
    name = text_at(manifest, "metadata", "labels", capsule.TENANT_LABEL)
    if not name or (manifest["apiVersion"], manifest["kind"]) != ("v1", "Namespace"):
        return manifest
    tenant = await client.read(Ref(capsule.GROUP, capsule.VERSION, "Tenant", "", name))
    return as_member(manifest, tenant) if tenant else manifest
