"""Runs the commands that messages advise."""

from collections.abc import Callable
from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.realserver.access import Access

Run = Callable[..., str]


@pytest.fixture
def run(server: Access, tmp_path: Path) -> Run:
    """Runs `copyhold` as the administrator, checks the exit code, and returns the output."""

    def command(*words: str, code: int = 0) -> str:
        kubeconfig = str(server.kubeconfig(tmp_path / "kubeconfig"))
        result = CliRunner().invoke(main, [*words, "--kubeconfig", kubeconfig], prog_name="copyhold")
        assert result.exit_code == code, result.output
        return result.output

    return command
