"""The GitHub workflows only call make targets."""

import re
import subprocess

import pytest
import yaml

from tests.deploy.image import ROOT
from tests.support.conda import installed
from tests.support.required_programs import found
from tests.tiers import AREAS

WORKFLOWS = {path.stem: yaml.safe_load(path.read_text()) for path in (ROOT / ".github/workflows").glob("*.yaml")}


def test_each_command_is_a_target_of_the_makefile() -> None:
    targets = re.findall(r"^(\w+):.*## ", (ROOT / "Makefile").read_text(), re.MULTILINE)
    steps = [step for workflow in WORKFLOWS.values() for job in workflow["jobs"].values() for step in job.get("steps", ())]
    called = {re.fullmatch(r"(?:sudo [^;&|]* )?make (\w+)", step["run"])[1] for step in steps if "run" in step}
    assert called == {"check", "test", "e2e", "soak", "publish"}
    assert called <= set(targets)


def test_the_nightly_soak_runs_every_area() -> None:
    assert WORKFLOWS["soak"]["jobs"]["soak"]["strategy"]["matrix"]["area"] == list(AREAS)


@pytest.mark.soak
def test_actionlint_finds_nothing(pytestconfig: pytest.Config) -> None:
    folder = found(pytestconfig, lambda: installed("actionlint", "1.7.12", ["actionlint"]))
    files = sorted((ROOT / ".github/workflows").iterdir())
    done = subprocess.run([folder / "actionlint", *files], cwd=ROOT, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout + done.stderr) == (0, "")
