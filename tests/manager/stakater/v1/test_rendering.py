"""Rendering the Template of a v1 instance for each namespace, and the write options of each document."""

import pytest

from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.stakater import LEGACY
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from tests.support.v1rendering import CONFIG_MAPS, Bench, config, manifests


async def test_instance_waits_for_a_missing_template(bench: Bench) -> None:
    bench.template(group=LEGACY)
    problem = await bench.problem()
    assert isinstance(problem, Blocked)
    assert problem.reason == Reason.TEMPLATE_NOT_FOUND
    assert str(problem) == "Template limits does not exist: create it, or delete the instance"


async def test_invalid_parameters_fail_the_whole_template(bench: Bench) -> None:
    """The message is the one in Template Operator's documentation."""
    bench.template(manifests=[config()])
    problem = await bench.problem(CIDR_IP="x")
    assert isinstance(problem, Invalid)
    assert (problem.reason, str(problem)) == (
        Reason.PARAMETERS_UNRESOLVED,
        "parameter CIDR_IP does not exist in template limits",
    )


async def test_each_namespace_is_rendered_on_its_own(bench: Bench) -> None:
    bench.template(parameters=[{"name": "A", "value": "1"}], manifests=[config("x-${namespace}", a="${{A}}", t="${TENANT}")])
    dev, build, beta = await bench.made("dev", "build", "beta", kind="ClusterTemplateInstance")
    assert isinstance(dev, Blocked)
    assert str(dev).startswith("Template limits, resources.manifests: [0].data.t: ${TENANT} has no value, because namespace dev")
    assert isinstance(build, RenderedInstance)
    assert isinstance(beta, RenderedInstance)
    assert manifests(build) == [config("x-build", a=1, t="alpha")]
    assert manifests(beta) == [config("x-beta", a=1, t="beta")]
    assert build.documents[0].scalars == (("data", "a"),)
    assert [(one.name, one.value) for one in build.parameters] == [("A", "1")]


async def test_a_template_without_resources_renders_nothing(bench: Bench) -> None:
    bench.template()
    found = await bench.one()
    assert (found.documents, found.mapped, found.problems) == ([], (), ())


async def test_parameters_and_predefined_values_are_root_fields_of_a_go_template(bench: Bench) -> None:
    text = """
apiVersion: v1
kind: ConfigMap
metadata: {name: "{{ .Name | lower }}-config"}
data:
  appName: "{{ .Name }}"
  date: {{ now | date "2006-01-02" | quote }}
  place: {{ .NAMESPACE }}-{{ .namespace.metadata.labels.stage }}
  {{- if .Unset }}
  more: x
  {{- end }}
"""
    bench.template(parameters=[{"name": "Name", "value": "sample-App"}, {"name": "Unset"}], gotemplate=text)
    found = await bench.one()
    assert manifests(found) == [config("sample-app-config", appName="sample-App", date="2026-01-31", place="dev-dev")]
    assert found.documents[0].source == "gotemplate, line 2"


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        pytest.param("a: {{ .Nope }}", Reason.GOTEMPLATE_FAILED, id="an undeclared field"),
        pytest.param("a: {{ .TENANT }}", Reason.GOTEMPLATE_FAILED, id="the tenant of a namespace without one"),
        pytest.param("a: {{", Reason.GOTEMPLATE_FAILED, id="no template"),
        pytest.param('{{ env "HOME" }}', Reason.GOTEMPLATE_FAILED, id="the environment"),
        pytest.param("a: [", Reason.GOTEMPLATE_UNREADABLE, id="no YAML"),
        pytest.param("a: b", Reason.GOTEMPLATE_UNREADABLE, id="no object"),
        pytest.param("{apiVersion: v1, kind: A, metadata: 5}", Reason.GOTEMPLATE_UNREADABLE, id="no metadata"),
        pytest.param("{apiVersion: v1, kind: A, metadata: {name: 5}}", Reason.GOTEMPLATE_UNREADABLE, id="no name"),
        pytest.param("{apiVersion: v1, kind: A, metadata: {name: a, labels: 5}}", Reason.GOTEMPLATE_UNREADABLE, id="no labels"),
        pytest.param(
            "{apiVersion: v1, kind: A, metadata: {name: a, ownerReferences: 5}}", Reason.GOTEMPLATE_UNREADABLE, id="no owners"
        ),
        pytest.param("{apiVersion: v1, kind: AList, metadata: 5, items: [{}]}", Reason.GOTEMPLATE_UNREADABLE, id="no list"),
    ],
)
async def test_go_template_failure_has_the_reason_of_its_stage(bench: Bench, text: str, reason: Reason) -> None:
    bench.template(gotemplate=text, manifests=[config()])
    problem = await bench.problem()
    assert isinstance(problem, Invalid)
    assert problem.reason == reason
    assert str(problem).startswith("Template limits, resources.gotemplate: ")


async def test_manifest_made_invalid_by_a_parameter_fails_the_whole_template(bench: Bench) -> None:
    bench.template(parameters=[{"name": "NAME"}], manifests=[config("fine"), config("${{NAME}}")])
    problem = await bench.problem(NAME="5")
    assert isinstance(problem, Invalid)
    assert str(problem) == (
        "Template limits, resources.manifests: manifests[1]: v1/ConfigMap: metadata.name is not a string: quote it"
    )


async def test_chart_output_without_objects_fails_with_the_chart_reason(bench: Bench) -> None:
    bench.helm.text = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: x, labels: 5}\n"
    bench.template(helm={"chart": {"repository": {"name": "redis", "repoUrl": "https://charts.example.com"}}})
    problem = await bench.problem()
    assert (problem.reason, "metadata.labels is not a map" in str(problem)) == (Reason.HELM_FAILED, True)


async def test_all_sources_are_combined_with_their_write_options(bench: Bench) -> None:
    bench.secret("other/pull")
    role = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": "reader"}}
    bench.template(
        manifests=[config("m", gone=None), role],
        gotemplate="apiVersion: v1\nkind: ConfigMap\nmetadata: {name: g}\n",
        helm={"chart": {"repository": {"name": "redis", "repoUrl": "https://charts.example.com"}}},
        resourceMappings={"secrets": [{"name": "pull", "namespace": "other"}]},
    )
    found = await bench.one()
    assert [
        (one.manifest["metadata"]["name"], (one.write_options.owner or {})["kind"], one.write_options.retain)
        for one in found.documents
    ] == [
        ("m", "TemplateInstance", True),
        ("reader", "Template", True),
        ("g", "TemplateInstance", True),
        ("chart", "TemplateInstance", True),
        ("pull", "TemplateInstance", False),
    ]
    assert found.documents[0].manifest["data"] == {"gone": None}


async def test_document_of_an_unserved_kind_is_still_rendered(bench: Bench) -> None:
    async def resource(api_version: str, kind: str) -> Resource:
        if kind == "Sealed":
            raise Blocked(Reason.KIND_UNKNOWN, "not served")
        return CONFIG_MAPS

    bench.world.resource = resource  # type: ignore[method-assign]
    bench.template(manifests=[{**config(), "kind": "Sealed"}, config()])
    assert [one["kind"] for one in manifests(await bench.one())] == ["Sealed", "ConfigMap"]
