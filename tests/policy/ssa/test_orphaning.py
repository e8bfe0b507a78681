"""An orphan keeps the values that a permit has only repeated."""

import pytest

from copyhold.apis.meta import ORIGIN_PREFIX, PROTECTED, Key
from copyhold.policy.ssa.entries import UNKNOWN
from copyhold.policy.ssa.field_sets import fields_of
from copyhold.policy.ssa.origin import LEFT, origin_value, protection_in
from copyhold.policy.ssa.orphaning import leaving_patch, locked_digest, orphan_patch

PARENT = "copyhold.dev/globaltenantresource/one"
OTHER = "copyhold.dev/globaltenantresource/two"
PERMIT = "copyhold.dev/resourcepermit/three"
FOLLOW_UP = "copyhold.dev/resourcepermit/four"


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


@pytest.mark.parametrize(
    ("protection", "labels", "was_locked"),
    [("Object", {PROTECTED: "true"}, True), ("Object", {}, False), ("Fields", {PROTECTED: "true"}, False)],
)
def test_only_a_locked_object_is_left_behind_with_its_digest(protection, labels, was_locked):
    key, name, title = Key("", CLAIM["kind"], "shop", "data"), f"{ORIGIN_PREFIX}one", "GlobalTenantResource//app"
    annotations = {name: origin_value(key, title, protection, created=True)}
    found = CLAIM | {"metadata": {"uid": "u", "resourceVersion": "1", "labels": labels, "annotations": annotations}}
    stated = leaving_patch(found, key, PARENT, title, exists=lambda _uid: True)[-1]["value"][name]
    assert protection_in(stated) == (f"{LEFT}:{locked_digest(found)}" if was_locked else LEFT)


def test_a_claim_whose_content_was_not_read_counts_as_edited_later():
    assert locked_digest({name: CLAIM[name] for name in ("kind", "metadata")}) != locked_digest(CLAIM)
