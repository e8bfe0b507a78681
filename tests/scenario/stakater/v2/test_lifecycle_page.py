"""The lifecycle page of v2: the finalizers, the labels, and the status of a Template that is in use."""

import pytest
import yaml

from tests.support.api import Manifest
from tests.support.templates import OUTPUT_FINALIZER, V2, TemplateStage
from tests.support.v2 import becomes, config, explicit, message, settings

BLOCKED = yaml.safe_load("""
conditions:
  - type: Deleting
    status: "False"
    reason: DeletionBlocked
    message: "Template is referenced by 3 TemplateInstance(s) and cannot be deleted"
""")


def shows(live: Manifest, printed: Manifest) -> None:
    """Assert that a status has each documented condition, in any order."""
    status = live["status"]
    for wanted in printed["conditions"]:
        (found,) = [each for each in status["conditions"] if each["type"] == wanted["type"]]
        assert found.items() >= wanted.items()


def test_lifecycle_page_finalizers_labels_and_field_manager_are_as_documented(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.v2_template("app", stage.home, settings("app"))
    instance = stage.v2_instance("app", template, stage.home)
    live = stage.phase(instance)
    stage.phase(template, "Valid")
    assert stage.read(template)["metadata"]["finalizers"] == ["templates.v2.stakater.com/finalizer"]
    assert live["metadata"]["finalizers"] == ["templates.v2.stakater.com/template-instance"]
    metadata = stage.read(config("app", stage.home))["metadata"]
    assert metadata["finalizers"] == ["templates.v2.stakater.com/template-instance-resource"] == [OUTPUT_FINALIZER]
    name, uid = instance["metadata"]["name"], instance["metadata"]["uid"]
    assert {key: value for key, value in metadata["labels"].items() if key.startswith(V2)} == {
        "templates.v2.stakater.com/instance-uid": uid,
        "templates.v2.stakater.com/instance-name": name,
        "templates.v2.stakater.com/instance-namespace": stage.home,
        "templates.v2.stakater.com/instance": name,
    }
    assert metadata["annotations"]["templates.v2.stakater.com/instance-ref"] == f"{stage.home}/{name}"
    assert {entry["manager"] for entry in metadata["managedFields"]} == {"template-operator"}
    assert "ownerReferences" not in metadata


@pytest.mark.soak
def test_lifecycle_page_a_template_stays_while_three_instances_refer_to_it(stage: TemplateStage) -> None:
    stage.manager()
    other = stage.namespace("team-a")
    template = stage.v2_template("app", stage.home, settings("app"), targetNamespaces=explicit(stage.home, other))
    frozen, elsewhere = (stage.v2_instance("app", template, space) for space in (stage.home, other))
    failed = stage.v2_instance("failed", template, stage.home, nonsense="x")
    stage.phase(frozen)
    stage.phase(elsewhere)
    stage.phase(failed, "Failed")
    stage.api.delete(template).expect(200)
    live = becomes(stage, template, {"Deleting": ("False", "DeletionBlocked")})
    shows(live, BLOCKED)
    assert live["metadata"]["finalizers"] == ["templates.v2.stakater.com/finalizer"]
    for left, instance in ((2, failed), (1, elsewhere)):
        stage.delete(instance)
        words = f"Template is referenced by {left} TemplateInstance(s) and cannot be deleted"
        stage.becomes(template, lambda live, words=words: message(live, "Deleting") == words)
    stage.delete(frozen)
    stage.gone(template)
