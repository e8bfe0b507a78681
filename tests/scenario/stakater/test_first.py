"""The shortest stories of each family: a Template, an instance of it, what comes of that, and its end."""

import pytest

from tests.support.api import ref
from tests.support.stage import config_map
from tests.support.templates import LEGACY, V1, TemplateStage

pytestmark = pytest.mark.essential


@pytest.mark.parametrize("group", [V1, LEGACY])
def test_an_instance_gets_what_its_template_says(stage: TemplateStage, group: str) -> None:
    """And loses it with the instance."""
    stage.manager()
    template = stage.template("settings", config_map("settings", {"where": "${NAMESPACE}"}), group=group)
    instance = stage.instance("settings", template, stage.home)
    made = stage.there(ref("v1", "ConfigMap", "settings", stage.home))
    assert made["data"] == {"where": stage.home}
    stage.deployed(instance)
    stage.delete(instance)
    stage.delete(template)


def test_an_instance_of_v2_gets_what_its_template_says(stage: TemplateStage) -> None:
    """And loses it with the instance."""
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
