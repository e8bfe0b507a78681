"""Several API groups, served by separate processes or by one process."""

import asyncio
from math import inf
from pathlib import Path
from typing import Any

import pytest

from copyhold.apis.intent import Family
from copyhold.apis.kind import parents
from copyhold.manager.render.helm.archives import Archive
from copyhold.manager.render.helm.charts import Charts
from tests.support.api import eventually, ref
from tests.support.ownership import hold_of
from tests.support.stage import config_map, group
from tests.support.templates import V1, TemplateStage, labelled

CHART = {"chart": {"repository": {"name": "x", "repoUrl": "https://charts.example.com"}}}


def test_target_shared_with_a_parent_of_another_process_is_released_and_not_deleted(stage: TemplateStage) -> None:
    stage.manager(families=frozenset())
    stage.manager(families=frozenset({Family.V1}), kinds=frozenset(parents(frozenset({Family.V1}))))
    space = stage.namespace("shared", stage.tenant(of=stage.mark))
    native = stage.global_resource(
        "native",
        group(config_map("shared", {"a": "1"}), policy={"protect": False, "force": True}),
        tenantSelector=labelled(of=stage.mark),
    )
    shared = stage.there(ref("v1", "ConfigMap", "shared", space))
    instance = stage.instance("app", stage.template("app", config_map("shared", {"b": "2"})), space)
    stage.deployed(instance)
    stage.delete(native)
    left = stage.becomes(shared, lambda found: hold_of(found, native) is None)
    assert left["metadata"]["uid"] == shared["metadata"]["uid"]
    assert left["data"] == {"b": "2"}
    stage.delete(instance)


@pytest.mark.e2e
def test_objects_deployed_by_template_operator_are_taken_over_without_a_search(stage: TemplateStage) -> None:
    template = stage.template("app", config_map("settings"))
    instance = stage.instance("app", template, stage.home)
    stage.api.merge_patch(instance, {"metadata": {"finalizers": [f"{V1}/ti"]}}).expect(200)
    stage.api.merge_patch(instance, {"status": {"status": "Deployed"}}, subresource="status").expect(200)
    manager = stage.manager(families=frozenset({Family.V1}))
    stage.deployed(instance)
    stage.api.get(ref("v1", "ConfigMap", "settings", stage.home)).expect(404)
    assert not [sent for sent in manager.since(0) if sent.path == "/apis/apps/v1/controllerrevisions"]


class Stuck(Charts):
    """A chart renderer that never finishes."""

    def __init__(self) -> None:
        super().__init__()
        self.asked = 0

    async def archive(self, *_: Any) -> Archive:
        return Archive(Path("archive"), "archive", 0, False, inf)

    async def render_anew(self, *_: Any, **__: Any) -> str:
        self.asked += 1
        await asyncio.Event().wait()
        return ""


@pytest.mark.e2e
def test_hanging_reconciles_of_one_api_group_do_not_block_another(stage: TemplateStage) -> None:
    stuck: list[Stuck] = []

    def charts() -> Stuck:
        stuck.append(Stuck())
        return stuck[0]

    stage.manager(charts=charts, workers=1)
    template = stage.template("chart", helm=CHART)
    stage.instance("one", template, stage.home)
    eventually(lambda: stuck[0].asked)
    space = stage.namespace("other", stage.tenant(of=stage.mark))
    native = stage.global_resource("native", group(config_map("settings")), tenantSelector=labelled(of=stage.mark))
    stage.ready(native)
    text = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: mine}\n"
    stage.phase(stage.v2_instance("app", stage.v2_template("app", space, text), space))
