"""The manual builds as a web site, its code blocks fit the column, and the README stays short."""

import re
import subprocess
import sys
from pathlib import Path
from textwrap import dedent

import pytest

from copyhold.manager.cli.reference import CODE_WIDTH
from tests.docs.pages import DOCS, ROOT, Block, blocks


@pytest.mark.soak
def test_the_site_builds_without_a_warning(tmp_path: Path) -> None:
    """A broken link or anchor, or a page that is missing from the navigation, is an error."""
    command = [sys.executable, "-m", "mkdocs", "build", "--strict", "--site-dir", str(tmp_path)]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    assert "kind" in (tmp_path / "tutorials/first-permit.html").read_text()


def written_lines(block: Block) -> list[str]:
    """The lines that an author can break. The output of a command may wrap instead."""
    if block.language == "text":
        return []
    if block.language == "console":
        commands = re.findall(r"^\$ (?:.*\\\n)*.*", block.text, re.MULTILINE)
        return "\n".join(commands).splitlines()
    return block.text.splitlines()


def test_code_blocks_fit_the_column() -> None:
    """Break a command with a backslash, and write YAML in block style. A block in a list counts without its indentation."""
    wide = []
    for page in sorted(DOCS.glob("**/*.md")):
        text = re.sub(r"(?ms)^( +)```.*?^\1```$", lambda found: dedent(found[0]), page.read_text())
        lines = [line for block in blocks(text) for line in written_lines(block)]
        wide += [f"{page.relative_to(ROOT)}: {line}" for line in lines if len(line) > CODE_WIDTH]
    assert not wide, "\n".join(wide)


def test_the_readme_has_at_most_120_lines() -> None:
    assert len((ROOT / "README.md").read_text().splitlines()) <= 120
