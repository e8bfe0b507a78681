"""Charts that instances of v2 render with the real helm: public and private, from repositories and registries (cases B19-B21)."""

import json
from collections.abc import Callable

import pytest

from apis.stakater import V2
from tests.scenario.stakater.v2.published import (
    INGRESS,
    INGRESS_GIVEN,
    INGRESS_VALUES,
    WEB,
    WEB_GIVEN,
    WEB_VALUES,
    explicit,
    helm_of,
    literals,
)
from tests.support.api import Manifest, ref
from tests.support.chart_hosts import Serve, Start
from tests.support.charts import Login, Registry, Repository, chart
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, conditions, config, entries, message

VALID = {"Valid": ("True", "ValidationSucceeded"), "SourceAccessible": ("True", "RepositoryReachable")}
UNREACHABLE = {"Valid": ("Unknown", "RepositoryUnreachable"), "SourceAccessible": ("False", "RepositoryUnreachable")}
LABELS = {f"{V2}/instance", f"{V2}/instance-name", f"{V2}/instance-namespace", f"{V2}/instance-uid"}
PATIENCE = 60
"""Seconds until a program that starts on a busy machine has rendered."""


@pytest.mark.parametrize(
    ("version", "major"),
    [pytest.param("v3", "helm", id="v3", marks=pytest.mark.helm), pytest.param("v4", "helm4", id="v4", marks=pytest.mark.soak)],
)
def test_case_b19_a_chart_is_rendered_by_the_helm_that_the_template_names(
    stage: TemplateStage, serve: Serve, request: pytest.FixtureRequest, version: str, major: str
) -> None:
    """A release called nginx, with the replicas of the instance and the values of the Template, each object stamped."""
    start: Start = request.getfixturevalue(major)
    repository = Repository()
    archive = chart("nginx", "18.1.0", templates=WEB, values=WEB_VALUES)
    repository.add(archive, "nginx", "18.1.0")
    url = f"https://127.0.0.1:{serve(repository).port}"
    stage.manager(charts=start)
    team = stage.namespace("team-a")
    source = helm_of(url, "nginx", "18.1.0", version=version, releaseName="nginx", valuesTemplate=WEB_GIVEN)
    template = stage.v2_template(
        "nginx-template",
        stage.namespace("provider"),
        helm=source,
        parameters=literals(replicas="2"),
        targetNamespaces=explicit(team),
    )
    becomes(stage, template, VALID | {"DryRunRendered": ("True", "RenderSucceeded")}, PATIENCE)
    instance = stage.v2_instance("nginx", template, team, replicas="3")
    live = stage.phase(instance, timeout=PATIENCE)
    assert {(each["apiVersion"], each["kind"], each["name"]) for each in live["status"]["renderedResources"]} == {
        ("apps/v1", "Deployment", "nginx"),
        ("v1", "Service", "nginx"),
        ("policy/v1", "PodDisruptionBudget", "nginx"),
    }
    made = stage.read(ref("apps/v1", "Deployment", "nginx", team))
    assert made["spec"]["replicas"] == 3
    assert made["spec"]["template"]["spec"]["containers"][0]["image"] == "bitnamilegacy/nginx:1.27.0"
    assert made["metadata"]["annotations"]["helm"].startswith(f"{version}.")
    assert made["metadata"]["labels"].keys() >= LABELS
    assert stage.read(ref("v1", "Service", "nginx", team))["spec"]["type"] == "ClusterIP"


def test_case_b20_values_hold_the_instance_that_renders_a_chart_of_a_registry(
    stage: TemplateStage, helm: Start, serve: Serve
) -> None:
    """A host for each instance, called as it is; the release is called like the instance where the Template says nothing."""
    registry = Registry()
    registry.add(chart("my-chart", "0.1.0", templates=INGRESS, values=INGRESS_VALUES), "stakater/charts/my-chart", "0.1.0")
    source = helm_of(f"oci://127.0.0.1:{serve(registry).port}/stakater/charts", "my-chart", "0.1.0", valuesTemplate=INGRESS_GIVEN)
    stage.manager(charts=helm)
    parameters = literals(cpuLimit="500m", memLimit="256Mi")
    template = stage.v2_template("app", stage.home, helm=source, parameters=parameters)
    for word in ("blue", "green"):
        instance = stage.v2_instance(word, template, stage.home)
        name = instance["metadata"]["name"]
        live = stage.phase(instance, timeout=PATIENCE)
        assert entries(live) == {name: "", f"{name}-limits": ""}
        (rule,) = stage.read(ref("networking.k8s.io/v1", "Ingress", name, stage.home))["spec"]["rules"]
        assert rule["host"] == f"{name}.example.com"
        assert stage.read(config(f"{name}-limits", stage.home))["data"] == {"cpu": "500m", "memory": "256Mi"}


def basic(login: Login, _port: int) -> Manifest:
    """A Secret's content with a user and a password."""
    return {"type": "Opaque", "stringData": {"username": login.username, "password": login.password}}


def docker_config(login: Login, port: int) -> Manifest:
    """A pull secret's content."""
    content = json.dumps({"auths": {f"127.0.0.1:{port}": {"auth": login.encoded}}})
    return {"type": "kubernetes.io/dockerconfigjson", "stringData": {".dockerconfigjson": content}}


Layout = Callable[[Login, int], Manifest]


def private(serve: Serve, login: Login, scheme: str) -> tuple[str, int]:
    """The address of a repository or a registry that has my-chart 1.4.0 for this login alone, and its port."""
    archive = chart("my-chart", "1.4.0")
    if scheme == "oci":
        registry = Registry(login)
        registry.add(archive, "stakater/charts/my-chart", "1.4.0")
        port = serve(registry).port
        return f"oci://127.0.0.1:{port}/stakater/charts", port
    repository = Repository(login)
    repository.add(archive, "my-chart", "1.4.0")
    port = serve(repository).port
    return f"https://127.0.0.1:{port}", port


@pytest.mark.parametrize(
    ("scheme", "layout"),
    [
        pytest.param("https", basic, id="an HTTPS repository"),
        pytest.param("oci", basic, id="a registry"),
        pytest.param("oci", docker_config, id="a registry, by a docker config"),
    ],
)
def test_case_b21_a_private_chart_is_pulled_with_the_login_of_a_secret(
    stage: TemplateStage, helm: Start, serve: Serve, scheme: str, layout: Layout
) -> None:
    """Of the Template's namespace; a wrong one is an Error that says unauthorized, and neither shows nor holds up anything."""
    login = Login("ci-user")
    url, port = private(serve, login, scheme)
    stage.manager(charts=helm)
    made = {}
    for word, given in {"right": login, "wrong": Login("ci-user", "wrong-horse")}.items():
        stage.create(ref("v1", "Secret", word, stage.home) | layout(given, port))
        made[word] = stage.v2_template(word, stage.home, helm=helm_of(url, "my-chart", "1.4.0", word, releaseName=f"of-{word}"))
    becomes(stage, made["right"], VALID, PATIENCE)
    stage.phase(stage.v2_instance("right", made["right"], stage.home), timeout=PATIENCE)
    assert stage.read(config("of-right-settings", stage.home))["data"] == {"greeting": "hello"}
    live = becomes(stage, made["wrong"], UNREACHABLE, PATIENCE)
    said = message(live, "SourceAccessible")
    assert live["status"]["phase"] == "Error"
    assert "DryRunRendered" not in conditions(live)
    assert said.startswith("source access failed: failed to pull chart my-chart 1.4.0")
    assert "unauthorized" in said
    assert "wrong-horse" not in said
    assert "secret page" not in said
