"""The manual builds as a web site, and the README stays short."""

import subprocess
import sys
from pathlib import Path

import pytest

from tests.docs.pages import ROOT


@pytest.mark.soak
def test_the_site_builds_without_a_warning(tmp_path: Path) -> None:
    """A broken link or anchor, or a page that is missing from the navigation, is an error."""
    command = [sys.executable, "-m", "mkdocs", "build", "--strict", "--site-dir", str(tmp_path)]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    assert "kind" in (tmp_path / "tutorials/first-permit.html").read_text()


def test_the_readme_has_at_most_120_lines() -> None:
    assert len((ROOT / "README.md").read_text().splitlines()) <= 120
