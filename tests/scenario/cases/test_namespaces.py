"""Known failures of similar tools: namespaces that are created, deleted or moved to another Tenant."""

import asyncio
from typing import Any

import pytest

from copyhold.manager.controller.controller import Controller
from tests.scenario.cases.reconciles import item, target_writes
from tests.support.api import Manifest, eventually, ref
from tests.support.stage import Stage, config_map, group

pytestmark = pytest.mark.soak


def _over(stage: Stage, word: str, *groups: Manifest, **spec: Any) -> Manifest:
    """A parent for the namespaces of this test's Tenants. It has no resync, so only watch events trigger a reconcile."""
    selector = {"matchLabels": {"plan": stage.mark}}
    return stage.global_resource(word, *groups, tenantSelector=selector, resyncPeriod="0s", **spec)


def _copy(namespace: str, value: str = "1") -> Manifest:
    return config_map("copy", {"a": value}, namespace)


def test_nothing_is_created_in_a_terminating_namespace(stage: Stage) -> None:
    tenant = stage.tenant(plan=stage.mark)
    place = stage.namespace("slow", tenant)
    holder = stage.api.create(config_map("holder", {}, place, finalizers=["tests/slow"])).expect(201).body
    manager = stage.manager()
    parent = _over(stage, "copies", group(_copy("")))
    stage.ready(parent)
    stage.there(_copy(place))
    stage.api.delete(ref("v1", "Namespace", place), propagation="Foreground").expect(200)
    stage.gone(_copy(place))
    manager.knows_the_end(place)
    mark = manager.so_far()
    stage.edit(parent, resources=[group(_copy("", "2"))])
    stage.ready(parent)
    assert target_writes(manager.since(mark)) == []
    stage.api.merge_patch(holder, {"metadata": {"finalizers": None}}).expect(200)
    stage.gone(ref("v1", "Namespace", place))
    eventually(lambda: stage.items(parent) == {})
    assert stage.ready(parent)["message"].startswith("reconciled 0 targets; ")
    assert target_writes(manager.since(mark)) == []


def test_namespace_that_left_its_tenant_is_cleaned_up_and_gets_no_finalizer(stage: Stage) -> None:
    tenant = stage.tenant(plan=stage.mark)
    place = stage.namespace("leaver", tenant)
    manager = stage.manager()
    parent = _over(stage, "copies", group(_copy("")))
    stage.ready(parent)
    stage.there(_copy(place))
    namespace = ref("v1", "Namespace", place)
    stage.api.merge_patch(namespace, {"metadata": {"labels": {"copyhold.dev/tenant": None}}}).expect(200)
    stage.gone(_copy(place))
    live = stage.read(namespace)
    assert live["metadata"].get("finalizers") is None
    assert live["spec"]["finalizers"] == ["kubernetes"]
    stage.delete(namespace)
    stage.ready(parent)
    assert [one for one in manager.writes_since(0) if one.path.endswith(f"/namespaces/{place}")] == []


def test_namespace_created_after_the_parent_gets_later_updates(stage: Stage) -> None:
    tenant = stage.tenant(plan=stage.mark)
    early = stage.namespace("early", tenant)
    stage.manager()
    parent = _over(stage, "copies", group(_copy("")))
    stage.ready(parent)
    late = stage.namespace("late", tenant)
    stage.there(_copy(late))
    stage.edit(parent, resources=[group(_copy("", "2"))])
    for place in (early, late):
        stage.becomes(_copy(place), lambda live: bool(live["data"] == {"a": "2"}))
    assert stage.ready(parent)["message"] == "reconciled 2 targets"


def test_new_namespace_gets_its_copy_without_a_resync(stage: Stage) -> None:
    tenant = stage.tenant(plan=stage.mark)
    stage.manager()
    parent = _over(stage, "copies", group(_copy("")))
    stage.ready(parent)
    late = stage.namespace("late", tenant)
    stage.there(_copy(late))


def test_last_namespace_recovers_when_the_conflicting_object_is_deleted(stage: Stage) -> None:
    tenant = stage.tenant(plan=stage.mark)
    places = [stage.namespace(word, tenant) for word in ("a", "b", "c")]
    blocker = stage.create(_copy(places[1], "theirs"))
    stage.manager()
    parent = _over(stage, "copies", group(_copy("")))
    condition = stage.ready(parent, "False")
    assert condition["message"].startswith("failed to apply 1 target")
    assert item(stage, parent, f"ConfigMap {places[1]}/copy")["reason"] == "Foreign"
    for place in (places[0], places[2]):
        assert stage.read(_copy(place))["data"] == {"a": "1"}
    assert stage.read(blocker)["data"] == {"a": "theirs"}
    stage.api.delete(blocker).expect(200)
    stage.ready(parent)
    assert stage.read(_copy(places[1]))["data"] == {"a": "1"}


def test_queue_drains_after_many_namespaces_are_deleted_at_once(stage: Stage) -> None:
    """The test uses only 100 namespaces, because two CPUs need minutes to delete 500."""
    tenant = stage.tenant(plan=stage.mark)
    places = [stage.namespace(f"n{number}", tenant) for number in range(100)]
    manager = stage.manager()
    parent = _over(stage, "copies", group(_copy("")))
    eventually(lambda: stage.ready(parent, timeout=60)["message"] == "reconciled 100 targets", timeout=60)
    manager.idle()
    tasks = manager.call(_tasks)
    mark = manager.so_far()
    for place in places:
        stage.api.delete(ref("v1", "Namespace", place)).expect(200)

    def empty() -> bool:
        return bool(stage.ready(parent, timeout=1)["message"].startswith("reconciled 0 targets; "))

    eventually(empty, timeout=240)
    # The namespaces are still terminating, and each of their events fills the queue again.
    eventually(lambda: manager.call(_length) == 0 and manager.call(_tasks) <= tasks + 2)
    # Nothing is written in terminating namespaces, and the number of deletions limits the number of reads.
    assert target_writes(manager.since(mark)) == []
    assert len([one for one in manager.since(mark) if one.method == "GET"]) <= 3 * len(places)
    assert stage.items(parent) == {}


async def _tasks(_: Controller) -> int:
    return len(asyncio.all_tasks())


async def _length(controller: Controller) -> int:
    return len(controller.queue)
