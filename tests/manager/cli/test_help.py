"""Help texts, shell completion, and the generated reference."""

import re
import shlex
import subprocess
import sys
from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.kind import EVERY, NATIVE
from copyhold.manager.cli.commands import main
from copyhold.manager.cli.permit.command import permit
from copyhold.manager.cli.permit.show import PHASES
from copyhold.manager.cli.reference import contexts, page
from copyhold.manager.cli.shared.family_options import FAMILIES

each = pytest.mark.parametrize("context", list(contexts()), ids=lambda context: context.command_path)


@each
def test_a_command_has_examples_that_parse(context: click.Context) -> None:
    examples = re.findall(
        r"^ +(?:.*[|(] ?)?(copyhold [^\n|)]*?)(?: >>? \S+| \|.*|\))?$", context.command.help or "", re.MULTILINE
    )
    assert any(example.startswith(context.command_path) for example in examples)
    for example in examples:
        command, words = main, shlex.split(example)[1:]
        while isinstance(command, click.Group):
            command = command.commands[words.pop(0)]
        command.make_context("example", words)
    assert [param.name for param in context.command.params if isinstance(param, click.Option) and not param.help] == []


@pytest.mark.parametrize("group", [main, permit], ids=["copyhold", "permit"])
def test_a_narrow_terminal_shows_whole_summaries(group: click.Group) -> None:
    listed = " ".join(CliRunner().invoke(group, ["--help"], terminal_width=50).stdout.split())
    summaries = [" ".join((command.help or "").partition("\n\n")[0].split()) for command in group.commands.values()]
    assert [summary for summary in summaries if summary not in listed] == []


def test_the_kubectl_plugin_shows_its_own_name_in_examples() -> None:
    for words in (["--help"], ["approve", "--help"]):
        text = CliRunner().invoke(permit, words, prog_name="kubectl permit").stdout
        assert ("    kubectl permit " in text, "copyhold permit" in text) == (True, False)


def test_help_imports_no_api_model() -> None:
    """The API models take most of the start-up time."""
    code = """
import sys
from copyhold.manager.cli.reference import contexts
for context in contexts():
    context.get_help()
print([name for name in ("pydantic", "copyhold.apis.meta", "yaml", "rich", "asyncio") if name in sys.modules])
"""
    assert subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout == "[]\n"


@pytest.mark.e2e
def test_the_controller_does_not_load_rich() -> None:
    """That saves memory."""
    code = """
import sys
from copyhold.manager.cli.run import command
from copyhold.manager.cli.commands import main
command.in_loop = lambda work: work.close() or 0
try:
    main(["run", "--single-replica"])
finally:
    print([name in sys.modules for name in ("copyhold.manager.app.replica", "structlog", "rich", "copyhold.manager.embedded")])
    import rich.console
"""
    result = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert result.stdout == "[True, True, False, False]\n"


def test_the_choices_are_those_of_the_models() -> None:
    """The choices are written out, so that `--help` needs no model."""
    assert (tuple(sorted(EVERY - NATIVE)), tuple(Phase)) == (FAMILIES, PHASES)


@pytest.mark.parametrize("shell", ["bash", "zsh", "fish"])
def test_the_completion_script_calls_the_program(shell: str) -> None:
    assert f"_COPYHOLD_COMPLETE={shell}_complete" in CliRunner().invoke(main, ["completion", shell]).stdout


@pytest.mark.parametrize(
    ("line", "offered"),
    [("", "plain,render"), ("permit ap", "plain,approve"), ("init --example quo", "plain,quota"), ("plan -f d", "file,d")],
)
def test_commands_examples_and_files_are_completed(line: str, offered: str) -> None:
    words = {"_COPYHOLD_COMPLETE": "bash_complete", "COMP_WORDS": f"copyhold {line}", "COMP_CWORD": str(line.count(" ") + 1)}
    assert offered in CliRunner().invoke(main, env=words, prog_name="copyhold").stdout.splitlines()


@pytest.mark.parametrize("columns", ["40", "200"])
def test_the_reference_is_current(monkeypatch: pytest.MonkeyPatch, columns: str) -> None:
    """Run `make docs` if this fails."""
    monkeypatch.setenv("COLUMNS", columns)
    assert (Path(__file__).parents[3] / "docs" / "reference" / "cli.md").read_text(encoding="utf-8") == page()
