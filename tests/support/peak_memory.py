"""Measures the peak memory of some code in a process of its own.

tracemalloc counts all threads. In a test process, that includes the embedded cluster and what earlier tests have left running.
"""

import os
import subprocess
import sys
from pathlib import Path
from textwrap import dedent

from tests.support.timeouts import scaled

ROOT = Path(__file__).parents[2]


def peak_bytes(setup: str, measured: str) -> int:
    """Run both pieces of Python in the current folder, and return the peak of what the second one allocates."""
    steps = ["import tracemalloc", setup, "tracemalloc.start()", measured, "print(tracemalloc.get_traced_memory()[1])"]
    command = [sys.executable, "-c", "\n".join(map(dedent, steps))]
    environment = os.environ | {"PYTHONPATH": str(ROOT)}
    return int(subprocess.check_output(command, env=environment, timeout=scaled(20)))
