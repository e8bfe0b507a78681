"""Reads the Dockerfile, and runs `make dist`."""

import json
import shlex
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).parents[2]
LOCK = ROOT / "deploy/image/requirements.lock"


def make_dist(folder: Path, helm: Path, kubectl: Path, *settings: str) -> Path:
    """Build the release files into a folder, with the Python of the tests."""
    given = [f"VENV={sys.prefix}", f"DIST={folder}", f"HELM={helm}", f"KUBECTL={kubectl}", *settings]
    done = subprocess.run(["make", "-o", f"{sys.prefix}/.ready", "dist", *given], cwd=ROOT, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return folder


def instructions(root: Path = ROOT) -> list[tuple[str, list[str]]]:
    """The instructions of the Dockerfile with their arguments, in order."""
    lines = [line for line in (root / "Dockerfile").read_text().splitlines() if not line.startswith("#")]
    whole = "\n".join(lines).replace("\\\n", " ").splitlines()
    return [_instruction(*line.split(maxsplit=1)) for line in whole if line.strip()]


def _instruction(name: str, rest: str) -> tuple[str, list[str]]:
    """Parse the arguments in exec form or shell form."""
    return name, json.loads(rest) if rest.startswith("[") else shlex.split(rest)


def last_stage(root: Path = ROOT) -> list[tuple[str, list[str]]]:
    """The instructions of the final build stage."""
    found = instructions(root)
    begins = max(number for number, (name, _) in enumerate(found) if name == "FROM")
    return found[begins:]


def variables(*, tmp: Path) -> dict[str, str]:
    """The image's environment variables without PATH, and with `tmp` in place of /tmp."""
    words = [word for name, given in last_stage() if name == "ENV" for word in given]
    found = dict(word.split("=", 1) for word in words)
    return {name: str(tmp) if value == "/tmp" else value for name, value in found.items() if name != "PATH"}
