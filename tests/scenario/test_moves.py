"""Targets that move between parents or are shared by them, and decisions that a lagging watch must not cause."""

import pytest

from copyhold.apis.meta import LEFT_BEHIND
from tests.scenario.removal.manifests import confirm
from tests.support.api import eventually, ref
from tests.support.edits import BINDING, MISSING, OLD, OTHER, Edits
from tests.support.lagging_watches import LaggingWatches
from tests.support.rollouts import later
from tests.support.scenario.moves import ONCE, PASSWORD
from tests.support.stage import RBAC, config_map, group


def lagging(stage):
    """A controller whose watches miss the parents with the names in the returned set."""
    names = set()
    return Edits(
        stage, lambda inner: LaggingWatches(inner, lambda _, event: event.object["metadata"].get("name") in names)
    ), names


@pytest.mark.e2e(but="edit")
@pytest.mark.essential(only="edit")
@pytest.mark.parametrize("how", ["edit", "delete"])
def test_a_generated_password_moves_with_its_content(stage, how):
    it = Edits(stage)
    old = it.parent("a", group(PASSWORD, policy=ONCE))
    before = stage.read(it.at(PASSWORD))
    new = it.parent("b", group(PASSWORD, policy=ONCE), dependsOn=[{"name": stage.name("a")}] if how == "edit" else [])
    stage.delete(old) if how == "delete" else it.edit(old, group(OTHER))
    after = stage.becomes(before, lambda live: old["metadata"]["uid"] not in str(live["metadata"]))
    assert (after["metadata"]["uid"], after["data"]) == (before["metadata"]["uid"], before["data"])
    stage.delete(new)
    assert LEFT_BEHIND in stage.read(before)["metadata"]["labels"]


@pytest.mark.soak
@pytest.mark.parametrize("policy", [{}, ONCE], ids=["plain", "conditional"])
@pytest.mark.sampled(2)
def test_targets_in_400_namespaces_move_to_a_parent_on_another_replica(private_stage, policy):
    stage = private_stage
    tenant, selector = stage.tenant(of=stage.mark), {"matchLabels": {"of": stage.mark}}
    for at in range(400):
        stage.namespace(f"n{at}", tenant)
    for first in (True, False):
        replica = stage.stopped_manager()
        replica.serves = lambda name, first=first: name.startswith("a-") == first
        stage.stack.enter_context(replica)

    def objects():
        found = stage.api.list("v1", "ConfigMap", fieldSelector="metadata.name=old").body["items"]
        return {one["metadata"]["uid"]: one.get("data") for one in found}

    old = stage.global_resource("a", group(OLD, policy=policy), group(OTHER), tenantSelector=selector)
    stage.ready(old)
    before = objects()
    stage.edit(old, resources=[group(OTHER)])
    stage.global_resource("b", group(OLD, policy=policy), tenantSelector=selector)
    if policy:  # the condition makes them data, and the old parent loses all of it
        stage.ready(old, "False")
        confirm(stage, old)
    stage.becomes(old, lambda live: live["status"]["size"] == 400)
    assert (len(before), objects()) == (400, before)


def test_a_parent_that_no_watch_has_shown_keeps_its_target(stage):
    it, unseen = lagging(stage)
    old = it.parent("a", group(OLD))
    unseen.add(stage.name("b"))
    it.parent("b", {"template": "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {{ 'OLD' | lower }}"}, ready="")
    assert f"until GlobalTenantResource {stage.name('b')} takes it over" in it.edit(old, group(OTHER))
    assert it.uid(OLD)


def test_a_parent_that_fails_to_render_keeps_the_data_that_it_names(stage):
    it = Edits(stage)
    old = it.parent("a", group(OLD, OTHER, BINDING))
    new = it.parent("b", group(OLD, BINDING, context=MISSING), ready="False")
    it.edit(old, {"template": "# empty"})
    assert [bool(it.uid(one)) for one in (OLD, OTHER, BINDING)] == [True, False, True]
    later(it.manager, hours=1)
    assert [bool(it.uid(one)) for one in (OLD, BINDING)] == [True, False]
    stage.edit(new, resources=[group(OTHER)])
    stage.gone(it.at(OLD))


