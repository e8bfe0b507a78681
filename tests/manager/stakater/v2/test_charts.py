"""Charts of v2: the release, its values and its credentials."""

from collections.abc import AsyncIterator, Callable, Iterator
from typing import Any

import pytest

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.reconcile.read.rendered_instance import RenderedInstance
from copyhold.manager.render.helm.archives import RepositoryUnreachable
from copyhold.manager.render.helm.chart import ChartRef
from copyhold.manager.render.helm.charts import Charts
from tests.manager.render.helm.conftest import LOOPBACK, helm_programs
from tests.manager.stakater.v2.rendered import Bench, Recorder, helm, instance, secret, template
from tests.support.charts import Host, Login, Repository, chart, served

__all__ = ["helm_programs"]

Make = Callable[..., Bench]
AUTH = {"auth": {"secretRef": {"name": "creds"}}}
VALUES = "replicaCount: {{ .parameters.replicas }}\nhost: {{ .instance.name }}.example.com\n"
REPLICAS = {"name": "replicas", "type": "number", "value": "2"}
NGINX = ChartRef("https://charts.example.com", "nginx", "18.1.0")


@pytest.fixture
def recorder() -> Recorder:
    """A fake chart renderer."""
    return Recorder()


async def test_a_release_has_the_name_of_its_instance_and_rendered_values(bench: Make, recorder: Recorder) -> None:
    found = await bench(charts=recorder).manifests(
        template(None, REPLICAS, helm=helm(valuesTemplate=VALUES)), instance({"name": "replicas", "value": "3"})
    )
    (release,) = recorder.releases
    assert (release.name, release.namespace, release.major, release.chart) == ("my-app", "team-a", 3, NGINX)
    assert release.values == "replicaCount: 3\nhost: my-app.example.com\n"
    assert [one["metadata"]["name"] for one in found] == ["my-app"]


@pytest.mark.parametrize(
    ("given", "name", "major"),
    [(helm(releaseName="web", version="v4"), "web", 4), (helm(version="v3"), "my-app", 3)],
)
async def test_template_can_set_the_release_name_and_the_helm_version(
    bench: Make, recorder: Recorder, given: Manifest, name: str, major: int
) -> None:
    await bench(charts=recorder).manifests(template(None, helm=given), instance())
    assert [(release.name, release.major, release.values) for release in recorder.releases] == [(name, major, "")]


async def test_invalid_release_name_is_reported(bench: Make, recorder: Recorder) -> None:
    """An instance may have a longer name than a release."""
    problem = await bench(charts=recorder).problem(template(None, helm=helm()), instance(name="a" * 54))
    assert problem.reason is Reason.TEMPLATE_EXECUTION_FAILED
    assert str(problem) == (f"the release would be called {'a' * 54}, which is longer than 53 characters: set helm.releaseName")


@pytest.mark.parametrize(
    ("values", "message"),
    [
        ("- a", "helm.valuesTemplate: must be a YAML mapping, but is a list: write `name: value` pairs"),
        ("{{ .parameters.nope }}", 'executing "helm.valuesTemplate" at <.parameters.nope>: map has no entry for key "nope"'),
        ("a: {", "helm.valuesTemplate, line 2 of the rendered text"),
    ],
)
async def test_values_that_are_not_a_mapping_fail_before_the_pull(
    bench: Make, recorder: Recorder, values: str, message: str
) -> None:
    problem = await bench(charts=recorder).problem(template(None, helm=helm(valuesTemplate=values)), instance())
    assert (problem.reason, recorder.releases) == (Reason.TEMPLATE_EXECUTION_FAILED, [])
    assert message in str(problem)


@pytest.mark.parametrize(
    ("data", "expected"),
    [
        pytest.param({"username": "u", "password": "p"}, ("u", "p", b""), id="user and password"),
        pytest.param({"username": "u\n", "password": "p\n"}, ("u", "p", b""), id="with a trailing newline"),
        pytest.param({"username": "u", "token": "t"}, ("u", "t", b""), id="a token is used as the password"),
        pytest.param({"username": "u", "password": "p", "token": "t"}, ("u", "p", b""), id="the password wins over a token"),
        pytest.param({"_dockerconfigjson": "{}"}, ("", "", b"{}"), id="a Docker config"),
        pytest.param({"username": "u", "password": "p", "_dockerconfigjson": "{}"}, ("u", "p", b"{}"), id="both"),
    ],
)
async def test_credentials_come_from_the_namespace_of_the_template(
    bench: Make, recorder: Recorder, data: dict[str, str], expected: tuple[str, str, bytes]
) -> None:
    used = bench(secret("creds", "foo", **data), secret("creds", "team-a", username="wrong", password="wrong"), charts=recorder)
    await used.manifests(template(None, helm=helm(repository=AUTH)), instance())
    pulled = recorder.releases[0].chart
    assert (pulled.username, pulled.password, pulled.docker_config) == expected
    assert [(source.namespace, source.name) for source in used.sources] == [("foo", "creds")]


