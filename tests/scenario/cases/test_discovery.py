"""Known failures of similar tools: CRDs that are installed and deleted."""

from functools import partial

import pytest

from tests.scenario.cases.reconciles import held_by, item, target_writes, writes_of_another_look
from tests.scenario.cases.widgets import definition, install, version, watchable, widget
from tests.support.api import Manifest, eventually
from tests.support.stage import Stage, config_map, group

pytestmark = pytest.mark.soak


def test_a_kind_that_is_installed_later_is_applied_without_a_restart(stage: Stage) -> None:
    manager = stage.manager()
    wanted, beside = widget(stage, "w", {"a": "1"}, stage.home), config_map("beside", {"a": "1"}, stage.home)
    parent = stage.global_resource("early", group(wanted), group(beside), scope="None", resyncPeriod="0s")
    condition = stage.ready(parent, "False")
    assert "KindUnknown" in condition["message"] or "the server has no such kind" in condition["message"]
    assert stage.there(beside)["data"] == {"a": "1"}
    install(stage, definition(stage, version()))
    stage.ready(parent)
    assert held_by(parent, stage.read(wanted)) == "created"
    assert writes_of_another_look(stage, manager, parent) == []


def test_target_of_an_unwatchable_kind_is_repaired_at_the_resync(stage: Stage) -> None:
    install(stage, definition(stage, version()))
    stage.manager()
    wanted = widget(stage, "w", {"a": "1"}, stage.home)
    parent = stage.global_resource(
        "polled", group(wanted, policy={"protect": False, "force": True}), scope="None", resyncPeriod="1s"
    )
    stage.ready(parent)
    stage.there(wanted)
    stage.api.merge_patch(wanted, {"spec": {"a": "theirs"}}).expect(200)
    stage.becomes(wanted, lambda live: bool(live["spec"] == {"a": "1"}))
    stage.api.delete(wanted).expect(200)
    stage.there(wanted)


def test_parent_reports_a_missing_watch_permission(stage: Stage) -> None:
    install(stage, definition(stage, version()))
    manager = stage.manager()
    parent = stage.global_resource("unseen", group(widget(stage, "w", {"a": "1"}, stage.home)), scope="None", resyncPeriod="0s")
    stage.ready(parent)
    condition = eventually(lambda: stage.condition(parent, "WatchForbidden"))
    assert condition["status"] == "True"
    assert "widgets" in condition["message"]
    assert "rbac.copyhold.dev/aggregate-to-watch" in condition["message"]
    stage.ready(parent)
    assert writes_of_another_look(stage, manager, parent) == []


def test_parent_can_be_deleted_after_the_crd_of_its_targets(stage: Stage) -> None:
    kind = install(stage, definition(stage, version()))
    watchable(stage)
    manager = stage.manager()
    wanted, beside = widget(stage, "w", {"a": "1"}, stage.home), config_map("beside", {"a": "1"}, stage.home)
    parent = stage.global_resource("bereft", group(wanted), group(beside), scope="None")
    stage.ready(parent)
    manager.stop()
    stage.delete(kind)
    manager.start()
    stage.api.delete(parent).expect(200)
    stage.gone(parent)
    stage.gone(beside)


def test_targets_are_applied_again_after_their_crd_is_reinstalled(stage: Stage) -> None:
    kind = install(stage, definition(stage, version()))
    watchable(stage)
    stage.manager()
    wanted, beside = widget(stage, "w", {"a": "1"}, stage.home), config_map("beside", {"a": "1"}, stage.home)
    parent = stage.global_resource("bereft", group(wanted), group(beside), scope="None", resyncPeriod="0s")
    stage.ready(parent)
    before = stage.there(beside)
    stage.delete(kind)
    eventually(lambda: item(stage, parent, f"Widget {stage.home}/w")["reason"] == "KindUnknown", timeout=40)
    assert stage.condition(parent)["status"] == "False"
    install(stage, definition(stage, version()))
    stage.ready(parent, timeout=40)
    assert held_by(parent, stage.read(wanted)) == "created"
    assert stage.read(beside)["metadata"]["uid"] == before["metadata"]["uid"]


