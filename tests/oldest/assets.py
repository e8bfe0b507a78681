"""Finds the programs of the oldest supported Kubernetes, or installs them once from conda-forge with micromamba."""

import os
import sys
from contextlib import suppress
from pathlib import Path

from tests.realserver import assets
from tests.support.conda import installed
from tests.support.programs import Unavailable

VERSION = "1.31.4"
INSTALLED = ("kube-apiserver", "kube-controller-manager")


def find() -> Path:
    """Return a folder with the programs of a control plane: `KUBEBUILDER_ASSETS` if it is set. Raises `Unavailable`."""
    if os.environ.get("KUBEBUILDER_ASSETS"):
        return assets.find()
    oldest = installed("kubernetes-server", VERSION, INSTALLED, ", or set KUBEBUILDER_ASSETS to a folder with its programs")
    for name in set(assets.PROGRAMS) - set(INSTALLED):
        with suppress(FileExistsError):  # an earlier run, or another worker, has linked it
            (oldest / name).symlink_to(assets.find() / name)
    return oldest


if __name__ == "__main__":
    try:
        print(find())
    except Unavailable as error:
        sys.exit(f"oldest: {error}")
