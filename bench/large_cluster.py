"""The objects of a large cluster: a pull Secret, a CA bundle, baselines, and the instances of a chart."""

import base64
import random
from dataclasses import dataclass
from functools import cache

from bench.second_day import SECRETS, copying, pull_secret
from bench.shapes import API, RBAC, Shape
from bench.stand import CONFIG_MAPS, RUNNER, manifest_of
from bench.templates import GROUP
from copyhold.apis.meta import Manifest
from copyhold.manager.kube.interfaces import Resource

BUNDLE_BYTES = 250_000
BUNDLE_LABEL = {"example.com/ca-bundle": "true"}
BUNDLE_STEP = 5
"""One in this many namespaces gets the CA bundle."""

TENANT_SIZE = 20
"""The namespaces of each tenant."""

CHART = "hello"

BASELINES: dict[Resource, Manifest] = {
    CONFIG_MAPS: {"data": {"namespace": "{{ namespace.metadata.name }}", "text": "x" * 200}},
    Resource("", "v1", "ServiceAccount", "serviceaccounts", namespaced=True): {"imagePullSecrets": [{"name": "registry"}]},
    Resource(RBAC, "v1", "RoleBinding", "rolebindings", namespaced=True): {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"},
        "subjects": [{"apiGroup": RBAC, "kind": "Group", "name": "{{ tenant.metadata.name }}"}],
    },
    Resource("networking.k8s.io", "v1", "NetworkPolicy", "networkpolicies", namespaced=True): {
        "spec": {"podSelector": {}, "policyTypes": ["Ingress"], "ingress": [{"from": [{"podSelector": {}}]}]}
    },
}
"""The baselines take turns among these kinds, with this content."""

RESOURCES = (SECRETS, *BASELINES)


@dataclass(frozen=True, slots=True)
class LargeCluster:
    """The sizes of the cluster. Two parents copy the Secret and the CA bundle, and each other one has one baseline."""

    namespaces: int
    parent_count: int
    instances: int
    short_lived: int  # the namespaces that are created and deleted

    def __str__(self) -> str:
        instances = min(self.instances, self.namespaces)
        return f"{self.namespaces} namespaces, {self.parent_count} parents, {instances} instances of a chart"

    @property
    def shape(self) -> Shape:
        """The tenants and the namespaces."""
        return Shape(True, max(1, self.namespaces // TENANT_SIZE), self.namespaces, targets=1, protect=True)

    def namespace(self, name: str, number: int) -> Manifest:
        """A namespace, whose number decides about its tenant and its CA bundle."""
        manifest = self.shape.namespace(name, number)
        manifest["metadata"]["labels"] |= {} if number % BUNDLE_STEP else BUNDLE_LABEL
        return manifest

    def sources(self) -> list[Manifest]:
        """The objects that are copied."""
        return [pull_secret("registry", RUNNER.namespace, "x"), _bundle(RUNNER.namespace)]

    def parents(self) -> list[Manifest]:
        """The GlobalTenantResources. They do not resync, because timers continue while a lane is stopped."""
        secret, bundle = map(copying, self.sources())
        groups = {"registry": secret, "ca-bundle": bundle | {"namespaceSelector": {"matchLabels": BUNDLE_LABEL}}}
        groups |= {one["metadata"]["name"]: {"targets": [one]} for one in self._baselines("")}
        spec = {"serviceAccount": {"name": RUNNER.name, "namespace": RUNNER.namespace}, "resyncPeriod": "24h"}
        return [
            manifest_of(API, "GlobalTenantResource", name) | {"spec": spec | {"resources": [group]}}
            for name, group in groups.items()
        ]

    def targets(self, name: str, number: int) -> list[Manifest]:
        """The objects that the parents create in one namespace. Their templates are not rendered."""
        bundles = [] if number % BUNDLE_STEP else [_bundle(name)]
        return [pull_secret("registry", name, "x"), *bundles, *self._baselines(name)]

    def chart_instances(self) -> list[Manifest]:
        """The TemplateInstances, each in its own namespace."""
        spec = {"template": CHART, "sync": True}
        homes = self.shape.names[: self.instances]
        return [manifest_of(f"{GROUP}/v1alpha1", "TemplateInstance", CHART, home) | {"spec": spec} for home in homes]

    def _baselines(self, namespace: str) -> list[Manifest]:
        kinds = list(BASELINES)
        resources = (kinds[number % len(kinds)] for number in range(self.parent_count - 2))
        return [
            manifest_of(resource.api_version, resource.kind, f"baseline-{number}", namespace) | BASELINES[resource]
            for number, resource in enumerate(resources)
        ]


def chart_template(url: str) -> Manifest:
    """The Template of the chart in the repository at this URL."""
    helm = {"chart": {"repository": {"name": CHART, "version": "1.0.0", "repoUrl": url}}}
    return manifest_of(f"{GROUP}/v1alpha1", "Template", CHART) | {"resources": {"helm": helm}}


def _bundle(namespace: str) -> Manifest:
    return manifest_of("v1", "ConfigMap", "ca-bundle", namespace) | {"data": {"ca.crt": _certificates()}}


@cache
def _certificates() -> str:
    return base64.encodebytes(random.Random(0).randbytes(BUNDLE_BYTES)).decode()[:BUNDLE_BYTES]
