"""Outputs of v2: values of live objects that are shown in the status of the instance."""

import json

import pytest

from copyhold.apis.problems import Unavailable
from tests.scenario.cases.widgets import definition, install, version, widget
from tests.support.api import Manifest, eventually
from tests.support.faults import Call, Fault, Faulty, fail
from tests.support.stage import config_map
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, conditions, config, documents, edit, message, nudge, settings

SERVICE = (
    "apiVersion: v1\nkind: Service\nmetadata: {name: '{{ .parameters.name }}'}\n"
    "spec: {type: LoadBalancer, selector: {app: x}, ports: [{name: http, port: 80}, {name: https, port: 443}]}\n"
)
NAMED = {"apiVersion": "v1", "kind": "Service", "name": "{.parameters.name}"}
CONFIGS = {"apiVersion": "v1", "kind": "ConfigMap"}
NAME = [{"name": "name", "required": True, "exposeInStatus": True}]


def outputs(live: Manifest) -> dict[str, dict[str, str]]:
    """The outputs in the status."""
    shown: dict[str, dict[str, str]] = live["status"].get("outputs") or {}
    return shown


def test_from_all_and_for_each_produce_outputs(stage: TemplateStage) -> None:
    stage.manager()
    declared = [
        {
            "name": "all",
            "fromAll": CONFIGS,
            "fields": [{"name": "a", "jsonPath": "{.data.a}"}],
        },
        {
            "name": "ports",
            "from": NAMED,
            "forEach": "{.spec.ports}",
            "keyTemplate": "{.name}",
            "fields": [{"name": "port", "jsonPath": "{.port}"}],
        },
    ]
    text = documents(settings("one", "{a: '1'}"), settings("two", "{a: '2'}"), SERVICE)
    template = stage.v2_template("app", stage.home, text, parameters=NAME, outputs=declared, sync={"mode": "revert"})
    instance = stage.v2_instance("app", template, stage.home, name="svc")
    live = becomes(stage, instance, {"OutputsResolved": ("True", "AllOutputsResolved"), "Ready": ("True", "Reconciled")})
    assert outputs(live) == {"a": {f"{stage.home}/one": "1", f"{stage.home}/two": "2"}, "port": {"http": "80", "https": "443"}}
    edit(stage, template, outputs=None)
    eventually(lambda: _without(stage, instance))


def _without(stage: TemplateStage, instance: Manifest) -> Manifest:
    live = stage.read(instance)
    assert "outputs" not in live["status"]
    assert "OutputsResolved" not in conditions(live)
    return live


@pytest.mark.soak
def test_a_frozen_instance_names_the_parameter_that_its_outputs_lack(stage: TemplateStage) -> None:
    stage.manager()
    hidden = [{"name": "name", "required": True}]
    declared = [{"name": "endpoint", "from": NAMED, "fields": [{"name": "ip", "jsonPath": "{.spec.clusterIP}"}]}]
    template = stage.v2_template("edge", stage.home, SERVICE, parameters=hidden, outputs=declared)
    instance = stage.v2_instance("edge", template, stage.home, name="edge")
    live = becomes(stage, instance, {"OutputsResolved": ("False", "OutputResolutionFailed"), "Synced": ("False", "Frozen")})
    assert "parameter 'name'" in message(live, "OutputsResolved")
    assert "exposeInStatus" in message(live, "OutputsResolved")
    assert live["status"]["phase"] == "Ready"


@pytest.mark.soak
def test_output_cannot_read_secret_data_or_unrelated_objects(stage: TemplateStage) -> None:
    manager = stage.manager()
    stage.api.create(config_map("theirs", {"a": "hidden"}, stage.home)).expect(201)
    secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: hidden}\nstringData: {a: hidden}\n"
    declared = [
        {
            "name": "theirs",
            "from": {"apiVersion": "v1", "kind": "ConfigMap", "name": "theirs"},
            "fields": [{"name": "a", "jsonPath": "{.data.a}"}],
        },
        {
            "name": "secret",
            "from": {"apiVersion": "v1", "kind": "Secret", "name": "hidden"},
            "fields": [{"name": "b", "jsonPath": "{.data.a}"}],
        },
    ]
    template = stage.v2_template("app", stage.home, documents(settings("mine"), secret), outputs=declared)
    instance = stage.v2_instance("app", template, stage.home)
    live = becomes(stage, instance, {"OutputsResolved": ("False", "OutputResolutionFailed"), "Ready": ("True", "Reconciled")})
    assert outputs(live) == {}
    assert "aGlkZGVu" not in str(live["status"])
    nudge(stage, instance, "again")
    manager.idle()
    assert stage.read(config("mine", stage.home))["data"] == {"a": "1"}


