"""The items of `forEach` follow a rollout, but do not control it."""

import pytest

from tests.scenario.removal.manifests import claim
from tests.support.api import eventually, ref
from tests.support.item_rollouts import ACCESS, SLOWLY, edit, pause, rollout
from tests.support.scenario.for_each import change, derived, distribute, each, fails_with, has, item
from tests.support.stage import RBAC, config_map


def test_items_that_failed_before_do_not_halt_a_rollout_even_after_a_restart(stage):
    spaces = [stage.namespace(name) for name in "ab"]
    for space in spaces:
        item(stage, "x", space)
    broken = item(stage, "broken", spaces[0])
    manager = stage.manager()
    stage.ready(parent := distribute(stage, each(stage), *spaces, rollout={"batchSize": 1}))
    for space in spaces:
        item(stage, "odd", space, other="1")
    change(stage, broken, v=None, other="1")
    item(stage, "n" * 253, spaces[0])
    for text in ("/odd", "/broken", "failed to apply"):
        fails_with(stage, parent, text)

    manager.stop()
    edit(stage, parent, each(stage, config_map("{{ item.metadata.name }}-d", {"v": "{{ item.data.v }}!"})), spaces)
    manager.start()
    for space in spaces:
        has(stage, "x-d", space, "1!")


def test_items_that_their_teams_break_during_a_rollout_do_not_halt_it(stage):
    a, b, c = spaces = [stage.namespace(name) for name in "abc"]
    items = {(name, space): item(stage, name, space) for name in ("x", "unrendered", "refused") for space in spaces}
    first, second = (
        each(stage, config_map("{{ item.metadata.name }}-d", {"v": v}, labels={"v": "{{ item.data.v }}"})) for v in "12"
    )
    manager = stage.manager()
    stage.ready(parent := distribute(stage, first, *spaces))
    pause(stage, parent, second, spaces)

    for space in (a, b):
        change(stage, items["unrendered", space], v=None, other="1")
        change(stage, items["refused", space], v="no label")
    eventually(lambda: len(rollout(stage, parent)["internal"].get("excused", ())) == 4)
    manager.stop()
    item(stage, "new", b, v="no label")
    stage.edit(parent, rollout=SLOWLY | {"interval": "0s"})
    manager.start()
    has(stage, "x-d", c, "2")


@pytest.mark.e2e(but="during")
@pytest.mark.parametrize("when", ["before", "during"])
def test_items_that_break_while_the_controller_is_down_do_not_halt_a_rollout(stage, when):
    a, b, c = spaces = [stage.namespace(name) for name in "abc"]
    items = {(name, space): item(stage, name, space) for name in ("x", "unrendered", "refused") for space in spaces}
    first, second = (
        each(stage, config_map("{{ item.metadata.name }}-d", {"v": v}, labels={"v": "{{ item.data.v }}"})) for v in "12"
    )
    manager = stage.manager()
    stage.ready(parent := distribute(stage, first, *spaces, rollout={"batchSize": 1}))
    if when == "during":
        pause(stage, parent, second, spaces)

    manager.stop()
    for space in (a, b):
        change(stage, items["unrendered", space], v=None, other="1")
        change(stage, items["refused", space], v="no label")
    edit(stage, parent, second, spaces, rollout=SLOWLY | {"interval": "0s"})
    manager.start()
    has(stage, "x-d", c, "2")


def labelled(stage, version):
    """A group of which only the second target is refused if the item's value is no valid label."""
    second = config_map("{{ item.metadata.name }}-l", {"v": version}, labels={"v": "{{ item.data.v }}"})
    return each(stage) | {"targets": [derived(), second]}


@pytest.mark.e2e
@pytest.mark.parametrize("when", ["before", "during"])
def test_a_partly_refused_item_that_is_created_while_the_controller_is_down_halts_no_rollout(stage, when):
    a, b, c = spaces = [stage.namespace(name) for name in "abc"]
    for space in spaces:
        item(stage, "x", space)
    manager = stage.manager()
    stage.ready(parent := distribute(stage, labelled(stage, "1"), *spaces, rollout={"batchSize": 1}))
    if when == "during":
        pause(stage, parent, labelled(stage, "2"), spaces)

    manager.stop()
    for space in (a, b):
        item(stage, "new", space, v="no label")
    edit(stage, parent, labelled(stage, "2"), spaces, rollout=SLOWLY | {"interval": "0s"})
    manager.start()
    has(stage, "x-l", c, "2")


@pytest.mark.e2e
@pytest.mark.soak(but="during-False")
@pytest.mark.parametrize("confirm", [False, True])
@pytest.mark.parametrize("when", ["before", "together", "during"])
def test_the_waiting_data_of_a_deleted_item_delays_no_wave(stage, when, confirm):
    _, b, c = spaces = [stage.namespace(name) for name in "abc"]
    for space in spaces:
        item(stage, "x", space)
    deleted = item(stage, "y", b)
    one = each(stage) | {"policy": {"confirmDeletion": confirm}}
    first, second = (
        one | {"targets": [claim("{{ item.metadata.name }}"), config_map("{{ item.metadata.name }}-d", {"v": v})]} for v in "12"
    )
    manager = stage.manager()
    stage.ready(parent := distribute(stage, first, *spaces, rollout={"batchSize": 1}))
    if when == "during":
        pause(stage, parent, second, spaces)

    if when != "together":
        stage.delete(deleted)
        eventually(lambda: "SourcePending" in (text := str(stage.read(parent)["status"])) or "PruneBlocked" in text)
    else:
        manager.stop()
        stage.delete(deleted)
    edit(stage, parent, second, spaces, rollout=SLOWLY | {"interval": "0s"})
    if when == "together":
        manager.start()
    has(stage, "x-d", c, "2")
    assert "deletionTimestamp" not in stage.read(ref("v1", "PersistentVolumeClaim", "y", b))["metadata"]