@pytest.mark.soak(but="all names-it shares the object without the verb create")
@pytest.mark.parametrize(
    ("target", "verbs", "policy", "kept"),
    [
        pytest.param(OLD, ["get", "patch"], {}, False, id="it shares the object without the verb create"),
        pytest.param(OLD, ["get", "patch"], ONCE, False, id="its condition is false"),
        pytest.param(BINDING, ["get", "patch", "create"], ONCE, False, id="it may not bind the role"),
        pytest.param(OLD, ["get", "patch", "create"], ONCE, True, id="it could create it"),
    ],
)
@pytest.mark.parametrize("names", [[], ["old", "team"]], ids=["all names", "generated role"])
def test_parent_of_a_tenant_keeps_only_an_object_that_it_could_create(stage, target, verbs, policy, kept, names):
    it = Edits(stage)
    old = it.parent("a", group(target, policy={"protection": "Fields"}))
    rules = [{"apiGroups": ["", RBAC], "resources": ["configmaps", "rolebindings"], "verbs": verbs, "resourceNames": names}]
    stage.grant(stage.service_account("default", it.space), rules, it.space)
    stage.ready(stage.tenant_resource("c", it.space, group(target, policy=policy)))
    uid = it.uid(target)
    stage.delete(old)
    assert it.uid(target) == (uid if kept else None)


def test_a_secret_that_two_parents_copy_follows_its_source(stage):
    it, source = Edits(stage), stage.create(ref("v1", "Secret", "pull", stage.home) | {"data": {".token": "MQ=="}})
    item = {"apiVersion": "v1", "kind": "Secret", "namespace": stage.home, "name": "pull"}
    copying = {"namespacedItems": [item], "policy": {"protect": False}}
    parents = [it.parent(word, copying | {"additionalMetadata": {"labels": {word: "1"}}}) for word in "ab"]
    stage.api.merge_patch(source, {"data": {".token": "Mg=="}}).expect(200)
    stage.becomes(it.at(source), lambda live: live["data"] == {".token": "Mg=="})
    assert [stage.nudge(parent)["status"] for parent in parents] == ["True", "True"]
    stage.api.merge_patch(it.at(source), {"data": {".token": "eA=="}}).expect(200)
    stage.api.merge_patch(source, {"data": {".token": "Mw=="}}).expect(200)
    assert [stage.nudge(parent)["status"] for parent in parents] == ["False", "False"]
    assert stage.read(it.at(source))["data"] == {".token": "eA=="}


def test_a_target_is_not_created_again_for_a_parent_whose_deletion_was_missed(stage):
    """The new object would be in no inventory."""
    it, unseen = lagging(stage)
    parent = it.parent("a", group(OLD, policy={"protect": False}))
    it.manager.watches("", "ConfigMap")
    unseen.add(stage.name("a"))
    stage.api.merge_patch(parent, {"metadata": {"finalizers": None}}).expect(200)
    stage.delete(parent)
    mark = it.manager.so_far()
    stage.api.delete(it.at(OLD)).expect(200)
    eventually(lambda: any(one.status == 404 and stage.name("a") in one.path for one in it.manager.since(mark)))
    assert it.uid(OLD) is None


def test_nothing_is_deleted_for_a_spec_whose_edit_was_missed(stage):
    it, unseen = lagging(stage)
    parent = it.parent("a", group(OLD))
    it.manager.watches("", "ConfigMap")
    it.manager.idle()
    unseen.add(stage.name("a"))
    stage.edit(parent, cordoned=True)
    it.leave()
    eventually(lambda: stage.condition(parent, "Cordoned")["status"] == "True")
    assert it.uid(OLD)


def test_a_cordoned_parent_is_ready_only_with_the_spec_that_it_applied(stage):
    it = Edits(stage)
    parent = it.parent("a", group(OLD))
    assert it.edit(parent, group(OLD), cordoned=True) == "reconciled 1 target"
    assert "not applied" in it.edit(parent, group(OLD, config_map("new")), ready="False")
    eventually(lambda: "not applied" in str(it.manager.controller.cache.parents[parent["metadata"]["uid"]].status))
    dependant = it.parent("b", group(OTHER), dependsOn=[{"name": stage.name("a")}], ready="False")
    it.edit(parent, group(OLD))
    stage.ready(dependant)


def test_a_dependency_does_not_stop_the_pruning_of_a_namespace_that_has_left(stage):
    it = Edits(stage)
    staying = stage.namespace("staying", it.tenant)
    parent = it.parent("a", group(OLD))
    it.edit(parent, group(OTHER), dependsOn=[{"name": "absent"}], ready="False")
    it.leave()
    stage.gone(it.at(OLD))
    assert stage.read(config_map("old", namespace=staying))
