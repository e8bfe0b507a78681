"""The mapping between the status of a library's owner and that of a parent, and the names of such owners on targets."""

import pytest

from copyhold.apis.meta import Manifest
from copyhold.policy.owner_status import as_parent, owner_patch, pruned_fields, sample
from copyhold.policy.ssa.ownership import applied_by, is_library, library_prefix, may_exist

READY = {"type": "Ready", "status": "True", "reason": "Succeeded", "message": "", "observedGeneration": 2}
OTHER = {"type": "BackedUp", "status": "False"}
UID = "0" * 36


def test_the_reconciler_sees_neither_the_spec_nor_the_owners_fields() -> None:
    status = {"size": "1Gi", "records": 7, "processedItems": [], "targetRecords": {"count": 300}, "conditions": [OTHER, READY]}
    metadata = {"generation": 3, "creationTimestamp": "then"}
    owner = {"apiVersion": "a.b/v1", "kind": "C", "metadata": metadata, "spec": {"cordoned": True}, "status": status}
    seen = as_parent(owner, 2)
    assert ("spec" in seen, seen["metadata"]["generation"]) == (False, 2)
    ready = READY | {"lastTransitionTime": "then"}
    assert seen["status"] == {"size": 300, "processedItems": [], "records": {"count": 300}, "conditions": [ready]}


@pytest.mark.parametrize(
    ("stored", "patch", "expected"),
    [
        ({}, {"size": 1, "processedItems": []}, {"processedItems": []}),
        ({"records": 7}, {"records": None}, {"targetRecords": None}),
        ({"conditions": [OTHER]}, {"conditions": [READY]}, {"conditions": [OTHER, READY]}),
        ({"conditions": [READY | {"status": "False"}, OTHER]}, {"conditions": [READY]}, {"conditions": [READY, OTHER]}),
        ({"conditions": [{"type": "Ready", "status": "True"}]}, {"size": 1, "conditions": [READY]}, {}),
    ],
)
def test_a_patch_changes_only_copyholds_part(stored: Manifest, patch: Manifest, expected: Manifest) -> None:
    assert owner_patch(stored, patch) == expected


def test_reconciler_treats_the_named_condition_as_ready() -> None:
    named, own = READY | {"type": "Applied", "lastTransitionTime": "then"}, READY | {"status": "False"}
    owner = {"apiVersion": "a.b/v1", "kind": "C", "metadata": {"creationTimestamp": ""}, "status": {"conditions": [own, named]}}
    seen = as_parent(owner, 2, "Applied")["status"]
    assert seen == {"conditions": [named | {"type": "Ready"}]}
    assert owner_patch({"conditions": [own]}, seen, "Applied") == {"conditions": [own, named]}
    assert owner_patch(owner["status"], seen, "Applied") == {}


def test_one_pruned_field_of_an_item_is_found() -> None:
    sent = owner_patch({}, sample("now", sharded=True))
    [item] = sent["processedItems"]
    assert pruned_fields(sent, sent | {"processedItems": [item | {"default": 1}]}) == []
    for name in item:
        without = {key: value for key, value in item.items() if key != name}
        assert pruned_fields(sent, sent | {"processedItems": [without]}) == ["processedItems"]
    assert pruned_fields(sent, {}) == ["processedItems", "targetRecords", "conditions"]


@pytest.mark.parametrize("group", ["a.b", "x" * 60 + ".example.com", ".".join(["x" * 62] * 4)])
@pytest.mark.parametrize("kind", ["database", "k" * 63])
def test_the_field_manager_of_an_owner_fits_and_counts_as_existing(group: str, kind: str) -> None:
    holder = f"{library_prefix(group, kind)}/{kind}/{UID}"
    assert len(holder) <= 128
    assert library_prefix(group, kind) != library_prefix(group[:-1] + "y", kind)
    assert list(applied_by({"metadata": {"managedFields": [{"manager": holder}]}})) == [holder]
    assert is_library(holder)
    assert may_exist(holder, lambda _uid: False)
    assert not may_exist(f"copyhold.dev/tenantresource/{UID}", lambda _uid: False)
