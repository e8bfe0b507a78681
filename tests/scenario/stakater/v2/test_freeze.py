"""Mode `off` freezes an instance after its first apply, until the mode changes."""

import pytest

from tests.support.api import ref
from tests.support.stage import config_map
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, conditions, config, documents, edit, entries, force_away, nudge, settings

TEXT = settings("app", "{a: '{{ .parameters.a }}'}")
PARAMETERS = [{"name": "a", "value": "1"}]
FROZEN = {"Synced": ("False", "Frozen"), "Ready": ("True", "Reconciled")}
ACTIVE = {"Synced": ("True", "SyncActive"), "Ready": ("True", "Reconciled")}


def value(stage: TemplateStage) -> str:
    """The value in the only object."""
    said: str = stage.read(config("app", stage.home))["data"]["a"]
    return said


def test_manual_edit_of_a_frozen_object_is_kept(stage: TemplateStage) -> None:
    manager = stage.manager()
    template = stage.v2_template("app", stage.home, TEXT, parameters=PARAMETERS)
    instance = stage.v2_instance("app", template, stage.home)
    becomes(stage, instance, FROZEN)
    stage.api.merge_patch(config("app", stage.home), {"data": {"a": "9"}}).expect(200)
    manager.restart()
    nudge(stage, instance, "now")
    manager.idle()
    assert value(stage) == "9"
    stage.phase(instance)


@pytest.mark.soak
def test_an_object_that_is_deleted_in_a_frozen_instance_stays_terminating(stage: TemplateStage) -> None:
    manager = stage.manager()
    template = stage.v2_template("app", stage.home, TEXT, parameters=PARAMETERS)
    instance = stage.v2_instance("app", template, stage.home)
    becomes(stage, instance, FROZEN)
    app = config("app", stage.home)
    before = stage.read(app)["metadata"]["uid"]
    stage.api.delete(app).expect(200)
    nudge(stage, instance, "now")
    manager.idle()
    live = stage.read(app)
    assert live["metadata"]["uid"] == before
    assert "deletionTimestamp" in live["metadata"]
    becomes(stage, instance, FROZEN)
    stage.delete(instance)
    stage.gone(app)


@pytest.mark.soak
def test_object_without_ownership_metadata_outlives_its_instance(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.v2_template("app", stage.home, documents(TEXT, settings("given")), parameters=PARAMETERS)
    instance = stage.v2_instance("app", template, stage.home)
    becomes(stage, instance, FROZEN)
    given = config("given", stage.home)
    bare = {"labels": None, "annotations": None, "finalizers": None}
    before = stage.api.merge_patch(given, {"metadata": bare}).expect(200).body
    stage.delete(instance)
    stage.gone(config("app", stage.home))
    assert stage.read(given)["metadata"]["uid"] == before["metadata"]["uid"]
    assert "deletionTimestamp" not in stage.read(given)["metadata"]


@pytest.mark.soak
def test_frozen_instance_does_not_block_the_deletion_of_its_namespace(stage: TemplateStage) -> None:
    stage.manager()
    space = stage.namespace("space")
    allow = {"explicit": {"allow": {"literal": ["*"]}}}
    template = stage.v2_template("app", stage.home, TEXT, parameters=PARAMETERS, targetNamespaces=allow)
    instance = stage.v2_instance("app", template, space)
    becomes(stage, instance, FROZEN)
    stage.api.delete(ref("v1", "Namespace", space)).expect(200, 202)
    stage.gone(config("app", space), timeout=60)
    stage.gone(instance, timeout=60)


@pytest.mark.soak
def test_instance_is_frozen_only_after_its_first_success(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.v2_template("app", stage.home, documents(settings("one"), settings("NOT-A-NAME")))
    instance = stage.v2_instance("app", template, stage.home)
    live = becomes(stage, instance, {"Applied": ("False", "ApplyFailed")})
    assert "firstAppliedAt" not in live["status"]
    assert "Synced" not in conditions(live)
    edit(stage, template, gotemplate=settings("one"))
    becomes(stage, instance, FROZEN)


@pytest.mark.soak
def test_instance_is_not_frozen_while_an_orphan_waits_for_cleanup(stage: TemplateStage) -> None:
    stage.manager()
    stage.api.create(config_map("unrelated", {}, stage.home)).expect(201)
    template = stage.v2_template("app", stage.home, documents(settings("one"), settings("two")), sync={"mode": "revert"})
    instance = stage.v2_instance("app", template, stage.home)
    becomes(stage, instance, ACTIVE)
    edit(stage, template, gotemplate=settings("one"), sync={"mode": "off"})
    live = becomes(stage, instance, FROZEN)
    assert entries(live) == {"one": "", "two": ""}, (
        "mode off must freeze the outputs at once and keep those that are no longer rendered"
    )
    stage.read(config("two", stage.home))


@pytest.mark.soak
def test_frozen_instance_keeps_its_objects_when_its_template_is_force_deleted(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.v2_template("app", stage.home, TEXT, parameters=PARAMETERS)
    instance = stage.v2_instance("app", template, stage.home)
    becomes(stage, instance, FROZEN)
    force_away(stage, template)
    becomes(stage, instance, {"TemplateResolved": ("False", "TemplateNotFound")})
    assert value(stage) == "1"
    assert entries(stage.read(instance)) == {"app": ""}
