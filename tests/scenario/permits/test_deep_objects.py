"""A user's deeply nested object stops no other parent, and prolongs no permit. The embedded cluster refuses such objects."""

import json
import re
from collections.abc import Iterator
from html import unescape
from pathlib import Path

import pytest
from click.testing import CliRunner

from copyhold.manager.cli.commands import main
from tests.scenario.cases import widgets
from tests.support.api import Manifest, ref
from tests.support.console import path_of, running, signed_in
from tests.support.controller_rbac import NAMESPACE
from tests.support.permits import Permits, PermitWebhook, serve_webhook
from tests.support.servers import REAL
from tests.support.stage import Stage, config_map, group

pytestmark = [pytest.mark.essential, pytest.mark.parametrize("server", [REAL], indirect=True)]

LEVELS = 1100
FREE = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}


@pytest.fixture
def stage(private_stage: Stage) -> Stage:
    """These objects would stop the watches of the earlier releases that other tests run."""
    return private_stage


@pytest.fixture
def webhook(stage: Stage) -> Iterator[PermitWebhook]:
    with serve_webhook(stage.access) as made:
        yield made


def nested(key: str = "a") -> Manifest:
    return json.loads(f'{{"{key}":' * LEVELS + "{}" + "}" * LEVELS)


def add_deep_entry(stage: Stage, manifest: Manifest) -> None:
    """Add a deep managedFields entry, as each user can who may update the object."""
    fields = nested("f:a") | {"f:metadata": {"f:finalizers": {f"v:{json.dumps(nested())}": {}}}}
    entry = {"manager": "deep", "operation": "Update", "apiVersion": manifest["apiVersion"], "fieldsType": "FieldsV1"}
    operation = {"op": "add", "path": "/metadata/managedFields/-", "value": entry | {"fieldsV1": fields}}
    stored = stage.api.json_patch(manifest, [operation]).expect(200).body
    assert "deep" in [each["manager"] for each in stored["metadata"]["managedFields"]]


def test_only_the_deep_parent_fails(stage: Stage, tmp_path: Path) -> None:
    def maps(name: str, value: object) -> Manifest:
        return group(config_map(name, {"v": value}, stage.home), policy={"protect": False})

    manager = stage.manager()
    deep, other = (stage.global_resource(name, maps(name, "1"), scope="None") for name in ("deep", "other"))
    stage.ready(deep)
    stage.ready(other)
    stage.api.merge_patch(deep, {"spec": {"resources": [maps("deep", nested())]}}).expect(200)
    for each in (other, config_map("other", namespace=stage.home), ref("v1", "Namespace", stage.home)):
        add_deep_entry(stage, each)
    manager.restart()

    stage.edit(other, resources=[maps("other", "2")])
    stage.becomes(config_map("other", namespace=stage.home), lambda live: live["data"] == {"v": "2"})
    assert "nested deeper than 254 levels: make them flatter" in stage.ready(deep, "False")["message"]
    assert stage.read(config_map("deep", namespace=stage.home))["data"] == {"v": "1"}
    status = CliRunner().invoke(main, ["status", "-A", "--kubeconfig", str(stage.access.kubeconfig(tmp_path / "admin"))])
    assert "nested deeper" in status.output

    stage.edit(deep, resources=[maps("deep", "3")])
    stage.ready(deep)
    stage.api.merge_patch(deep, {"spec": {"resources": [maps("deep", nested())]}}).expect(200)
    for name, parent in {"deep": deep, "other": other}.items():
        stage.delete(parent)
        stage.gone(config_map(name, namespace=stage.home))
        stage.gone(parent)


def test_a_permit_ends_and_keeps_the_deep_values_of_others(permits: Permits, tmp_path: Path) -> None:
    stage = permits.stage
    widgets.install(stage, widgets.definition(stage, widgets.version() | {"schema": {"openAPIV3Schema": FREE}}))
    created, adopted = (config_map(name, {"v": "permit"}, stage.home) for name in ("created", "adopted"))
    widget = widgets.widget(stage, "free", {"v": "permit", "taken": "permit"}, stage.home)
    stage.create(adopted | {"data": {"v": "before"}})
    stage.create(widget | {"spec": {"v": "before", "taken": "before"}})
    manager = stage.manager(permits=True)
    targets = group(created, adopted, widget, policy={"protect": False, "creation": "Merge", "force": True})
    permit = permits.asked(permits.template("all", targets, defaultDuration="1h"))
    permits.approve(permit)
    permits.reaches(permit, "Active")

    for each in (created, adopted, permit):
        add_deep_entry(stage, each)
    stage.api.merge_patch(widget, {"spec": {"added": nested(), "taken": nested()}}).expect(200)
    manager.clock.forward(hours=2)
    manager.restart()

    permits.ended(permit)
    stage.gone(created)
    assert stage.read(adopted)["data"] == {"v": "before"}
    assert stage.read(widget)["spec"] == {"v": "before", "added": nested(), "taken": nested()}
    reads_widgets = {"apiGroups": [widget["apiVersion"].partition("/")[0]], "resources": ["*"], "verbs": ["get"]}
    stage.grant_user(f"system:serviceaccount:{NAMESPACE}:copyhold", [reads_widgets])  # the user of `stage.access`
    words = ["explain", f"{widget['kind']}/free", ".spec.added", "-n", stage.home, "-o", "json"]
    explained = CliRunner().invoke(main, [*words, "--kubeconfig", str(stage.access.kubeconfig(tmp_path / "admin"))])
    assert explained.output.count('"a"') == LEVELS


def test_the_console_and_the_permit_commands_show_deep_objects(permits: Permits, tmp_path: Path) -> None:
    stage = permits.stage
    widgets.install(stage, widgets.definition(stage, widgets.version() | {"schema": {"openAPIV3Schema": FREE}}))
    widget = widgets.widget(stage, "free", {"v": "parent"}, stage.home)
    stage.manager(permits=True)
    parent = stage.global_resource("deep", group(widget, policy={"protect": False}), scope="None")
    stage.ready(parent)
    template = permits.template("deep")
    permit = permits.asked(template)
    add_deep_entry(stage, permit)
    stage.api.merge_patch(widget, {"spec": {"added": nested()}}).expect(200)
    stage.api.merge_patch(parent, {"spec": {"resources": [group(widget | {"spec": nested()})]}}).expect(200)
    stage.ready(parent, "False")

    stage.grant_user(f"system:serviceaccount:{NAMESPACE}:copyhold", [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}])
    kubeconfig = stage.access.kubeconfig(tmp_path / "admin", namespace=stage.home)
    name, place = permit["metadata"]["name"], f"globaltenantresources.copyhold.dev/{parent['metadata']['name']}"
    for words in (["list", "-o", "json"], ["show", name]):
        shown = CliRunner().invoke(main, ["permit", *words, "--kubeconfig", str(kubeconfig)])
        assert (shown.exit_code, name in shown.output) == (0, True), shown.output[:500]
    with running(kubeconfig) as console, signed_in(console.address) as browser:
        targets = re.findall(r'/(targets/[^"]+)"', browser.get(f"resources/{place}").text)
        assert targets
        pages = ["overview", "permits", path_of(permit), f"namespaces/{stage.home}", *map(unescape, targets)]
        assert {page: browser.get(page).status_code for page in pages} == dict.fromkeys(pages, 200)
