"""`copyhold test` without an existing cluster, and its progress output."""

from io import StringIO
from pathlib import Path

import pytest
from click.testing import CliRunner
from rich.console import Console

from copyhold.manager.cli.commands import main
from copyhold.manager.cli.test.runner import ExampleResult, StepResult
from copyhold.manager.cli.test.steps import Printer

FOLDER = Path(__file__).parents[3] / "examples" / "adopt"


@pytest.mark.soak
def test_embedded_cluster_is_started_by_default() -> None:
    result = CliRunner().invoke(main, ["test", str(FOLDER)], prog_name="copyhold")
    assert result.exit_code == 0, result.output
    assert result.stdout.startswith("adopt: Add fields to an existing object")
    assert "1 example passed" in result.stdout


def test_terminal_shows_the_current_step() -> None:
    file = StringIO()
    printer = Printer(Console(file=file, force_terminal=True, width=80))
    step = StepResult("it\x1b[2J is there", 0.5, "- a\n+ b\x07")
    printer.progress.begins(2, 5, step.title)
    printer.progress.ends(step)
    printer.sums_up([ExampleResult("one", "One", (step,)), ExampleResult("two", "Two", (StepResult("x", 0.5),))])
    text = file.getvalue()
    assert "step 2 of 5: it\N{REPLACEMENT CHARACTER}[2J is there" in text
    assert "\x1b[2J" not in text
    assert "\x07" not in text
    assert "1 of 2 examples failed: one (1.0 s)" in text
