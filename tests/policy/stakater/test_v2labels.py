"""What a target of v2 is given in its manifest."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from apis.problems import Invalid
from apis.stakater.v2template import Mode, Sync
from policy.stakater.v2labels import add_labels, label_value, restamped, write_options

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


def test_every_target_says_whose_it_is() -> None:
    """Labels, annotation and finalizer of the specification, 4.12; the content stays."""
    marks = {"labels": LABELS, "annotations": REF, "finalizers": [FINALIZER]}
    assert add_labels(manifest(), INSTANCE, Mode.OFF) == manifest(**marks)


def test_what_the_manifest_says_itself_stays_beside_the_marks() -> None:
    """Other labels, annotations and finalizers, in their order, each once."""
    given = manifest(labels={"app": "x"}, annotations={"note": "y"}, finalizers=["a/b", FINALIZER])
    marks = {"labels": {"app": "x", **LABELS}, "annotations": {"note": "y", **REF}, "finalizers": ["a/b", FINALIZER]}
    assert add_labels(given, INSTANCE, Mode.REVERT) == manifest(**marks)


def test_a_template_cannot_forge_the_marks() -> None:
    """Neither another owner, nor that its targets are guarded."""
    forged = manifest(
        labels={"templates.v2.stakater.com/instance-uid": "u-2", "copyhold.dev/strict": "true"},
        annotations={"templates.v2.stakater.com/instance-ref": "team-b/other"},
    )
    assert add_labels(forged, INSTANCE, Mode.REVERT) == add_labels(manifest(), INSTANCE, Mode.REVERT)


def test_no_ignored_path_takes_identity_or_marks_away() -> None:
    """What others have set in the same places stays, and so does what the paths have left of the rest."""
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


def test_a_guard_that_is_not_wanted_any_more_is_taken_off() -> None:
    """Although its place is ignored, so that the live object's labels are sent."""
    guarded, free = (add_labels(manifest(), INSTANCE, mode) for mode in (Mode.STRICT, Mode.REVERT))
    assert restamped(guarded, free) == free


def test_only_mode_strict_asks_for_the_guard() -> None:
    """The drift webhook selects by this label."""
    strict = {mode: "copyhold.dev/strict" in add_labels(manifest(), INSTANCE, mode)["metadata"]["labels"] for mode in Mode}
    assert strict == {Mode.OFF: False, Mode.REVERT: False, Mode.STRICT: True}


@given(st.text("abcdefghij0123456789-.", min_size=1, max_size=253))
def test_a_label_holds_every_name(name: str) -> None:
    """Short ones as they are; of long ones the beginning, and a hash that tells them apart."""
    found = label_value(name)
    assert len(found) <= 63
    assert found == name if len(name) <= 63 else found[:55] == f"{name[:54]}-"


def test_two_long_names_have_two_values() -> None:
    """They may differ in the last character."""
    assert label_value("a" * 100) != label_value("a" * 99 + "b")


def test_targets_are_taken_and_ignored_fields_are_left_to_others() -> None:
    """How the executor is told."""
    assert write_options(None).take
    assert write_options(Sync(ignore_fields=("spec.replicas",))).ignore == ("spec.replicas",)
    assert [write_options(None, secret=secret).secret for secret in (False, True)] == [False, True]


def test_an_ignored_field_that_is_no_path_is_refused() -> None:
    """Before anything is written."""
    with pytest.raises(Invalid, match=r"spec\.\.replicas"):
        write_options(Sync(ignore_fields=("spec..replicas",)))
