"""What a team does to its own objects holds back only that team."""

import pytest

from copyhold.apis.meta import CONFIRM_PRUNE
from tests.scenario.removal.manifests import claim, confirm, deleted, exists, reports
from tests.support.api import eventually, ref
from tests.support.item_rollouts import binding, edit
from tests.support.rollouts import CANARY, later, running, version
from tests.support.scenario.for_each import distribute, each, fails_with, has, item
from tests.support.stage import RBAC, config_map, group


def reasons(stage, parent, name):
    records = stage.read(parent)["status"]["processedItems"]
    return {record["status"]["reason"] for record in records if record["name"] == name}


@pytest.mark.e2e
def test_the_data_of_deleted_items_keeps_no_leaver_before_or_after_its_confirmation(stage, monkeypatch):
    monkeypatch.setattr("copyhold.policy.prune.budget.FLOOR", 2)
    a, b = (stage.namespace(name) for name in "ab")
    items = [item(stage, name, a) for name in "wxyz"]

    def groups(*people):
        claims = each(stage, claim("{{ item.metadata.name }}"), where=f"{len(people)} > 0")
        bindings = group(*(binding(name) | {"metadata": {"name": name}} for name in people))
        return [claims | {"namespaceNames": {"include": [a]}}, bindings | {"namespaceNames": {"include": [b]}}]

    manager = stage.manager()
    stage.ready(parent := stage.global_resource("p", *groups("ann", "bob", "eve"), scope="AllNamespaces"))
    for source in items:  # each deletion gets a reconcile of its own, and the budget must still count them together
        stage.delete(source)
        eventually(lambda name=source["metadata"]["name"]: reasons(stage, parent, name) != {"Succeeded"})
    fails_with(stage, parent, "failed to prune 4 targets")
    digest = stage.condition(parent, "PruneBlocked")["message"].rpartition("=")[2]

    stage.edit(parent, resources=groups("ann", "bob"))
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "eve", b))
    later(manager, minutes=3)
    data = ref("v1", "PersistentVolumeClaim", "x", a)
    assert "deletionTimestamp" not in stage.read(data)["metadata"]

    stage.api.merge_patch(parent, {"metadata": {"annotations": {CONFIRM_PRUNE: digest}}}).expect(200)
    eventually(lambda: "PruneBlocked" not in str(stage.read(parent)["status"]["conditions"]))
    later(manager, minutes=3)
    eventually(lambda: sum(entry.get("data", 0) for entry in stage.read(parent)["status"]["pruned"]) == len(items))
    stage.edit(parent, resources=groups("ann"))
    stage.gone(ref(f"{RBAC}/v1", "RoleBinding", "bob", b))


def test_a_dependent_parent_waits_for_a_broken_template_but_not_for_an_odd_item(stage):
    a, b = spaces = [stage.namespace(name) for name in "ab"]
    item(stage, "odd", a, other="1")
    item(stage, "x", b)
    stage.manager()
    parent = distribute(stage, each(stage, config_map("{{ item.data.typo }}")), *spaces)
    fails_with(stage, parent, "typo")
    one = group(config_map("after", {"v": "1"}), namespaceNames={"include": [b]})
    dependent = stage.global_resource("q", one, scope="AllNamespaces", dependsOn=[{"name": parent["metadata"]["name"]}])
    fails_with(stage, dependent, "is not Ready yet")

    edit(stage, parent, each(stage), spaces)
    has(stage, "after", b, "1")
    fails_with(stage, parent, "/odd")


def with_size(value, *others):
    """The groups of a parent that a namespace can break with its annotation `size`."""
    size = "{{ namespace.metadata.get('annotations', {}).get('size', '1') }}"
    target = config_map("sized", {"v": size, "of": value, "n": size.replace("}}", "[0] }}")}, labels={"size": size})
    return version(value, *others), version(value) | {"targets": [target]}


def resize(stage, fleet, space, size):
    stage.api.merge_patch(ref("v1", "Namespace", space), {"metadata": {"annotations": {"size": size}}}).expect(200)
    eventually(lambda: space in stage.condition(fleet.parent, "Ready")["message"])


@pytest.mark.e2e(but="refused")
@pytest.mark.parametrize("size", ["no label", "bad", ""], ids=["refused", "unhealthy", "unrendered"])
def test_a_namespace_that_was_broken_before_halts_a_rollout_only_with_a_new_failure(stage, size):
    fleet, manager = running(stage, 2, *with_size("1"), batchSize=1)
    resize(stage, fleet, fleet.spaces[0], size)
    manager.idle()
    manager.stop()
    fleet.change(*with_size("2", config_map("No_Name")))
    manager.start()
    assert fleet.reaches(phase="Halted")["pending"] == fleet.spaces[1:]

    fleet.change(*with_size("3"))
    fleet.reaches(phase="Complete")
    assert fleet.values() == "3 3"
    assert stage.condition(fleet.parent, "Ready")["status"] != "True"


@pytest.mark.e2e
def test_a_rollout_halts_if_no_canary_can_test_it(stage):
    fleet, _ = running(stage, 2, *with_size("1"), canary=CANARY)
    resize(stage, fleet, fleet.spaces[1], "no label")
    fleet.change(*with_size("2"))
    assert fleet.reaches(phase="Halted")["pending"] == fleet.spaces[:1]


@pytest.mark.e2e(but="confirm")
@pytest.mark.parametrize("remedy", ["confirm", "correct", "delete"])
def test_a_failed_item_keeps_the_data_of_another_parent_only_where_it_could_render_it(stage, remedy):
    a, b = spaces = [stage.namespace(name) for name in "ab"]
    odd = item(stage, "odd", a, other="1")
    manager = stage.manager(patience=0)
    named = claim() | {"metadata": {"name": "{{ item.data.typo }}"}}
    fails_with(stage, stage.global_resource("failing", each(stage, named), scope="None"), "typo")
    claims = group(*(claim(namespace=space) for space in spaces), policy={"disposable": True})
    stage.ready(old := stage.global_resource("old", claims, scope="None"))
    stage.edit(old, resources=[group(config_map("other", namespace=a))])
    deleted(stage, claim(namespace=b))
    reports(stage, old, "HandoverPending")
    assert exists(stage, claim(namespace=a))

    later(manager, minutes=6)
    reports(stage, old, "PruneBlocked", "a failed item of")
    assert exists(stage, claim(namespace=a))
    if remedy == "confirm":
        confirm(stage, old)
    elif remedy == "correct":
        stage.api.merge_patch(odd, {"data": {"typo": "data"}}).expect(200)
    else:
        stage.delete(odd)
    eventually(lambda: reasons(stage, old, "data") == {"Terminating"})
    assert exists(stage, claim(namespace=a)) == (remedy == "correct")
