"""The clusters that are measured: one wide GlobalTenantResource, or one small TenantResource for each tenant."""

import asyncio
from dataclasses import dataclass

from bench.stand import RUNNER, Stand, concurrently, manifest_of, target
from copyhold.apis.meta import TENANT_LABEL, Manifest

API = "copyhold.dev/v1alpha1"
RBAC = "rbac.authorization.k8s.io"

READER = {
    "context": {"resources": [{"apiVersion": "v1", "kind": "ConfigMap", "name": "source", "index": "found", "optional": True}]},
    "targets": [
        manifest_of("v1", "ConfigMap", "derived")
        | {"data": {"where": "{{ context.found[0].data.where if context.found else 'x' }}"}}
    ],
}
"""A group that reads a source in each of its namespaces."""


@dataclass(frozen=True, slots=True)
class Shape:
    """Tenants, namespaces and parents. The namespaces are divided evenly among the tenants."""

    wide: bool
    tenants: int
    namespaces: int
    targets: int = 10  # in each namespace
    protect: bool = False
    rollout: bool = False  # a wide parent with `policy.wait` and the default `spec.rollout`

    def __str__(self) -> str:
        parents = "one wide parent" if self.wide else f"{self.tenants} small parents"
        parents += " with wait and rollout" if self.rollout else ""
        return f"{parents}, {self.namespaces} namespaces, {self.size} targets, protect: {str(self.protect).lower()}"

    @property
    def size(self) -> int:
        """The number of targets."""
        return self.namespaces * self.targets

    @property
    def names(self) -> list[str]:
        """The names of the namespaces."""
        return [f"bench-{number:05}" for number in range(self.namespaces)]

    def namespace(self, name: str, number: int) -> Manifest:
        """A namespace of the tenant with this number."""
        manifest = manifest_of("v1", "Namespace", name)
        manifest["metadata"]["labels"] = {TENANT_LABEL: f"tenant-{number % self.tenants}"}
        return manifest

    async def prepare(self, stand: Stand) -> None:
        """Create everything except the parents."""
        await stand.prepare(0)
        await concurrently(stand.apply, map(tenant, range(self.tenants)))
        await concurrently(stand.apply, (self.namespace(name, number) for number, name in enumerate(self.names)))
        if not self.wide:
            homes = self.names[: self.tenants]
            await concurrently(stand.apply, (manifest_of("v1", "ServiceAccount", RUNNER.name, home) for home in homes))
            rules = [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]}]
            await stand.apply(manifest_of(f"{RBAC}/v1", "ClusterRole", "bench-tenants") | {"rules": rules})
            binding = manifest_of(f"{RBAC}/v1", "ClusterRoleBinding", "bench-tenants")
            binding["roleRef"] = {"apiGroup": RBAC, "kind": "ClusterRole", "name": "bench-tenants"}
            await stand.apply(binding | {"subjects": [{"apiGroup": RBAC, "kind": "Group", "name": "system:serviceaccounts"}]})

    def parents(self, *groups: Manifest, prefix: str = "settings", text: str = "x") -> list[Manifest]:
        """The parents, with these additional groups. `text` sets the content of the last target."""
        targets = [*(target(number, prefix) for number in range(self.targets - 1)), target(self.targets - 1, prefix, text)]
        policy = {"protect": self.protect, "force": True} | ({"wait": True} if self.rollout else {})
        resources = [{"policy": policy, "targets": targets}, *groups]
        if self.wide:
            spec = {"serviceAccount": {"name": RUNNER.name, "namespace": RUNNER.namespace}, "resources": resources}
            spec |= {"rollout": {}} if self.rollout else {}
            return [manifest_of(API, "GlobalTenantResource", "bench") | {"spec": spec}]
        spec = {"serviceAccount": {"name": RUNNER.name}, "resources": resources}
        return [manifest_of(API, "TenantResource", "bench", home) | {"spec": spec} for home in self.names[: self.tenants]]


def tenant(number: int) -> Manifest:
    """A Tenant with the default selector."""
    return manifest_of(API, "Tenant", f"tenant-{number}") | {"spec": {"owners": [{"kind": "User", "name": f"user-{number}"}]}}


async def until_ready(stand: Stand, parent: Manifest) -> None:
    """Wait until a parent is Ready in its current generation. A watch loads the server less than polling does."""
    resource, metadata = await stand.cluster.resource(API, parent["kind"]), parent["metadata"]
    fields = f"metadata.name={metadata['name']}"
    async with asyncio.timeout(1800):
        while True:
            async for event in stand.cluster.watch(resource, metadata.get("namespace", ""), fields=fields, since="0"):
                if is_ready(event.object):
                    return


def is_ready(parent: Manifest) -> bool:
    """Whether a parent is Ready in its current generation."""
    status = parent.get("status") or {}
    ready = any((each["type"], each["status"]) == ("Ready", "True") for each in status.get("conditions") or ())
    return ready and status["observedGeneration"] == parent["metadata"]["generation"]
