"""Records a release in `releases/VERSION`: run `python -m tests.compatibility.record VERSION` on the release's commit.

To record an earlier commit, copy `tests/compatibility` into a checkout of that commit, and run the command there.
"""

import lzma
import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.compatibility import surface
from tests.compatibility.access.record import record_access
from tests.compatibility.changes.record import record_changes
from tests.compatibility.features.record import record_features
from tests.compatibility.generated.record import record_generated
from tests.compatibility.installation.record import record_installation
from tests.compatibility.outputs.commands import json_keys
from tests.compatibility.record_data import record_data
from tests.compatibility.recordings import HERE, ROOT, numbers
from tests.compatibility.roles.record import record_roles
from tests.compatibility.vocabulary import vocabulary

PRODUCT = ("apis", "policy", "manager", "copyhold", "deploy")


def _git(*words: str) -> bytes:
    return subprocess.run(["git", *words], cwd=ROOT, stdout=subprocess.PIPE, check=True).stdout


def _write(path: Path, lines: set[str]) -> None:
    path.write_text("".join(f"{line}\n" for line in sorted(lines)))


def main(version: str) -> None:
    """Write the folder as a whole or not at all."""
    target = HERE / "releases" / ".".join(map(str, numbers(version)))
    if target.exists():
        sys.exit(f"{target} exists, and a recording is never replaced: name a new version")
    if _git("status", "--porcelain", "--", *PRODUCT):
        sys.exit("the checkout has uncommitted changes of the product: run the command on the release's commit")
    with TemporaryDirectory() as scratch:
        folder = Path(scratch, "release")
        folder.mkdir()
        _write(folder / "surface.txt", surface.flags() | surface.fields() | surface.names())
        _write(folder / "vocabulary.txt", vocabulary())
        _write(folder / "json.txt", json_keys())
        (folder / "deploy.tar.xz").write_bytes(lzma.compress(_git("archive", "HEAD", "deploy")))
        shutil.copy(ROOT / "deploy/chart/values.yaml", folder)
        record_data(folder / "data.tar.xz")
        record_features(folder / "features.tar.xz")
        record_changes(folder / "changes.tar.xz")
        record_access(folder / "access.tar.xz")
        record_roles(folder / "roles.tar.xz")
        record_installation(folder / "installation.tar.xz")
        record_generated(folder / "generated.tar.xz")
        shutil.copytree(folder, target)


if __name__ == "__main__":
    main(*sys.argv[1:])
