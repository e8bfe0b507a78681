"""The commands and their workers import nothing from the current folder."""

import os
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from tests.support.timeouts import scaled
from tests.support.wheel import ROOT, install_wheel

SCRIPTS = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["scripts"]
MODULES = ("manager", "policy", "apis", "click", "yaml", "json", "typing", "pathlib", "jinja2", "bcrypt", "orjson")
MODULE = ("-m", "copyhold")


def script(name: str) -> tuple[str, ...]:
    """Python's arguments that do the same as the installed program."""
    module, function = SCRIPTS[name].split(":")
    return "-P", "-c", f"from {module} import {function}; {function}()"


def run(folder: Path, *words: str, path: str = "") -> subprocess.CompletedProcess[str]:
    """Run Python in a folder, with `path` at the start of PYTHONPATH."""
    place = {"cwd": folder, "env": os.environ | {"PYTHONPATH": f"{path}{ROOT}"}, "timeout": scaled(120)}
    return subprocess.run([sys.executable, *words], capture_output=True, text=True, **place)


@pytest.fixture
def project(tmp_path: Path) -> Path:
    """A folder whose modules end the process that imports them."""
    for name in MODULES:
        (tmp_path / f"{name}.py").write_text(f"raise SystemExit('{name}.py was executed')")
    return tmp_path


@pytest.mark.parametrize(
    ("words", "path", "name"),
    [
        (MODULE, "", "copyhold"),
        (script("copyhold"), ".:", "copyhold"),
        (script("kubectl-permit"), ":", "kubectl permit"),
        (script("kubectl-copyhold"), ":", "kubectl copyhold"),
    ],
    ids=["python -m", "copyhold", "kubectl-permit", "kubectl-copyhold"],
)
def test_a_command_ignores_the_modules_of_the_current_folder(project: Path, words: tuple[str, ...], path: str, name: str) -> None:
    """`python -m` adds the folder to the path. So does a dot or an empty entry in PYTHONPATH."""
    result = run(project, *words, "--help", path=path)
    assert result.stdout.startswith(f"Usage: {name} "), result.stderr


@pytest.mark.soak
@pytest.mark.parametrize("example", ["permit-custom-resource", "template-v2-app"], ids=["Jinja2", "Go"])
def test_workers_ignore_the_modules_of_the_current_folder(project: Path, example: str) -> None:
    result = run(project, *MODULE, "test", str(ROOT / "examples" / example), path=".:")
    assert result.returncode == 0, result.stdout + result.stderr


@pytest.mark.e2e
def test_a_program_may_have_modules_with_the_names_of_the_subpackages(tmp_path: Path) -> None:
    (tmp_path / "policy").mkdir()
    for name in ("policy/quota", "manager", "apis"):
        (tmp_path / f"{name}.py").write_text("OWN = True")
    python = install_wheel(tmp_path / "installed")
    program = "from copyhold import Group; import apis, manager, policy.quota; print(apis.OWN, manager.OWN, policy.quota.OWN)"
    result = subprocess.run([python, "-c", program], cwd=tmp_path, capture_output=True, text=True, env={})
    assert result.stdout == "True True True\n", result.stderr


@pytest.mark.e2e
@pytest.mark.parametrize(
    "folder", [ROOT, Path(os.__file__).parent, Path(pytest.__file__).parents[1]], ids=["own", "stdlib", "site"]
)
def test_a_command_works_in_a_folder_of_its_installation(folder: Path) -> None:
    result = run(folder, *MODULE, "--help")
    assert result.stdout.startswith("Usage: copyhold "), result.stderr
