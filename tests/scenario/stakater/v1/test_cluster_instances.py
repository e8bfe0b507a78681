"""One Template for every namespace that matches a selector, as documented."""

import pytest
import yaml

from copyhold.policy.substitution import TENANT_LABEL
from tests.scenario.stakater.v1.published import LIMITS, deny_cross_traffic, limit_range, limits_at, limits_of, pull_secret
from tests.support.api import Manifest, eventually, ref
from tests.support.controller import LABEL
from tests.support.template_webhook import template_webhook
from tests.support.templates import TemplateStage, labelled

PRINTED = """
apiVersion: templates.stakater.com/v1alpha1
kind: ClusterTemplateInstance
metadata:
  name: namespace-parameterized-restrictions-tgi
spec:
  template: namespace-parameterized-restrictions
  sync: true
  selector:
    matchExpressions:
    - key: stakater.com/tenant
      operator: In
      values:
        - alpha
        - beta
  parameters:
    - name: CIDR_IP
      value: "172.17.0.0/16"
"""
"""The manifest from Template Operator's page on ClusterTemplateInstances."""

DISTRIBUTE = "distribute-image-pull-secret"
"""The label from Template Operator's guide to sealed pull secrets."""


def policy(name: str, *blocks: str) -> Manifest:
    """A NetworkPolicy that allows ingress from these addresses."""
    sources = [{"ipBlock": {"cidr": block}} for block in blocks]
    rules = {"podSelector": {}, "policyTypes": ["Ingress"], "ingress": [{"from": sources}] if sources else []}
    return ref("networking.k8s.io/v1", "NetworkPolicy", name) | {"spec": rules}


def sealed_secrets() -> Manifest:
    """A minimal CRD for SealedSecrets."""
    loose = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    schema = {"openAPIV3Schema": {"type": "object", "properties": {"spec": loose}}}
    names = {"kind": "SealedSecret", "plural": "sealedsecrets", "singular": "sealedsecret", "listKind": "SealedSecretList"}
    versions = [{"name": "v1alpha1", "served": True, "storage": True, "schema": schema}]
    spec = {"group": "bitnami.com", "scope": "Namespaced", "names": names, "versions": versions}
    return ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", "sealedsecrets.bitnami.com") | {"spec": spec}


def sealed_secret(namespace: str | None = None) -> Manifest:
    """A sealed pull secret, as a manifest or as the object in `namespace`."""
    sealed = {"encryptedData": {".dockerconfigjson": "AgA8"}, "template": {"type": "kubernetes.io/dockerconfigjson"}}
    return ref("bitnami.com/v1alpha1", "SealedSecret", "docker-secret", namespace) | {"spec": sealed}


def test_documented_example_fails_until_its_template_declares_the_parameter(stage: TemplateStage) -> None:
    stage.marks = {LABEL: stage.mark}
    stage.manager()
    spaces = {word: stage.namespace(word, **{TENANT_LABEL: word}) for word in ("alpha", "beta", "gamma")}
    word = "namespace-parameterized-restrictions"
    template = stage.create(
        ref("templates.stakater.com/v1alpha1", "Template", word)
        | {"parameters": [*LIMITS], "resources": {"manifests": [limit_range()]}}
    )
    many = stage.create(yaml.safe_load(PRINTED))

    def told(live: Manifest) -> bool:
        deployed = (live.get("status") or {}).get("deployedNamespaces") or {}
        said = [(deployed.get(spaces[tenant]) or {}) for tenant in ("alpha", "beta")]
        message = f"parameter CIDR_IP does not exist in template {word}"
        return all(one.get("reason") == "ErrorReplaceParameters" and message in one["message"] for one in said)

    assert set(stage.becomes(many, told)["status"]["deployedNamespaces"]) == {spaces["alpha"], spaces["beta"]}
    stage.ready(many, "False")
    for space in spaces.values():
        stage.api.get(limits_at(space)).expect(404)
    declared = {"parameters": [*LIMITS, {"name": "CIDR_IP"}]}
    policy = {"resources": {"manifests": [limit_range(), deny_cross_traffic()]}}
    stage.api.merge_patch(template, declared | policy).expect(200)
    for space in (spaces["alpha"], spaces["beta"]):
        made = stage.there(deny_cross_traffic(space))
        assert made["spec"] == deny_cross_traffic(space, "172.17.0.0/16")["spec"]
        assert limits_of(stage, space) == ("1", "500m")
    stage.ready(many)
    stage.api.get(deny_cross_traffic(spaces["gamma"])).expect(404)


