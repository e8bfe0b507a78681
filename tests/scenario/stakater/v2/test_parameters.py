"""Parameters and target namespaces of v2 that depend on objects in the cluster."""

import pytest

from tests.support.api import Manifest, ref
from tests.support.stage import config_map
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, config, edit, entries, message, nudge, settings

REVERT = {"mode": "revert"}
TEXT = settings("app", "{a: '{{ .parameters.a }}'}")


def value(stage: TemplateStage, wanted: str) -> Manifest:
    """Wait until the only object has this value."""
    return stage.becomes(config("app", stage.home), lambda live: (live.get("data") or {}).get("a") == wanted)


def test_a_parameter_that_the_template_does_not_declare_is_refused(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.v2_template("app", stage.home, TEXT, parameters=[{"name": "a", "value": "x"}])
    instance = stage.v2_instance("app", template, stage.home, b="x")
    refused = ("False", "InvalidParameter")
    live = becomes(stage, instance, {"ParametersValid": refused, "Ready": refused})
    assert '"b"' in message(live, "ParametersValid")
    stage.api.get(config("app", stage.home)).expect(404)


@pytest.mark.soak
def test_list_parameter_is_a_list_with_one_match_and_follows_new_objects(stage: TemplateStage) -> None:
    stage.manager()
    label = {"pick": stage.mark}
    stage.api.create(config_map("first", {}, stage.home, labels=label)).expect(201)
    path = f'.items[?(@.metadata.labels.pick=="{stage.mark}")].metadata.name'
    source = {"objectFieldRef": {"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "jsonPath": path}}
    text = settings("app", "{a: '{{ range .parameters.names }}{{ . }} {{ end }}'}")
    names = [{"name": "names", "type": "array"}]
    template = stage.v2_template("app", stage.home, text, parameters=names, sync=REVERT)
    stage.phase(stage.v2_instance("app", template, stage.home, {"name": "names", "valueFrom": source}))
    value(stage, "first ")
    stage.api.create(config_map("second", {}, stage.home, labels=label)).expect(201)
    value(stage, "first second ")


@pytest.mark.soak
def test_a_refused_instance_is_admitted_when_its_namespace_gets_the_label(stage: TemplateStage) -> None:
    stage.manager()
    consumer = stage.namespace("consumer")
    selector = {"selector": {"matchLabels": {"team": stage.mark}}}
    template = stage.v2_template("app", stage.home, settings("app"), targetNamespaces=selector)
    instance = stage.v2_instance("app", template, consumer)
    becomes(stage, instance, {"TargetNamespaceAllowed": ("False", "NamespaceNotPermitted")})
    stage.api.merge_patch(ref("v1", "Namespace", consumer), {"metadata": {"labels": {"team": stage.mark}}}).expect(200)
    stage.phase(instance)


@pytest.mark.soak
@pytest.mark.parametrize("mode", ["off", "revert"])
def test_namespace_that_loses_its_label_keeps_its_objects(stage: TemplateStage, mode: str) -> None:
    manager = stage.manager()
    consumer = stage.namespace("consumer", team=stage.mark)
    selector = {"selector": {"matchLabels": {"team": stage.mark}}}
    template = stage.v2_template("app", stage.home, settings("app"), targetNamespaces=selector, sync={"mode": mode})
    instance = stage.v2_instance("app", template, consumer)
    stage.phase(instance)
    before = stage.read(config("app", consumer))
    stage.api.merge_patch(ref("v1", "Namespace", consumer), {"metadata": {"labels": {"team": None}}}).expect(200)
    if mode == "revert":
        refused = becomes(stage, instance, {"TargetNamespaceAllowed": ("False", "NamespaceNotPermitted")})
        assert entries(refused) == {"app": ""}
    nudge(stage, instance, "now")
    manager.idle()
    stage.phase(instance, "Ready" if mode == "off" else "Failed")
    assert stage.read(config("app", consumer)) == before


@pytest.mark.soak
@pytest.mark.parametrize(
    ("text", "wanted"),
    [
        pytest.param("{{ .parameters.a", {"Valid": ("False", "ValidationFailed")}, id="it cannot be parsed"),
        pytest.param(
            '{{ fail "no" }}',
            {"Valid": ("False", "ValidationFailed"), "DryRunRendered": ("False", "RenderFailed")},
            id="it cannot be rendered",
        ),
        pytest.param(
            "kind: ConfigMap\n",
            {"Valid": ("False", "ValidationFailed"), "DryRunRendered": ("False", "RenderFailed")},
            id="it gives no objects",
        ),
    ],
)
def test_invalid_template_is_reported_before_any_instance_uses_it(
    stage: TemplateStage, text: str, wanted: dict[str, tuple[str, str]]
) -> None:
    stage.manager()
    template = stage.v2_template("app", stage.home, text)
    assert becomes(stage, template, wanted)["status"]["phase"] == "Invalid"
    edit(stage, template, gotemplate=settings("app"))
    assert stage.phase(template, "Valid")["status"]["observedGeneration"] == 2
