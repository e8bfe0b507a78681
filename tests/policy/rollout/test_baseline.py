"""Which waiting targets count as a revert."""

from dataclasses import replace

import pytest

from copyhold.apis.intent import Pace, Policy
from copyhold.apis.meta import Ref
from copyhold.apis.record import Record
from copyhold.policy.record_index import RecordIndex
from copyhold.policy.rollout.baseline import ABSENT, is_revert, with_baseline, with_unit_baselines


def record(name, payload="1", **fields):
    """The record of a ConfigMap in the namespace `a`."""
    return Record(Ref("", "v1", "ConfigMap", "a", name), "configmaps", False, "a", "", payload=payload, **fields)


def index(*records):
    """The inventory."""
    return RecordIndex({each.key: each for each in records})


@pytest.mark.parametrize(
    ("wanted", "expected"),
    [
        ({"changed": "1"}, True),
        ({"added": ABSENT}, True),
        ({"changed": "1", "added": ABSENT, "pruned": "1", "pruned later": "1"}, True),
        ({"changed": "3"}, False),
        ({"changed": ABSENT}, False),
        ({"changed": "1", "added": "2"}, False),
        ({"changed": "1", "another": "1"}, False),
        ({"pruned": "1", "pruned later": "2"}, False),
        ({"pruned": "1"}, False),
        ({"same": "1"}, False),
        ({"token": "1"}, False),
        ({"token": ABSENT}, False),
    ],
    ids=str,
)
def test_every_waiting_target_must_return_to_its_baseline(wanted, expected):
    same, changed, pruned, later = (with_baseline(record(name)) for name in ("same", "changed", "pruned", "pruned later"))
    token = with_baseline(record("token", policy=Policy(rollout=Pace.IMMEDIATE)))
    unit_baselines = with_unit_baselines(frozenset(), "a", index(same, changed, token, pruned, later))
    unit_baselines = with_unit_baselines(unit_baselines, "a", index(same, changed, token, later))
    assert len(unit_baselines) == 1

    records = index(same, replace(changed, payload="2"), replace(token, payload="2"), record("added"))
    assert is_revert("a", {record(name).key: payload for name, payload in wanted.items()}, records, unit_baselines) is expected


def test_a_removal_is_no_revert_without_baselines():
    """That is so in the first rollout, in a new namespace, and in a rollout that an earlier release has started."""
    assert not is_revert("a", {record("app").key: ABSENT}, index(record("app")), frozenset())
