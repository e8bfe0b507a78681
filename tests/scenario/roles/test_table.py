"""The table of roles agrees with docs/security.md and with the shipped roles."""

import re
from pathlib import Path

import pytest

from copyhold.apis.kind import EVERY, kinds, parents
from tests.scenario.roles.attempts import PROHIBITIONS
from tests.scenario.roles.scene import Scene
from tests.scenario.roles.table import KINDS, ROLES
from tests.support.rbac import allowed

PAGE = Path(__file__).parents[3] / "docs" / "security.md"


def column() -> dict[str, str]:
    """The cell "Cannot" of each role."""
    section = PAGE.read_text().partition("## What each role can do\n")[2].partition("\n## ")[0]
    head, _, *rows = ([cell.strip() for cell in line.split("|")[1:-1]] for line in section.splitlines() if line.startswith("|"))
    return {row[0]: row[head.index("Cannot")] for row in rows}


def test_every_prohibition_on_the_page_has_an_attempt() -> None:
    cells = column()
    assert list(cells) == [role.title for role in ROLES]
    for role in ROLES:
        texts = [re.escape(each.text) for each in PROHIBITIONS.values() if each.role is role]
        assert re.fullmatch(r"(?:, or |, |\. )".join(texts) + r"\.", cells[role.title]), f"{role.title}: update attempts.py"


def test_every_kind_of_parent_has_a_route() -> None:
    assert {f"{kind.kind}.{kind.group}" for kind in parents(EVERY)} <= KINDS


@pytest.mark.e2e
def test_each_role_can_create_exactly_the_listed_kinds(scene: Scene) -> None:
    by_name = {f"{kind.kind}.{kind.group}": kind for kind in kinds(EVERY)}
    for role in ROLES:
        user, creates = scene.user(role), set()
        for name in KINDS:
            kind = by_name[name]
            namespace = scene.home if kind.namespaced else ""
            if allowed(scene.stage.api, user.name, verb="create", group=kind.group, resource=kind.plural, namespace=namespace):
                creates.add(name)
        assert creates == set(role.creates), role.title
