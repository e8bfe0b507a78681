"""The legacy API group tenantoperator.stakater.com, as documented."""

import pytest

from copyhold.apis.stakater import VERSION
from tests.scenario.stakater.v1.published import CIDR, CIDR_PARAMETER, deny_cross_traffic, pull_secret
from tests.support.api import Manifest, ref
from tests.support.stage import config_map, group
from tests.support.templates import LEGACY, TemplateStage, labelled

API_VERSION = f"{LEGACY}/{VERSION}"

OTHER = [{"name": "CIDR_IP", "value": "172.16.0.0/12"}]

COLLECTION = 90
"""The timeout of garbage collection in seconds. A real collector discovers new kinds every 30 seconds."""


def test_a_group_instance_distributes_manifests_parameters_and_copies(stage: TemplateStage) -> None:
    one, two = stage.namespace("n1"), stage.namespace("n2")
    credentials = {"type": "kubernetes.io/basic-auth", "stringData": {"username": "robot"}}
    stage.create(ref("v1", "Secret", "secret-s1", one) | credentials)
    stage.create(config_map("configmap-c1", {"b": "2"}, two))
    spaces = [stage.namespace("before", kind=stage.mark)]
    stage.manager()
    mappings = {"secrets": [{"name": "secret-s1", "namespace": one}], "configMaps": [{"name": "configmap-c1", "namespace": two}]}
    templates = [
        stage.template("networkpolicy", deny_cross_traffic(), group=LEGACY, parameters=CIDR_PARAMETER),
        stage.template("resource-mapping", group=LEGACY, resourceMappings=mappings),
        stage.template("docker-secret", pull_secret(), group=LEGACY),
    ]
    selector = {"matchExpressions": [{"key": "kind", "operator": "In", "values": [stage.mark]}]}
    groups = [stage.cluster_instance(f"group-{number}", each, selector) for number, each in enumerate(templates)]
    spaces.append(stage.namespace("later", kind=stage.mark))
    for space in spaces:
        assert stage.there(deny_cross_traffic(space))["spec"] == deny_cross_traffic(space, CIDR)["spec"]
        assert stage.there(ref("v1", "Secret", "secret-s1", space))["type"] == "kubernetes.io/basic-auth"
        assert stage.there(ref("v1", "ConfigMap", "configmap-c1", space))["data"] == {"b": "2"}
        assert stage.there(pull_secret(space))["data"] == pull_secret()["data"]
    for each in groups:
        stage.ready(each)
        deployed = stage.becomes(each, lambda live: live["status"]["namespaceCount"] == 2)["status"]["deployedNamespaces"]
        assert {space: deployed[space]["status"] for space in spaces} == dict.fromkeys(spaces, "Deployed")


@pytest.mark.soak
def test_parameters_are_pruned_outside_the_spec_and_used_inside_it(stage: TemplateStage) -> None:
    """Template Operator's documentation shows them outside the spec, where the server drops them."""
    build, matched = stage.namespace("build"), stage.namespace("matched", kind=stage.mark)
    stage.manager()
    template = stage.template("networkpolicy", deny_cross_traffic(), group=LEGACY, parameters=CIDR_PARAMETER)
    spec: Manifest = {"template": template["metadata"]["name"], "sync": True}
    many = {"spec": spec | {"selector": labelled(kind=stage.mark)}, "parameters": OTHER}
    made = [
        stage.create(ref(API_VERSION, "TemplateInstance", stage.name("one"), build) | {"spec": spec, "parameters": OTHER}),
        stage.create(ref(API_VERSION, "TemplateGroupInstance", stage.name("many")) | many),
    ]
    for instance, space in zip(made, (build, matched), strict=True):
        assert "parameters" not in instance
        assert stage.there(deny_cross_traffic(space))["spec"] == deny_cross_traffic(space, CIDR)["spec"]
        stage.edit(instance, parameters=OTHER)
        expected = deny_cross_traffic(space, OTHER[0]["value"])
        stage.becomes(expected, lambda live, spec=expected["spec"]: live["spec"] == spec)  # type: ignore[misc]


@pytest.mark.soak
def test_a_tenants_labelled_namespaces_have_the_mandatory_instance(stage: TemplateStage) -> None:
    """A GlobalTenantResource replaces the `templateInstances` field of a Tenant."""
    bluesky, alpha = stage.tenant("bluesky", mandatory=stage.mark), stage.tenant("alpha")
    build = stage.namespace("bluesky-build", bluesky, kind="build")
    sandbox = stage.namespace("bluesky-anna-aurora-sandbox", bluesky)
    other = stage.namespace("alpha-build", alpha, kind="build")
    stage.manager()
    template = stage.template("docker-pull-secret", pull_secret(), group=LEGACY)
    name = template["metadata"]["name"]
    instance = ref(API_VERSION, "TemplateInstance", name) | {"spec": {"template": name, "sync": True}}
    mandatory = stage.global_resource(
        "mandatory",
        group(instance, namespaceSelector=labelled(kind="build"), policy={"disposable": True}),
        scope="Namespace",
        tenantSelector=labelled(mandatory=stage.mark),
    )
    stage.there(pull_secret(build))
    stage.deployed(ref(API_VERSION, "TemplateInstance", name, build))
    for space in (sandbox, other):
        stage.api.get(ref(API_VERSION, "TemplateInstance", name, space)).expect(404)
    labels = ref("v1", "Namespace", sandbox)
    stage.api.merge_patch(labels, {"metadata": {"labels": {"kind": "build"}}}).expect(200)
    assert stage.there(pull_secret(sandbox))["type"] == pull_secret()["type"]
    stage.ready(mandatory)
    stage.api.merge_patch(labels, {"metadata": {"labels": {"kind": None}}}).expect(200)
    stage.gone(ref(API_VERSION, "TemplateInstance", name, sandbox))
    stage.gone(pull_secret(sandbox), timeout=COLLECTION)
    stage.deployed(ref(API_VERSION, "TemplateInstance", name, build))
