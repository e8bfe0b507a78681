"""An orphan keeps the values that a permit has only repeated."""

import pytest

from policy.ssa.baseline_values import ABSENT, VERSION, with_record
from policy.ssa.entries import UNKNOWN
from policy.ssa.field_sets import fields_of
from policy.ssa.orphaning import locked_digest, orphan_patch

PARENT = "copyhold.dev/globaltenantresource/one"
OTHER = "copyhold.dev/globaltenantresource/two"
PERMIT = "copyhold.dev/resourcepermit/three"
FOLLOW_UP = "copyhold.dev/resourcepermit/four"
LIMIT = ("f:data", "f:limit")
COMPLETE = {VERSION: "v1"}


def entry(manager, *keys):
    labels = {"f:copyhold.dev/managed": {}, f"f:parent.copyhold.dev/{manager.rpartition('/')[2]}": {}}
    fields = {"f:metadata": {"f:labels": labels}, "f:data": {f"f:{key}": {} for key in keys}}
    return {"manager": manager, "operation": "Apply", "apiVersion": "v1", "fieldsV1": fields}


def unknown_fields(operations):
    written = [each for operation in operations if operation["path"] == "/metadata/managedFields" for each in operation["value"]]
    return fields_of(*(each for each in written if each["manager"] == UNKNOWN))


@pytest.mark.parametrize(
    ("leaving", "staying", "kept"),
    [(PARENT, PERMIT, {("f:data", "f:shared")}), (PARENT, OTHER, set()), (PERMIT, FOLLOW_UP, set())],
    ids=["a parent beside a permit", "two parents", "two permits"],
)
def test_only_the_fields_that_a_parent_shares_with_a_permit_get_another_owner(leaving, staying, kept):
    entries = [entry(leaving, "own", "shared"), entry(staying, "shared", "added")]
    found = {"metadata": {"name": "settings", "uid": "u", "resourceVersion": "1", "managedFields": entries}}
    operations = orphan_patch(found, leaving, exists=lambda _uid: True)
    assert unknown_fields(operations) == kept
    assert operations[-1] == {"op": "remove", "path": "/metadata/managedFields/0"}


YIELDED = {
    "repeated": ("5", COMPLETE, {LIMIT}),
    "dropped by the parent": (None, COMPLETE, set()),
    "added": ("5", COMPLETE | {(ABSENT, LIMIT): None}, set()),
    "in an added map": ("5", COMPLETE | {(ABSENT, LIMIT[:1]): None}, set()),
    "replaced": ("5", COMPLETE | {("one", LIMIT): "3"}, set()),
    "with a replaced key": ("5", COMPLETE | {("one", (*LIMIT, "f:key")): "3"}, set()),
    "without a complete record": ("5", {}, set()),
}


@pytest.mark.parametrize(("wanted", "of_permit", "kept"), YIELDED.values(), ids=YIELDED)
def test_a_field_that_the_parent_has_yielded_stays_only_if_the_permit_has_not_changed_it(wanted, of_permit, kept):
    entries = [entry(PARENT, "own"), entry(PERMIT, "limit", "other")]
    found = {"metadata": {"name": "settings", "uid": "u", "resourceVersion": "1", "managedFields": entries}}
    found = with_record(with_record(found, "one", {("one", LIMIT): wanted}), "three", of_permit)
    assert unknown_fields(orphan_patch(found, PARENT, exists=lambda _uid: True)) == kept


CLAIM = {"kind": "PersistentVolumeClaim", "metadata": {"labels": {"a": "1"}}, "spec": {"accessModes": ["ReadWriteOnce"]}}


@pytest.mark.parametrize(
    ("change", "is_edit"),
    [
        ({"spec": {"accessModes": ["ReadWriteMany"]}}, True),
        ({"metadata": {"labels": {"a": "2"}}}, True),
        ({"metadata": {"annotations": {"a": "1"}}}, True),
        ({"metadata": {"labels": {"a": "1"}, "annotations": {"b": ""}}}, True),
        ({"metadata": {"labels": {"a": "1", "copyhold.dev/left-behind": "true"}, "finalizers": ["example.com/pin"]}}, False),
        ({"metadata": {"labels": {"a": "1"}, "annotations": {"pv.kubernetes.io/bind-completed": "yes"}}}, False),
        ({"spec": CLAIM["spec"] | {"volumeName": "pv"}, "status": {"phase": "Bound"}}, False),
    ],
)
def test_the_digest_of_a_locked_object_changes_with_each_edit(change, is_edit):
    assert (locked_digest(CLAIM | change) != locked_digest(CLAIM)) == is_edit
