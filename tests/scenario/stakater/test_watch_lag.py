"""Content that is applied only once does not depend on the lag of a watch (ADR 31)."""

import asyncio
from collections.abc import AsyncIterator
from functools import partial
from typing import Any

import pytest
import yaml

from copyhold.apis.problems import Forbidden
from copyhold.manager.controller import cache_sync
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Event, Resource
from tests.support.api import Manifest, ref
from tests.support.faults import Faulty, Once, fail
from tests.support.lagging_watches import LaggingWatches
from tests.support.stage import config_map
from tests.support.templates import V1, TemplateStage, labelled

OLD, NEW = config_map("settings", {"a": "old"}), config_map("settings", {"a": "new"})


class Behind:
    """Wraps a cluster, and pauses the watches of Templates until a Template has been read twice."""

    def __init__(self, inner: ApiCluster) -> None:
        self._inner = inner
        self._reads = 0
        self._moving = asyncio.Event()

    def __getattr__(self, name: str) -> Any:
        return getattr(self._inner, name)

    async def get(self, resource: Resource, *which: str, **how: Any) -> Manifest | None:
        self._reads += resource.kind == "Template" and how.get("metadata", False)
        if self._reads == 2:
            self._moving.set()
        return await self._inner.get(resource, *which, **how)

    async def watch(self, resource: Resource, *where: str, **how: Any) -> AsyncIterator[Event]:
        if resource.kind == "Template":
            await self._moving.wait()
        async for event in self._inner.watch(resource, *where, **how):
            yield event


def test_v1_instance_is_frozen_with_the_latest_template_despite_watch_lag(stage: TemplateStage) -> None:
    """One `kubectl apply` edits the Template and creates the instance, and the event of the instance arrives first."""
    template = stage.template("settings", OLD)
    stage.wrapped_manager(Behind)
    stage.retext(template, NEW)
    stage.deployed(stage.instance("settings", template, stage.home))
    assert stage.read(config_map("settings", namespace=stage.home))["data"] == NEW["data"]


@pytest.mark.soak
@pytest.mark.parametrize("before", ["off", "revert"])
def test_v2_instance_is_frozen_with_the_latest_template_despite_watch_lag(stage: TemplateStage, before: str) -> None:
    template = stage.v2_template("settings", stage.home, yaml.safe_dump(OLD), sync={"mode": before})
    stage.wrapped_manager(Behind)
    stage.edit(template, gotemplate=yaml.safe_dump(NEW), sync={"mode": "off"})
    stage.phase(stage.v2_instance("settings", template, stage.home))
    assert stage.read(config_map("settings", namespace=stage.home))["data"] == NEW["data"]


@pytest.mark.soak
def test_new_template_is_not_reported_as_missing(stage: TemplateStage) -> None:
    """A client that waits for the instance would treat that failure as final."""
    manager = stage.wrapped_manager(Behind)
    stage.deployed(stage.instance("settings", stage.template("settings", NEW), stage.home, sync=True))
    assert [told for told in manager.told if told.type == "Warning"] == []


@pytest.mark.soak
@pytest.mark.parametrize("name", ["..", "a/status", "100%", "A b?c"])
def test_template_with_an_invalid_name_is_reported_as_missing(stage: TemplateStage, name: str) -> None:
    stage.manager()
    stage.failed(stage.instance("odd", ref(f"{V1}/v1alpha1", "Template", name), stage.home), "TemplateNotFound")


@pytest.mark.soak
def test_nothing_is_frozen_while_the_watch_does_not_catch_up(stage: TemplateStage, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cache_sync, "PAUSES", (0.0,))
    template = stage.template("settings", OLD)
    manager = stage.wrapped_manager(partial(LaggingWatches, unseen=lambda resource, _event: resource.kind == "Template"))
    stage.retext(template, NEW)
    failed = stage.failed(stage.instance("settings", template, stage.home))
    assert "has not received the latest version" in failed["status"]["message"]
    stage.api.get(config_map("settings", namespace=stage.home)).expect(404)
    manager.restart()
    assert stage.there(config_map("settings", namespace=stage.home))["data"] == NEW["data"]
    manager.stop()


def _an_end(resource: Resource, event: Event) -> bool:
    return resource.kind in ("ConfigMap", "Namespace") and event.type != "ADDED"


@pytest.mark.soak
def test_recreated_namespace_is_not_frozen_with_the_targets_of_the_old_one(stage: TemplateStage) -> None:
    """The event of the new namespace arrives while the old targets are still in the cache."""
    place = stage.namespace("again", mark=stage.mark)
    stage.wrapped_manager(partial(LaggingWatches, unseen=_an_end))
    stage.ready(stage.cluster_instance("settings", stage.template("settings", NEW), labelled(mark=stage.mark)))
    stage.delete(ref("v1", "Namespace", place))
    stage.namespace("again", mark=stage.mark, life="second")
    stage.there(config_map("settings", namespace=place))


@pytest.mark.soak
def test_a_write_that_a_lagging_server_refuses_freezes_nothing(stage: TemplateStage) -> None:
    """Admission in the API server may mistake a recreated namespace for the old, terminating one."""
    once = Once(1, fail(Forbidden("its namespace is being terminated", namespace_terminating=True)))
    stage.wrapped_manager(
        partial(Faulty, judge=lambda call: once(call) if call.resource.kind == "ConfigMap" and call.writes else None)
    )
    stage.deployed(stage.instance("settings", stage.template("settings", NEW), stage.home))
    assert once.hit is not None
    stage.read(config_map("settings", namespace=stage.home))
