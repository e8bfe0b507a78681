"""`copyhold init`, from the checkout and from the wheel."""

import os
import signal
import subprocess
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner, Result

from copyhold.manager.cli.commands import main
from copyhold.manager.cli.init import catalog
from copyhold.manager.client.examples.example import setup
from copyhold.manager.client.examples.load import load
from tests.support.console import signed_in
from tests.support.tether import tethered
from tests.support.timeouts import scaled
from tests.support.wheel import install_wheel

ROOT = Path(__file__).parents[3]
each = pytest.mark.parametrize("name", catalog.names())


def call(*words: object) -> Result:
    """Run a command in this process."""
    return CliRunner().invoke(main, list(map(str, words)), prog_name="copyhold")


def test_the_next_commands_name_the_new_folder(tmp_path: Path) -> None:
    folder = tmp_path / "my demo"
    assert f"copyhold up --load '{folder}'" in call("init", folder).stdout
    assert f"copyhold up --load '{folder}'" in (folder / "README.md").read_text()
    assert (folder / "parent.yaml").read_text() == (ROOT / "examples" / "quota" / "parent.yaml").read_text()


@pytest.mark.parametrize("existing", ["parent.yaml", "cluster"])
def test_nothing_is_written_if_a_file_exists(tmp_path: Path, existing: str) -> None:
    (tmp_path / existing).write_text("mine")
    result = call("init", tmp_path)
    assert (result.exit_code, f"{existing} already exists" in result.stderr) == (1, True)
    assert {file.name: file.read_text() for file in tmp_path.iterdir()} == {existing: "mine"}


def test_the_examples_are_listed(tmp_path: Path) -> None:
    assert [line.split()[0] for line in call("init", "--list").stdout.splitlines()] == catalog.names()
    wrong = call("init", tmp_path / "a", "--example", "../deploy")
    assert (wrong.exit_code, "pull-secret" in wrong.stderr, (tmp_path / "a").exists()) == (2, True, False)


@pytest.mark.soak
@each
@pytest.mark.sampled(4)
def test_every_example_is_planned_rendered_and_loaded_without_options(tmp_path: Path, name: str) -> None:
    """`ordered` starts with a conflict on purpose, and the kustomization of a permit's example lists no parent."""
    call("init", tmp_path, "--example", name)
    codes = [1, 0] if name == "ordered" else [1, 1] if name.startswith("permit-") else [2, 0]
    assert [call(command, "-f", tmp_path).exit_code for command in ("plan", "render")] == codes
    assert sorted(map(str, load([str(tmp_path)]).setup.objects)) == sorted(map(str, setup(tmp_path).objects))


@each
def test_the_kustomization_lists_the_files_of_the_example(name: str) -> None:
    """kubectl cannot apply custom resources together with their CRD."""
    folder = catalog.root() / name
    files = {"parent.yaml", *(f"cluster/{file.name}" for file in folder.glob("cluster/*"))} - {"cluster/databases.yaml"}
    assert set(yaml.safe_load((folder / "kustomization.yaml").read_text())["resources"]) == files


@pytest.mark.soak
def test_the_wheel_works_in_an_empty_folder(tmp_path: Path) -> None:
    """The new environment has the wheel and the dependencies, and cannot import the checkout."""
    python = install_wheel(tmp_path)
    (work := tmp_path / "work").mkdir()
    place = {"cwd": work, "env": {"PATH": os.defpath, "HOME": str(work)}, "text": True}

    def run(*words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([python, *words], capture_output=True, timeout=scaled(120), **place)

    assert str(ROOT) not in run("-c", "import sys; print(*sys.path, sep='\\n')").stdout.splitlines()
    results = [run("-m", "copyhold", *words.split()) for words in ("init demo", "plan -f demo", "test demo")]
    assert [result.returncode for result in results] == [0, 2, 0], results
    with subprocess.Popen(tethered(python, "-m", "copyhold", "up", "--load", "demo"), stdout=subprocess.PIPE, **place) as up:
        try:
            address = next(line.split()[-1] for line in up.stdout if line.startswith("# web console: "))
            assert any("reconciled 6 targets" in line for line in up.stdout)
            with signed_in(address) as console:
                assert "baseline" in console.get("/resources").text
                assert console.get("/static/console.js").status_code == 200
        finally:
            up.send_signal(signal.SIGINT)
    assert up.returncode == 0
