"""Which empty values are placeholders, and which are intended values."""

from typing import Any

import pytest

from copyhold.apis.meta import Manifest, Ref
from copyhold.policy.ssa.placeholders import required_placeholders, without_placeholders

RBAC, ADMISSION = "rbac.authorization.k8s.io/v1", "admissionregistration.k8s.io/v1"
AGGREGATED: Manifest = {"aggregationRule": {"clusterRoleSelectors": [{}]}}
TOKEN = {"type": "kubernetes.io/service-account-token"}
INJECTED = {"metadata": {"annotations": {"service.beta.openshift.io/inject-cabundle": "true"}}}


def hooks(*configs: Manifest) -> Manifest:
    """The webhooks of a configuration."""
    return {"webhooks": [{"clientConfig": config} for config in configs]}


@pytest.mark.parametrize(
    ("api_version", "kind", "written", "applied"),
    [
        (RBAC, "ClusterRole", AGGREGATED | {"rules": []}, AGGREGATED),
        (RBAC, "ClusterRole", AGGREGATED | {"rules": [{"verbs": ["get"]}]}, None),
        (RBAC, "ClusterRole", {"rules": []}, None),
        (
            ADMISSION,
            "ValidatingWebhookConfiguration",
            hooks({"caBundle": ""}, {"caBundle": "YQ=="}),
            hooks({}, {"caBundle": "YQ=="}),
        ),
        (ADMISSION, "MutatingWebhookConfiguration", hooks({"caBundle": "Cg=="}), hooks({})),
        (ADMISSION, "MutatingWebhookConfiguration", {"webhooks": "no list"}, None),
        ("apiregistration.k8s.io/v1", "APIService", {"spec": {"caBundle": ""}}, {"spec": {}}),
        (
            "apiextensions.k8s.io/v1",
            "CustomResourceDefinition",
            {"spec": {"conversion": {"webhook": {"clientConfig": {"caBundle": "Cg=="}}}}},
            {"spec": {"conversion": {"webhook": {"clientConfig": {}}}}},
        ),
        (
            "v1",
            "Service",
            {"spec": {"clusterIP": "", "ports": [{"port": 80, "nodePort": 0}]}},
            {"spec": {"ports": [{"port": 80}]}},
        ),
        ("v1", "Service", {"spec": {"clusterIP": "None"}}, None),
        ("v1", "PersistentVolumeClaim", {"spec": {"volumeName": "", "storageClassName": ""}}, {"spec": {"storageClassName": ""}}),
        ("v1", "Pod", {"spec": {"nodeName": ""}}, {"spec": {}}),
        ("v1", "Secret", TOKEN | {"data": {"token": "", "ca.crt": ""}}, TOKEN | {"data": {}}),
        ("v1", "Secret", {"data": {"token": ""}}, None),
        ("v1", "ConfigMap", INJECTED | {"data": {"service-ca.crt": ""}}, INJECTED | {"data": {}}),
        ("networking.k8s.io/v1", "NetworkPolicy", {"spec": {"ingress": []}}, None),
    ],
)
def test_only_a_placeholder_is_left_out(api_version: str, kind: str, written: Manifest, applied: Any) -> None:
    """`applied` is None if the manifest stays as it is."""
    assert without_placeholders(Ref.of({"apiVersion": api_version, "kind": kind}), written) == (applied or written)


@pytest.mark.parametrize(("type_", "paths"), [("kubernetes.io/tls", ('data["tls.crt"]',)), ("Opaque", ())])
def test_the_empty_keys_of_a_tls_secret_are_ignored_after_the_create(type_: str, paths: tuple[str, ...]) -> None:
    """The API server requires these keys, so they cannot be left out."""
    secret = {"apiVersion": "v1", "kind": "Secret", "type": type_, "data": {"tls.crt": "", "tls.key": "YQ=="}}
    assert required_placeholders(Ref.of(secret), secret) == paths
