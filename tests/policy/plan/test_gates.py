"""The table of gates as a whole."""

import re
from dataclasses import MISSING, fields, replace
from pathlib import Path

import pytest

from copyhold.apis.reasons import Reason
from copyhold.policy.plan.order import Plan
from copyhold.policy.prune.evidence import Evidence
from copyhold.policy.prune.gates import GATES, judge
from tests.support.build import OWNER, policy, record
from tests.support.evidence import evidence
from tests.support.policy.data import CLAIM, SPACE, removal

DOCS = Path(__file__).parents[3] / "docs"


def test_the_manual_lists_the_waits_in_the_order_of_the_gates():
    listed = re.findall(r"^\| `(\w+)`", (DOCS / "reference/deletion.md").read_text(), re.MULTILINE)
    waits = dict.fromkeys(gate.wait for gate in GATES if gate.wait)
    assert listed == [Reason.UNRESOLVED, Reason.PRUNE_BLOCKED, *map(str, waits), Reason.TERMINATING]


def test_no_evidence_has_a_default():
    assert {(field.default, field.default_factory) for field in fields(Evidence)} == {(MISSING, MISSING)}


@pytest.mark.parametrize(
    ("unread", "recorded"),
    [
        ("claims", record()),
        ("contents", record(SPACE, policy=policy(disposable=True))),
        ("references", record()),
        ("in_deletable_container", record(CLAIM).orphaning()),
    ],
)
def test_no_removal_passes_a_gate_whose_evidence_was_not_read(unread, recorded):
    plan = Plan(OWNER, (removal(recorded),))
    assert judge(plan, evidence(), GATES) == plan
    with pytest.raises(KeyError):
        judge(plan, replace(evidence(), **{unread: {}}), GATES)
