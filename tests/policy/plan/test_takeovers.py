"""Which targets may have existed before Copyhold."""

from dataclasses import replace

import pytest

from copyhold.policy.plan.ownership.takeovers import unfinished_writers, was_taken
from copyhold.policy.ssa.writers import Role, Writer
from tests.support.build import hold, item, live, record, want

TAKING = want(creation="TakeOver")


@pytest.mark.parametrize(
    ("recorded", "taken_from", "role", "taken", "previous"),
    [
        pytest.param(record(), "helm", Role.CREATOR, True, False, id="a complete takeover"),
        pytest.param(record(), "", Role.CREATOR, True, True, id="another client created it"),
        pytest.param(record(), "", Role.TOOL, False, False, id="a tool wrote it later"),
        pytest.param(record(TAKING), "", Role.TOOL, True, True, id="a tool may have created it"),
        pytest.param(record(TAKING), "", Role.OTHER, True, False, id="only the policy allowed it"),
        pytest.param(record(TAKING, original=True), "", Role.TOOL, False, False, id="the record rules it out"),
    ],
)
def test_the_annotation_the_policy_or_a_previous_writer_shows_a_takeover(recorded, taken_from, role, taken, previous):
    writer = Writer("client", role, ".data.b", "")
    target = item(None, replace(live(hold()), taken_from=taken_from, writers=(writer,)), recorded)
    assert was_taken(target) is taken
    assert unfinished_writers(target, target.live) == [writer] * previous
