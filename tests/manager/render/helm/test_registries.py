"""Pulling charts from OCI registries: logins, tags, and other artifacts."""

from collections.abc import Callable
from typing import Any

import pytest

from copyhold.apis.problems import Invalid
from copyhold.manager.render.helm.charts import ChartRef, Charts, Release
from tests.manager.render.helm.refusals import RIGHT, dockerconfig, refused
from tests.support.charts import Answer, Registry, Repository, chart

pytestmark = pytest.mark.soak

Hello = Callable[..., Release]
Serve = Callable[[Callable[[Any], Answer]], Any]


@pytest.mark.parametrize("bearer", [False, True])
async def test_a_chart_comes_from_a_registry(charts: Charts, registry_host: Serve, bearer: bool) -> None:
    registry = Registry(RIGHT, bearer=bearer)
    registry.add(chart())
    with registry_host(registry) as host:
        asked = ChartRef(f"oci://localhost:{host.port}/team", "hello", "1.0.0", RIGHT.username, RIGHT.password)
        assert "greeting" in await charts.render(Release(asked, "web", "shop"))


@pytest.mark.parametrize("scope", ["localhost:{port}", "https://localhost:{port}", "localhost:{port}/team"])
async def test_dockerconfigjson_can_provide_the_login(charts: Charts, registry_host: Serve, scope: str) -> None:
    registry = Registry(RIGHT, bearer=True)
    registry.add(chart())
    with registry_host(registry) as host:
        config = dockerconfig(scope.format(port=host.port))
        await charts.check(ChartRef(f"oci://localhost:{host.port}/team", "hello", "1.0.0", docker_config=config))


@pytest.mark.parametrize("config", [b"", dockerconfig("ghcr.io"), b"{}", b"no json", b'{"auths": {"localhost": {}}}'])
@pytest.mark.parametrize("bearer", [False, True])
async def test_wrong_login_for_a_registry_is_reported(charts: Charts, registry_host: Serve, config: bytes, bearer: bool) -> None:
    registry = Registry(RIGHT, bearer=bearer)
    registry.add(chart())
    with registry_host(registry) as host:
        problem = await refused(charts, ChartRef(f"oci://localhost:{host.port}/team", "hello", "1.0.0", docker_config=config))
    assert "unauthorized (401)" in problem.message or ".dockerconfigjson of the credentials" in problem.message


@pytest.mark.parametrize(
    "challenge",
    [
        pytest.param('bearer Realm="{realm}",service=registry', id="without quotes"),
        pytest.param(
            'Bearer realm="{realm}",service="registry"\r\nWWW-Authenticate: Basic realm="registry"', id="two challenges"
        ),
    ],
)
async def test_authentication_challenge_is_parsed_in_every_form(charts: Charts, registry_host: Serve, challenge: str) -> None:
    registry = Registry(RIGHT, bearer=True)
    registry.add(chart())

    def handle(request: Any) -> Answer:
        answer = registry(request)
        if answer.status == 401 and not request.path.startswith("/token"):
            answer.headers["WWW-Authenticate"] = challenge.format(realm=f"https://{request.headers['Host']}/token")
        return answer

    with registry_host(handle) as host:
        await charts.check(ChartRef(f"oci://localhost:{host.port}/team", "hello", "1.0.0", RIGHT.username, RIGHT.password))
    assert "/token?service=registry&scope=repository%3Ateam%2Fhello%3Apull" in host.asked


async def test_public_registry_issues_an_anonymous_token(charts: Charts, registry_host: Serve) -> None:
    registry = Registry(bearer=True)
    registry.add(chart())
    with registry_host(registry) as host:
        await charts.check(ChartRef(f"oci://localhost:{host.port}/team", "hello", "1.0.0"))


@pytest.mark.parametrize(("version", "tag"), [("", "1.10.0"), ("^1.2", "1.10.0"), ("1.3.0+build.7", "1.3.0_build.7")])
async def test_version_is_resolved_to_a_tag(charts: Charts, registry_host: Serve, version: str, tag: str) -> None:
    registry = Registry()
    for each in ("1.2.0", "1.10.0", "1.3.0_build.7", "2.0.0-rc.1", "latest"):
        registry.add(chart(version=each.replace("_", "+")), tag=each)
    with registry_host(registry) as host:
        await charts.check(ChartRef(f"oci://localhost:{host.port}/team", "hello", version))
    assert any(path.endswith(f"/manifests/{tag}") for path in host.asked)


async def test_the_url_of_a_registry_may_end_with_the_charts_name(charts: Charts, registry_host: Serve) -> None:
    """Published v1 Templates use this form."""
    registry = Registry()
    registry.add(chart())
    with registry_host(registry) as host:
        await charts.check(ChartRef(f"oci://localhost:{host.port}/team/hello", "hello", "1.0.0"))


async def test_repository_index_may_refer_to_a_registry(
    charts: Charts, registry_host: Serve, repository: Repository, hello: Hello
) -> None:
    registry = Registry()
    registry.add(chart())
    with registry_host(registry) as other:
        repository.add(chart(), url=f"oci://localhost:{other.port}/team/hello:1.0.0")
        await charts.check(hello().chart)


async def test_container_image_is_refused(charts: Charts, registry_host: Serve) -> None:
    registry = Registry()
    registry.add(b"layer", kind="application/vnd.oci.image.layer.v1.tar")
    with registry_host(registry) as host, pytest.raises(Invalid, match="is not a chart"):
        await charts.check(ChartRef(f"oci://localhost:{host.port}/team", "hello", "1.0.0"))
