"""Builders for stored Templates of Template Operator and their instances."""

from copyhold.apis.kind import Parent, find
from copyhold.apis.meta import Manifest
from copyhold.apis.stakater import LEGACY, V1

SPREADS = {V1: "ClusterTemplateInstance", LEGACY: "TemplateGroupInstance"}
"""The cluster-scoped instance kind of each API group."""


def single(
    name: str = "limits", *, group: str = V1, namespace: str = "build", status: Manifest | None = None, **spec: object
) -> Parent:
    """A TemplateInstance of version 1 or of the legacy group."""
    return _instance(group, "TemplateInstance", name, namespace, status, spec)


def spread(name: str = "limits", *, group: str = V1, status: Manifest | None = None, **spec: object) -> Parent:
    """A cluster-scoped instance of v1 or of the legacy group. By default it selects all namespaces."""
    return _instance(group, SPREADS[group], name, "", status, {"selector": {}, **spec})


def _instance(group: str, kind: str, name: str, namespace: str, status: Manifest | None, spec: Manifest) -> Parent:
    found = find(group, kind)
    assert found is not None
    metadata = {"name": name, "uid": f"uid-{kind.lower()}-{name}", "generation": 2, "resourceVersion": "7"}
    if namespace:
        metadata["namespace"] = namespace
    manifest = {"apiVersion": found.api_version, "kind": kind, "metadata": metadata, "spec": {"template": "limits", **spec}}
    return Parent(found, manifest if status is None else {**manifest, "status": status})


def template(name: str = "limits", *, group: str = V1, parameters: object = None, **resources: object) -> Manifest:
    """A Template of version 1 or of the legacy group; without resources it has one ConfigMap."""
    target = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}, "data": {"a": "1"}}
    metadata = {"name": name, "uid": f"template-{name}", "generation": 1, "resourceVersion": "5"}
    body = {"resources": resources or {"manifests": [target]}, **({"parameters": parameters} if parameters else {})}
    return {"apiVersion": f"{group}/v1alpha1", "kind": "Template", "metadata": metadata, **body}
