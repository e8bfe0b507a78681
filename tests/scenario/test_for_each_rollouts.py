"""The items of `forEach` follow a rollout, but neither control it nor keep access because of it."""

import pytest

from tests.scenario.test_for_each import change, distribute, each, fails_with, has, item
from tests.support.api import eventually, ref
from tests.support.stage import RBAC, config_map

SLOWLY = {"batchSize": 1, "interval": "1h"}


def edit(stage, parent, one, spaces, **spec):
    return stage.edit(parent, resources=[one | {"namespaceNames": {"include": spaces}}], **spec)


def rollout(stage, parent):
    return stage.read(parent)["status"]["rollout"]


def binding(*users, role="view"):
    return ref(f"{RBAC}/v1", "RoleBinding", "{{ item.metadata.name }}") | {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role},
        "subjects": [{"apiGroup": RBAC, "kind": "User", "name": user} for user in users],
    }


def users(stage, name, space):
    return [subject["name"] for subject in stage.read(ref(f"{RBAC}/v1", "RoleBinding", name, space)).get("subjects", ())]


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


@pytest.mark.essential
def test_items_that_their_teams_break_during_a_rollout_do_not_halt_it(stage):
    a, b, c = spaces = [stage.namespace(name) for name in "abc"]
    items = {(name, space): item(stage, name, space) for name in ("x", "unrendered", "refused") for space in spaces}
    first, second = (
        each(stage, config_map("{{ item.metadata.name }}-d", {"v": v}, labels={"v": "{{ item.data.v }}"})) for v in "12"
    )
    manager = stage.manager()
    stage.ready(parent := distribute(stage, first, *spaces))
    edit(stage, parent, second, spaces, rollout=SLOWLY)
    eventually(lambda: stage.read(parent)["status"].get("rollout", {}).get("waitingFor") == "Interval")

    for space in (a, b):
        change(stage, items["unrendered", space], v=None, other="1")
        change(stage, items["refused", space], v="no label")
    eventually(lambda: len(rollout(stage, parent).get("excused", ())) == 4)
    manager.stop()
    item(stage, "new", b, v="no label")
    stage.edit(parent, rollout=SLOWLY | {"interval": "0s"})
    manager.start()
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


@pytest.mark.essential
def test_an_edited_item_revokes_its_people_before_its_wave(stage):
    a, b = spaces = [stage.namespace(name) for name in "ab"]
    item(stage, "x", a, v="alice")
    edited, _ = (item(stage, name, b, v="bob") for name in "xy")
    manager = stage.manager()
    stage.ready(parent := distribute(stage, each(stage, binding("{{ item.data.v }}", "ops", "old")), *spaces))
    edit(stage, parent, each(stage, binding("{{ item.data.v }}", "ops", "new")), spaces, rollout=SLOWLY)
    eventually(lambda: users(stage, "x", a) == ["alice", "ops", "new"])

    manager.stop()
    change(stage, edited, v="carol")
    manager.start()
    eventually(lambda: users(stage, "x", b) == ["ops"])
    assert users(stage, "y", b) == ["bob", "ops", "old"]

    stage.ready(stage.edit(parent, rollout=None))
    assert users(stage, "x", b) == ["carol", "ops", "new"]


@pytest.mark.e2e
def test_a_role_that_an_item_changes_before_its_wave_is_reported(stage):
    spaces = [stage.namespace(name) for name in "ab"]
    _, edited = (item(stage, "x", space, v="edit") for space in spaces)
    stage.manager()
    stage.ready(parent := distribute(stage, each(stage, binding("bob", role="{{ item.data.v }}")), *spaces))
    edit(stage, parent, each(stage, binding("bob", "ops", role="{{ item.data.v }}")), spaces, rollout=SLOWLY)
    eventually(lambda: users(stage, "x", spaces[0]) == ["bob", "ops"])
    change(stage, edited, v="view")
    eventually(lambda: "the access of User bob remains" in str(stage.read(parent)["status"]["conditions"]))


def test_a_withdrawn_share_does_not_wait_for_the_new_targets_of_its_namespace(stage):
    a, b, old, new = (stage.namespace(name) for name in ("a", "b", "old", "new"))
    item(stage, "canary", a, to=old)
    moved, deleted = (item(stage, name, b, to=old) for name in ("moved", "deleted"))
    manager = stage.manager()
    first, second = (each(stage, config_map("{{ item.metadata.name }}", {"v": v}, "{{ item.data.to }}")) for v in "12")
    stage.ready(parent := distribute(stage, first, a, b))
    edit(stage, parent, second, [a, b], rollout=SLOWLY)
    has(stage, "canary", old, "2")

    manager.stop()
    item(stage, "added", b, to=old)
    change(stage, moved, to=new)
    stage.delete(deleted)
    manager.start()
    stage.gone(config_map("deleted", None, old))
    stage.gone(config_map("moved", None, old))
    assert rollout(stage, parent)["pending"] == [b]


@pytest.mark.essential
def test_only_the_content_of_a_source_that_items_name_starts_a_rollout(stage):
    a, b = spaces = [stage.namespace(name) for name in "ab"]
    source = stage.create(config_map("central", {"v": "1"}, stage.home))
    item(stage, "x", a, v="central")
    one = each(stage, config_map("{{ item.metadata.name }}-d", {"v": "{{ context.found[0].data.v }}"}))
    query = {"index": "found", "apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "name": "{{ item.data.v }}"}
    manager = stage.manager()
    stage.ready(parent := distribute(stage, one | {"context": {"resources": [query]}}, *spaces, rollout=SLOWLY))
    revision = rollout(stage, parent)["revision"]
    second = item(stage, "x", b, v="central")
    eventually(lambda: stage.ready(parent)["message"].startswith("reconciled 2 targets"))
    assert rollout(stage, parent)["revision"] == revision

    manager.stop()
    change(stage, source, v="2")
    manager.start()
    has(stage, "x-d", a, "2")
    manager.idle()
    has(stage, "x-d", b, "1")
    revision = rollout(stage, parent)["revision"]

    manager.stop()
    stage.delete(second)
    manager.start()
    stage.gone(config_map("x-d", None, b))
    assert rollout(stage, parent)["revision"] == revision


def test_a_secret_that_an_item_withdraws_does_not_wait_for_its_replacement(stage):
    spaces = [stage.namespace(name) for name in "ab"]
    _, edited = (item(stage, "x", space, v="old") for space in spaces)
    first, second = (each(stage, ref("v1", "Secret", "{{ item.data.v }}") | {"stringData": {"k": v}}) for v in "12")
    stage.manager()
    stage.ready(parent := distribute(stage, first, *spaces))
    edit(stage, parent, second, spaces, rollout=SLOWLY)
    stage.becomes(ref("v1", "Secret", "old", spaces[0]), lambda live: live["data"] == {"k": "Mg=="})
    change(stage, edited, v="new")
    stage.gone(ref("v1", "Secret", "old", spaces[1]))
