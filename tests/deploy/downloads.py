"""Downloads the dependencies of the image build once, so that the test can build the image offline."""

import shutil
import subprocess
import sys
from hashlib import sha256
from pathlib import Path

from tests.deploy.image import LOCK
from tests.helm.assets import MODULE
from tests.realserver.lock import held
from tests.support.programs import BUILD_TIMEOUT, Unavailable, cache
from tests.support.tether import tethered


def find() -> Path:
    """Download the locked wheels and Helm's Go modules, and return the folder with the wheels."""
    if not (shutil.which("buildah") and shutil.which("go")):
        raise Unavailable("building the image needs buildah, and Go 1.27 or newer")
    folder = cache() / "wheels" / f"{sys.implementation.cache_tag}-{sha256(LOCK.read_bytes()).hexdigest()[:12]}"
    folder.mkdir(parents=True, exist_ok=True)
    with held(folder.with_suffix(".lock"), timeout=BUILD_TIMEOUT):
        if not (folder / ".complete").exists():
            _run(sys.executable, "-m", "pip", "download", "--require-hashes", "--no-deps", "--dest", folder, "-r", LOCK)
            (folder / ".complete").touch()
        _run("go", "-C", MODULE, "list", "-deps", "tool")
    return folder


def _run(*command: str | Path) -> None:
    done = subprocess.run(tethered(*map(str, command)), stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Unavailable(f"the download for the image failed: {' '.join(done.stderr.split())}")


if __name__ == "__main__":
    try:
        print(find())
    except Unavailable as error:
        sys.exit(f"image: {error}")
