"""Instances of v2 share one field manager: the proof of ownership, and the cleanup after one of them."""

from collections.abc import Callable
from typing import Any

import pytest

from copyhold.apis.instance_keys import OUTPUT_FINALIZER, STRICT
from copyhold.apis.meta import MANAGED, PARENT_PREFIX, Manifest
from copyhold.policy.ssa.orphaning import orphan_patch
from copyhold.policy.ssa.ownership import Holding, applied_by, entry_of, field_manager, observe, without_finalizer
from tests.support.build import ME, OTHER, SHARED_MANAGER, applied, entry, stored

MINE, THEIRS = f"{SHARED_MANAGER}/{ME}", f"{SHARED_MANAGER}/{OTHER}"
KUBECTL = entry("kubectl", {"f:data": {"f:b": {}}})


def shared(*parents: str, manager: str = "template-operator") -> Manifest:
    """The entry of the shared manager, in which these parents have their label."""
    return entry(manager, {"f:metadata": {"f:labels": {f"f:{PARENT_PREFIX}{uid}": {} for uid in parents}}})


def marked(*entries: Manifest, of: tuple[str, ...] = (ME,), **metadata: Any) -> Manifest:
    """An object with these entries and the labels of these parents."""
    labels = {MANAGED: "true", STRICT: "true"} | {f"{PARENT_PREFIX}{uid}": "created" for uid in of}
    return stored(*entries, labels=labels, finalizers=["example.com/keep", OUTPUT_FINALIZER], **metadata)


def held_by(manifest: Manifest) -> list[str]:
    """The parents that own an object."""
    return [hold.manager for hold in observe(manifest).holdings]


@pytest.mark.parametrize(
    ("holder", "sent"),
    [
        (MINE, "template-operator"),
        (f"copyhold.dev/tenantresource/{ME}", f"copyhold.dev/tenantresource/{ME}"),
        ("kubectl", "kubectl"),
    ],
)
def test_v2_instances_share_a_field_manager_and_other_parents_have_their_own(holder: str, sent: str) -> None:
    assert field_manager(holder) == sent


@pytest.mark.parametrize(
    ("manifest", "holders", "reason"),
    [
        pytest.param(marked(KUBECTL, shared(ME)), [MINE], "its entry owns the label", id="an instance"),
        pytest.param(marked(shared(OTHER), of=(ME, OTHER)), [THEIRS], "the instance that applied last owns it", id="taken over"),
        pytest.param(marked(shared()), [], "any user can copy a label", id="a label that the entry does not own"),
        pytest.param(marked(shared(ME), of=()), [], "the label was removed", id="an entry without the label"),
        pytest.param(
            marked(shared(ME, manager="helm")), [], "another field manager's entry is not proof", id="another field manager"
        ),
        pytest.param(
            marked(shared(ME), applied(OTHER), of=(ME, OTHER)),
            [MINE, f"copyhold.dev/globaltenantresource/{OTHER}"],
            "each parent is proven by its own entry",
            id="together with a native parent",
        ),
    ],
)
def test_shared_entry_proves_ownership_for_the_labels_that_it_owns(manifest: Manifest, holders: list[str], reason: str) -> None:
    assert held_by(manifest) == holders, reason


def test_ownership_has_the_parent_the_field_manager_and_the_label_value() -> None:
    hold = observe(marked(shared(ME))).holdings[0]
    assert (hold.parent, hold.manager_prefix, hold.mark) == (ME, SHARED_MANAGER, "created")
    assert isinstance(hold, Holding)


def test_entry_of_an_owner_is_that_of_its_field_manager() -> None:
    assert entry_of(marked(shared(OTHER)), MINE) == shared(OTHER)["fieldsV1"]


def test_parent_with_an_entry_is_found_even_without_its_label() -> None:
    found = marked(shared(ME), applied(OTHER), KUBECTL, of=())
    assert list(applied_by(found)) == [MINE, f"copyhold.dev/globaltenantresource/{OTHER}"]


def test_finalizers_and_the_controller_reference_are_observed() -> None:
    owners = [{"uid": "uid-a"}, {"uid": "uid-b", "controller": True}]
    live = observe(marked(shared(ME), ownerReferences=owners))
    assert (live.finalizers, live.controller) == (("example.com/keep", OUTPUT_FINALIZER), "uid-b")
    assert observe(stored(ownerReferences=owners[:1])).controller == ""


# Releasing.


def living(*uids: str) -> Callable[[str], bool]:
    """A predicate for the parents that still exist."""
    return lambda uid: uid in uids


def dropped(operations: list[Manifest]) -> set[str]:
    """The paths that a patch removes."""
    return {operation["path"] for operation in operations if operation["op"] == "remove"}


def test_release_removes_the_output_finalizer_and_the_strict_label() -> None:
    patch = orphan_patch(marked(KUBECTL, shared(ME)), MINE, exists=living())
    assert dropped(patch) == {
        "/metadata/labels/copyhold.dev~1managed",
        "/metadata/labels/copyhold.dev~1strict",
        f"/metadata/labels/parent.copyhold.dev~1{ME}",
        "/metadata/finalizers/1",
        "/metadata/managedFields/1",
    }
    assert {"op": "test", "path": "/metadata/finalizers/1", "value": OUTPUT_FINALIZER} in patch


def test_entry_and_finalizer_of_a_remaining_instance_stay() -> None:
    patch = orphan_patch(marked(shared(OTHER), of=(ME, OTHER)), MINE, exists=living(OTHER))
    assert dropped(patch) == {f"/metadata/labels/parent.copyhold.dev~1{ME}"}


def test_a_parent_with_its_own_manager_leaves_the_finalizer_of_an_instance() -> None:
    found = marked(applied(OTHER), shared(ME), of=(ME, OTHER))
    patch = orphan_patch(found, f"copyhold.dev/globaltenantresource/{OTHER}", exists=living(ME, OTHER))
    assert dropped(patch) == {f"/metadata/labels/parent.copyhold.dev~1{OTHER}", "/metadata/managedFields/0"}


def test_finalizer_is_removed_by_its_tested_index() -> None:
    assert without_finalizer(marked(), OUTPUT_FINALIZER) == [
        {"op": "test", "path": "/metadata/finalizers/1", "value": OUTPUT_FINALIZER},
        {"op": "remove", "path": "/metadata/finalizers/1"},
    ]
    assert without_finalizer(stored(), OUTPUT_FINALIZER) == []
