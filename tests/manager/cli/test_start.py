"""The commands load only what they need, and show their progress."""

import subprocess
import sys
from pathlib import Path

import pytest

from copyhold.manager.cli.shared.connection import in_loop
from copyhold.manager.client.planner.target_previews import progress_bar

ROOT = Path(__file__).parents[3]


@pytest.mark.soak
@pytest.mark.parametrize(("command", "code"), [("rbac", 0), ("plan", 2)])
def test_a_command_imports_no_large_module_that_it_does_not_use(command, code):
    arguments = [sys.executable, "-X", "importtime", "-m", "copyhold", command, "-f", "examples/quota"]
    result = subprocess.run(arguments, cwd=ROOT, env={}, capture_output=True, text=True, check=False)
    imported = {line.rpartition("|")[2].strip() for line in result.stderr.splitlines()}
    assert result.returncode == code
    assert imported & {"pydantic", "aiohttp", "structlog", "rich.console", "copyhold.manager.stakater.rendering"} == {"pydantic"}


@pytest.mark.parametrize(
    ("done", "total", "text"),
    [(250, 1000, "[#####...............] 250 of 1,000"), (3, 2, "[####################] 3 of 3")],
)
def test_the_progress_bar(done, total, text):
    assert progress_bar(done, total) == text


def test_the_result_of_a_command_is_not_formatted():
    formatted = []

    class Plan:
        def __repr__(self):
            formatted.append(self)
            return "plan"

    async def work():
        return Plan()

    assert isinstance(in_loop(work()), Plan)
    assert not formatted
