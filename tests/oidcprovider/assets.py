"""Finds npm's `oidc-provider`, or installs it once into the cache of this project."""

import shutil
import subprocess
import sys
import tempfile
from hashlib import sha256
from pathlib import Path

from tests.realserver.lock import held
from tests.support.programs import BUILD_TIMEOUT, Unavailable, cache
from tests.support.tether import tethered

MODULE = Path(__file__).parent
LOCK = MODULE / "package-lock.json"


def find() -> Path:
    """Return the folder that contains `node_modules`, or raise `Unavailable`."""
    if not (shutil.which("node") and shutil.which("npm")):
        raise Unavailable("no OIDC provider: install Node.js 26 or newer, with npm")
    folder = cache() / MODULE.name / sha256(LOCK.read_bytes()).hexdigest()[:12]
    folder.mkdir(parents=True, exist_ok=True)
    with held(folder / "lock", timeout=BUILD_TIMEOUT):
        if not (folder / "node_modules").exists():
            _install(folder)
    return folder


def _install(folder: Path) -> None:
    # The result is renamed into place, so that an interrupted installation does not look complete.
    with tempfile.TemporaryDirectory(dir=folder) as partial:
        for file in (MODULE / "package.json", LOCK):
            shutil.copy(file, partial)
        command = tethered("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier")
        ended = subprocess.run(command, cwd=partial, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        if ended.returncode != 0:
            raise Unavailable(f"`npm ci` failed for {LOCK}: {' '.join(ended.stderr.split())}")
        Path(partial, "node_modules").rename(folder / "node_modules")


if __name__ == "__main__":
    try:
        print(find())
    except Unavailable as error:
        sys.exit(f"oidcprovider: {error}")
