"""No process that a test started outlives the test run."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support import tether
from tests.support.api import eventually
from tests.support.process import ROOT, children, runs
from tests.support.tether import tethered

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="only Linux signals a process when its parent exits")

STARTER = """
import subprocess, sys
from tests.support.tether import tethered
subprocess.Popen(tethered(*sys.argv[2:], stop=int(sys.argv[1]))).wait()
"""
SLEEPER = "echo $$; exec sleep 600"
VICTIM = "tests/scenario/test_process.py"


@pytest.mark.parametrize(
    ("stop", "command"),
    [
        pytest.param(signal.SIGKILL, ("sh", "-c", SLEEPER), id="a program"),
        pytest.param(signal.SIGTERM, ("make", "-s", "-f", os.devnull, "--eval", f"up:; {SLEEPER.replace('$', '$$')}"), id="make"),
    ],
)
def test_a_tethered_program_dies_with_its_starter(stop: int, command: tuple[str, ...]) -> None:
    given = tethered(sys.executable, "-c", STARTER, str(int(stop)), *command)
    with subprocess.Popen(given, cwd=ROOT, stdout=subprocess.PIPE, text=True) as starter:
        assert starter.stdout
        child = int(starter.stdout.readline())
        assert runs(child)
        starter.kill()
    eventually(lambda: not runs(child), timeout=10)


def test_program_does_not_start_if_its_starter_has_ended() -> None:
    command = [sys.executable, "-I", "-S", tether.__file__, "0", str(int(signal.SIGKILL)), "true"]
    assert subprocess.run(command, check=False).returncode == 1


def descendants(pid: int) -> dict[int, str]:
    """The command lines of all processes below a process, by PID."""
    found = {}
    for child in children(pid):
        try:
            found |= {child: Path(f"/proc/{child}/cmdline").read_text().replace("\0", " "), **descendants(child)}
        except FileNotFoundError, ProcessLookupError:
            continue  # it ended while it was read
    return found


@pytest.mark.soak
def test_a_killed_test_run_leaves_no_worker_server_or_controller() -> None:
    """SIGKILL reaches pytest while a test has `copyhold run` and an embedded cluster running."""
    command = tethered(sys.executable, "-m", "pytest", "-n", "1", "-p", "no:cacheprovider", "-k", "embedded", VICTIM)
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.DEVNULL) as run:

        def started() -> dict[int, str]:
            found = descendants(run.pid)
            return found if any("copyhold run" in line for line in found.values()) else {}

        try:
            processes = eventually(started, timeout=60)
        finally:
            run.kill()
    eventually(lambda: not any(map(runs, processes)), timeout=10)
