"""Drift repair, with resyncs turned off so that only watch events can trigger it."""

import asyncio
from collections.abc import Callable
from time import monotonic
from typing import Any

import pytest

from copyhold.apis.meta import Key
from tests.support.api import Api, Manifest, eventually
from tests.support.controller import RunningController
from tests.support.faults import Faulty, Send
from tests.support.ownership import hold_of, holders, manager_of, marks, owns
from tests.support.stage import Stage, config_map, group
from tests.support.timeouts import scaled

OPEN = {"protect": False}
FORCE = {"protect": False, "force": True}


def once(stage: Stage, word: str, *groups: Manifest, **spec: object) -> Manifest:
    """A GlobalTenantResource whose groups are rendered once, without a resync."""
    return stage.global_resource(word, *groups, scope="None", resyncPeriod="0s", **spec)


def here(stage: Stage, name: str, **data: str) -> Manifest:
    """A ConfigMap in the namespace of the stage."""
    return config_map(name, dict(data), stage.home)


def status(stage: Stage, parent: Manifest, name: str) -> Manifest:
    """The status of the item for a ConfigMap."""
    found: Manifest = stage.items(parent)[f"ConfigMap {stage.home}/{name}"]["status"]
    return found


def someone(stage: Stage) -> Api:
    """A user who may do anything to ConfigMaps of the stage."""
    name = stage.name("alice")
    verbs = ["get", "list", "create", "update", "patch", "delete"]
    stage.grant_user(name, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": verbs}], stage.home)
    return stage.api.as_user(name)


def target_writes(manager: RunningController, mark: int) -> list[str]:
    """The writes to ConfigMaps since `mark`."""
    return [f"{sent.method} {sent.path}" for sent in manager.writes_since(mark) if "/configmaps/" in sent.path]


@pytest.mark.essential
def test_deleted_target_is_recreated(stage: Stage) -> None:
    alice = someone(stage)
    manager = stage.manager()
    parent = once(stage, "keeps", group(here(stage, "x", a="1"), here(stage, "y", a="1"), policy=OPEN))
    stage.ready(parent)
    first = stage.read(here(stage, "x"))
    mark = manager.so_far()
    alice.delete(first).expect(200)
    again = stage.becomes(here(stage, "x"), lambda live: live["metadata"]["uid"] != first["metadata"]["uid"])
    assert again["data"] == {"a": "1"}
    assert hold_of(again, parent) == "created"
    eventually(lambda: stage.items(parent)[f"ConfigMap {stage.home}/x"].get("uid") == again["metadata"]["uid"])
    stage.ready(parent)
    assert target_writes(manager, mark) == [f"PATCH /api/v1/namespaces/{stage.home}/configmaps/x"]


@pytest.mark.e2e(but="a value")
@pytest.mark.parametrize(
    "patch",
    [
        pytest.param({"data": {"a": None}}, id="a value"),
        pytest.param({"data": None}, id="the whole map"),
        pytest.param({"metadata": {"labels": {"app": None}}}, id="a label"),
        pytest.param({"metadata": {"labels": None, "annotations": None}}, id="all labels and annotations"),
        pytest.param({"metadata": {"labels": {"copyhold.dev/managed": None}}}, id="the managed label"),
    ],
)
def test_removed_field_is_restored(stage: Stage, patch: Manifest) -> None:
    alice = someone(stage)
    manager = stage.manager()
    target = here(stage, "x", a="1", b="2")
    target["metadata"]["labels"] = {"app": "web"}
    parent = once(stage, "keeps", group(target, policy=OPEN))
    stage.ready(parent)
    before = stage.read(target)
    mark = manager.so_far()
    alice.merge_patch(target, patch).expect(200)

    def restored(live: Manifest) -> bool:
        same = all(live["metadata"].get(field) == before["metadata"][field] for field in ("uid", "labels", "annotations"))
        return same and live.get("data") == before["data"]

    stage.becomes(target, restored)
    manager.idle()
    stage.ready(parent)
    assert len(target_writes(manager, mark)) == 1


@pytest.mark.essential
def test_edited_field_is_reverted_with_force(stage: Stage) -> None:
    alice = someone(stage)
    manager = stage.manager()
    parent = once(stage, "takes", group(here(stage, "x", a="1"), policy=FORCE))
    stage.ready(parent)
    mark = manager.so_far()
    alice.merge_patch(here(stage, "x"), {"data": {"a": "hers", "b": "hers"}}).expect(200)
    live = stage.becomes(here(stage, "x"), lambda live: live["data"] == {"a": "1", "b": "hers"})
    assert owns(live, manager_of(parent), "data", "a")
    manager.idle()
    stage.ready(parent)
    assert len(target_writes(manager, mark)) == 1


def test_an_edited_field_is_a_conflict_without_force(stage: Stage) -> None:
    alice = someone(stage)
    manager = stage.manager()
    parent = once(stage, "reports", group(here(stage, "x", a="1", b="2"), policy=OPEN))
    stage.ready(parent)
    alice.merge_patch(here(stage, "x"), {"data": {"a": "hers"}}, fieldManager="alices-editor").expect(200)
    ready = stage.ready(parent, "False")
    item = status(stage, parent, "x")
    assert (item["status"], item["reason"]) == ("False", "FieldTaken")
    assert ".data.a is owned by field manager 'alices-editor'" in item["message"]
    assert "policy.force: true" in item["message"]
    assert "hers" not in item["message"].replace("alices", "")
    assert "FieldTaken" in ready["message"]
    assert stage.read(here(stage, "x"))["data"] == {"a": "hers", "b": "2"}
    mark = manager.so_far()
    stage.nudge(parent)
    manager.idle()
    assert target_writes(manager, mark) == []
    alice.merge_patch(here(stage, "x"), {"data": {"a": None}}).expect(200)
    stage.becomes(here(stage, "x"), lambda live: live["data"] == {"a": "1", "b": "2"})
    stage.ready(parent)
    alice.merge_patch(here(stage, "x"), {"data": {"a": "again"}}, fieldManager="alices-editor").expect(200)
    stage.ready(parent, "False")
    stage.edit(parent, resources=[group(here(stage, "x", a="1", b="2"), policy=FORCE)])
    stage.ready(parent)
    assert stage.read(here(stage, "x"))["data"] == {"a": "1", "b": "2"}


def test_fields_of_other_field_managers_are_kept(stage: Stage) -> None:
    alice = someone(stage)
    manager = stage.manager()
    parent = once(stage, "shares", group(here(stage, "x", a="1"), policy=OPEN))
    stage.ready(parent)
    mark = manager.so_far()
    for patch in (
        {"data": {"hers": "1"}, "metadata": {"labels": {"hers": "1"}}},
        {"data": {"hers": "2"}, "metadata": {"labels": {"hers": None}}},
    ):
        alice.merge_patch(here(stage, "x"), patch).expect(200)
        stage.nudge(parent)
        manager.idle()
    assert target_writes(manager, mark) == []
    stage.edit(parent, resources=[group(here(stage, "x", a="2"), policy=OPEN)])
    stage.ready(parent)
    assert stage.read(here(stage, "x"))["data"] == {"a": "2", "hers": "2"}


def test_same_value_from_another_field_manager_is_not_drift(stage: Stage) -> None:
    manager = stage.manager()
    parent = once(stage, "agrees", group(here(stage, "x", a="1"), policy=OPEN))
    stage.ready(parent)
    mark = manager.so_far()
    stage.api.apply(here(stage, "x", a="1"), manager="agreeing").expect(200)
    stage.nudge(parent)
    manager.idle()
    assert target_writes(manager, mark) == []
    stage.ready(parent)


def fight(stage: Stage, alice: Api, seconds: float) -> int:
    """Overwrite the managed field as alice after each repair, for `seconds`. Returns the number of writes."""
    count, end = 0, monotonic() + seconds
    while monotonic() < end:
        if stage.read(here(stage, "x"))["data"]["a"] != "hers":
            alice.merge_patch(here(stage, "x"), {"data": {"a": "hers"}}).expect(200)
            count += 1
    return count


@pytest.mark.soak
def test_two_writers_that_fight_are_slowed_down_and_reported(stage: Stage) -> None:
    alice = someone(stage)
    manager = stage.manager()
    parent = once(stage, "fights", group(here(stage, "x", a="1"), here(stage, "beside", a="1"), policy=FORCE))
    stage.ready(parent)
    mark = manager.so_far()

    def contested() -> bool:
        fight(stage, alice, 0.2)
        return bool(status(stage, parent, "x")["reason"] == "Contested")

    eventually(contested)
    fight(stage, alice, 4)
    repairs = target_writes(manager, mark)
    assert set(repairs) == {f"PATCH /api/v1/namespaces/{stage.home}/configmaps/x"}
    assert 5 <= len(repairs) <= 10  # five at once, then after 1, 2, 4 and 8 seconds
    item = status(stage, parent, "x")
    assert (item["status"], item["reason"]) == ("False", "Contested")
    assert "another client keeps changing" in item["message"]
    assert stage.condition(parent)["status"] == "False"
    assert status(stage, parent, "beside")["status"] == "True"
    stage.becomes(here(stage, "x"), lambda live: live.get("data") == {"a": "1"}, timeout=60)
    stage.ready(parent)


def test_two_parents_that_fight_are_slowed_down_and_reported(stage: Stage) -> None:
    manager = stage.manager()
    first = once(stage, "first", group(here(stage, "x", a="1"), policy=FORCE))
    stage.ready(first)
    mark = manager.so_far()
    second = once(stage, "second", group(here(stage, "x", a="2"), policy=FORCE))

    def contested() -> bool:
        items = [item for parent in (first, second) for item in stage.items(parent).values()]
        return "Contested" in {item["status"]["reason"] for item in items}

    eventually(contested)
    assert len(target_writes(manager, mark)) <= 16
    live = stage.read(here(stage, "x"))
    assert holders(live) == {manager_of(first), manager_of(second)}
    assert live["data"]["a"] in ("1", "2")
    stage.delete(second)
    stage.becomes(here(stage, "x"), lambda live: live.get("data") == {"a": "1"}, timeout=60)
    stage.ready(first, timeout=40)
    assert [mark for mark in marks(stage.read(here(stage, "x"))) if second["metadata"]["uid"] in mark] == []


@pytest.mark.e2e(but="deleted")
@pytest.mark.parametrize("what", ["deleted", "edited"])
def test_drift_during_a_write_of_the_controller_is_repaired(stage: Stage, what: str) -> None:
    """The watch event of a deletion or an edit can arrive before the response to the controller's write."""
    alice = someone(stage)
    manager = stage.stopped_manager()
    key = Key("", "ConfigMap", stage.home, "x")
    struck: list[str] = []

    def known() -> str:
        assert manager.controller is not None
        live = manager.controller.index.live(key)
        return live.version if live else ""

    async def until(holds: Callable[[], bool]) -> None:
        async with asyncio.timeout(scaled(10)):
            while not holds():  # noqa: ASYNC110 - the index has no change notification
                await asyncio.sleep(0.01)

    async def meddle(_faulty: Faulty, send: Send) -> Any:
        answer = await send()
        await until(lambda: known() != "")
        first = known()
        if what == "deleted":
            await asyncio.to_thread(alice.delete, here(stage, "x"))
        else:
            await asyncio.to_thread(alice.merge_patch, here(stage, "x"), {"data": {"a": "hers"}})
        await until(lambda: known() != first)
        struck.append(answer.object["metadata"]["uid"])
        return answer

    manager.wrap = lambda cluster: Faulty(cluster, lambda call: meddle if call.creates and not struck else None)
    manager.start()
    stage.stack.callback(manager.stop)
    parent = once(stage, "makes", group(here(stage, "x", a="1"), policy=FORCE))
    eventually(lambda: bool(struck))
    live = stage.becomes(here(stage, "x"), lambda live: live.get("data") == {"a": "1"})
    assert (live["metadata"]["uid"] == struck[0]) is (what == "edited")
    eventually(lambda: stage.items(parent)[f"ConfigMap {stage.home}/x"]["uid"] == live["metadata"]["uid"])
    stage.ready(parent)


MANY = """
{% for number in range(NUMBER) %}
apiVersion: v1
kind: ConfigMap
metadata: {name: "WORD-{{ number }}", namespace: HOME}
data: {number: "{{ number }}"}
---
{% endfor %}
"""


@pytest.mark.soak
def test_a_restart_over_2000_unchanged_targets_writes_nothing(stage: Stage) -> None:
    alice = someone(stage)
    manager = stage.manager()
    words = ("a", "b", "c", "d")
    groups = [
        group(template=MANY.replace("NUMBER", "500").replace("WORD", word).replace("HOME", stage.home), policy=FORCE)
        for word in words
    ]
    parent = once(stage, "many", *groups)
    stage.ready(parent, timeout=120)
    manager.idle()
    listed = stage.api.list("v1", "ConfigMap", stage.home, labelSelector="copyhold.dev/managed=true").expect(200).body["items"]
    assert len(listed) == 2000
    manager.stop()
    mark = manager.so_far()
    manager.start()
    stage.nudge(parent, timeout=60)
    assert [sent for sent in manager.writes_since(mark) if "globaltenantresources" not in sent.path] == []
    assert [sent for sent in manager.since(mark) if "/configmaps/" in sent.path] == []
    manager.stop()
    alice.merge_patch(here(stage, "a-7"), {"data": {"number": "8"}}).expect(200)
    alice.delete(here(stage, "b-7")).expect(200)
    mark = manager.so_far()
    manager.start()
    stage.becomes(here(stage, "a-7"), lambda live: live["data"] == {"number": "7"}, timeout=60)
    stage.there(here(stage, "b-7"), timeout=60)
    manager.idle()
    assert sorted(target_writes(manager, mark)) == [
        f"PATCH /api/v1/namespaces/{stage.home}/configmaps/{name}" for name in ("a-7", "b-7")
    ]
