"""Reads the CEL conformance tests from their Go module, with the program celcases."""

import json
import shutil
import subprocess
from pathlib import Path
from typing import Any

from tests.support.programs import Programs, Unavailable

MODULE = Path(__file__).parent
SPECIFICATION = "cel.dev/expr"


def read_cases() -> dict[str, list[dict[str, Any]]]:
    """The tests in protobuf's JSON form, by `file/section/name`. Some names occur twice. Raises `Unavailable`."""
    programs = Programs("CEL", MODULE, SPECIFICATION, ("celcases",), minutes="less than 1", sources=("celcases/main.go",))
    files = sorted(_download().glob("tests/simple/testdata/*.textproto"))
    converted = subprocess.run([programs.find() / "celcases", *files], stdout=subprocess.PIPE, check=True)

    cases: dict[str, list[dict[str, Any]]] = {}
    for file in map(json.loads, converted.stdout.splitlines()):
        for section in file.get("section", ()):
            for case in section.get("test", ()):
                cases.setdefault(f"{file['name']}/{section['name']}/{case['name']}", []).append(case)
    return cases


def _download() -> Path:
    """The specification's folder in Go's module cache."""
    go = shutil.which("go")
    if go is None:
        raise Unavailable("no CEL conformance tests: install Go 1.27 or newer")
    done = subprocess.run(
        [go, "mod", "download", "-json", SPECIFICATION], cwd=MODULE, capture_output=True, text=True, check=False
    )
    module = json.loads(done.stdout or "{}")
    if done.returncode:
        raise Unavailable(f"downloading {SPECIFICATION} with {go} failed: {module.get('Error') or done.stderr.strip()}")
    return Path(module["Dir"])
