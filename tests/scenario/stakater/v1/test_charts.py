"""Charts that instances of v1 render with the real helm: from a repository with a login, and from a registry."""

from dataclasses import asdict

import pytest

from tests.support.api import Manifest, ref
from tests.support.chart_hosts import Serve, Start
from tests.support.charts import Login, Registry, Repository, chart
from tests.support.templates import TemplateStage

pytestmark = pytest.mark.e2e

KIND = "stakater.com/kind"

REDIS = """
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}}
data:
  port: {{ .Values.port | quote }}
  redisPort: {{ .Values.redisPort | quote }}
  types: {{ printf "%s %s" (kindOf .Values.port) (kindOf .Values.redisPort) | quote }}
  place: {{ .Release.Namespace }}
"""


def at(url: str, name: str, version: str = "14.6.0", **rest: object) -> Manifest:
    """`resources.helm` with a chart of this repository."""
    return {"chart": {"repository": {"name": name, "version": version, "repoUrl": url, **rest}}}


def credentials(stage: TemplateStage, secret: str, login: Login, namespace: str) -> Manifest:
    """Create a Secret with a login, and return the fields that refer to it."""
    stage.create(ref("v1", "Secret", secret, namespace) | {"stringData": asdict(login)})
    return {field: {"name": secret, "key": field, "namespace": namespace} for field in ("username", "password")}


def random_chart() -> bytes:
    """The chart that Template Operator's documentation names, with content written for this test."""
    return chart("random-chart", "0.0.15", templates={"settings.yaml": REDIS}, values={"port": 1, "redisPort": 2})


def distributed(stage: TemplateStage, helm: Start, url: str, login: Login) -> None:
    """Deploy the chart to two namespaces of the kind `system`."""
    spaces, shared = [stage.namespace(word, **{KIND: stage.mark}) for word in ("one", "two")], stage.namespace("shared-ns")
    source = at(url, "random-chart", "0.0.15", **credentials(stage, "repo-user", login, shared))
    stage.manager(charts=helm)
    template = stage.template("chart-deploy", helm={**source, "releaseName": "random-release"})
    selector = {"matchExpressions": [{"key": KIND, "operator": "In", "values": [stage.mark]}]}
    many = stage.cluster_instance("chart-deploy", template, selector, sync=True)
    for space in spaces:
        made = stage.there(ref("v1", "ConfigMap", "random-release", space), timeout=60)
        assert made["data"]["place"] == space
    stage.ready(many)


@pytest.mark.soak
def test_credentials_settings_and_values_reach_the_chart(stage: TemplateStage, helm: Start, serve: Serve) -> None:
    login = Login()
    repository = Repository(login)
    repository.add(chart("redis", "14.6.0", templates={"settings.yaml": REDIS}), "redis", "14.6.0")
    keys = credentials(stage, "redis-creds", login, stage.namespace("n1"))
    source = at(f"https://127.0.0.1:{serve(repository).port}", "redis", **keys)
    settings = [{"name": "port", "value": "6379", "forceString": False}]
    stage.manager(charts=helm)
    template = stage.template(
        "redis", helm={**source, "releaseName": "redis", "setValues": settings, "values": "redisPort: 6379\n"}
    )
    stage.deployed(stage.instance("redis", template, stage.home), timeout=60)
    live = stage.read(ref("v1", "ConfigMap", "redis", stage.home))
    assert live["data"] == {"port": "6379", "redisPort": "6379", "types": "int64 float64", "place": stage.home}


@pytest.mark.soak
def test_a_chart_of_a_registry_is_rendered_into_each_namespace_that_matches(
    stage: TemplateStage, helm: Start, serve: Serve
) -> None:
    login = Login()
    registry = Registry(login)
    registry.add(random_chart(), "stakater/charts/random-chart", "0.0.15")
    host = serve(registry)
    distributed(stage, helm, f"oci://127.0.0.1:{host.port}/stakater/charts/random-chart", login)
    assert sum("blobs/sha256" in path for path in host.asked) in (1, 2)  # the archive, and maybe its config


@pytest.mark.essential
def test_a_chart_of_a_repository_is_rendered_into_each_namespace_that_matches(
    stage: TemplateStage, helm: Start, serve: Serve
) -> None:
    login = Login()
    repository = Repository(login)
    repository.add(random_chart(), "random-chart", "0.0.15")
    host = serve(repository)
    distributed(stage, helm, f"https://127.0.0.1:{host.port}", login)
    assert host.count(".tgz") == 1


@pytest.mark.soak
def test_release_name_defaults_to_the_template_name_and_values_accept_parameters(
    stage: TemplateStage, helm: Start, serve: Serve
) -> None:
    repository = Repository()
    repository.add(random_chart(), "random-chart", "0.0.15")
    source = at(f"https://127.0.0.1:{serve(repository).port}", "random-chart", "0.0.15")
    stage.manager(charts=helm)
    parameters = [{"name": "PORT", "value": "6380"}]
    template = stage.template("random", parameters=parameters, helm={**source, "values": "redisPort: ${PORT}\n"})
    stage.deployed(stage.instance("random", template, stage.home, PORT="6381"), timeout=60)
    live = stage.read(ref("v1", "ConfigMap", template["metadata"]["name"], stage.home))
    assert live["data"] == {"port": "1", "redisPort": "6381", "types": "float64 float64", "place": stage.home}


@pytest.mark.soak
def test_refused_repository_login_is_reported_without_the_password(stage: TemplateStage, helm: Start, serve: Serve) -> None:
    repository = Repository(Login())
    repository.add(chart("redis", "14.6.0"), "redis", "14.6.0")
    stage.create(ref("v1", "Secret", "creds", stage.home) | {"stringData": {"user": "robot", "password": "wrong-horse"}})
    keys = {field: {"name": "creds", "key": key} for field, key in (("username", "user"), ("password",) * 2)}
    stage.manager(charts=helm)
    template = stage.template("redis", helm=at(f"https://127.0.0.1:{serve(repository).port}", "redis", **keys))
    status = stage.failed(stage.instance("redis", template, stage.home), timeout=60)["status"]
    assert status["reason"] == "RepositoryUnreachable"
    assert "unauthorized" in status["message"].lower()
    assert "wrong-horse" not in str(status)
    assert "secret page" not in str(status)
