"""Charts that are pinned by the digest of their manifest, in the forms that helm accepts."""

import os
import subprocess

import pytest

from copyhold.apis.problems import Problem
from copyhold.manager.render.helm.charts import ChartRef, Release
from tests.manager.render.helm.refusals import refused
from tests.support.charts import Registry, chart

pytestmark = pytest.mark.e2e


@pytest.fixture
def registry():
    registry = Registry()
    registry.add(chart(version="2.0.0", values={"greeting": "newer"}), tag="2.0.0")
    return registry


@pytest.mark.soak(but="tag")
@pytest.mark.parametrize(
    ("name", "version", "is_accepted"),
    [
        pytest.param("hello@{}", "", True, id="digest"),
        pytest.param("hello:1.0.0@{}", "", True, id="tag"),
        pytest.param("hello@{}", "1.0.0", True, id="version"),
        pytest.param("hello@{}", "3.0.0", True, id="untagged version"),
        pytest.param("hello@{}", "~2.0", True, id="range"),
        pytest.param("hello@{}", "2.0.0", False, id="other version"),
        pytest.param("hello:2.0.0@{}", "", False, id="other tag"),
        pytest.param("hello:1.0.0@{}", "3.0.0", False, id="tag and version differ"),
        pytest.param("hello@sha256:abc", "", False, id="short digest"),
        pytest.param("hello", "1.0.0@{}", False, id="digest in version"),
    ],
)
async def test_a_digest_selects_the_same_chart_as_in_helm(
    charts, registry, registry_host, helm_programs, tmp_path_factory, name, version, is_accepted
):
    digest = registry.add(chart())
    name, version = name.format(digest), version.format(digest)
    with registry_host(registry) as host:
        url = f"oci://127.0.0.1:{host.port}/team"
        command = [helm_programs[3], "template", "web", f"{url}/{name}", f"--version={version}"]
        environment = {"HOME": str(tmp_path_factory.mktemp("helm")), "SSL_CERT_FILE": os.environ["SSL_CERT_FILE"]}
        of_helm = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)  # noqa: ASYNC221 - nothing else runs
        try:
            text = await charts.render(Release(ChartRef(url, name, version), "web", "shop"))
        except Problem as problem:
            text = problem.message
    assert ['greeting: "hello"' in each for each in (of_helm.stdout, text)] == [is_accepted] * 2, (of_helm.stderr, text)


@pytest.mark.parametrize(("path", "name"), [("team/hello@{}", "hello"), ("team/hello", "hello@{}")], ids=["url", "name"])
async def test_a_url_that_ends_with_the_chart_is_pinned_and_pulled_once(start, registry, registry_host, path, name):
    digest = registry.add(chart())
    charts = start(latest=0.0)
    with registry_host(registry) as host:
        release = Release(ChartRef(f"oci://127.0.0.1:{host.port}/{path.format(digest)}", name.format(digest)), "web", "shop")
        assert 'greeting: "hello"' in await charts.render(release)
    assert sum("/blobs/" in path for path in host.asked) == 1


async def test_a_manifest_must_match_the_pinned_digest(charts, registry, registry_host):
    digest = registry.add(chart())

    def substituting(request):
        request.path = request.path.replace(digest, "2.0.0")
        return registry(request)

    with registry_host(substituting) as host:
        problem = await refused(charts, ChartRef(f"oci://127.0.0.1:{host.port}/team", f"hello@{digest}"))
    assert "does not match the pinned digest" in problem.message
