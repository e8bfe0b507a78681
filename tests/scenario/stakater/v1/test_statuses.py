"""The status of v1 instances."""

from typing import Any

import pytest

from tests.support.api import Manifest, eventually, ref
from tests.support.stage import config_map
from tests.support.templates import LEGACY, V1, TemplateStage, labelled

GROUPS = pytest.mark.parametrize("group", [V1, LEGACY])


def conditions(live: Manifest) -> dict[str, tuple[str, str]]:
    """Status and reason by type."""
    return {one["type"]: (one["status"], one["reason"]) for one in live["status"]["conditions"]}


def entries(live: Manifest) -> dict[str, tuple[str, str]]:
    """Status and reason of each namespace."""
    found = (live.get("status") or {}).get("deployedNamespaces") or {}
    return {space: (one["status"], one.get("reason", "")) for space, one in found.items()}


@pytest.mark.soak(but="templates.stakater.com")
@GROUPS
def test_an_instance_that_is_deployed_shows_what_was_rendered(stage: TemplateStage, group: str) -> None:
    stage.manager()
    template = stage.template("settings", config_map("settings", {"a": "${A}"}), group=group, parameters=[{"name": "A"}])
    status = stage.deployed(stage.instance("settings", template, stage.home, A="one"))["status"]
    assert status["templateManifests"].count('"a":"one"') == 1
    assert len(status["templateHash"]) == 64
    assert status["observedAt"]
    assert conditions({"status": status}) == {
        "Ready": ("True", "Succeeded"),
        "Reconciling": ("False", "Succeeded"),
        "Stalled": ("False", "Succeeded"),
    }


@pytest.mark.soak
def test_reconcile_without_changes_writes_nothing(stage: TemplateStage) -> None:
    running = stage.manager()
    template = stage.template("settings", config_map("settings", {"a": "1"}))
    one = stage.instance("settings", template, stage.home, sync=True)
    many = stage.cluster_instance("settings", template, labelled(none=stage.mark), sync=True)
    stage.deployed(one)
    stage.ready(many)
    mark = running.so_far()
    for each in (one, many):
        stage.api.merge_patch(each, {"metadata": {"annotations": {"look": "again"}}}).expect(200)
    assert [sent for sent in running.writes_since(mark) if "leases" not in sent.path] == []


@pytest.mark.soak
@GROUPS
def test_invalid_parameter_is_named_and_an_edit_recovers_the_instance(stage: TemplateStage, group: str) -> None:
    stage.manager()
    parameters = [{"name": "CPU", "validation": "^[0-9]+$"}]
    template = stage.template("limits", config_map("limits", {"cpu": "${CPU}"}), group=group, parameters=parameters)
    instance = stage.instance("limits", template, stage.home, CPU="abc")
    live = stage.failed(instance)
    assert live["status"]["reason"] == "ErrorReplaceParameters"
    assert "CPU" in live["status"]["message"]
    assert conditions(live)["Stalled"] == ("True", "ErrorReplaceParameters")
    stage.edit(instance, parameters=[{"name": "CPU", "value": "2"}])
    stage.deployed(instance)
    assert stage.read(ref("v1", "ConfigMap", "limits", stage.home))["data"] == {"cpu": "2"}


@pytest.mark.soak
def test_instance_waits_for_a_template_that_is_created_later(stage: TemplateStage) -> None:
    stage.manager()
    spec = {"spec": {"template": stage.name("late")}}
    instance = stage.create(ref(f"{V1}/v1alpha1", "TemplateInstance", stage.name("early"), stage.home) | spec)
    live = stage.failed(instance, "TemplateNotFound")
    assert conditions(live)["Stalled"] == ("False", "Succeeded")
    stage.template("late", config_map("settings", {"a": "1"}))
    stage.deployed(instance)


@pytest.mark.soak
@GROUPS
def test_every_namespace_of_an_instance_has_an_entry(stage: TemplateStage, group: str) -> None:
    stage.manager()
    north = stage.namespace("north", mark=stage.mark, team="north")
    south = stage.namespace("south", mark=stage.mark)
    template = stage.template("team", config_map("team", {"is": "${namespace.metadata.labels.team}"}), group=group)
    many = stage.cluster_instance("team", template, labelled(mark=stage.mark), sync=True)

    def settled() -> Manifest:
        live = stage.read(many)
        assert entries(live) == {north: ("Deployed", ""), south: ("Failed", "ErrorReplaceParameters")}
        return live

    live = eventually(settled)
    assert live["status"]["namespaceCount"] == 2
    assert conditions(live)["InstallSucceeded"] == ("False", "Failed")
    assert conditions(live)["Ready"][0] == "False"
    assert stage.read(ref("v1", "ConfigMap", "team", north))["data"] == {"is": "north"}
    stage.api.merge_patch(ref("v1", "Namespace", south), {"metadata": {"labels": {"team": "south"}}}).expect(200)
    stage.becomes(many, lambda found: entries(found) == dict.fromkeys((north, south), ("Deployed", "")))
    healed = stage.ready(many)
    assert healed["status"] == "True"
    assert conditions(stage.read(many))["InstallSucceeded"] == ("True", "Succeeded")


@pytest.mark.soak
def test_namespace_count_follows_namespaces_that_join_and_leave(stage: TemplateStage) -> None:
    stage.manager()
    first = stage.namespace("first", mark=stage.mark)
    template = stage.template("settings", config_map("settings", {"a": "1"}))
    many = stage.cluster_instance("settings", template, labelled(mark=stage.mark))
    stage.becomes(many, lambda live: (live.get("status") or {}).get("namespaceCount") == 1)
    second = stage.namespace("second", mark=stage.mark)
    stage.becomes(many, lambda live: live["status"]["namespaceCount"] == 2 and second in entries(live))
    stage.api.delete(ref("v1", "Namespace", first)).expect(200)
    stage.becomes(many, lambda live: live["status"]["namespaceCount"] == 1 and set(entries(live)) == {second}, timeout=60)


@pytest.mark.soak
def test_absent_selector_selects_no_namespace(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.template("settings", config_map(stage.name("settings"), {"a": "1"}))
    many = stage.cluster_instance("settings", template, None)
    stage.ready(many)
    assert stage.read(many)["status"]["namespaceCount"] == 0


@pytest.mark.soak
def test_no_value_of_a_secret_is_in_a_status(stage: TemplateStage) -> None:
    stage.manager()
    source = ref("v1", "Secret", "pull", stage.home) | {"stringData": {"password": "hunter2-copied"}}
    stage.create(source)
    secret: dict[str, Any] = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "given"}}
    secret["stringData"] = {"password": "hunter2-given"}
    space = stage.namespace("there", mark=stage.mark)
    mappings = {"secrets": [{"name": "pull", "namespace": stage.home}]}
    template = stage.template("secrets", secret, resourceMappings=mappings)
    many = stage.cluster_instance("secrets", template, labelled(mark=stage.mark))
    live = stage.becomes(many, lambda found: entries(found) == {space: ("Deployed", "")})
    assert live["status"]["mappedSecrets"] == {space: {"pull": {"status": "Deployed"}}}
    text = str(live["status"])
    assert "sha256:" in text
    for word in ("hunter2", "aHVudGVyMi"):
        assert word not in text
