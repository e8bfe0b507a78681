"""Builds the wheel, and installs it into a new environment."""

import subprocess
import sys
import sysconfig
import zipfile
from pathlib import Path

ROOT = Path(__file__).parents[2]


def install_wheel(folder: Path) -> str:
    """Returns the environment's Python. It has the wheel and the dependencies, and cannot import the checkout."""
    subprocess.run([sys.executable, "-m", "hatchling", "build", "-t", "wheel", "-d", folder], cwd=ROOT, check=True)
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", folder / "venv"], check=True)
    (packages,) = folder.glob("venv/lib/*/site-packages")
    with zipfile.ZipFile(next(folder.glob("*.whl"))) as wheel:
        wheel.extractall(packages)
    # Python does not read the .pth files of a folder that is added in this way, and so it misses the editable install.
    (packages / "dependencies.pth").write_text(sysconfig.get_path("purelib"))
    return str(folder / "venv" / "bin" / "python")
