"""Which orphans a parent recognises."""

from dataclasses import replace

import pytest

from copyhold.policy.plan.decide import decide
from copyhold.policy.plan.ownership.unchanged_orphans import may_be_returning, may_return, orphan_digest
from tests.support.build import OTHER, OWNER, hold, item, live, record, want

KEPT = want(deletion="Orphan")
FOUND = {"metadata": {"uid": "u1", "resourceVersion": "1"}, "spec": {"a": 1}}


@pytest.mark.parametrize(
    ("content", "metadata", "same"),
    [
        ({"status": {"phase": "Bound"}}, {"resourceVersion": "2", "managedFields": [{"subresource": "status"}]}, True),
        ({"spec": {"a": 1, "b": 2}}, {}, False),
        ({}, {"uid": "u2"}, False),
        ({}, {"labels": {"a": "b"}}, False),
        ({}, {"ownerReferences": [{"uid": "u3"}]}, False),
        ({}, {"managedFields": [{"manager": "kubectl"}]}, False),
    ],
)
def test_only_the_status_of_an_orphan_may_change(content, metadata, same):
    changed = FOUND | content | {"metadata": FOUND["metadata"] | metadata}
    assert (orphan_digest(changed) == orphan_digest(FOUND)) is same


@pytest.mark.parametrize(
    ("target", "owner", "recorded"),
    [
        pytest.param(item(None, live(hold()), record(KEPT)), OWNER, True, id="created"),
        pytest.param(item(None, live(), record(KEPT)), OWNER, True, id="interrupted"),
        pytest.param(item(None, live(), record(KEPT, gone="2026-01-01T00:00:00Z")), OWNER, False, id="already orphaned"),
        pytest.param(item(None, live(hold()), record(KEPT, created=False)), OWNER, False, id="adopted"),
        pytest.param(item(None, live(hold(fields="edited")), record(KEPT)), OWNER, False, id="drifted"),
        pytest.param(item(None, live(hold()), record(KEPT), managed_by=(hold(OTHER),)), OWNER, False, id="shared"),
        pytest.param(item(None, live(hold()), record()), OWNER, False, id="deleted"),
        pytest.param(item(None, live(hold()), record(KEPT)), replace(OWNER, temporary=True), False, id="permit"),
    ],
)
def test_a_parent_records_only_its_own_orphans(target, owner, recorded):
    assert may_return(decide(target, owner), owner) is recorded


@pytest.mark.parametrize(("desired", "may"), [(KEPT, True), (want(), False), (want(deletion="Orphan", creation="Merge"), False)])
def test_only_a_group_with_owner_and_orphan_takes_an_object_back(desired, may):
    assert may_be_returning(item(desired, live())) is may
