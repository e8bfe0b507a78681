"""Rendering in v1: all forms of parameters, and Go templates."""

from datetime import UTC, datetime, timedelta

import pytest

from copyhold.policy.substitution import TENANT_LABEL
from tests.scenario.stakater.v1.published import (
    CIDR,
    CIDR_PARAMETER,
    LIMITS,
    deny_cross_traffic,
    limit_range,
    limits_at,
    limits_of,
)
from tests.support.api import ref
from tests.support.stage import config_map
from tests.support.templates import TemplateStage


@pytest.mark.soak(but="the default")
@pytest.mark.parametrize("given", [{}, {"CIDR_IP": "172.16.0.0/12"}], ids=["the default", "what the instance sets"])
def test_expression_that_yaml_parses_as_a_string_stays_a_string(stage: TemplateStage, given: dict[str, str]) -> None:
    build = stage.namespace("build")
    stage.manager()
    template = stage.template("networkpolicy", deny_cross_traffic(), parameters=CIDR_PARAMETER)
    instance = stage.instance("networkpolicy", template, build, **given)
    expected = deny_cross_traffic(build, given.get("CIDR_IP", CIDR))
    assert stage.there(expected)["spec"] == expected["spec"]
    stage.deployed(instance)


@pytest.mark.soak
def test_numbers_are_parsed_and_names_contain_the_namespace(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.template("limits", limit_range(), parameters=LIMITS)
    instance = stage.instance("limits", template, stage.home, DEFAULT_CPU_LIMIT="1.5", DEFAULT_CPU_REQUESTS="1")
    assert limits_of(stage, stage.home) == ("1500m", "1")
    stage.deployed(instance)


@pytest.mark.soak
def test_each_matching_namespace_is_rendered_separately(stage: TemplateStage) -> None:
    tenants = [stage.name(word) for word in ("alpha", "beta", "gamma")]
    alpha, beta, gamma = (stage.namespace(f"of-{tenant}", **{TENANT_LABEL: tenant}) for tenant in tenants)
    stage.manager()
    template = stage.template("limits", limit_range(), parameters=LIMITS)
    selector = {"matchExpressions": [{"key": TENANT_LABEL, "operator": "In", "values": tenants[:2]}]}
    stage.cluster_instance("limits", template, selector, DEFAULT_CPU_LIMIT="1.5", DEFAULT_CPU_REQUESTS="1")
    assert [limits_of(stage, space) for space in (alpha, beta)] == [("1500m", "1")] * 2
    stage.api.get(limits_at(gamma)).expect(404)


@pytest.mark.soak
def test_omitted_parameters_get_their_defaults(stage: TemplateStage) -> None:
    stage.manager()
    instance = stage.instance("limits", stage.template("limits", limit_range(), parameters=LIMITS), stage.home)
    assert limits_of(stage, stage.home) == ("1", "500m")
    stage.deployed(instance)


@pytest.mark.soak
def test_a_value_that_does_not_fit_its_validation_fails(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.template("limits", limit_range(), parameters=LIMITS)
    instance = stage.instance("limits", template, stage.home, DEFAULT_CPU_REQUESTS="abc")
    status = stage.failed(instance)["status"]
    assert status["reason"] == "ErrorReplaceParameters"
    assert "the value of parameter DEFAULT_CPU_REQUESTS does not match validation" in status["message"]
    assert template["metadata"]["name"] in status["message"]
    stage.api.get(limits_at(stage.home)).expect(404)
    stage.edit(instance, parameters=[])
    stage.deployed(instance)
    assert limits_of(stage, stage.home) == ("1", "500m")


@pytest.mark.soak
def test_a_go_template_has_parameters_as_root_fields_and_the_functions_of_sprig(stage: TemplateStage) -> None:
    text = """
apiVersion: v1
kind: ConfigMap
metadata:
  name: "{{ .Name | lower }}-config"
  labels: {app: "{{ .Name | lower }}"}
data:
  appName: "{{ .Name }}"
  logLevel: "{{ .LogLevel }}"
  configVersion: "{{ now | date "20060102" }}"
  created: {{ now | date "2006-01-02" | quote }}
"""
    stage.manager()
    parameters = [{"name": "Name", "value": "sample-App"}, {"name": "LogLevel", "value": "INFO"}]
    template = stage.template("inline-gotemplate", gotemplate=text, parameters=parameters)
    before = datetime.now(UTC).date()
    instance = stage.instance("sample", template, stage.home)
    live = stage.there(ref("v1", "ConfigMap", "sample-app-config", stage.home))
    data = live["data"]
    assert (data["appName"], data["logLevel"], live["metadata"]["labels"]["app"]) == ("sample-App", "INFO", "sample-app")
    assert data["created"] in {str(before), str(before + timedelta(days=1))}
    assert data["configVersion"] == data["created"].replace("-", "")
    stage.deployed(instance)


@pytest.mark.soak
@pytest.mark.parametrize(
    ("text", "reason"),
    [
        pytest.param("a: {{ .Nope }}", "ErrorRenderingGoTemplate", id="does not execute"),
        pytest.param("a: [", "ErrorParsingGoTemplate", id="renders invalid YAML"),
    ],
)
def test_failed_go_template_reports_the_stage(stage: TemplateStage, text: str, reason: str) -> None:
    stage.manager()
    instance = stage.instance("broken", stage.template("broken", gotemplate=text), stage.home)
    assert stage.failed(instance)["status"]["reason"] == reason


@pytest.mark.soak
def test_escaped_and_undeclared_references_stay_unchanged(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.template("env", config_map("env", {"a": "$${HOME}", "b": "${PATH}:${NAMESPACE}", "c": "${{X}}"}))
    stage.instance("env", template, stage.home)
    live = stage.there(ref("v1", "ConfigMap", "env", stage.home))
    assert live["data"] == {"a": "${HOME}", "b": f"${{PATH}}:{stage.home}", "c": "${{X}}"}


@pytest.mark.soak
@pytest.mark.parametrize(("written", "good"), [("${{REPLICA_COUNT}}", True), ("${REPLICA_COUNT}", False)])
def test_expression_yields_a_number_and_a_reference_a_string(stage: TemplateStage, written: str, good: bool) -> None:
    labels = {"matchLabels": {"app": "web"}}
    pod = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "web", "image": "nginx"}]}}
    deployment = {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web"},
        "spec": {"replicas": written, "selector": labels, "template": pod},
    }
    stage.manager()
    template = stage.template("web", deployment, parameters=[{"name": "REPLICA_COUNT", "value": "0"}])
    instance = stage.instance("web", template, stage.home)
    if good:
        assert stage.there(ref("apps/v1", "Deployment", "web", stage.home))["spec"]["replicas"] == 0
    else:
        assert "replicas" in stage.failed(instance)["status"]["message"]


@pytest.mark.soak
def test_instance_recovers_when_a_missing_namespace_label_is_added(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.template("stage", config_map("stage", {"stage": "${namespace.metadata.labels.stage}"}))
    instance = stage.instance("stage", template, stage.home)
    status = stage.failed(instance)["status"]
    assert status["reason"] == "ErrorReplaceParameters"
    assert "has no label stage: set it" in status["message"]
    stage.api.merge_patch(ref("v1", "Namespace", stage.home), {"metadata": {"labels": {"stage": "dev"}}}).expect(200)
    assert stage.there(ref("v1", "ConfigMap", "stage", stage.home))["data"] == {"stage": "dev"}
    stage.deployed(instance)