@pytest.mark.parametrize(
    ("objects", "message"),
    [
        ([], "Secret creds of auth.secretRef does not exist: create it in the namespace of the Template"),
        (
            [secret("creds", "foo", user="u")],
            "Secret creds of auth.secretRef has no credentials: "
            "add the keys username and password, or for a registry .dockerconfigjson",
        ),
        (
            [secret("creds", "foo", password=b"\xff")],
            "Secret creds of auth.secretRef: key password is not UTF-8 text: correct it",
        ),
    ],
)
async def test_unusable_credentials_are_reported_without_their_values(
    bench: Make, recorder: Recorder, objects: list[Manifest], message: str
) -> None:
    problem = await bench(*objects, charts=recorder).problem(template(None, helm=helm(repository=AUTH)), instance())
    assert isinstance(problem, Blocked)
    assert (problem.reason, recorder.releases) == (Reason.REPOSITORY_UNREACHABLE, [])
    assert str(problem) == f"failed to pull chart: its credentials: {message}"


async def test_pull_failure_and_render_failure_are_distinguished(bench: Make) -> None:
    gone = Recorder(problem=RepositoryUnreachable("failed to pull chart nginx 18.1.0: unauthorized"))
    refused = Recorder(problem=Invalid(Reason.HELM_FAILED, "helm: no"))
    problems = [await bench(charts=charts).problem(template(None, helm=helm()), instance()) for charts in (gone, refused, None)]
    assert [problem.reason for problem in problems] == [
        Reason.REPOSITORY_UNREACHABLE,
        Reason.TEMPLATE_EXECUTION_FAILED,
        Reason.REPOSITORY_UNREACHABLE,
    ]
    assert isinstance(problems[0], RepositoryUnreachable)
    assert "add it to the image, or pass its path with --helm" in str(problems[2])


async def test_hooks_are_not_objects_of_the_instance(bench: Make) -> None:
    def hook(path: str, kind: str, name: str, event: str = "pre-install") -> str:
        metadata = f"{{{name}, annotations: {{helm.sh/hook: {event}}}}}"
        return f"---\n# Source: app/{path}.yaml\napiVersion: v1\nkind: {kind}\nmetadata: {metadata}\n"

    text = (
        hook("charts/db/crds/a", "CustomResourceDefinition", "name: installed")
        + hook("templates/crds/b", "CustomResourceDefinition", "name: templated")
        + hook("templates/c", "Pod", "generateName: migrate-", "post-install")
        + hook("templates/d", "Pod", "name: cleanup", "pre-delete")
    )
    made = await bench(charts=Recorder(text=text)).made(template(None, helm=helm()), instance())
    assert isinstance(made, RenderedInstance)
    assert [one.manifest["metadata"]["name"] for one in made.documents] == ["installed"]
    assert [one.name for one in made.hooks] == ["templated", "migrate-", "cleanup"]


async def test_secret_values_are_removed_from_helm_errors(bench: Make, recorder: Recorder) -> None:
    parameters = ({"name": "a"}, {"name": "b"})
    given = ({"name": "a", "valueFrom": {"secretKeyRef": {"name": "db", "key": "k"}}}, {"name": "b", "value": "shown"})
    await bench(secret("db", k="swordfish"), charts=recorder).manifests(
        template(None, *parameters, helm=helm(valuesTemplate="a: {{ .parameters.a }}")), instance(*given)
    )
    assert recorder.releases[0].withheld == {"swordfish"}


# With helm itself.


@pytest.fixture
async def charts(helm_programs: dict[int, str]) -> AsyncIterator[Charts]:
    """Charts from loopback, rendered by helm 3 and 4."""
    charts = Charts(list(helm_programs.values()), allowed=[LOOPBACK])
    yield charts
    await charts.close()


@pytest.fixture
def host() -> Iterator[Host]:
    """A repository that requires a login."""
    repository = Repository(Login())
    repository.add(chart(), "hello", "1.0.0")
    with served(repository) as host:
        yield host


@pytest.mark.e2e
@pytest.mark.parametrize("version", ["v3", pytest.param("v4", marks=pytest.mark.soak)])
async def test_a_private_chart_is_pulled_and_rendered(bench: Make, charts: Charts, host: Host, version: str) -> None:
    of_chart: Any = {"url": f"http://127.0.0.1:{host.port}", "name": "hello", "version": "1.0.0", **AUTH}
    creds = secret("creds", "foo", username="robot", password=Login().password)
    given = template(None, helm=helm(repository=of_chart, version=version, valuesTemplate="greeting: {{ .instance.name }}"))
    found = await bench(creds, charts=charts).manifests(given, instance())
    assert [(one["metadata"]["name"], one["data"]) for one in found] == [("my-app-settings", {"greeting": "my-app"})]


@pytest.mark.soak
async def test_wrong_password_is_reported_as_unauthorized(bench: Make, charts: Charts, host: Host) -> None:
    of_chart: Any = {"url": f"http://127.0.0.1:{host.port}", "name": "hello", "version": "1.0.0", **AUTH}
    creds = secret("creds", "foo", username="robot", password="wrong")
    problem = await bench(creds, charts=charts).problem(template(None, helm=helm(repository=of_chart)), instance())
    assert problem.reason is Reason.REPOSITORY_UNREACHABLE
    assert "unauthorized" in str(problem)
    assert "secret page" not in str(problem)
