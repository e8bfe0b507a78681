"""`copyhold explain` traces a field of an instance's target back to a parameter."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.apis.meta import Manifest
from copyhold.manager.cli.commands import main
from tests.realserver.access import Access
from tests.support.stage import config_map
from tests.support.templates import LEGACY, V1, TemplateStage, labelled


@pytest.fixture
def kubeconfig(server: Access, tmp_path: Path) -> str:
    """The administrator's kubeconfig."""
    return str(server.kubeconfig(tmp_path / "kubeconfig"))


def explained(kubeconfig: str, *words: str) -> Manifest:
    """The output of `explain` without a ServiceAccount flag. The command takes the ServiceAccount from the records."""
    result = CliRunner().invoke(main, ["explain", "--kubeconfig", kubeconfig, "-o", "json", *words])
    assert result.exit_code == 0, result.output
    found: Manifest = json.loads(result.stdout)
    return found


@pytest.mark.soak(but="templates.stakater.com")
@pytest.mark.parametrize("group", [V1, LEGACY])
def test_a_field_leads_back_to_instance_line_and_parameter(stage: TemplateStage, kubeconfig: str, group: str) -> None:
    stage.manager()
    parameters = [{"name": "COLOUR", "value": "blue"}, {"name": "SIZE", "value": "1"}]
    text = {"colour": "${COLOUR}", "size": "${SIZE}"}
    template = stage.template("settings", config_map("settings", text), group=group, parameters=parameters)
    instance = stage.instance("settings", template, stage.home, COLOUR="red")
    stage.deployed(instance)
    found = explained(kubeconfig, "ConfigMap/settings", "-n", stage.home, ".data.colour")
    title = f"TemplateInstance {stage.home}/{instance['metadata']['name']}"
    assert found["value"] == "red"
    assert [(one["parent"], one["operation"]) for one in found["owners"]] == [(title, "Apply")]
    (claim,) = [one for one in found["parents"] if "mark" in one]
    assert (claim["parent"], claim["mark"], claim["frozen"]) == (title, "created", True)
    assert claim["sources"] == [f"Template {template['metadata']['name']} manifests[0]"]
    assert claim["written"] == {"place": "manifests[0].data.colour", "text": "${COLOUR}"}
    assert [(one["name"], one["origin"], one["reach"]) for one in claim["parameters"]] == [
        ("COLOUR", "set by the instance", "reaches"),
        ("SIZE", f"the value of Template {template['metadata']['name']}", "not"),
    ]
    (claim,) = [one for one in explained(kubeconfig, "ConfigMap/settings", "-n", stage.home)["parents"] if "mark" in one]
    assert [(one["trigger"], one["verb"]) for one in claim["removals"]] == [("ParentDeletion", "Remove")]


@pytest.mark.soak
def test_instance_lists_its_targets_from_its_target_records(stage: TemplateStage, kubeconfig: str) -> None:
    stage.manager()
    spaces = sorted(stage.namespace(word, mark=stage.mark) for word in ("north", "south"))
    template = stage.template("settings", config_map("settings", {"a": "1"}))
    many = stage.cluster_instance("settings", template, labelled(mark=stage.mark))
    stage.ready(many)
    for space in spaces:
        stage.there(config_map("settings", namespace=space))
    stage.becomes(many, lambda live: live["status"].get("namespaceCount") == 2)
    stage.ready(many)
    found = explained(kubeconfig, f"clustertemplateinstances/{many['metadata']['name']}")
    assert [(one["namespace"], one["name"], one["created"]) for one in found["targets"]] == [
        (space, "settings", True) for space in spaces
    ]


@pytest.mark.soak
def test_an_output_of_v2_is_explained_by_its_instance(stage: TemplateStage, kubeconfig: str) -> None:
    """Several instances share one field manager, so only the label identifies the instance."""
    stage.manager()
    text = (
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: '{{ .instance.name }}'}\n"
        "data: {a: '{{ .parameters.a }}', b: '{{ .parameters.b }}'}\n"
    )
    parameters = [{"name": "a", "value": "1"}, {"name": "b", "value": "1", "disableOverride": True}]
    template = stage.v2_template("settings", stage.home, text, parameters=parameters)
    instances = [stage.v2_instance(word, template, stage.home, a=word) for word in ("one", "two")]
    for each in instances:
        stage.phase(each)
    name = instances[1]["metadata"]["name"]
    found = explained(kubeconfig, f"ConfigMap/{name}", "-n", stage.home, "data.a")
    title = f"TemplateInstance {stage.home}/{name}"
    assert found["owners"] == [{"manager": "template-operator", "operation": "Apply", "parent": title}]
    (claim,) = [one for one in found["parents"] if "mark" in one]
    assert claim["parent"] == title
    assert claim["written"] == {
        "place": "gotemplate, line 4",
        "text": "data: {a: '{{ .parameters.a }}', b: '{{ .parameters.b }}'}",
    }
    assert [(one["name"], one["reach"]) for one in claim["parameters"]] == [("a", "reaches"), ("b", "not")]
