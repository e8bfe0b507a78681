"""Adoption in v2, and the deletion of an instance whose status was wiped."""

import pytest

from tests.support.api import eventually
from tests.support.stage import config_map
from tests.support.templates import OUTPUT_FINALIZER, V2, TemplateStage
from tests.support.v2 import config, documents, settings

REVERT = {"mode": "revert"}


def test_an_object_that_is_annotated_for_an_instance_is_taken_over_by_it(stage: TemplateStage) -> None:
    stage.manager()
    reference = {f"{V2}/instance-ref": f"{stage.home}/{stage.name('app')}"}
    before = stage.api.create(config_map("app", {"a": "1"}, stage.home, annotations=reference)).expect(201).body
    template = stage.v2_template("app", stage.home, settings("app"))
    instance = stage.v2_instance("app", template, stage.home)
    stage.phase(instance)
    after = stage.read(config("app", stage.home))["metadata"]
    assert after["uid"] == before["metadata"]["uid"]
    assert after["labels"][f"{V2}/instance-uid"] == instance["metadata"]["uid"]
    assert after["finalizers"] == [OUTPUT_FINALIZER]


@pytest.mark.soak
def test_object_of_the_same_name_is_adopted_and_deleted_with_the_instance(stage: TemplateStage) -> None:
    stage.manager()
    app = config("app", stage.home)
    before = stage.api.create(config_map("app", {"a": "theirs", "b": "kept"}, stage.home)).expect(201).body["metadata"]
    template = stage.v2_template("app", stage.home, settings("app", "{a: ours}"), sync=REVERT)
    instance = stage.v2_instance("app", template, stage.home)
    stage.phase(instance)
    after = stage.read(app)
    assert after["metadata"]["uid"] == before["uid"]
    assert after["metadata"]["creationTimestamp"] == before["creationTimestamp"]
    assert after["data"] == {"a": "ours", "b": "kept"}
    assert after["metadata"]["finalizers"] == [OUTPUT_FINALIZER]
    assert after["metadata"]["annotations"][f"{V2}/instance-ref"] == f"{stage.home}/{stage.name('app')}"
    stage.delete(instance)
    stage.gone(app)


@pytest.mark.soak
def test_instance_with_a_wiped_status_still_deletes_all_its_objects(stage: TemplateStage) -> None:
    manager = stage.manager()
    template = stage.v2_template("app", stage.home, documents(settings("one"), settings("two")))
    instance = stage.v2_instance("app", template, stage.home)
    stage.phase(instance)
    manager.stop()
    wiped = dict.fromkeys(stage.read(instance)["status"])
    stage.api.merge_patch(instance, {"status": wiped}, subresource="status").expect(200)
    stage.api.delete(instance).expect(200)
    manager.start()
    stage.gone(instance)
    eventually(lambda: [stage.api.get(config(name, stage.home)).expect(404) for name in ("one", "two")])


@pytest.mark.soak
def test_an_instance_cleans_up_the_objects_that_template_operator_applied(stage: TemplateStage) -> None:
    """These objects are not in the inventory. Only a label owned by Template Operator's field manager proves ownership."""
    instance = stage.v2_instance("app", stage.v2_template("app", stage.home, settings("one")), stage.home)
    labels = {f"{V2}/instance-uid": instance["metadata"]["uid"]}
    for name, annotations in (("one", {}), ("terminating", {}), ("kept", {f"{V2}/deletion-policy": "Orphan"})):
        manifest = config_map(name, {"a": "1"}, stage.home, labels=labels, annotations=annotations)
        manifest["metadata"]["finalizers"] = [OUTPUT_FINALIZER]
        stage.api.apply(manifest, manager="template-operator").expect(201)
    copy = stage.create(config_map("copy", {"a": "1"}, stage.home, labels=labels))
    stage.api.merge_patch(instance, {"metadata": {"finalizers": [f"{V2}/template-instance"]}}).expect(200)
    status = {"firstAppliedAt": "2026-01-01T00:00:00Z", "trackedGVKs": ["/v1/ConfigMap"]}
    stage.api.merge_patch(instance, {"status": status}, subresource="status").expect(200)
    stage.api.delete(config("terminating", stage.home)).expect(200)
    stage.api.delete(instance).expect(200)
    stage.manager()
    stage.gone(instance)
    for name in ("one", "terminating"):
        stage.api.get(config(name, stage.home)).expect(404)
    assert not stage.read(config("kept", stage.home))["metadata"].keys() & {"labels", "finalizers"}
    assert stage.read(copy) == copy