def test_kind_of_a_slowly_terminating_crd_is_finally_reported_as_unknown(stage: Stage) -> None:
    """While a finalizer blocks the deletion of the CRD, the server answers creates with 403. No permission would help."""
    kind = install(stage, definition(stage, version()))
    watchable(stage)
    holder = widget(stage, "holder", {}, stage.home)
    holder["metadata"]["finalizers"] = ["tests/slow"]
    stage.create(holder)
    stage.manager()
    wanted = widget(stage, "w", {"a": "1"}, stage.home)
    parent = stage.global_resource("bereft", group(wanted), scope="None", resyncPeriod="0s")
    stage.ready(parent)
    stage.api.delete(kind).expect(200)
    stage.ready(parent, "False")
    eventually(partial(_says, stage, parent, "the CustomResourceDefinition is being deleted"))
    assert item(stage, parent, f"Widget {stage.home}/w")["reason"] == "KindUnknown"
    stage.api.merge_patch(holder, {"metadata": {"finalizers": None}}).expect(200)
    stage.gone(kind)
    eventually(partial(_says, stage, parent, "the server has no such kind"))
    install(stage, definition(stage, version()))
    stage.ready(parent)
    stage.there(wanted)


def _says(stage: Stage, parent: Manifest, words: str) -> bool:
    message = stage.condition(parent)["message"]
    assert words in message, message
    return True


def test_a_namespace_that_is_stuck_terminating_is_left_alone_and_reported(stage: Stage) -> None:
    tenant = stage.tenant(plan=stage.mark)
    stuck, fine = stage.namespace("stuck", tenant), stage.namespace("fine", tenant)
    holder = stage.api.create(config_map("holder", {}, stuck, finalizers=["tests/slow"])).expect(201).body
    manager = stage.manager()
    parent = stage.global_resource(
        "both", group(config_map("both", {"a": "1"})), tenantSelector={"matchLabels": {"plan": stage.mark}}
    )
    stage.ready(parent)
    stage.there(config_map("both", namespace=stuck))
    stage.api.request("DELETE", f"/api/v1/namespaces/{stuck}").expect(200)
    stage.gone(config_map("both", namespace=stuck))
    manager.knows_the_end(stuck)
    mark = manager.so_far()
    stage.edit(parent, resources=[group(config_map("both", {"a": "2"}))])
    stage.becomes(config_map("both", namespace=fine), lambda live: bool(live["data"] == {"a": "2"}))
    stage.ready(parent)
    assert {one.path.split("/")[4] for one in target_writes(manager.since(mark))} == {fine}
    stage.api.merge_patch(holder, {"metadata": {"finalizers": None}}).expect(200)
    eventually(lambda: stage.api.request("GET", f"/api/v1/namespaces/{stuck}").status == 404)
    eventually(lambda: list(stage.items(parent)) == [f"ConfigMap {fine}/both"])


def test_controller_starts_although_a_kind_is_unknown(stage: Stage) -> None:
    missing, beside = widget(stage, "w", {"a": "1"}, stage.home), config_map("beside", {"a": "1"}, stage.home)
    parent = stage.global_resource("partial", group(missing, name="extra"), group(beside), scope="None")
    other = stage.global_resource("other", group(config_map("other", {"a": "1"}, stage.home)), scope="None")
    stage.manager()
    stage.ready(other)
    stage.ready(parent, "False")
    assert stage.there(beside)["data"] == {"a": "1"}
    status = item(stage, parent, "Widget " + f"{stage.home}/w")
    assert status["reason"] == "KindUnknown"
    assert "install its CustomResourceDefinition or correct the name" in status["message"]
