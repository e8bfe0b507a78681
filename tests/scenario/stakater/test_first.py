"""The basic life cycle of a Template and an instance, in each API group."""

import pytest

from tests.support.api import ref
from tests.support.stage import config_map
from tests.support.templates import LEGACY, V1, TemplateStage

pytestmark = pytest.mark.essential


@pytest.mark.e2e(but="templates.stakater.com")
@pytest.mark.parametrize("group", [V1, LEGACY])
def test_v1_instance_creates_and_deletes_the_objects_of_its_template(stage: TemplateStage, group: str) -> None:
    stage.manager()
    template = stage.template("settings", config_map("settings", {"where": "${NAMESPACE}"}), group=group)
    instance = stage.instance("settings", template, stage.home)
    made = stage.there(ref("v1", "ConfigMap", "settings", stage.home))
    assert made["data"] == {"where": stage.home}
    stage.deployed(instance)
    stage.delete(instance)
    stage.delete(template)


@pytest.mark.e2e
def test_v2_instance_creates_and_deletes_the_objects_of_its_template(stage: TemplateStage) -> None:
    stage.manager()
    text = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {for: '{{ .instance.name }}'}\n"
    template = stage.v2_template("settings", stage.home, text)
    instance = stage.v2_instance("settings", template, stage.home)
    stage.phase(instance)
    settings = ref("v1", "ConfigMap", "settings", stage.home)
    assert stage.read(settings)["data"] == {"for": instance["metadata"]["name"]}
    stage.delete(instance)
    stage.gone(settings)
    stage.delete(template)
