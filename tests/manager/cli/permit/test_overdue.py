"""A permit whose end the controller has not recorded."""

import json
from datetime import timedelta

import pytest

from tests.manager.cli.permit.fake_cluster import Open, active, call
from tests.manager.cli.permit.test_report import exported
from tests.manager.permits.lifecycle import START, Life

OVERDUE = "overdue, end not recorded"


@pytest.mark.parametrize(("until", "is_overdue"), [("11:55:00", True), ("11:59:55", False), ("12:30:00", False)])
@pytest.mark.parametrize("name", ["short", "long" * 15])
def test_a_list_of_any_width_says_that_a_permit_is_overdue(opened: Open, name: str, until: str, is_overdue: bool) -> None:
    permit = active(f"2026-03-01T{until}Z")
    permit["metadata"]["name"] = name
    opened(permit)
    assert ("overdue" in call("list", "-A").stdout.replace("overdue for", "")) == is_overdue


def test_a_report_says_so_unless_it_reads_an_export(opened: Open) -> None:
    """An export shows an earlier time, so the permit may have ended on time."""
    export = exported(Life(START - timedelta(hours=1)).active())
    opened(*export["items"])
    assert OVERDUE in call("report", "-A").stdout
    assert OVERDUE not in call("report", "-", stdin=json.dumps(export)).stdout
