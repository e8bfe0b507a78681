"""Child processes work on a system that cannot set their limits, such as macOS."""

import os
import resource
import subprocess
import sys
from pathlib import Path
from unittest.mock import Mock

import orjson
import pytest

from copyhold.manager.render import wire
from copyhold.manager.render.helm import binary
from tests.support.process import ROOT
from tests.support.timeouts import scaled

LIKE_MACOS = """
import ctypes, pathlib, resource, runpy, sys
set_limit = resource.setrlimit
def setrlimit(name, value):
    if {refused}:
        raise {error}("not supported")
    set_limit(name, value)
def absent(*_):
    raise FileNotFoundError
resource.setrlimit, ctypes.CDLL, pathlib.Path.write_text = setrlimit, lambda _: object(), absent
"""


def child(script: str, *arguments: str, given: bytes = b"", refused: str = "True", error: str = "ValueError") -> bytes:
    """The output of a script that runs with the failing system calls."""
    command = [sys.executable, "-c", LIKE_MACOS.format(refused=refused, error=error) + script, *arguments, str(os.getpid())]
    done = subprocess.run(command, input=given, capture_output=True, cwd=ROOT, timeout=scaled(60), check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.parametrize("error", ["ValueError", "OSError"])
def test_worker_responds_without_limits(error: str) -> None:
    request = orjson.dumps({"op": "conditions", "now": "2030-01-01T00:00:00Z", "objects": [], "items": [["1 < 2", None]]})
    script = "runpy.run_module('copyhold.manager.render.worker', run_name='__main__')"
    assert b'"answers":[true]' in child(script, "{}", given=wire.length(len(request)) + request, error=error)


def test_a_pull_keeps_the_limits_that_can_be_set() -> None:
    script = (
        "from copyhold.manager.render.helm.pull.__main__ import PullLimits, confine\n"
        "confine(PullLimits(cpu=17), int(sys.argv[1])); print(resource.getrlimit(resource.RLIMIT_CPU))"
    )
    assert child(script, refused="name == resource.RLIMIT_AS") == b"(17, 17)\n"


@pytest.mark.parametrize("error", [None, PermissionError, ValueError])
async def test_helm_runs_without_prlimit(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, error: type[Exception] | None) -> None:
    if error is None:
        monkeypatch.delattr(resource, "prlimit")
    else:
        monkeypatch.setattr(resource, "prlimit", Mock(side_effect=error))
    assert (await binary.run(["echo", "rendered"], str(tmp_path), binary.HelmLimits())).output == b"rendered\n"
