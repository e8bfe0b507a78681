"""Finds the programs of the oldest supported Kubernetes, or installs them once from conda-forge with micromamba."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

from tests.realserver import assets
from tests.realserver.lock import held
from tests.support.programs import BUILD_TIMEOUT, Unavailable, cache
from tests.support.tether import tethered

VERSION = "1.29.4"
INSTALLED = ("kube-apiserver", "kube-controller-manager")


def find() -> Path:
    """Return a folder with the programs of a control plane: `KUBEBUILDER_ASSETS` if it is set. Raises `Unavailable`."""
    if os.environ.get("KUBEBUILDER_ASSETS"):
        return assets.find()
    folder = cache() / "oldest" / VERSION
    folder.parent.mkdir(parents=True, exist_ok=True)
    with held(folder.with_name(f"{VERSION}.lock"), timeout=BUILD_TIMEOUT):
        if not all(os.access(folder / name, os.X_OK) for name in assets.PROGRAMS):
            _install(folder)
    return folder


def _install(folder: Path) -> None:
    micromamba = shutil.which("micromamba")
    if micromamba is None:
        raise Unavailable(f"no Kubernetes {VERSION}: install micromamba, or set KUBEBUILDER_ASSETS to a folder with its programs")
    built, prefix = assets.find(), folder / "conda"
    shutil.rmtree(folder, ignore_errors=True)
    options = ("--yes", "--quiet", "--prefix", str(prefix), "--override-channels", "--channel", "conda-forge")
    command = tethered(micromamba, "create", *options, f"kubernetes-server={VERSION}")
    ended = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if ended.returncode:
        why = ended.stderr.strip().rpartition("\n")[2]
        raise Unavailable(f"micromamba could not install Kubernetes {VERSION}: {why}")
    for name in assets.PROGRAMS:
        (folder / name).symlink_to((prefix / "bin" if name in INSTALLED else built) / name)


if __name__ == "__main__":
    try:
        print(find())
    except Unavailable as error:
        sys.exit(f"oldest: {error}")
