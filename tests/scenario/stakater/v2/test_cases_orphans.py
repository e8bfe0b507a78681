"""Adoption in v2, and the deletion of an instance whose status was wiped (cases B30-B32)."""

from tests.support.api import eventually
from tests.support.stage import config_map
from tests.support.templates import OUTPUT_FINALIZER, V2, TemplateStage
from tests.support.v2 import config, documents, settings

REVERT = {"mode": "revert"}


def test_case_b30_an_object_that_is_annotated_for_an_instance_is_taken_over_by_it(stage: TemplateStage) -> None:
    """The supported way to bring what is there under management: it stays the same object."""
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


def test_case_b31_an_object_of_the_same_name_is_adopted_and_goes_with_the_instance(stage: TemplateStage) -> None:
    """The UID stays, the fields of the Template are taken, the others left, and deleting takes it along."""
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


def test_case_b32_an_instance_whose_status_was_wiped_still_takes_down_all_it_made(stage: TemplateStage) -> None:
    """A manager that starts anew finds it by its labels."""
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
