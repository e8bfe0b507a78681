"""`make image` builds the Dockerfile with buildah.

Nothing is pulled or downloaded. The two base images are empty, and the host's Python and Go are mounted into them.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.deploy import downloads
from tests.deploy.image import ROOT, instructions
from tests.helm.assets import HELM, MODULE
from tests.support.deploy.version import VERSION
from tests.support.programs import pinned
from tests.support.required_programs import found
from tests.support.tether import tethered

pytestmark = [pytest.mark.soak, pytest.mark.skipif(os.geteuid() != 0, reason="buildah's chroot isolation needs root")]

PYTHON = Path(sys.executable).resolve()


class Buildah:
    """buildah with its own storage."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.words = ["buildah", "--storage-driver=vfs", f"--root={folder}/storage", f"--runroot={folder}/run"]

    def __call__(self, *words: str | Path) -> str:
        return output(*self.words, *words)

    def base_image(self, name: str, variables: dict[str, str], mounted: list[str]) -> None:
        container = self("from", "scratch")
        root = Path(self("mount", container))
        for path in ("/tmp", "/base", *mounted):  # buildah would create the mount points for root only
            (root / path[1:]).mkdir(parents=True, exist_ok=True)
        (root / "tmp").chmod(0o1777)
        (root / "base/python").symlink_to(PYTHON)
        (root / "base/pip").write_text('#!/bin/sh\nexec python -m pip "$@"\n')
        (root / "base/pip").chmod(0o755)
        for link in ("bin", "lib", "lib64"):
            (root / link).symlink_to(f"usr/{link}")
        self("config", *(f"--env={key}={value}" for key, value in variables.items()), container)
        self("commit", container, name)


def output(*command: str | Path) -> str:
    done = subprocess.run(tethered(*map(str, command)), cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout.strip()


def test_the_image_has_the_controller_and_helm_but_no_development_tools(pytestconfig: pytest.Config, tmp_path: Path) -> None:
    wheels, buildah = found(pytestconfig, downloads.find), Buildah(tmp_path)
    go = json.loads(output("go", "env", "-json", "GOROOT", "GOMODCACHE", "GOCACHE"))
    offline = {"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": "/downloads", "GOPROXY": "off", "GOTOOLCHAIN": "local"}
    paths = {"PATH": f"/base:{go['GOROOT']}/bin:/usr/local/bin:/usr/bin", "GOMODCACHE": "/modules", "GOCACHE": "/cache"}
    host = list(filter(os.path.exists, ["/usr/bin", "/usr/lib", "/usr/lib64", os.path.realpath(sys.base_prefix), go["GOROOT"]]))
    stages = [words for instruction, words in instructions() if instruction == "FROM"]
    for name in {next(word for word in words if not word.startswith("--")) for words in stages}:
        buildah.base_image(name, offline | paths, host)
    mounts = ["--isolation=chroot", *(f"--volume={path}:{path}:ro" for path in host)]
    caches = [f"--volume={wheels}:/downloads:ro", f"--volume={go['GOMODCACHE']}:/modules", f"--volume={go['GOCACHE']}:/cache"]

    output("make", "image", f"ENGINE={' '.join(buildah.words)}", f"ARGS={' '.join(['--pull-never', *mounts, *caches])}")

    container = buildah("from", "--pull-never", f"copyhold:{VERSION}")
    run = ("run", *mounts, container, "--", "/bin/sh", "-c")
    assert buildah(*run, "id -u") == "65532"
    assert buildah(*run, "copyhold --version").endswith(VERSION)
    assert buildah(*run, "helm version --template={{.Version}}") == f"v{pinned(MODULE, HELM)}"
    assert "passed" in buildah(*run, "copyhold init quota && copyhold test quota")
    installed = {path.name for path in Path(buildah("mount", container)).glob("opt/copyhold/lib/*/site-packages/*")}
    assert "aiohttp" in installed
    assert installed.isdisjoint({"pytest", "hatchling", "mypy", "kubernetes", "pip"})
