"""How long a deleted role of an earlier release stays for its parent."""

from datetime import UTC, datetime, timedelta

import pytest

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.kind import Parent
from copyhold.policy.rbac.generated import GRACE, LABELS, MANAGED_BY
from copyhold.policy.upgrade.roles import awaits_parent, is_earlier_output

DELETED = datetime(2026, 1, 1, tzinfo=UTC)


def parent(**metadata):
    metadata = {"name": "app", "finalizers": [KIND.finalizer]} | metadata
    return Parent(KIND, {"apiVersion": KIND.api_version, "kind": KIND.kind, "metadata": metadata})


@pytest.mark.parametrize(
    ("labels", "is_earlier"),
    [
        (LABELS, False),
        (LABELS | {MANAGED_BY: "Helm"}, False),
        ({MANAGED_BY: LABELS[MANAGED_BY]}, True),
        ({MANAGED_BY: "Helm"}, True),
    ],
)
def test_the_label_tells_the_releases_apart(labels, is_earlier):
    assert is_earlier_output({"metadata": {"labels": labels}}) == is_earlier


@pytest.mark.parametrize(
    ("owner", "seconds", "stays"),
    [
        (None, 0, False),
        (parent(), 29, True),
        (parent(), 30, False),
        (parent(deletionTimestamp="x"), 9999, True),
        (parent(deletionTimestamp="x", finalizers=["example.com/other"]), 0, False),
    ],
    ids=["no parent", "in the grace period", "after it", "deleted parent", "parent has pruned"],
)
def test_a_deleted_role_stays_for_the_deletion_of_its_parent(owner, seconds, stays):
    assert awaits_parent(owner, DELETED + GRACE, DELETED + timedelta(seconds=seconds)) == stays
