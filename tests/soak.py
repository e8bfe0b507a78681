"""Runs areas of the soak: `python -m tests.soak "AREA..." PYTEST_ARGUMENT...`. A failed area does not stop the others."""

import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.tiers import AREAS

LANES = 2
"""How many areas run at a time. One alone leaves the cores idle while it waits for Leases, Pods or its last test."""

LOGS = Path("build/soak")


def _command(area: str, arguments: list[str]) -> list[str]:
    options = ["--dist", "worksteal", "-o", "console_output_style=count", "--tier", "soak", "--area", area]
    return [sys.executable, "-m", "pytest", *options, *arguments]


def _passes(area: str, arguments: list[str]) -> bool:
    log = LOGS / f"{area}.log"
    print(f"== soak: {area} has started, and writes {log}", flush=True)
    with log.open("w") as output:
        code = subprocess.call(_command(area, arguments), stdout=output, stderr=subprocess.STDOUT)
    print(f"== soak: {area}\n{log.read_text(errors='replace')}", flush=True)
    return code == 0


def main(areas: list[str], arguments: list[str]) -> int:
    """Return the exit code. A single area writes directly to the terminal."""
    if len(areas) == 1:
        return subprocess.call(_command(areas[0], arguments))

    LOGS.mkdir(parents=True, exist_ok=True)
    start = time.monotonic()
    with ThreadPoolExecutor(LANES) as lanes:
        results = list(lanes.map(lambda area: _passes(area, arguments), areas))
    failed = [area for area, passed in zip(areas, results, strict=True) if not passed]
    print(f"soak: {(time.monotonic() - start) / 60:.0f} minutes; failed areas: {' '.join(failed) or 'none'}")
    return 1 if failed else 0


if __name__ == "__main__":
    longest_first = sorted(AREAS, key=lambda area: area != "reconcile")
    sys.exit(main(sys.argv[1].split() or longest_first, sys.argv[2:]))
