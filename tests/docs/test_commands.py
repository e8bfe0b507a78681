"""The commands in the docs work as they are written, and print what the docs show."""

import re
import shlex
from contextlib import closing, nullcontext
from pathlib import Path

import click
import pytest

from copyhold.manager.cli.commands import main
from tests.docs.console import CLUSTER, Step, Terminal, sections, shows, steps
from tests.docs.pages import DOCS, PAGES, ROOT, Block, blocks
from tests.support.docs.commands import environment, follow
from tests.support.docs.installed import EXEMPT, WITH_COMMANDS, has_exemption, installed_steps
from tests.support.embedded import EmbeddedServer

__all__ = ["environment"]


def on_the_embedded_cluster(page: str) -> bool:
    """Whether a run proves more than that of test_installed.py. test_readme.py runs the README."""
    starts_cluster = any(step.command.startswith(CLUSTER) for step in steps(WITH_COMMANDS[page]))
    return (starts_cluster or has_exemption(page)) and page != "README.md"


def marks(page: str) -> list[pytest.MarkDecorator]:
    """The READMEs of the examples are sampled, because tests/examples runs each example on the embedded cluster too."""
    sampled = [pytest.mark.sampled(3)] if page.startswith("examples/") and not has_exemption(page) else []
    return [pytest.mark.soak, *sampled] if "/" in page else []


@pytest.mark.e2e
@pytest.mark.parametrize(
    "name", [pytest.param(page, marks=marks(page)) for page in WITH_COMMANDS if on_the_embedded_cluster(page)]
)
def test_the_commands_of_a_page_run(name: str, environment: dict[str, str], tmp_path: Path) -> None:
    """A tutorial is one session in an empty folder. On other pages, each section starts with an empty cluster."""
    page = ROOT / name
    tutorial = page.parent.name == "tutorials" or page.name == "exceptions.md"  # its examples share a baseline
    for section in sections(page.read_text(), whole=tutorial):
        starts_cluster = any(isinstance(step, Step) and step.command.startswith(CLUSTER) for step in section)
        folder = tmp_path / f"from-line-{section[0].line}"
        folder.mkdir()
        for linked in () if tutorial else ("deploy", "examples"):
            (folder / linked).symlink_to(ROOT / linked)
        with nullcontext() if starts_cluster else EmbeddedServer() as server:
            cluster = {"KUBECONFIG": str(server.access.kubeconfig(tmp_path / "kubeconfig"))} if server is not None else {}
            with closing(Terminal(ROOT if page.parent == ROOT else folder, environment | cluster, tmp_path)) as terminal:
                for step in section:
                    follow(terminal, step)


@pytest.mark.parametrize("place", EXEMPT)
def test_an_exemption_names_a_page_or_a_section_that_exists(place: str) -> None:
    page, _, heading = place.partition("#")
    assert (f"\n## {heading}\n" if heading else "") in WITH_COMMANDS[page]


def test_the_commands_and_flags_in_blocks_that_do_not_run_exist() -> None:
    """A `sh` block needs the reader's own cluster, so only its `copyhold` commands are checked."""
    lines = [
        found
        for page in PAGES
        for block in blocks(page.read_text())
        if block.language == "sh"
        for found in re.findall(r"^copyhold ([^|>;&\n]*)", block.text.replace("\\\n", ""), re.MULTILINE)
    ]
    assert lines
    assert {line: unknown for line in lines if (unknown := _unknown(main, shlex.split(line, comments=True)))} == {}


def test_no_export_of_permits_or_keys_overwrites_an_archive() -> None:
    """An archive is the only copy of deleted permits and replaced keys. The pages include the help of each command."""
    texts = [page.read_text().replace("\\\n", "") for page in PAGES]
    saving = re.compile(r"(?:permit export|get configmap copyhold-permit-keys) [^`|>\n]*(>+)")
    assert {found for text in texts for found in saving.findall(text)} == {">>"}


def _unknown(command: click.Command, words: list[str]) -> list[str]:
    context = click.Context(command)
    if isinstance(command, click.Group) and words and not words[0].startswith("-"):
        inner = command.get_command(context, words[0])
        return _unknown(inner, words[1:]) if inner else words[:1]
    flags = {flag for each in command.get_params(context) for flag in (*each.opts, *each.secondary_opts)}
    return [word for word in words if re.match(r"--?\w", word) and word.partition("=")[0] not in flags]


def test_links_between_pages_are_not_broken() -> None:
    """A relative link names an existing file and heading. A page of the site links only to other pages of the site."""
    broken = []
    for page in PAGES:
        prose = re.sub(r"```.*?```|`[^`\n]+`", "", page.read_text(), flags=re.DOTALL)
        for target in re.findall(r"\]\(([^)\s]+)\)", prose):
            if re.match(r"[a-z]+:", target):
                continue
            name, _, heading = target.partition("#")
            file = (page.parent / name).resolve() if name else page
            leaves_site = page.is_relative_to(DOCS) and not file.is_relative_to(DOCS)
            if leaves_site or not file.exists() or (heading and heading not in _headings(file.read_text())):
                broken.append(f"{page.relative_to(ROOT)}: {target}")
    assert broken == []


def _headings(text: str) -> set[str]:
    titles = re.findall(r"^#+ (.+)$", text, re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in titles}


PAGE = """
```console
$ one                    # says two things
first    3s
...
third
$ two
```
```yaml
$ not a command
```
"""


def test_console_blocks_are_parsed_into_commands_and_output() -> None:
    assert list(steps(PAGE)) == [Step("one", ("first    3s", "...", "third"), 3), Step("two", (), 7)]


@pytest.mark.parametrize("command", ["one \\\n  two \\\n  three", "one '{\n  }'"], ids=["backslash", "quote"])
def test_a_command_can_have_several_lines(command: str) -> None:
    assert list(steps(f"```console\n$ {command}\nfirst\n```\n")) == [Step(command, ("first",), 2)]


def test_sections_are_split_at_headings_and_keep_line_numbers() -> None:
    found = list(sections(f"# Page\n{PAGE}## Second\n```console\n$ three\n```\n"))
    assert [[(step.command, step.line) for step in section] for section in found] == [[("one", 4), ("two", 8)], [("three", 15)]]


def test_a_reader_with_a_cluster_runs_what_the_page_names_instead_of_copyhold_up() -> None:
    page = "```console\n$ copyhold up\n$ copyhold up --load demo\n$ last\n```\n"
    advice = "With a cluster, run `first` instead of\n`copyhold up`. Then run `second`."
    assert list(installed_steps(page + advice)) == [Step("first", (), 3), Step("second", (), 3), Step("last", (), 4)]
    with pytest.raises(AssertionError, match="line 3: say what to run"):
        list(installed_steps(page))


def test_a_tutorial_is_one_session_with_its_files() -> None:
    page = '```yaml title="a.yaml"\nkind: A\n```\n## Second\n```console\n$ cat a.yaml\n```\n'
    assert list(sections(page, whole=True)) == [(Block("yaml", "a.yaml", "kind: A\n", 1), Step("cat a.yaml", (), 6))]


@pytest.mark.parametrize(
    ("output", "seen"),
    [
        pytest.param("first 12m\nsecond\nthird", True, id="another age, and a line between"),
        pytest.param("third\nfirst 3s", False, id="another order"),
        pytest.param("first 3s", False, id="a missing line"),
    ],
)
def test_expected_lines_must_appear_in_order(output: str, *, seen: bool) -> None:
    assert shows(output, ("first    3s", "...", "third")) is seen
