"""An operator that has used owner references and its own Ready condition moves to the library."""

from dataclasses import replace

import pytest

from copyhold import Group, Policy
from tests.support.api import ref
from tests.support.library import GROUP, OPEN, adopted, define, definition
from tests.support.stage import config_map
from tests.support.workloads import deployment, report


@pytest.mark.e2e
@pytest.mark.essential(only="Owner")
@pytest.mark.parametrize("creation", ["Owner", "Merge"])
def test_a_child_from_before_the_move_is_taken_over_as_created(shop, creation):
    owner, policy = shop.owner(), replace(OPEN, creation=creation)
    labels = {"app.kubernetes.io/managed-by": "operator"}
    before = shop.stage.create(
        adopted(config_map("a", {"old": "1", "same": "1", "dropped": "1"}, shop.home, labels=labels), owner)
    )
    shop.stage.create(adopted(config_map("unlisted", namespace=shop.home), owner))
    first = Group("maps", [config_map("a", {"old": "2", "same": "1", "dropped": "1"})], policy)
    assert [(each.action, each.reason, each.fields) for each in shop.plan(owner, first)] == [
        ("Adopt", "TakeOver", (".data.old",))
    ]
    assert [(each.ready, each.created) for each in shop.settled(owner, first).items] == [(True, True)]
    assert shop.settled(owner, Group("maps", [config_map("a", {"old": "2", "same": "2"})], policy)).ready
    after = shop.find("a")
    assert (after["data"], after["metadata"]["uid"]) == ({"old": "2", "same": "2"}, before["metadata"]["uid"])
    assert after["metadata"]["ownerReferences"] == before["metadata"]["ownerReferences"]
    assert after["metadata"]["labels"].items() >= labels.items()
    shop.reconcile(owner)
    assert (shop.find("a"), bool(shop.find("unlisted"))) == (None, True)


def test_a_child_whose_condition_is_false_is_taken_over_without_its_content(shop):
    owner, once = shop.owner(), replace(OPEN, condition="object == null", deletion="Orphan")
    for name in ("kept", "rotated"):
        shop.stage.create(adopted(config_map(name, {"password": "old"}, shop.home), owner))
    kept, rotated = (config_map(name, {"password": "new"}) for name in ("kept", "rotated"))
    assert [each.created for each in shop.settled(owner, Group("once", [kept, rotated], once)).items] == [True, True]
    assert shop.settled(owner, Group("once", [kept], once), Group("now", [rotated], OPEN)).ready
    assert shop.find("rotated")["data"] == {"password": "new"}
    assert shop.reconcile(shop.delete(owner)).finalized
    assert (shop.find("kept")["data"], shop.find("kept")["metadata"].get("ownerReferences") or []) == ({"password": "old"}, [])


@pytest.mark.e2e
def test_only_another_clients_reference_to_this_owner_makes_an_object_a_child(shop):
    owner, merging = shop.owner(), replace(OPEN, creation="Merge")
    shop.stage.create(adopted(config_map("other", namespace=shop.home), shop.owner("other")))
    shop.stage.create(adopted(config_map("dependent", namespace=shop.home), owner, controller=False))
    shop.stage.create(config_map("merged", {"a": "1"}, shop.home))
    groups = [
        Group("own", [config_map("other"), config_map("dependent")], OPEN),
        Group("merged", [adopted(config_map("merged"), owner)], merging),
    ]
    items = [(each.name, each.reason, each.created) for each in shop.settled(owner, *groups).items]
    assert items == [("dependent", "Foreign", False), ("merged", "Succeeded", False), ("other", "Foreign", False)]
    shop.reconcile(owner)
    assert shop.find("merged")["data"] == {"a": "1"}


