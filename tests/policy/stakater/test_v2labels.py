"""The metadata that is added to the manifest of a v2 target."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.problems import Invalid
from copyhold.apis.stakater.v2template import Mode, Sync
from copyhold.policy.stakater.v2labels import add_labels, label_value, restamped, write_options

INSTANCE = {"metadata": {"name": "my-app", "namespace": "team-a", "uid": "u-1"}}
LABELS = {
    "templates.v2.stakater.com/instance-uid": "u-1",
    "templates.v2.stakater.com/instance-name": "my-app",
    "templates.v2.stakater.com/instance-namespace": "team-a",
    "templates.v2.stakater.com/instance": "my-app",
}
REF = {"templates.v2.stakater.com/instance-ref": "team-a/my-app"}
FINALIZER = "templates.v2.stakater.com/template-instance-resource"


def manifest(**metadata: Any) -> dict[str, Any]:
    """A rendered ConfigMap."""
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x", **metadata}, "data": {"a": "1"}}


def test_every_target_gets_the_labels_annotation_and_finalizer_of_its_instance() -> None:
    marks = {"labels": LABELS, "annotations": REF, "finalizers": [FINALIZER]}
    assert add_labels(manifest(), INSTANCE, Mode.OFF) == manifest(**marks)


def test_metadata_of_the_manifest_is_kept() -> None:
    given = manifest(labels={"app": "x"}, annotations={"note": "y"}, finalizers=["a/b", FINALIZER])
    marks = {"labels": {"app": "x", **LABELS}, "annotations": {"note": "y", **REF}, "finalizers": ["a/b", FINALIZER]}
    assert add_labels(given, INSTANCE, Mode.REVERT) == manifest(**marks)


def test_template_cannot_forge_the_ownership_metadata() -> None:
    forged = manifest(
        labels={"templates.v2.stakater.com/instance-uid": "u-2", "copyhold.dev/strict": "true"},
        annotations={"templates.v2.stakater.com/instance-ref": "team-b/other"},
    )
    assert add_labels(forged, INSTANCE, Mode.REVERT) == add_labels(manifest(), INSTANCE, Mode.REVERT)


def test_ignored_path_never_removes_the_identity_or_the_ownership_metadata() -> None:
    wanted = add_labels(manifest(labels={"app": "x"}), INSTANCE, Mode.STRICT)
    theirs = {
        "labels": {"team": "a", "templates.v2.stakater.com/instance-uid": "u-2"},
        "annotations": {"note": "y"},
        "finalizers": ["a/b"],
    }
    marks = {
        "labels": {"team": "a", **LABELS, "copyhold.dev/strict": "true"},
        "annotations": {"note": "y", **REF},
        "finalizers": ["a/b", FINALIZER],
    }
    assert restamped({"metadata": theirs, "data": {"a": "2"}}, wanted) == {**manifest(**marks), "data": {"a": "2"}}


def test_strict_label_is_removed_although_labels_are_ignored() -> None:
    guarded, free = (add_labels(manifest(), INSTANCE, mode) for mode in (Mode.STRICT, Mode.REVERT))
    assert restamped(guarded, free) == free


def test_only_mode_strict_adds_the_label_for_the_drift_webhook() -> None:
    strict = {mode: "copyhold.dev/strict" in add_labels(manifest(), INSTANCE, mode)["metadata"]["labels"] for mode in Mode}
    assert strict == {Mode.OFF: False, Mode.REVERT: False, Mode.STRICT: True}


@given(st.text("abcdefghij0123456789-.", min_size=1, max_size=253))
def test_any_name_gives_a_valid_label_value(name: str) -> None:
    found = label_value(name)
    assert len(found) <= 63
    assert found == name if len(name) <= 63 else found[:55] == f"{name[:54]}-"


def test_different_long_names_give_different_label_values() -> None:
    assert label_value("a" * 100) != label_value("a" * 99 + "b")


def test_write_options_take_over_targets_and_list_the_ignored_fields() -> None:
    assert write_options(None).take
    assert write_options(Sync(ignore_fields=("spec.replicas",))).ignore == ("spec.replicas",)
    assert [write_options(None, secret=secret).secret for secret in (False, True)] == [False, True]


def test_invalid_ignored_path_is_refused() -> None:
    with pytest.raises(Invalid, match=r"spec\.\.replicas"):
        write_options(Sync(ignore_fields=("spec..replicas",)))
