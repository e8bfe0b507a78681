"""A program that has its own module with the name of one of Copyhold's top-level packages."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.timeouts import scaled
from tests.support.wheel import ROOT

FATAL = "raise SystemExit('a module of the user was executed')"
USE = "from copyhold import Group"
CHECK = "from copyhold._collisions import check_collisions; check_collisions()"


def run(folder: Path, files: dict[str, str], *words: str) -> subprocess.CompletedProcess[str]:
    """Write the files, and run Python in their folder."""
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    place = {"cwd": folder, "env": os.environ | {"PYTHONPATH": str(ROOT)}, "timeout": scaled(60)}
    return subprocess.run([sys.executable, *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **place)


def advice(path: object, name: str) -> str:
    """The sentence of the error about one module."""
    return f"Rename {path}: it has the same name as Copyhold's package `{name}`."


@pytest.mark.parametrize("code", [USE, "import copyhold.testing; copyhold.testing.cluster()"])
def test_one_error_names_each_colliding_module_and_executes_none(tmp_path: Path, code: str) -> None:
    output = run(tmp_path, dict.fromkeys(["apis/__init__.py", "policy.py", "manager.py"], FATAL), "-c", code).stdout
    sentences = [advice(tmp_path / name, name.removesuffix(".py")) for name in ("apis", "policy.py", "manager.py")]
    assert output.splitlines()[-1] == f"ImportError: Copyhold cannot be imported. {' '.join(sentences)}"
    assert output.count("Traceback") == 1


@pytest.mark.parametrize(
    ("text", "words"),
    [
        pytest.param(USE, ["app/manager.py"], id="the running script"),
        pytest.param("", ["-c", f"import sys; sys.path.insert(0, 'app'); import manager; del sys.path[0]; {USE}"], id="imported"),
        pytest.param(USE, ["-m", "kopf", "run", "app/manager.py"], id="kopf", marks=pytest.mark.e2e),
    ],
)
def test_a_module_outside_the_current_folder_is_named(tmp_path: Path, text: str, words: list[str]) -> None:
    assert advice(tmp_path / "app/manager.py", "manager") in run(tmp_path, {"app/manager.py": text}, *words).stdout


def test_a_module_without_a_file_is_named(tmp_path: Path) -> None:
    """Tests put such stubs into `sys.modules`."""
    code = f"import sys, types; sys.modules['policy'] = types.ModuleType('policy'); {USE}"
    assert advice("<module 'policy'>", "policy") in run(tmp_path, {}, "-c", code).stdout


def test_a_folder_without_init_does_not_collide(tmp_path: Path) -> None:
    """Python prefers a regular package, wherever it is on the path."""
    result = run(tmp_path, {"policy/quota.yaml": "", "apis/shop.py": FATAL}, "-c", CHECK)
    assert (result.returncode, result.stdout) == (0, "")


def test_a_link_to_a_package_of_copyhold_does_not_collide(tmp_path: Path) -> None:
    """Some installers link each package."""
    (tmp_path / "manager").symlink_to(ROOT / "manager")
    result = run(tmp_path, {}, "-c", CHECK)
    assert (result.returncode, result.stdout) == (0, "")


def test_a_second_copy_of_copyhold_does_not_collide(tmp_path: Path) -> None:
    """pytest can load the plugin from the installed copy, and the other packages from a checkout."""
    files = {"other/copyhold/__init__.py": "", "other/manager/__init__.py": ""}
    result = run(tmp_path, files, "-c", f"import copyhold, sys; sys.path.insert(0, 'other'); {CHECK}")
    assert (result.returncode, result.stdout) == (0, "")


@pytest.mark.soak
def test_pytest_fails_only_the_tests_that_use_copyhold(tmp_path: Path) -> None:
    """pytest loads the plugin in every project."""
    tests = "import manager\ndef test_own(): assert manager.OWN\ndef test_cluster(copyhold_cluster): pass"
    output = run(tmp_path, {"manager.py": "OWN = True", "test_app.py": tests}, "-P", "-m", "pytest", "-q").stdout
    assert "1 passed, 1 error" in output
    assert advice(tmp_path / "manager.py", "manager") in output