@pytest.mark.e2e
def test_the_data_of_an_item_that_the_rollout_itself_removes_delays_the_next_wave(stage):
    a, b = spaces = [stage.namespace(name) for name in "ab"]

    def groups(label):
        found = [{"targets": [config_map("x", {"v": "1"}, labels={"of": label})]}, each(stage, claim())]
        return [one | {"namespaceNames": {"include": spaces}} for one in found]

    manager = stage.manager()
    parent = stage.global_resource("p", *groups(stage.mark), scope="AllNamespaces", rollout={"batchSize": 1})
    eventually(lambda: stage.ready(parent)["message"].startswith("reconciled 4 targets"))
    stage.edit(parent, resources=groups("typo"), rollout=SLOWLY)
    eventually(lambda: "SourcePending" in str(stage.read(parent)["status"]))
    stage.edit(parent, rollout=SLOWLY | {"interval": "0s"})
    eventually(lambda: (live := stage.read(parent))["status"]["observedGeneration"] == live["metadata"]["generation"])
    manager.idle()
    assert [stage.read(config_map("x", None, space))["metadata"]["labels"]["of"] for space in (a, b)] == ["typo", stage.mark]


@pytest.mark.soak
@pytest.mark.parametrize("when", ["before", "during"])
@pytest.mark.parametrize("fault", ["shared", "forbidden"])
def test_a_refused_shared_target_and_a_forbidden_role_halt_no_rollout(stage, fault, when):
    _, b, c = spaces = [stage.namespace(name) for name in "abc"]
    _, edited, _ = (item(stage, "x", space, v="configmaps") for space in spaces)
    stage.account = stage.service_account("limited")
    verbs = ["get", "list", "watch", "create", "patch", "update", "delete"]
    stage.grant(stage.account, [{"apiGroups": ["", RBAC], "resources": ["configmaps", "roles"], "verbs": verbs}])
    target = ACCESS["rules"] if fault == "forbidden" else config_map("{{ item.data.v }}", {"v": "1"})
    first, second = (each(stage) | {"targets": [target, config_map("{{ item.metadata.name }}-d", {"v": v})]} for v in "12")
    manager = stage.manager()
    stage.ready(parent := distribute(stage, first, *spaces, rollout={"batchSize": 1}))
    if when == "during":
        pause(stage, parent, second, spaces)

    if fault == "forbidden":
        change(stage, edited, v="secrets")
    else:
        for name in "yz":
            item(stage, name, b, v="My_App")
    if when == "before":
        fails_with(stage, parent, "failed to apply")
    manager.idle()
    edit(stage, parent, second, spaces, rollout=SLOWLY | {"interval": "0s"})
    has(stage, "x-d", c, "2")


def test_an_edit_that_breaks_the_items_halts_a_rollout(stage):
    spaces = [stage.namespace(name) for name in "ab"]
    item(stage, "x", spaces[0])
    item(stage, "x", spaces[1], v="1", w="2")
    stage.manager()
    stage.ready(parent := distribute(stage, each(stage), *spaces, rollout={"batchSize": 1}))
    edit(stage, parent, each(stage, config_map("{{ item.metadata.name }}-d", {"v": "{{ item.data.w }}"})), spaces)
    fails_with(stage, parent, "rollout halted")
    has(stage, "x-d", spaces[1], "1")


@pytest.mark.e2e
def test_only_the_content_of_a_source_that_items_name_starts_a_rollout(stage):
    a, b = spaces = [stage.namespace(name) for name in "ab"]
    source = stage.create(config_map("central", {"v": "1"}, stage.home))
    item(stage, "x", a, v="central")
    one = each(stage, config_map("{{ item.metadata.name }}-d", {"v": "{{ context.found[0].data.v }}"}))
    query = {"index": "found", "apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "name": "{{ item.data.v }}"}
    manager = stage.manager()
    stage.ready(parent := distribute(stage, one | {"context": {"resources": [query]}}, *spaces, rollout=SLOWLY))
    revision = rollout(stage, parent)["internal"]["revision"]
    second = item(stage, "x", b, v="central")
    eventually(lambda: stage.ready(parent)["message"].startswith("reconciled 2 targets"))
    assert rollout(stage, parent)["internal"]["revision"] == revision

    manager.stop()
    change(stage, source, v="2")
    manager.start()
    has(stage, "x-d", a, "2")
    manager.idle()
    has(stage, "x-d", b, "1")
    revision = rollout(stage, parent)["internal"]["revision"]

    manager.stop()
    stage.delete(second)
    manager.start()
    stage.gone(config_map("x-d", None, b))
    assert rollout(stage, parent)["internal"]["revision"] == revision
