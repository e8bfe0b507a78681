"""Installs a program from conda-forge with micromamba, once, into the cache of this project."""

import os
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

from tests.realserver.lock import held
from tests.support.programs import BUILD_TIMEOUT, Unavailable, cache
from tests.support.tether import tethered


def installed(package: str, version: str, programs: Sequence[str], remedy: str = "") -> Path:
    """The folder with the programs of a package. Raises `Unavailable`, with `remedy` as an alternative to micromamba."""
    prefix = cache() / "conda" / f"{package}-{version}"
    prefix.parent.mkdir(parents=True, exist_ok=True)
    with held(prefix.with_name(f"{prefix.name}.lock"), timeout=BUILD_TIMEOUT):
        if all(os.access(prefix / "bin" / name, os.X_OK) for name in programs):
            return prefix / "bin"
        micromamba = shutil.which("micromamba")
        if micromamba is None:
            raise Unavailable(f"no {package} {version}: install micromamba{remedy}")
        shutil.rmtree(prefix, ignore_errors=True)
        options = ("--yes", "--quiet", "--prefix", str(prefix), "--override-channels", "--channel", "conda-forge")
        command = tethered(micromamba, "create", *options, f"{package}={version}")
        ended = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if ended.returncode:
        why = ended.stderr.strip().rpartition("\n")[2]
        raise Unavailable(f"micromamba could not install {package} {version}: {why}")
    return prefix / "bin"
