"""The workflows run only fixed versions of actions, because the owner of an action can move a tag."""

import re
from pathlib import Path

GITHUB = Path(__file__).parents[2] / ".github"


def test_every_action_of_another_repository_is_pinned_to_a_commit() -> None:
    used = [each for path in GITHUB.rglob("*.y*ml") for each in re.findall(r"uses: (?!\./)(.+)", path.read_text())]
    assert used
    assert [each for each in used if not re.fullmatch(r"\S+@[0-9a-f]{40} # v[\d.]+", each)] == []
