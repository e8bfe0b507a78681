"""The versions that are compared. Each one is a temporary copy, so that an edit during a run changes nothing."""

import shutil
import subprocess
import sys
import tarfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from io import BytesIO
from pathlib import Path
from tempfile import TemporaryDirectory

ROOT = Path(__file__).parents[1]
FOLDERS = ("apis", "policy", "manager", "copyhold", "deploy")
"""The folders that are needed to install and run a controller."""

WORKING_TREE = "working tree"


@dataclass(frozen=True, slots=True)
class Version:
    """The title of a column, and the folder with the code and `deploy/`."""

    name: str
    tree: Path

    @property
    def has_rollouts(self) -> bool:
        """Whether its GlobalTenantResource has `spec.rollout`."""
        return " rollout:" in (self.tree / "deploy/crds/copyhold.dev_globaltenantresources.yaml").read_text()

    @property
    def has_restarts(self) -> bool:
        """Whether it has `policy.restart`."""
        return any(self.tree.glob("deploy/*/restarter.yaml"))


@contextmanager
def exported(commits: Sequence[str]) -> Iterator[list[Version]]:
    """The working tree and these commits, with compiled bytecode."""
    with TemporaryDirectory(prefix="copyhold-versions-") as temporary:
        names = dict.fromkeys([WORKING_TREE, *commits])
        versions = [Version(name, Path(temporary, str(number)).resolve()) for number, name in enumerate(names)]
        for folder in FOLDERS:
            shutil.copytree(ROOT / folder, versions[0].tree / folder, ignore=shutil.ignore_patterns("__pycache__"), symlinks=True)
        for version in versions[1:]:
            _export(version)
        subprocess.run([sys.executable, "-m", "compileall", "-q", "-j0", temporary], check=True)
        yield versions


def _export(version: Version) -> None:
    commit = _git("rev-parse", "--verify", "--quiet", "--end-of-options", f"{version.name}^{{commit}}").decode().strip()
    if not commit:
        raise SystemExit(f"--against {version.name}: the repository has no such commit. Choose one from `git log --oneline`.")
    folders = _git("ls-tree", "--name-only", commit, *FOLDERS).decode().split()
    if not {"manager", "deploy"} <= set(folders):
        raise SystemExit(f"--against {version.name}: the commit lacks the folder manager or deploy. Choose a later commit.")
    with tarfile.open(fileobj=BytesIO(_git("archive", commit, *folders))) as archive:
        archive.extractall(version.tree)


def _git(*arguments: str) -> bytes:
    """The output of a command, which is empty if it fails. Git prints the reason."""
    return subprocess.run(["git", *arguments], cwd=ROOT, stdout=subprocess.PIPE, check=False).stdout
