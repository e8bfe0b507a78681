"""Charts of v1: what helm is asked for, and whose Secrets are read for it."""

from dataclasses import replace

import pytest

from apis.meta import Manifest
from apis.problems import Blocked, Invalid, Problem, Unavailable
from apis.reasons import Reason
from manager.render.helm.chart import ChartRef, Release
from manager.stakater.library import library
from manager.stakater.rendering import TemplateSource
from tests.support.v1rendering import Bench, config, manifests

REPOSITORY = {"name": "redis", "repoUrl": "https://charts.example.com", "version": "14.6.${PATCH}"}


async def test_a_chart_is_rendered_with_values_settings_and_credentials(bench: Bench) -> None:
    """A7: parameters reach all fields; credentials are read where their reference says."""
    bench.secret("other/creds", user="u", password="p")
    key = {"name": "creds", "namespace": "other"}
    repository = {**REPOSITORY, "username": {**key, "key": "user"}, "password": {**key, "key": "password"}}
    settings = [{"name": "port", "value": "${PORT}"}, {"name": "tag", "value": "1,2", "forceString": True}]
    chart = {"chart": {"repository": repository}, "releaseName": "redis", "setValues": settings, "values": "redisPort: ${PORT}"}
    bench.template(parameters=[{"name": "PORT", "value": "63,79"}, {"name": "PATCH", "value": "0"}], helm=chart)
    found = await bench.one()
    assert [document.source for document in found.documents] == ["helm, line 1"]
    (release,) = bench.helm.asked
    assert release == Release(
        ChartRef("https://charts.example.com", "redis", "14.6.0", "u", "p"),
        "redis",
        "dev",
        '{"redisPort":"63,79"}',
        (("port", r"63\,79", False), ("tag", "1,2", True)),
    )


@pytest.mark.parametrize(
    ("written", "forced"), [("${PATCH}", True), ("null", False), ("${{PATCH}}", False), ("${{UNSET}}", False)]
)
async def test_only_an_expression_can_remove_a_default_of_a_chart(bench: Bench, written: str, forced: bool) -> None:
    """`--set x=null` does so; that is for the Template's author to say."""
    chart = {"chart": {"repository": REPOSITORY}, "setValues": [{"name": "x", "value": written}]}
    bench.template(parameters=[{"name": "PATCH", "value": "null"}, {"name": "UNSET"}], helm=chart)
    await bench.one()
    assert bench.helm.asked[0].sets == (("x", "null", forced),)


async def test_a_release_is_called_like_its_template_and_needs_no_credentials(bench: Bench) -> None:
    """Nothing is read then, and the latest version is asked for."""
    bench.template("redis", helm={"chart": {"repository": {"name": "redis", "repoUrl": "https://charts.example.com"}}})
    await bench.one(template="redis")
    assert bench.helm.asked == [Release(ChartRef("https://charts.example.com", "redis"), "redis", "dev")]
    assert bench.world.reads == []


async def test_credentials_without_a_namespace_are_those_of_the_target(bench: Bench) -> None:
    """Never the manager's own; each namespace is watched for itself."""
    bench.secret("dev/creds", password="dev")
    bench.secret("build/creds", password="build")
    repository = {**REPOSITORY, "password": {"name": "creds", "key": "password"}}
    bench.template(helm={"chart": {"repository": repository}})
    await bench.made("dev", "build", kind="ClusterTemplateInstance")
    assert sorted((release.namespace, release.chart.password) for release in bench.helm.asked) == [
        ("build", "build"),
        ("dev", "dev"),
    ]
    assert bench.inputs is not None
    assert {source.namespace: units for source, units in bench.inputs.sources.items()} == {"dev": {"dev"}, "build": {"build"}}


async def test_an_instance_does_not_choose_the_secret_that_is_read(bench: Bench) -> None:
    """A parameter in the name of a Secret stays as it is written."""
    repository = {**REPOSITORY, "password": {"name": "${PATCH}", "key": "password", "namespace": "other"}}
    bench.template(parameters=[{"name": "PATCH"}], helm={"chart": {"repository": repository}})
    await bench.problem(PATCH="creds")
    assert bench.world.reads == ["secrets other/${PATCH}"]


@pytest.mark.parametrize(
    ("change", "kind", "reason", "said"),
    [
        pytest.param({"repoUrl": ""}, Invalid, Reason.HELM_FAILED, "chart.repository.repoUrl is missing: add it", id="no url"),
        pytest.param(
            {"password": {"name": "nope", "key": "k", "namespace": "other"}},
            Blocked,
            Reason.HELM_FAILED,
            "chart.repository.password: Secret other/nope does not exist: create it",
            id="no Secret",
        ),
        pytest.param(
            {"username": {"name": "creds", "key": "k", "namespace": "other"}},
            Blocked,
            Reason.HELM_FAILED,
            "chart.repository.username: Secret other/creds: there is no key k: add it",
            id="no key",
        ),
        pytest.param(
            {"password": {"name": "keys", "key": "k", "namespace": "copyhold-system"}},
            Blocked,
            Reason.HELM_FAILED,
            "chart.repository.password: Secret copyhold-system/keys is in the controller's namespace, which Templates "
            "cannot read: move it to another namespace",
            id="the manager's own namespace",
        ),
    ],
)
async def test_a_chart_that_cannot_be_asked_for_says_what_is_missing(
    bench: Bench, change: Manifest, kind: type[Problem], reason: Reason, said: str
) -> None:
    """Template, field and remedy, and nothing of the Secret."""
    bench.secret("other/creds", password="s3cret")
    bench.template(helm={"chart": {"repository": {**REPOSITORY, **change}}}, manifests=[config()])
    problem = await bench.problem()
    assert type(problem) is kind
    assert (problem.reason, str(problem)) == (reason, f"Template limits, resources.helm: {said}")
    assert bench.helm.asked == []


async def test_what_helm_says_keeps_the_whole_template(bench: Bench) -> None:
    """With the reason that it has, and its time to try again."""
    bench.template(helm={"chart": {"repository": REPOSITORY}}, manifests=[config()])
    bench.helm.problem = Unavailable("failed to pull chart", reason=Reason.REPOSITORY_UNREACHABLE, retry_after=60)
    problem = await bench.problem()
    assert isinstance(problem, Unavailable)
    assert (problem.reason, problem.retry_after) == (Reason.REPOSITORY_UNREACHABLE, 60)
    bench.helm.problem, bench.helm.text = None, "a: ["
    assert (await bench.problem()).reason == Reason.HELM_FAILED


async def test_hooks_of_other_times_are_no_objects(bench: Bench) -> None:
    """A job for the deletion of a release would run at once."""
    job = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: x, annotations: {helm.sh/hook: pre-delete}}\n---\n"
    bench.helm.text = job + bench.helm.text
    bench.template(helm={"chart": {"repository": REPOSITORY}})
    assert [one["metadata"]["name"] for one in manifests(await bench.one())] == ["chart"]


async def test_without_helm_the_remedy_is_told(bench: Bench) -> None:
    """A manager without charts still renders everything else."""
    bench.plan_ctx = replace(bench.plan_ctx, instances=TemplateSource(library(bench.plan_ctx).templates))
    bench.template(helm={"chart": {"repository": REPOSITORY}})
    bench.template("plain", manifests=[config()])
    problem = await bench.problem()
    assert isinstance(problem, Blocked)
    assert "the controller has no helm program" in str(problem)
    assert manifests(await bench.one(template="plain")) == [config()]
