"""Charts from OCI registries: logins, tags, and what is no chart."""

from collections.abc import Callable
from typing import Any

import pytest

from apis.problems import Invalid
from manager.render.helm.charts import ChartRef, Charts, Release
from tests.manager.render.helm.refusals import RIGHT, dockerconfig, refused
from tests.support.charts import Answer, Registry, Repository, chart

Hello = Callable[..., Release]
Serve = Callable[[Callable[[Any], Answer]], Any]


@pytest.mark.parametrize("bearer", [False, True])
async def test_a_chart_comes_from_a_registry(charts: Charts, registry_host: Serve, bearer: bool) -> None:
    """With a login of a Secret's user name and password, or with the token that is given for it."""
    registry = Registry(RIGHT, bearer=bearer)
    registry.add(chart())
    with registry_host(registry) as host:
        asked = ChartRef(f"oci://localhost:{host.port}/team", "hello", "1.0.0", RIGHT.username, RIGHT.password)
        assert "greeting" in await charts.render(Release(asked, "web", "shop"))


@pytest.mark.parametrize("scope", ["localhost:{port}", "https://localhost:{port}", "localhost:{port}/team"])
async def test_a_dockerconfigjson_is_a_login(charts: Charts, registry_host: Serve, scope: str) -> None:
    """The entry for the registry is found in the forms in which it is written."""
    registry = Registry(RIGHT, bearer=True)
    registry.add(chart())
    with registry_host(registry) as host:
        config = dockerconfig(scope.format(port=host.port))
        await charts.check(ChartRef(f"oci://localhost:{host.port}/team", "hello", "1.0.0", docker_config=config))


@pytest.mark.parametrize("config", [b"", dockerconfig("ghcr.io"), b"{}", b"no json", b'{"auths": {"localhost": {}}}'])
@pytest.mark.parametrize("bearer", [False, True])
async def test_a_registry_that_wants_another_login_says_so(
    charts: Charts, registry_host: Serve, config: bytes, bearer: bool
) -> None:
    """A login for another registry is none, and one that cannot be read is told."""
    registry = Registry(RIGHT, bearer=bearer)
    registry.add(chart())
    with registry_host(registry) as host:
        problem = await refused(charts, ChartRef(f"oci://localhost:{host.port}/team", "hello", "1.0.0", docker_config=config))
    assert "unauthorized (401)" in problem.message or ".dockerconfigjson of the credentials" in problem.message


@pytest.mark.parametrize(
    "challenge",
    [
        pytest.param('bearer Realm="{realm}",service=registry', id="without quotes"),
        pytest.param('Bearer realm="{realm}",service="registry"\r\nWWW-Authenticate: Basic realm="registry"', id="two of them"),
    ],
)
async def test_a_challenge_is_read_in_every_form(charts: Charts, registry_host: Serve, challenge: str) -> None:
    """Names in any case, values with and without quotes; of several the first."""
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


async def test_a_registry_without_a_login_gives_its_tokens_to_all(charts: Charts, registry_host: Serve) -> None:
    """As public registries do."""
    registry = Registry(bearer=True)
    registry.add(chart())
    with registry_host(registry) as host:
        await charts.check(ChartRef(f"oci://localhost:{host.port}/team", "hello", "1.0.0"))


@pytest.mark.parametrize(("version", "tag"), [("", "1.10.0"), ("^1.2", "1.10.0"), ("1.3.0+build.7", "1.3.0_build.7")])
async def test_a_version_is_a_tag(charts: Charts, registry_host: Serve, version: str, tag: str) -> None:
    """A tag has no plus sign; without an exact version the tags are listed."""
    registry = Registry()
    for each in ("1.2.0", "1.10.0", "1.3.0_build.7", "2.0.0-rc.1", "latest"):
        registry.add(chart(version=each.replace("_", "+")), tag=each)
    with registry_host(registry) as host:
        await charts.check(ChartRef(f"oci://localhost:{host.port}/team", "hello", version))
    assert any(path.endswith(f"/manifests/{tag}") for path in host.asked)


async def test_the_url_of_a_registry_may_end_with_the_charts_name(charts: Charts, registry_host: Serve) -> None:
    """Published Templates of the first version are written so."""
    registry = Registry()
    registry.add(chart())
    with registry_host(registry) as host:
        await charts.check(ChartRef(f"oci://localhost:{host.port}/team/hello", "hello", "1.0.0"))


async def test_a_repository_may_be_an_index_of_a_registry(
    charts: Charts, registry_host: Serve, repository: Repository, hello: Hello
) -> None:
    """Some indexes name archives in a registry."""
    registry = Registry()
    registry.add(chart())
    with registry_host(registry) as other:
        repository.add(chart(), url=f"oci://localhost:{other.port}/team/hello:1.0.0")
        await charts.check(hello().chart)


async def test_an_image_is_no_chart(charts: Charts, registry_host: Serve) -> None:
    """What a registry has under that name may be anything."""
    registry = Registry()
    registry.add(b"layer", kind="application/vnd.oci.image.layer.v1.tar")
    with registry_host(registry) as host, pytest.raises(Invalid, match="is not a chart"):
        await charts.check(ChartRef(f"oci://localhost:{host.port}/team", "hello", "1.0.0"))
