"""Suggestions for misspelt names and kinds."""

import pytest

from copyhold.apis.suggest import closest, did_you_mean, did_you_mean_kind

SERVED = [
    ("v1", "ConfigMap"),
    ("v1", "Service"),
    ("v1", "Endpoints"),
    ("apps/v1", "Deployment"),
    ("batch/v1", "CronJob"),
    ("networking.k8s.io/v1", "Ingress"),
    ("networking.k8s.io/v1", "NetworkPolicy"),
    ("rbac.authorization.k8s.io/v1", "Role"),
    ("copyhold.dev/v1alpha1", "Tenant"),
]


@pytest.mark.parametrize(
    ("word", "meant"),
    [("toYaml", "to_yaml"), ("tenat", "tenant"), ("nmae", "name"), ("Name", "name"), ("colour", None), ("x" * 500, None)],
)
def test_the_closest_name_is_found(word: str, meant: str | None) -> None:
    assert closest(word, ["to_yaml", "tenant", "name", "namespace"]) == meant


def test_a_suggestion_is_a_question_or_empty() -> None:
    assert [did_you_mean(word, ["data"]) for word in ("dataa", "spec")] == ["did you mean `data`?", ""]


@pytest.mark.parametrize(
    ("api_version", "kind", "fields"),
    [
        ("v1", "Configmap", "`kind: ConfigMap`"),
        ("v1", "configmaps", "`kind: ConfigMap`"),
        ("v1", "ConfgMap", "`kind: ConfigMap`"),
        ("v1", "Endpoint", "`kind: Endpoints`"),
        ("core/v1", "ConfigMap", "`apiVersion: v1`"),
        ("v1", "Deployment", "`apiVersion: apps/v1`"),
        ("batch/v1beta1", "CronJob", "`apiVersion: batch/v1`"),
        ("extensions/v1beta1", "ingresses", "`apiVersion: networking.k8s.io/v1` and `kind: Ingress`"),
        ("networking.k8s.io/v1", "NetworkPolicies", "`kind: NetworkPolicy`"),
        ("rbac.k8s.io/v1", "Role", "`apiVersion: rbac.authorization.k8s.io/v1`"),
        ("copyhold.io/v1alpha1", "Tenant", "`apiVersion: copyhold.dev/v1alpha1`"),
        ("serving.knative.dev/v1", "Service", ""),
        ("cert-manager.io/v1", "Certificate", ""),
    ],
)
def test_misspelt_kind_gets_a_suggestion_unless_its_crd_may_be_missing(api_version: str, kind: str, fields: str) -> None:
    assert did_you_mean_kind(api_version, kind, SERVED) == (fields and f"did you mean {fields}?")
