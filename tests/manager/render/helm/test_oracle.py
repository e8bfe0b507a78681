"""Copyhold pulls the same versions as helm from the same repository and registry."""

import asyncio
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

from copyhold.apis.problems import Problem
from copyhold.manager.render.helm.charts import ChartRef, Charts, Release
from tests.support.charts import Answer, Host, Registry, Repository, chart, served
from tests.support.helm import Helm

pytestmark = pytest.mark.soak

VERSIONS = ("0.9.0", "1.0.0", "1.2.0", "1.2.3-beta.1", "1.10.0", "v1.11.0", "2.0.0+build.5", "3.0.0-rc.1", "broken")
WANTED = (
    "",
    "1.2.0",
    "v1.2.0",
    "1.11.0",
    "~1.2",
    "^1.2.0",
    ">=1.0.0 <1.5.0",
    "1.2.x",
    "3.0.0-rc.1",
    ">2-0",
    "2.0.0+build.5",
    "7",
    "1.2.9",
    "!=2.0.0",
    ">=1.2.1-0 <1.5.0",
    "<1.5.0 !=1.2.0 || >3-0",
)
TEMPLATES = {"a.yaml": "kind: A\nmetadata: {name: '{{ .Chart.Version }}'}\n"}


async def ours(charts: Charts, asked: ChartRef) -> str:
    """The version that Copyhold pulls, or an empty string."""
    try:
        text = await charts.render(Release(asked, "web", "shop"))
    except Problem:
        return ""
    return str(yaml.safe_load(text)["metadata"]["name"])


async def theirs(helm: Helm, *words: str) -> str:
    """The version that helm pulls, or an empty string."""
    done: subprocess.CompletedProcess[str] = await asyncio.to_thread(helm.run, "show", "chart", *words)
    return "" if done.returncode else str(yaml.safe_load(done.stdout)["version"])


@pytest.fixture(params=[3, 4])
def helm(request: pytest.FixtureRequest, helm_programs: dict[int, str], tmp_path_factory: pytest.TempPathFactory) -> Helm:
    """An unconfined helm, as a user runs it."""
    return Helm(Path(helm_programs[request.param]), tmp_path_factory.mktemp("helm"))


@pytest.mark.parametrize("wanted", WANTED)
async def test_version_from_a_repository_is_the_same_as_with_helm(
    charts: Charts, repository: Repository, host: Host, helm: Helm, wanted: str
) -> None:
    for version in VERSIONS:
        repository.add(chart(version=version if version != "broken" else "0.0.1", templates=TEMPLATES), version=version)
    url = f"http://127.0.0.1:{host.port}"
    expected = await theirs(helm, "hello", "--repo", url, *(["--version", wanted] if wanted else []))
    assert await ours(charts, ChartRef(url, "hello", wanted)) == expected


async def test_query_of_a_repository_url_is_sent_as_by_helm(charts: Charts, helm: Helm) -> None:
    index = b"apiVersion: v1\nentries: {hello: [{apiVersion: v2, name: hello, version: 1.0.0, urls: ['charts/hello 1.tgz']}]}\n"
    answers = {"/team/index.yaml?sig=a%2Bb": index, "/team/charts/hello%201.tgz?sig=a%2Bb": chart(templates=TEMPLATES)}
    with served(lambda request: Answer(body=answers[request.path])) as host:
        url = f"http://127.0.0.1:{host.port}/team?sig=a%2Bb"
        assert await theirs(helm, "hello", "--repo", url) == "1.0.0"
        assert await ours(charts, ChartRef(url, "hello")) == "1.0.0"
    assert host.asked == [*answers, *answers]


@pytest.mark.parametrize("wanted", WANTED)
async def test_version_from_a_registry_is_the_same_as_with_helm(
    charts: Charts, registry_host: Callable[[Registry], Any], helm: Helm, wanted: str
) -> None:
    registry = Registry()
    for version in VERSIONS:
        if version != "broken":
            registry.add(chart(version=version, templates=TEMPLATES), tag=version.replace("+", "_"))
    with registry_host(registry) as host:
        url = f"oci://localhost:{host.port}/team"
        options = ["--insecure-skip-tls-verify", *(["--version", wanted] if wanted else [])]
        expected = await theirs(helm, f"{url}/hello", *options)
        assert await ours(charts, ChartRef(url, "hello", wanted)) == expected