@pytest.mark.essential
def test_a_reference_that_kubernetes_cannot_resolve_is_left_out_with_a_warning(shop):
    """The garbage collector would delete the target in the other namespace at once."""
    owner, elsewhere = shop.owner(), shop.stage.namespace("elsewhere")
    role = ref("rbac.authorization.k8s.io/v1", "ClusterRole", shop.stage.name("role"))
    targets = [config_map("near", namespace=shop.home), config_map("far", namespace=elsewhere), role]
    result = shop.settled(owner, Group("all", [adopted(each, owner) for each in targets], OPEN))
    assert ["ownerReferences" in shop.stage.read(each)["metadata"] for each in targets] == [True, False, False]
    [warning] = result.warnings
    assert (result.ready, "groups[0].targets[1]" in warning, "groups[0].targets[2]" in warning) == (True, True, True)
    assert shop.reconcile(shop.delete(owner)).finalized
    assert [shop.api.get(each).status for each in targets] == [404] * 3


@pytest.mark.essential
def test_a_new_owner_without_a_spec_does_not_wait_for_a_restore(shop):
    """The owner has no managedFields that could show who added the finalizer."""
    group = Group("once", [config_map("a")], replace(OPEN, condition="object == null"))
    new, restored = (ref(f"{GROUP}/v1", "Marker", name, shop.home) for name in ("new", "restored"))
    restored["metadata"]["finalizers"] = ["copyhold.dev/cleanup"]
    crd = definition("Marker")
    del crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["required"]
    define(shop.api, crd)
    assert [each.reason for each in shop.reconcile(shop.stage.create(restored), group).items] == ["AwaitingRestore"]
    assert shop.settled(owner := shop.stage.create(new), group).ready
    shop.api.apply(new | {"spec": {"size": 1}}, manager="flux").expect(200)
    assert shop.reconcile(owner, group, Group("more", [config_map("b")], OPEN)).ready


@pytest.mark.essential
def test_a_named_condition_reports_the_health_and_leaves_ready_to_the_operator(shop):
    owner, group = shop.owner(), Group("web", [deployment()], Policy(wait=True, protect=False))
    own = {"type": "Ready", "status": "False", "reason": "Migrating"}
    shop.api.merge_patch(owner, {"status": {"conditions": [own]}}, subresource="status").expect(200)

    def state():
        result = shop.settled(owner, group, condition_type="TargetsReady")
        theirs, ours = shop.stage.read(owner)["status"]["conditions"]
        assert (theirs, ours["type"], ours["reason"]) == (own, "TargetsReady", result.reason)
        return ours["status"], result.ready, result.reason, result.requeue_after is not None

    assert state() == ("Unknown", False, "Progressing", True)
    report(shop.stage, shop.home, healthy=False)
    assert state() == ("False", False, "Unhealthy", True)
    report(shop.stage, shop.home)
    assert state() == ("True", True, "Succeeded", False)


def test_ready_expr_decides_the_health_and_the_old_target_waits_for_it(shop):
    owner, policy = shop.owner(), replace(OPEN, ready_expr="object.data.state == 'done'")
    shop.reconcile(owner, Group("maps", [config_map("old")], OPEN))
    wrong = shop.reconcile(owner, Group("maps", [config_map("new")], replace(OPEN, ready_expr="object.")))
    assert (wrong.reason, "groups[0].policy.ready_expr" in wrong.message, shop.names()) == ("Invalid", True, ["old"])
    group = Group("maps", [config_map("new", {"a": "1"})], policy)
    waiting = shop.settled(owner, group)
    assert (waiting.reason, waiting.requeue_after is not None, shop.names()) == ("Progressing", True, ["new", "old"])
    shop.api.merge_patch(shop.find("new"), {"data": {"state": "done"}}).expect(200)
    assert (shop.settled(owner, group).ready, shop.names()) == (True, ["new"])


@pytest.mark.e2e
def test_a_kind_whose_health_cannot_be_judged_is_a_warning(shop):
    target = ref(f"{GROUP}/v1", "Database", "replica") | {"spec": {}}
    result = shop.settled(shop.owner(), Group("replicas", [target], replace(OPEN, wait=True)))
    assert (result.ready, ["cannot judge the health" in each for each in result.warnings]) == (True, [True])
