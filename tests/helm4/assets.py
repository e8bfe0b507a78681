"""Finds the program helm of version 4, or builds it once with the Go toolchain."""

import sys
from pathlib import Path

from tests.support.programs import Programs, Unavailable, pinned

MODULE = Path(__file__).parent
HELM = "helm.sh/helm/v4"


def find() -> Path:
    """Return the program, and build it if necessary. Raises `Unavailable`."""
    # Unlike helm 3, helm 4 takes its default Kubernetes version from its own build, so it needs no stamps for it.
    stamps = {f"{HELM}/internal/version.version": f"v{pinned(MODULE, HELM)}"}
    return Programs("Helm", MODULE, HELM, ("helm",), minutes="1 to 3", stamps=stamps).find() / "helm"


if __name__ == "__main__":
    try:
        print(find())
    except Unavailable as error:
        sys.exit(f"helm: {error}")
