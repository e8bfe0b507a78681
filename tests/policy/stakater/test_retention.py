"""The annotations that keep an object of a v2 instance."""

from dataclasses import replace

import pytest

from copyhold.apis.instance_keys import DELETION_POLICY, HELM_RESOURCE_POLICY
from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.decision import Verb
from copyhold.policy.ssa.retention import Retention, retention_of
from copyhold.policy.stakater.v2labels import is_stamp
from tests.support.build import OWNER, hold, item, live, record, want


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("policy", "helm", "expected"),
    [
        (None, None, Retention.DELETE),
        ("Delete", None, Retention.DELETE),
        ("Orphan", None, Retention.KEEP),
        (None, "keep", Retention.KEEP),
        (None, " Keep\n", Retention.KEEP),
        (None, "delete", Retention.DELETE),
        (None, True, Retention.DELETE),
        ("Delete", "keep", Retention.KEEP),
        ("orphan", None, Retention.INVALID),
        ("", None, Retention.INVALID),
        (["Orphan"], None, Retention.INVALID),
        ("Retain", "keep", Retention.INVALID),
    ],
)
def test_either_annotation_keeps_an_object(policy: object, helm: object, expected: Retention) -> None:
    assert retention_of({"annotations": {DELETION_POLICY: policy, HELM_RESOURCE_POLICY: helm}}) is expected


def test_other_parents_ignore_the_annotations() -> None:
    """Otherwise a user could keep the access that a permit has granted."""
    there = replace(live(hold()), retention=Retention.KEEP)
    assert decide(item(None, there, record(want())), OWNER).verb is Verb.REMOVE


def test_the_deletion_policy_can_be_an_ignored_field() -> None:
    assert not is_stamp(DELETION_POLICY)
