"""The fields of an object that templates can read, and those that a copy keeps."""

from copyhold.apis.meta import ACTIVE_UNTIL_PREFIX, MANAGED, PARENT_PREFIX
from copyhold.manager.render.documents import LAST_APPLIED, copy_of, visible

ORIGINAL = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {
        "name": "settings",
        "namespace": "platform",
        "uid": "u",
        "resourceVersion": "5",
        "generation": 2,
        "creationTimestamp": "2026-01-01T00:00:00Z",
        "ownerReferences": [{"uid": "o"}],
        "finalizers": ["x/y"],
        "managedFields": [{}],
        "labels": {"share": "yes", "app": "web", MANAGED: "true", f"{PARENT_PREFIX}u": "created"},
        "annotations": {"note": "kept", LAST_APPLIED: "{}", f"{ACTIVE_UNTIL_PREFIX}u": "2026-01-01T00:00:00Z"},
    },
    "data": {"a": "1"},
    "status": {"x": 1},
}


def test_copy_keeps_the_content_and_drops_the_metadata_of_its_source() -> None:
    assert copy_of(ORIGINAL, frozenset({"share"})) == {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "settings", "labels": {"app": "web"}, "annotations": {"note": "kept"}},
        "data": {"a": "1"},
    }
    assert ORIGINAL["metadata"]["labels"][MANAGED] == "true"  # type: ignore[index]


def test_labels_with_a_similar_domain_are_kept() -> None:
    labels = {"notcopyhold.dev/x": "1", "copyhold.dev": "2", "copyhold.dev.example.org/x": "3"}
    assert copy_of({"metadata": {"name": "x", "labels": labels}})["metadata"]["labels"] == labels


def test_empty_labels_and_annotations_are_dropped() -> None:
    assert copy_of({"metadata": {"labels": {"share": "yes"}, "annotations": None}}, frozenset({"share"})) == {"metadata": {}}


def test_frequently_changing_fields_are_not_visible_to_templates() -> None:
    seen = visible(ORIGINAL)
    assert "status" not in seen
    assert not {"managedFields", "resourceVersion"} & set(seen["metadata"])
    assert (seen["metadata"]["uid"], seen["data"]) == ("u", {"a": "1"})
    assert "status" in ORIGINAL