@pytest.mark.soak
@pytest.mark.parametrize("operator", ["matchLabels", "In", "Exists"])
def test_a_pull_secret_is_in_every_namespace_that_matches(stage: TemplateStage, operator: str) -> None:
    key = f"kind-{stage.mark}"
    requirement = {"key": key, "operator": operator} | ({"values": ["build"]} if operator == "In" else {})
    selector = labelled(**{key: "build"}) if operator == "matchLabels" else {"matchExpressions": [requirement]}
    before = stage.namespace("before", **{key: "build"})
    stage.manager()
    stage.cluster_instance("docker-secret", stage.template("docker-secret", pull_secret()), selector, sync=True)
    made = stage.there(pull_secret(before))
    assert {field: made[field] for field in ("type", "data")} == {field: pull_secret()[field] for field in ("type", "data")}
    stage.there(pull_secret(stage.namespace("later", **{key: "build"})))


@pytest.mark.soak
def test_instance_with_a_wrong_template_name_is_refused(stage: TemplateStage) -> None:
    stage.manager()
    space = stage.namespace("build", **{f"kind-{stage.mark}": "build"})
    selector = {"matchExpressions": [{"key": f"kind-{stage.mark}", "operator": "In", "values": ["build"]}]}
    with template_webhook(stage):
        stage.template("docker-secret", pull_secret())
        named = stage.name("docker-pull-secret")
        instance = ref("templates.stakater.com/v1alpha1", "ClusterTemplateInstance", stage.name("docker-secret-group-instance"))
        instance |= {"spec": {"template": named, "selector": selector, "sync": True}}
        reply = eventually(lambda: stage.api.create(stage.marked(instance), dryRun="All").expect(403))
        assert f"spec.template: there is no Template {named}" in reply.message
        assert "create it first" in reply.message
        stage.api.create(stage.marked(instance)).expect(403)
        stage.template("docker-pull-secret", pull_secret())
        stage.create(instance)
    stage.there(pull_secret(space))


@pytest.mark.soak
def test_a_custom_kind_is_distributed_like_any_other(stage: TemplateStage) -> None:
    """The guide has an unquoted `true` as the label value, which no API server accepts, so the test quotes it."""
    stage.create(sealed_secrets())
    eventually(lambda: stage.api.list("bitnami.com/v1alpha1", "SealedSecret").expect(200))
    build = ref("v1", "Namespace", stage.namespace("build"))
    there = sealed_secret(build["metadata"]["name"])
    stage.manager()
    many = stage.cluster_instance(
        "sealed", stage.template("sealed", sealed_secret()), labelled(**{DISTRIBUTE: "true"}), sync=True
    )
    stage.ready(many)
    stage.api.get(there).expect(404)
    stage.api.merge_patch(build, {"metadata": {"labels": {DISTRIBUTE: True}}}).expect(400, 422)
    stage.api.merge_patch(many, {"spec": {"selector": {"matchLabels": {DISTRIBUTE: True}}}}).expect(400, 422)
    stage.api.merge_patch(build, {"metadata": {"labels": {DISTRIBUTE: "true"}}}).expect(200)
    assert stage.there(there)["spec"] == there["spec"]


@pytest.mark.e2e
@pytest.mark.essential
def test_labelling_a_namespace_creates_all_objects_of_a_template(stage: TemplateStage) -> None:
    space = stage.namespace("tenant")
    stage.manager()
    names = ("deny-all", "allow-same", "allow-ingress")
    template = stage.template("policies", *(policy(name, *(["10.0.0.0/8"] if name != "deny-all" else [])) for name in names))
    stage.ready(stage.cluster_instance("policies", template, labelled(**{"tenant-network-policy": "true"})))
    stage.api.get(ref("networking.k8s.io/v1", "NetworkPolicy", names[0], space)).expect(404)
    label = {"metadata": {"labels": {"tenant-network-policy": "true"}}}
    stage.api.merge_patch(ref("v1", "Namespace", space), label).expect(200)
    for name in names:
        stage.there(ref("networking.k8s.io/v1", "NetworkPolicy", name, space))
