"""The guide "Deploying Helm Charts": a Template renders a chart from a repository or a registry with the real helm."""

import pytest

from tests.scenario.stakater.v2.guides.manifests import create, dry_run, instance_of, load
from tests.support.api import ref
from tests.support.chart_hosts import Serve, Start
from tests.support.charts import Registry, Repository, chart
from tests.support.templates import V2, TemplateStage
from tests.support.v2 import conditions, config, entries, message

PATIENCE = 60
"""Seconds that helm may need on a busy machine."""

FILES = {
    "settings.yaml": """
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  annotations: {helm: {{ .Capabilities.HelmVersion.Version }}}
data:
  workers: {{ .Values.workers | quote }}
  url: {{ .Values.web.scheme }}://{{ .Values.web.host }}
""",
    "budget.yaml": """
apiVersion: {{ ternary "policy/v1" "policy/v1beta1" (semverCompare ">=1.21-0" .Capabilities.KubeVersion.Version) }}
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}-budget
spec:
  maxUnavailable: 1
""",
}
WIKI = chart("wiki", "2.3.0", templates=FILES, values={"workers": 1, "web": {"scheme": "https", "host": "localhost"}})

TEMPLATE = """
apiVersion: templates.v2.stakater.com/v2alpha1
kind: Template
metadata:
  name: wiki
  namespace: ${home}
spec:
  parameters:
  - {name: workers, value: "2"}
  - name: domain
  helm:
    chart:
      repository: {url: "${url}", name: wiki, version: "${version}"}
    valuesTemplate: |
      workers: {{ .parameters.workers }}
      web:
        host: {{ .instance.name }}.{{ .parameters.domain }}
"""

DOMAIN = "{name: domain, value: example.com}"


def repository_url(serve: Serve) -> str:
    """Serve the chart from an HTTPS repository."""
    repository = Repository()
    repository.add(WIKI, "wiki", "2.3.0")
    return f"https://127.0.0.1:{serve(repository).port}"


@pytest.mark.parametrize(
    ("major", "fixture"),
    [pytest.param("v3", "helm", id="v3", marks=pytest.mark.e2e), pytest.param("v4", "helm4", id="v4", marks=pytest.mark.soak)],
)
def test_a_chart_of_a_repository_is_rendered_with_the_values_of_the_instance(
    stage: TemplateStage, serve: Serve, request: pytest.FixtureRequest, major: str, fixture: str
) -> None:
    stage.manager(charts=request.getfixturevalue(fixture))
    text = f"{TEMPLATE}    releaseName: docs\n    version: {major}\n"
    (template,) = create(stage, text, url=repository_url(serve), version="2.3.0")
    assert conditions(stage.phase(template, "Valid", PATIENCE)) == {
        "Valid": ("True", "ValidationSucceeded"),
        "ParametersValid": ("True", "AllParametersResolved"),
        "SourceAccessible": ("True", "RepositoryReachable"),
        "DryRunRendered": ("True", "RenderSucceeded"),
    }
    instance = instance_of(stage, template, "handbook", f"[{DOMAIN}, {{name: workers, value: '5'}}]")
    assert entries(stage.phase(instance, timeout=PATIENCE)) == {"docs": "", "docs-budget": ""}
    settings = stage.read(config("docs", stage.home))
    assert settings["data"] == {"workers": "5", "url": "https://handbook.example.com"}
    assert settings["metadata"]["annotations"]["helm"].startswith(f"{major}.")
    assert settings["metadata"]["labels"][f"{V2}/instance"] == "handbook"
    stage.delete(instance)
    stage.gone(ref("policy/v1", "PodDisruptionBudget", "docs-budget", stage.home))


@pytest.mark.soak
def test_each_instance_of_a_chart_of_a_registry_gets_its_own_release_name_and_host(
    stage: TemplateStage, helm: Start, serve: Serve
) -> None:
    registry = Registry()
    registry.add(WIKI, "platform/wiki", "2.3.0")
    stage.manager(charts=helm)
    (template,) = create(stage, TEMPLATE, url=f"oci://127.0.0.1:{serve(registry).port}/platform", version="2.3.0")
    for name in ("blue", "green"):
        instance = instance_of(stage, template, name, f"[{DOMAIN}]")
        stage.phase(instance, timeout=PATIENCE)
        assert stage.read(config(name, stage.home))["data"] == {"workers": "2", "url": f"https://{name}.example.com"}


@pytest.mark.soak
def test_a_version_that_cannot_be_pulled_is_an_error_of_the_template(stage: TemplateStage, helm: Start, serve: Serve) -> None:
    stage.manager(charts=helm)
    (template,) = create(stage, TEMPLATE, url=repository_url(serve), version="9.0.0")
    live = stage.phase(template, "Error", PATIENCE)
    assert conditions(live)["SourceAccessible"] == ("False", "RepositoryUnreachable")
    assert message(live, "SourceAccessible").startswith("source access failed: failed to pull chart")


def test_the_api_server_accepts_only_an_exact_version_and_a_known_scheme(stage: TemplateStage) -> None:
    def status(version: str, url: str = "https://charts.example.com") -> int:
        return dry_run(stage, load(stage, TEMPLATE, url=url, version=version)[0]).status

    assert [status(version) for version in ("2.3.0", "v2.3.0", "2.3.0-beta.2+build")] == [201] * 3
    assert [status(version) for version in ("latest", "2.x", "^2.3.0")] == [422] * 3
    assert status("2.3.0", "git://charts.example.com") == 422
