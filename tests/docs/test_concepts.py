"""The concept pages stay short, and the diagrams agree with the code."""

import re
from itertools import product
from pathlib import Path

import pytest

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.policy.permits import lifecycle
from copyhold.policy.rollout import progress
from tests.docs.pages import DOCS, blocks, table

PERMIT = (DOCS / "images/permit-phases.svg").read_text()
ROLLOUT = (DOCS / "images/rollout.svg").read_text()
PERMIT_PHASES = set(Phase) - {Phase.PENDING}  # Pending is never set


@pytest.mark.parametrize("page", sorted(DOCS.glob("concepts/*.md")), ids=lambda page: page.name)
def test_a_concept_page_is_short_and_opens_with_a_small_example(page: Path) -> None:
    text = page.read_text()
    example = blocks(text)[0]
    assert example.line <= 10
    assert len(example.text.splitlines()) <= 16
    assert len(text.split()) <= 1200, "move the special cases to docs/reference"


def drawn_phases(diagram: str) -> set[str]:
    return set(re.findall(r'class="phase"[^>]*>(\w+)<', diagram))


def named_phases(cell: str) -> set[str]:
    return set(re.findall(r"\w+", cell)) & PERMIT_PHASES


def test_the_permit_diagram_has_every_phase_and_transition() -> None:
    """The caption replaces the arrows to Expired, except the one from Active."""
    rows = table(lifecycle.__doc__ or "", "From")
    steps = {step for row in rows for step in product(named_phases(row[0]), named_phases(row[1]))}
    arrows = {(start, end) for start, end in steps if end not in (start, Phase.EXPIRED)}
    assert drawn_phases(PERMIT) == PERMIT_PHASES
    assert set(re.findall(r'id="(\w+)-(\w+)"', PERMIT)) == arrows | {(Phase.ACTIVE, Phase.EXPIRED)}


def test_the_rollout_diagram_has_every_phase_and_wait() -> None:
    assert drawn_phases(ROLLOUT) == set(progress.Phase)
    assert [wait for wait in progress.WaitingFor if f">{wait}" not in ROLLOUT] == []
