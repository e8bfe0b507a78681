"""Builds the Dockerfile's /opt/copyhold, with the Python and the dependencies of the tests."""

import shutil
import subprocess
import sys
import sysconfig
import tomllib
import zipfile
from dataclasses import dataclass
from pathlib import Path

from tests.deploy.image import ROOT, instructions, last_stage
from tests.support.programs import Unavailable

PREFIX = "/opt/copyhold"
DEPENDENCIES = "/opt/dependencies"
SYSTEM = ("/usr", "/bin", "/sbin", "/lib", "/lib64", "/etc/ssl/certs", sys.base_prefix)
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
BYTECODE = shutil.ignore_patterns("__pycache__")


@dataclass(frozen=True)
class Image:
    """An image that is built from the checkout `source` into `folder`."""

    source: Path
    folder: Path

    @property
    def name(self) -> str:
        """The name that the checkout's manifests use."""
        return f"copyhold:{self._project()['version']}"

    @property
    def mounts(self) -> dict[str, str]:
        """The host folder for each folder of the image."""
        system = {path: path for path in SYSTEM if Path(path).exists()}
        return system | {PREFIX: str(self.folder / "venv"), DEPENDENCIES: sysconfig.get_path("purelib")}

    @property
    def environment(self) -> dict[str, str]:
        """The variables that the Dockerfile sets."""
        return dict(word.replace("$PATH", PATH).split("=", 1) for word in self.setting("ENV"))

    def setting(self, instruction: str) -> list[str]:
        """The arguments of an instruction of the Dockerfile, such as USER."""
        return [word for name, words in last_stage(self.source) if name == instruction for word in words]

    def build(self) -> None:
        """Build the wheel from only the files that the Dockerfile copies, and install it."""
        context, venv = self.folder / "context", self.folder / "venv"
        context.mkdir(parents=True)
        for name, words in instructions(self.source):
            if name == "COPY" and not words[0].startswith("--"):
                for source in (self.source / word for word in words[:-1]):
                    if source.is_dir():
                        shutil.copytree(source, context / words[-1], dirs_exist_ok=True, ignore=BYTECODE)
                    else:
                        shutil.copy(source, context / words[-1])
        subprocess.run([sys.executable, "-m", "hatchling", "build", "-t", "wheel"], cwd=context, check=True)
        subprocess.run([Path(sys.executable).resolve(), "-m", "venv", "--without-pip", venv], check=True)
        (packages,) = venv.glob("lib/*/site-packages")
        with zipfile.ZipFile(next(context.glob("dist/*.whl"))) as wheel:
            wheel.extractall(packages)
        (packages / "dependencies.pth").write_text(DEPENDENCIES)
        subprocess.run([sys.executable, "-m", "compileall", "-q", "-j0", packages], check=True)
        for name, entry in self._project()["scripts"].items():
            module, function = entry.split(":")
            script = venv / "bin" / name
            script.write_text(f"#!{PREFIX}/bin/python\nfrom {module} import {function}\nraise SystemExit({function}())\n")
            script.chmod(0o755)

    def _project(self) -> dict:
        return tomllib.loads((self.source / "pyproject.toml").read_text())["project"]


def checkout(commit: str, folder: Path) -> Path:
    """Write the files of a commit into a folder."""
    archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True, check=False)
    if archive.returncode:
        raise Unavailable(f"this checkout lacks the commit {commit}: run `git fetch --unshallow`")
    subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
    return folder
