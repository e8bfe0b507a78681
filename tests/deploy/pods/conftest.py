"""The fixture `cluster`. The report of a failed test contains the logs of its Pods."""

import os
import shutil
import subprocess
from collections.abc import Generator, Iterator
from pathlib import Path

import pytest

from tests.deploy.image import ROOT, make_dist
from tests.deploy.pods.cluster import Cluster, running_cluster
from tests.deploy.pods.images import Image
from tests.support.helm import Helm


def _can_run_pods() -> bool:
    """In a container, even root may lack the permission to create namespaces."""
    if os.geteuid() != 0 or not all(map(shutil.which, ("ip", "unshare", "nsenter", "setpriv"))):
        return False
    return subprocess.run(["unshare", "--net", "--mount", "true"], capture_output=True, check=False).returncode == 0


def pytest_runtest_setup() -> None:
    """Skip all tests of this folder from one place, so that the summary has one line."""
    if not _can_run_pods():
        pytest.skip("running Pods needs root on Linux, with util-linux and iproute2")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Function) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Add the logs to a failure."""
    report = yield
    if report.failed and (cluster := item.funcargs.get("cluster")):
        report.sections.append(("Pod logs", cluster.kubelet.logs()))
    return report


@pytest.fixture(scope="session")
def image(tmp_path_factory: pytest.TempPathFactory) -> Image:
    """The image of this checkout."""
    image = Image(ROOT, tmp_path_factory.mktemp("image"))
    image.build()
    return image


@pytest.fixture
def cluster(kubectl: Path, helm: Helm, image: Image, tmp_path: Path) -> Iterator[Cluster]:
    """A cluster without Copyhold, whose node has the image."""
    with running_cluster(kubectl.parent, helm.program, tmp_path) as cluster:
        cluster.kubelet.load(image)
        yield cluster


@pytest.fixture(scope="module")
def dist(helm: Helm, kubectl: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The files of `make dist`."""
    return make_dist(tmp_path_factory.mktemp("dist"), helm.program, kubectl)


@pytest.fixture
def chart(dist: Path) -> Path:
    """The packaged chart."""
    return next(dist.glob("*.tgz"))
