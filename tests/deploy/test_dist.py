"""The files of `make dist`. `node/test_dist.py` installs them."""

import subprocess
import sys
import sysconfig
import tarfile
import zipfile
from contextlib import closing
from hashlib import sha256
from pathlib import Path

import pytest
import yaml

from copyhold.apis.kind import kinds
from copyhold.apis.meta import ACCOUNTS_NAMESPACE
from copyhold.policy.accounts_namespace import is_accounts_namespace
from tests.deploy.image import ROOT, make_dist
from tests.docs.console import Terminal, sections
from tests.support.deploy.version import VERSION
from tests.support.helm import Helm, named

pytestmark = pytest.mark.soak

WHEEL, SDIST, CHART = f"copyhold-{VERSION}-py3-none-any.whl", f"copyhold-{VERSION}.tar.gz", f"copyhold-{VERSION}.tgz"
IMAGE = "registry.example:5000/platform/copyhold"


@pytest.fixture(scope="module")
def dist(helm: Helm, kubectl: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("dist")
    (folder / "copyhold-0.0.1.tgz").write_text("an earlier build")
    return make_dist(folder, helm.program, kubectl, f"IMAGE={IMAGE}")


def test_the_checksums_cover_exactly_the_files_of_this_version(dist: Path) -> None:
    listed = {name: digest for digest, name in map(str.split, (dist / "SHA256SUMS").read_text().splitlines())}
    names = (WHEEL, SDIST, CHART, "install.yaml", "accounts-namespace.yaml", f"copyhold-schemas-{VERSION}.tar.gz")
    assert listed == {name: sha256((dist / name).read_bytes()).hexdigest() for name in names}
    assert {path.name for path in dist.iterdir()} == {*listed, "SHA256SUMS"}


def test_the_chart_and_the_manifests_use_the_given_image(dist: Path, helm: Helm) -> None:
    for text in ((dist / "install.yaml").read_text(), helm.said("template", "copyhold", str(dist / CHART))):
        manifests = [each for each in yaml.load_all(text, yaml.CSafeLoader) if each]
        (container,) = named(manifests, "Deployment", "copyhold")["spec"]["template"]["spec"]["containers"]
        assert container["image"] == f"{IMAGE}:{VERSION}"
        crds = {each["metadata"]["name"] for each in manifests if each["kind"] == "CustomResourceDefinition"}
        assert crds == {kind.crd_name for kind in kinds()}


def test_the_accounts_namespace_has_a_file_of_its_own(dist: Path) -> None:
    manifests = [each for each in yaml.load_all((dist / "install.yaml").read_text(), yaml.CSafeLoader) if each]
    assert ACCOUNTS_NAMESPACE not in [each["metadata"]["name"] for each in manifests if each["kind"] == "Namespace"]
    assert is_accounts_namespace(yaml.safe_load((dist / "accounts-namespace.yaml").read_text()))


def test_the_sdist_builds_the_same_wheel(dist: Path, tmp_path: Path) -> None:
    with tarfile.open(dist / SDIST) as archive:
        archive.extractall(tmp_path, filter="data")
    source = tmp_path / f"copyhold-{VERSION}"
    subprocess.run([sys.executable, "-m", "hatchling", "build", "-t", "wheel"], cwd=source, capture_output=True, check=True)
    assert (source / "dist" / WHEEL).read_bytes() == (dist / WHEEL).read_bytes()


def test_the_wheel_runs_the_first_tutorial_outside_the_checkout(dist: Path, kubectl: Path, tmp_path: Path) -> None:
    """Python does not read the .pth files of a folder that a .pth file adds, so the editable install stays invisible."""
    venv, folder = tmp_path / "venv", tmp_path / "reader"
    folder.mkdir()
    subprocess.run([Path(sys.executable).resolve(), "-m", "venv", "--without-pip", venv], check=True)
    pip = [sys.executable, "-m", "pip", "--python", venv / "bin/python", "install", "--no-index", "--no-deps", dist / WHEEL]
    subprocess.run(pip, env={}, capture_output=True, check=True)
    (packages,) = venv.glob("lib/*/site-packages")
    (packages / "dependencies.pth").write_text(sysconfig.get_path("purelib"))
    with zipfile.ZipFile(dist / WHEEL) as wheel:
        assert not [name for name in wheel.namelist() if name.startswith(("tests/", "bench/"))]
    environment = {"PATH": f"{venv}/bin:{kubectl.parent}:/usr/bin:/bin", "HOME": str(folder)}
    location = subprocess.check_output(["python", "-c", "import copyhold; print(copyhold.__file__)"], cwd=folder, env=environment)
    assert location.decode().startswith(str(venv))
    (steps,) = sections((ROOT / "docs/tutorials/first-globaltenantresource.md").read_text(), whole=True)
    with closing(Terminal(folder, environment, tmp_path)) as terminal:
        for step in steps:
            terminal.run(step)
