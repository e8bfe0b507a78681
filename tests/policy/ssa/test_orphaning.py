"""An orphan keeps the values that a permit has only repeated."""

import pytest

from policy.ssa.entries import UNKNOWN
from policy.ssa.field_sets import fields_of
from policy.ssa.orphaning import orphan_patch

PARENT = "copyhold.dev/globaltenantresource/one"
OTHER = "copyhold.dev/globaltenantresource/two"
PERMIT = "copyhold.dev/resourcepermit/three"
FOLLOW_UP = "copyhold.dev/resourcepermit/four"


def entry(manager, *keys):
    labels = {"f:copyhold.dev/managed": {}, f"f:parent.copyhold.dev/{manager.rpartition('/')[2]}": {}}
    fields = {"f:metadata": {"f:labels": labels}, "f:data": {f"f:{key}": {} for key in keys}}
    return {"manager": manager, "operation": "Apply", "apiVersion": "v1", "fieldsV1": fields}


@pytest.mark.parametrize(
    ("leaving", "staying", "kept"),
    [(PARENT, PERMIT, {("f:data", "f:shared")}), (PARENT, OTHER, set()), (PERMIT, FOLLOW_UP, set())],
    ids=["a parent beside a permit", "two parents", "two permits"],
)
def test_only_the_fields_that_a_parent_shares_with_a_permit_get_another_owner(leaving, staying, kept):
    entries = [entry(leaving, "own", "shared"), entry(staying, "shared", "added")]
    found = {"metadata": {"name": "settings", "uid": "u", "resourceVersion": "1", "managedFields": entries}}
    operations = orphan_patch(found, leaving, exists=lambda _uid: True)
    written = [each for operation in operations if operation["path"] == "/metadata/managedFields" for each in operation["value"]]
    assert fields_of(*(each for each in written if each["manager"] == UNKNOWN)) == kept
    assert operations[-1] == {"op": "remove", "path": "/metadata/managedFields/0"}
