"""Fixtures for chart tests: helm 3 and 4, the `Charts` object, and a registry's certificate."""

import os
import tempfile
from collections.abc import AsyncIterator, Callable, Iterator
from datetime import UTC, datetime, timedelta
from ipaddress import ip_network
from pathlib import Path
from ssl import SSLContext
from typing import Any

import pytest

from copyhold.manager.render.helm.charts import ChartRef, Charts, Release
from copyhold.manager.transport.pki import authority, issue, serving
from tests.helm.assets import find as find_3
from tests.helm4.assets import find as find_4
from tests.support.charts import Host, Registry, Repository, served
from tests.support.required_programs import found
from tests.tiers import tier

LOOPBACK = ip_network("127.0.0.0/8")
MAJORS = (3, pytest.param(4, marks=pytest.mark.soak))


@pytest.fixture
def helm_programs(request: pytest.FixtureRequest) -> dict[int, str]:
    """The helm programs by major version. `make e2e` builds only helm 3, so only a test of the soak also gets helm 4."""
    wanted = {3: find_3, 4: find_4} if tier(request.node) == "soak" else {3: find_3}
    return {major: str(found(request.config, find)) for major, find in wanted.items()}


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The folder for temporary files during the test."""
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    return tmp_path


Start = Callable[..., Charts]


@pytest.fixture
async def start(helm_programs: dict[int, str], folder: Path) -> AsyncIterator[Start]:
    """Creates a `Charts` object with the test's options, and closes it afterwards."""
    made: list[Charts] = []

    def start(**options: Any) -> Charts:
        binaries = list(helm_programs.values())
        made.append(Charts(**{"binaries": binaries, "allowed": [LOOPBACK], **options}))
        return made[-1]

    yield start
    for charts in made:
        await charts.close()
    assert os.listdir(folder) == [], "temporary files were not removed"


@pytest.fixture
def charts(start: Start) -> Charts:
    """The object under test, which may pull from loopback."""
    return start()


@pytest.fixture
def repository() -> Repository:
    """An empty repository that requires no login."""
    return Repository()


@pytest.fixture
def host(repository: Repository) -> Iterator[Host]:
    """The server of `repository`."""
    with served(repository) as host:
        yield host


@pytest.fixture
def tls(folder: Path, tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> SSLContext:
    """A certificate for loopback that pulls trust."""
    now = datetime.now(UTC)
    ca = authority("authority of the registry", now, timedelta(days=1))
    pair = issue(ca, "registry", ["localhost", "127.0.0.1"], now, timedelta(days=1))
    file = tmp_path_factory.mktemp("trust") / "ca.pem"
    file.write_text(ca.certificate)
    monkeypatch.setenv("SSL_CERT_FILE", str(file))
    return serving(pair.certificate, pair.key)


@pytest.fixture
def registry_host(tls: SSLContext) -> Callable[[Registry], Any]:
    """A context manager that serves a registry."""
    return lambda registry: served(registry, tls)


@pytest.fixture
def hello(host: Host) -> Callable[..., Release]:
    """A release of a chart of `repository`; keywords are those of the chart and of the release."""

    def release(**given: Any) -> Release:
        of_release = {key: given.pop(key) for key in ("values", "sets", "major", "withheld", "namespace") if key in given}
        chart = ChartRef(**{"url": f"http://127.0.0.1:{host.port}", "name": "hello", "version": "1.0.0", **given})
        return Release(**{"chart": chart, "name": "web", "namespace": "shop", **of_release})

    return release