@pytest.mark.soak
def test_output_keeps_its_value_during_a_brief_read_failure(stage: TemplateStage) -> None:
    outage: list[Fault] = []
    shown: list[Manifest | None] = []

    def judge(call: Call) -> Fault | None:
        if call.subresource == "status" and call.resource.plural == "templateinstances" and "outputs" in call.body["status"]:
            shown.append(call.body["status"]["outputs"])
        return outage.pop() if outage and (call.verb, call.name) == ("get", "app") else None

    manager = stage.wrapped_manager(lambda cluster: Faulty(cluster, judge))
    declared = [{"name": "app", "from": CONFIGS | {"name": "app"}, "fields": [{"name": "a", "jsonPath": "{.data.a}"}]}]
    template = stage.v2_template("app", stage.home, settings("app"), outputs=declared)
    instance = stage.v2_instance("app", template, stage.home)
    becomes(stage, instance, {"OutputsResolved": ("True", "AllOutputsResolved"), "Synced": ("False", "Frozen")})
    manager.idle()
    outage += [fail(Unavailable("it does not answer"))] * 2
    stage.api.merge_patch(config("app", stage.home), {"data": {"a": "2"}}).expect(200)
    stage.becomes(instance, lambda live: outputs(live) == {"a": {"app": "2"}})
    assert outage == []
    assert shown == [{"a": {"app": "1"}}, {"a": {"app": "2"}}]
    outage += [fail(Unavailable("it does not answer"))] * 9
    nudge(stage, instance, "again")
    becomes(stage, instance, {"OutputsResolved": ("False", "OutputResolutionFailed"), "Ready": ("True", "Reconciled")})
    outage.clear()
    becomes(stage, instance, {"OutputsResolved": ("True", "AllOutputsResolved")}, timeout=60)


@pytest.mark.soak
def test_an_instance_reports_that_its_objects_and_outputs_are_not_watched(stage: TemplateStage) -> None:
    install(stage, definition(stage, version()))
    stage.manager()
    wanted = widget(stage, "w", {"a": "1"}, stage.home)
    source = {"apiVersion": wanted["apiVersion"], "kind": wanted["kind"], "name": "w"}
    declared = [{"name": "widget", "from": source, "fields": [{"name": "a", "jsonPath": "{.spec.a}"}]}]
    template = stage.v2_template("app", stage.home, json.dumps(wanted, indent=1), outputs=declared, sync={"mode": "revert"})
    instance = stage.v2_instance("app", template, stage.home)
    live = becomes(stage, instance, {"Synced": ("False", "SyncActive"), "OutputsResolved": ("False", "OutputsWatchFailed")})
    assert (live["status"]["phase"], outputs(live)) == ("Ready", {"a": {"w": "1"}})
    assert message(live, "Synced").endswith(": widgets")
    stage.delete(instance)


@pytest.mark.soak
def test_from_all_needs_one_watch_for_any_number_of_objects(stage: TemplateStage) -> None:
    """A parent with hundreds of child instances would otherwise use all watches of the controller."""
    stage.manager(streams=1)
    declared = [
        {"name": "all", "fromAll": CONFIGS, "keyTemplate": "{.metadata.name}", "fields": [{"name": "a", "jsonPath": "{.data.a}"}]}
    ]
    template = stage.v2_template("app", stage.home, documents(settings("one"), settings("two")), outputs=declared)
    instance = stage.v2_instance("app", template, stage.home)
    becomes(stage, instance, {"OutputsResolved": ("True", "AllOutputsResolved"), "Synced": ("False", "Frozen")})
    stage.api.merge_patch(config("two", stage.home), {"data": {"a": "2"}}).expect(200)
    stage.becomes(instance, lambda live: outputs(live) == {"a": {"one": "1", "two": "2"}})
