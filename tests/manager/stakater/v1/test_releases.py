"""Charts of v1: the release that helm renders, and the Secrets that are read for it."""

from dataclasses import replace

import pytest

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Invalid, Problem, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.render.helm.chart import ChartRef, Release
from copyhold.manager.stakater.library import library
from copyhold.manager.stakater.rendering import TemplateSource
from tests.support.v1rendering import Bench, config, manifests

REPOSITORY = {"name": "redis", "repoUrl": "https://charts.example.com", "version": "14.6.${PATCH}"}


async def test_a_chart_is_rendered_with_values_settings_and_credentials(bench: Bench) -> None:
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
    """`--set x=null` removes a default, and only the author of the Template may decide that."""
    chart = {"chart": {"repository": REPOSITORY}, "setValues": [{"name": "x", "value": written}]}
    bench.template(parameters=[{"name": "PATCH", "value": "null"}, {"name": "UNSET"}], helm=chart)
    await bench.one()
    assert bench.helm.asked[0].sets == (("x", "null", forced),)


async def test_release_name_defaults_to_the_template_name_and_credentials_are_optional(bench: Bench) -> None:
    bench.template("redis", helm={"chart": {"repository": {"name": "redis", "repoUrl": "https://charts.example.com"}}})
    await bench.one(template="redis")
    assert bench.helm.asked == [Release(ChartRef("https://charts.example.com", "redis"), "redis", "dev")]
    assert bench.world.reads == []


async def test_credentials_default_to_the_target_namespace(bench: Bench) -> None:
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
            id="the controller's namespace",
        ),
    ],
)
async def test_missing_chart_url_or_credentials_are_reported(
    bench: Bench, change: Manifest, kind: type[Problem], reason: Reason, said: str
) -> None:
    bench.secret("other/creds", password="s3cret")
    bench.template(helm={"chart": {"repository": {**REPOSITORY, **change}}}, manifests=[config()])
    problem = await bench.problem()
    assert type(problem) is kind
    assert (problem.reason, str(problem)) == (reason, f"Template limits, resources.helm: {said}")
    assert bench.helm.asked == []


async def test_helm_error_fails_the_whole_template(bench: Bench) -> None:
    bench.template(helm={"chart": {"repository": REPOSITORY}}, manifests=[config()])
    bench.helm.problem = Unavailable("failed to pull chart", reason=Reason.REPOSITORY_UNREACHABLE, retry_after=60)
    problem = await bench.problem()
    assert isinstance(problem, Unavailable)
    assert (problem.reason, problem.retry_after) == (Reason.REPOSITORY_UNREACHABLE, 60)
    bench.helm.problem, bench.helm.text = None, "a: ["
    assert (await bench.problem()).reason == Reason.HELM_FAILED


async def test_hooks_for_other_events_are_not_rendered(bench: Bench) -> None:
    """A Job for the deletion of a release would otherwise run at once."""
    job = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: x, annotations: {helm.sh/hook: pre-delete}}\n---\n"
    bench.helm.text = job + bench.helm.text
    bench.template(helm={"chart": {"repository": REPOSITORY}})
    assert [one["metadata"]["name"] for one in manifests(await bench.one())] == ["chart"]


async def test_missing_helm_is_reported_with_the_remedy(bench: Bench) -> None:
    bench.plan_ctx = replace(bench.plan_ctx, instances=TemplateSource(library(bench.plan_ctx).templates))
    bench.template(helm={"chart": {"repository": REPOSITORY}})
    bench.template("plain", manifests=[config()])
    problem = await bench.problem()
    assert isinstance(problem, Blocked)
    assert "the controller has no helm program" in str(problem)
    assert manifests(await bench.one(template="plain")) == [config()]
