"""Ordinary users with the shipped roles for permits."""

import json
from typing import Any

import pytest

from copyhold.apis.copyhold.resourcepermit import TRANSITION
from tests.support.api import Manifest, Reply
from tests.support.permits import Permits

REQUESTER, REVIEWER, LOCAL_REVIEWER = (f"copyhold-permit-{name}" for name in ("requester", "reviewer", "local-reviewer"))


@pytest.fixture
def team(permits: Permits) -> Permits:
    """Alice has only the shipped requester role, and bob only the shipped reviewer role."""
    permits.alice, permits.bob = permits.bound("ann", REQUESTER), permits.bound("ben", REVIEWER)
    return permits


def annotate(team: Permits, permit: Manifest, by: str, value: Any, **query: Any) -> Reply:
    """Request a transition with the annotation."""
    text = json.dumps(value) if isinstance(value, dict) else value
    return team.as_(by).merge_patch(permit, {"metadata": {"annotations": {TRANSITION: text}}}, **query)


def last(permit: Manifest) -> tuple[str, str]:
    """The reason and the actor of the last transition."""
    transition = permit["status"]["transitions"][-1]
    return transition["reason"], transition["actor"]["name"]
