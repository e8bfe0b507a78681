"""Data is deleted only on certain knowledge."""

from itertools import permutations

import pytest
import yaml

from tests.scenario.removal.manifests import (
    CONFIRM,
    DISPOSABLE,
    ORPHAN,
    binding,
    claim,
    confirm,
    deleted,
    distribute,
    exists,
    for_tenant,
    namespace,
    reports,
    subjects,
)
from tests.support.api import eventually, ref
from tests.support.lagging_watches import LaggingWatches
from tests.support.rollouts import later
from tests.support.scenario.data import while_source_exists
from tests.support.scenario.moves import ONCE, PASSWORD
from tests.support.stage import VERSION, config_map, group
from tests.support.workloads import shows


@pytest.mark.e2e(but="Namespace")
@pytest.mark.essential(only="Namespace")
@pytest.mark.parametrize("kind", ["Namespace", "Tenant"])
def test_a_claim_stays_if_only_the_cache_lacks_its_label(stage, kind):
    def unseen(resource, event):
        return resource.kind == kind and "new" in event.object["metadata"].get("labels", {})

    manager = stage.stopped_manager(patience=0)
    manager.wrap = lambda cluster: LaggingWatches(cluster, unseen)
    stage.stack.enter_context(manager)
    parent, space = distribute(stage, group(claim(), policy=DISPOSABLE))
    labelled = ref("v1", kind, space) if kind == "Namespace" else ref(VERSION, kind, stage.name("solar"))
    stage.api.merge_patch(labelled, {"metadata": {"labels": {"new": "yes"}}}).expect(200)

    selector = {"matchLabels": {"new": "yes"}}
    selecting = group(claim(), namespaceSelector=selector, policy=DISPOSABLE)
    edit = {"resources": [selecting]} if kind == "Namespace" else {"tenantSelector": selector}
    stage.ready(stage.edit(parent, **edit), "Unknown")
    manager.idle()
    assert exists(stage, claim(namespace=space))


@pytest.mark.e2e(but="claim")
@pytest.mark.parametrize(("target", "policy"), [(claim(), {}), (PASSWORD, ONCE)], ids=["claim", "password"])
def test_data_waits_two_minutes_each_time_that_its_source_disappears(stage, target, policy):
    manager = stage.manager(patience=0)
    source = config_map("source", namespace=stage.home)
    stage.create(source)
    parent, space = distribute(stage, while_source_exists(target, stage.home, policy=policy | DISPOSABLE))
    live = ref("v1", target["kind"], target["metadata"]["name"], space)

    stage.delete(source)
    reports(stage, parent, "SourcePending")
    later(manager, seconds=90)
    stage.create(source)
    eventually(lambda: "keeping" not in stage.ready(parent)["message"])
    stage.delete(source)
    reports(stage, parent, "SourcePending")
    later(manager.restart(), seconds=90)
    assert exists(stage, live)
    later(manager, seconds=30)
    deleted(stage, live)


@pytest.mark.e2e(but="the group")
@pytest.mark.parametrize("removed", ["the group", "the namespace"])
def test_data_of_a_group_with_sources_waits_after_any_edit(stage, removed):
    manager = stage.manager(patience=0)
    stage.create(config_map("source", namespace=stage.home))
    reading = while_source_exists(claim(), stage.home, policy=DISPOSABLE)
    parent, space = distribute(stage, reading)
    deselecting = reading | {"namespaceNames": {"exclude": [space]}}
    stage.edit(parent, resources=[group(config_map("other")) if removed == "the group" else deselecting])
    reports(stage, parent, "SourcePending")
    assert exists(stage, claim(namespace=space))
    later(manager, minutes=2)
    deleted(stage, claim(namespace=space))


def test_only_data_waits_for_a_deleted_tenant(stage):
    manager = stage.manager(patience=0)
    parent, space = distribute(stage, group(claim(), binding("alice"), policy=DISPOSABLE))
    stage.delete(ref(VERSION, "Tenant", stage.name("solar")))
    reports(stage, parent, "SourcePending")
    assert subjects(stage, space) is None
    stage.tenant()  # without the selected label
    stage.nudge(parent)
    assert exists(stage, claim(namespace=space))
    later(manager, minutes=2)
    deleted(stage, claim(namespace=space))


def test_the_budget_counts_data_by_itself_and_one_confirmation_is_enough(stage, monkeypatch):
    monkeypatch.setattr("copyhold.policy.prune.budget.FLOOR", 1)
    stage.manager(patience=0)
    others = group(config_map("a"), config_map("b"))
    parent, space, _ = distribute(stage, group(claim(), policy=CONFIRM), others, count=2)
    stage.edit(parent, resources=[group(claim("typo"), policy=CONFIRM), others])
    stage.there(claim("typo", space))
    stage.nudge(parent)
    assert exists(stage, claim(namespace=space))
    confirm(stage, parent, "the data is in")
    deleted(stage, claim(namespace=space))


@pytest.mark.e2e(but="source")
@pytest.mark.parametrize("cause", ["source", "edit"])
def test_the_budget_ignores_configuration_that_follows_its_namespace(stage, monkeypatch, cause):
    monkeypatch.setattr("copyhold.policy.prune.budget.FLOOR", 0)
    manager = stage.manager(patience=0)
    following = while_source_exists(config_map("follower"))
    parent, space = distribute(stage, following)
    source = stage.create(config_map("source", namespace=space))
    follower = stage.there(config_map("follower", namespace=space))
    manager.idle()
    if cause == "edit":
        stage.edit(parent, resources=[following | {"template": "{# nothing #}"}])
        reports(stage, parent, "PruneBlocked", "1 of 1")
        return

    manager.stop()
    stage.delete(source)
    manager.start()
    stage.gone(follower)
    manager.idle()
    assert not stage.read(parent)["status"].get("pruned")


@pytest.mark.e2e(but="default")
@pytest.mark.essential(only="default")
@pytest.mark.parametrize("policy", [{}, {"confirmDeletion": False}], ids=["default", "confirmDeletion false"])
def test_data_that_leaves_the_spec_waits_for_a_confirmation(stage, policy):
    stage.manager(patience=0)
    parent, space = distribute(stage, group(claim(), config_map("a"), policy=policy))
    stage.edit(parent, resources=[group(config_map("b"), policy=DISPOSABLE)])
    deleted(stage, config_map("a", namespace=space))
    reports(stage, parent, "PruneBlocked", "policy.disposable")
    assert exists(stage, claim(namespace=space))
    confirm(stage, parent)
    deleted(stage, claim(namespace=space))


@pytest.mark.e2e(but="the group")
@pytest.mark.essential(only="the group")
@pytest.mark.parametrize("removed", ["the group", "the parent"])
def test_disposable_data_is_deleted_without_a_confirmation(stage, removed):
    """The field is set later, when it changes no object."""
    manager = stage.manager(patience=0)
    parent, space = distribute(stage, group(claim()), group(PASSWORD, policy=ONCE))
    stage.ready(stage.edit(parent, resources=[group(claim(), policy=DISPOSABLE), group(PASSWORD, policy=ONCE | DISPOSABLE)]))
    manager.restart()
    if removed == "the group":
        stage.edit(parent, resources=[group(config_map("a"))])
    else:
        stage.api.delete(parent)
    for each in (claim(namespace=space), ref("v1", "Secret", "db", space)):
        deleted(stage, each)


@pytest.mark.e2e
def test_a_cordoned_group_stops_being_disposable_at_once(stage):
    stage.manager(patience=0)
    parent, space = distribute(stage, group(claim(), policy=DISPOSABLE))
    stage.edit(parent, cordoned=True, resources=[group(claim())])
    stage.delete(parent)
    assert exists(stage, claim(namespace=space))


@pytest.mark.e2e
def test_the_budget_applies_to_disposable_data(stage, monkeypatch):
    monkeypatch.setattr("copyhold.policy.prune.budget.FLOOR", 1)
    stage.manager(patience=0)
    parent, space, _ = distribute(stage, group(claim(), policy=DISPOSABLE), count=2)
    stage.edit(parent, resources=[group(config_map("a"))])
    reports(stage, parent, "PruneBlocked", "the data is in")
    assert exists(stage, claim(namespace=space))


def test_a_copied_secret_with_a_condition_is_deleted_with_its_parent(stage):
    stage.manager(patience=0)
    stage.create(ref("v1", "Secret", "token", stage.home) | {"stringData": {"token": "1"}})
    source = {"apiVersion": "v1", "kind": "Secret", "namespace": stage.home, "name": "token"}
    parent, space = distribute(stage, group(namespacedItems=[source], policy=ONCE))
    copy = stage.there(ref("v1", "Secret", "token", space))
    stage.delete(parent)
    assert not exists(stage, copy)


def test_a_confirmation_does_not_cover_the_next_deletion(stage):
    manager = stage.manager(patience=0)
    parent, space = distribute(stage, group(config_map("a"), policy=CONFIRM))
    for old, new in ("ab", "ba", "ab"):
        stage.edit(parent, resources=[group(config_map(new), policy=CONFIRM)])
        shows(stage, parent, "PruneBlocked")
        manager.idle()
        assert exists(stage, config_map(old, namespace=space))
        confirm(stage, parent)
        stage.ready(parent)
        assert not exists(stage, config_map(old, namespace=space))


@pytest.mark.e2e(but="confirm")
@pytest.mark.parametrize("policy", [{}, ORPHAN], ids=["confirm", "orphan"])
def test_shared_data_needs_a_confirmation_after_its_careful_parent_has_left(stage, policy):
    stage.manager(patience=0)
    careful, space = distribute(stage, group(claim(), policy=policy))
    other = for_tenant(stage, "other", group(claim(), policy=DISPOSABLE))
    stage.ready(other)
    stage.delete(careful)
    stage.edit(other, resources=[group(config_map("a"))])
    confirm(stage, other, "an earlier parent")
    deleted(stage, claim(namespace=space))


@pytest.mark.e2e
def test_shared_data_stays_for_a_failed_namespace_after_the_other_has_dropped_it(stage):
    spaces = [stage.namespace(name) for name in "ab"]
    failing, dropping = (stage.create(config_map("settings", {"shared": "yes"}, space)) for space in spaces)
    shared = namespace(stage, "shared")
    query = {"index": "settings", "apiVersion": "v1", "kind": "ConfigMap", "name": "settings"}
    template = f"{{% if context.settings[0].data.shared %}}{yaml.safe_dump_all([shared, config_map('own', {})])}{{% endif %}}"
    one = group(template=template, context={"resources": [query]}, namespaceNames={"include": spaces}, policy=DISPOSABLE)
    manager = stage.manager()
    stage.ready(parent := stage.global_resource("p", one, scope="AllNamespaces"))

    stage.api.merge_patch(failing, {"data": {"shared": None}}).expect(200)
    stage.ready(parent, "False")
    stage.api.merge_patch(dropping, {"data": {"shared": ""}}).expect(200)
    stage.gone(config_map("own", None, spaces[1]))
    later(manager, minutes=3)
    stage.ready(stage.edit(parent, resyncPeriod="1h"), "False")
    assert "SourcePending" not in str(stage.read(parent)["status"])
    assert exists(stage, shared)

    stage.api.merge_patch(failing, {"data": {"shared": ""}}).expect(200)
    reports(stage, parent, "SourcePending")
    later(manager, minutes=3)
    deleted(stage, shared)


@pytest.mark.e2e(but="Namespace-Tenant")
@pytest.mark.parametrize(("before", "after"), list(permutations(["Namespace", "Tenant", "None"], 2)))
def test_an_edit_of_the_scope_that_fails_to_render_deletes_nothing(stage, before, after):
    space = stage.namespace("a", stage.tenant(of=stage.mark))
    targets = [claim(namespace=space), config_map("settings", {}, space), namespace(stage, "made")]

    def scoped(scope):
        return {"scope": scope, "tenantSelector": None if scope == "None" else {"matchLabels": {"of": stage.mark}}}

    manager = stage.manager()
    stage.ready(parent := stage.global_resource("p", group(*targets, policy=DISPOSABLE), **scoped(before)))
    broken = group(*targets, config_map("{{ parent.metadata.typo }}", {}, space))
    stage.ready(stage.edit(parent, resources=[broken], **scoped(after)), "False")
    manager.idle()
    assert [target["kind"] for target in targets if not exists(stage, target)] == []


@pytest.mark.e2e
@pytest.mark.parametrize("template", ["{% if", "# {{ namespace.metadata.labels.team }}"], ids=["the spec", "the namespace"])
def test_cluster_scoped_data_stays_if_its_next_namespace_fails(stage, template):
    old, new = (stage.namespace(name) for name in ("old", "new"))
    tools = namespace(stage, "tools")
    one = group(tools, config_map("own", {}), namespaceNames={"include": [old]}, policy=DISPOSABLE)
    manager = stage.manager()
    stage.ready(parent := stage.global_resource("p", one, scope="AllNamespaces"))
    stage.edit(parent, resources=[one | {"template": template, "namespaceNames": {"include": [new]}}])
    stage.gone(config_map("own", None, old))
    manager.idle()
    assert exists(stage, tools)


@pytest.mark.e2e
def test_a_target_of_the_previous_scope_is_pruned_after_its_namespace_has_recovered(stage):
    space = stage.namespace("a", stage.tenant(of=stage.mark))
    old = config_map("old", {}, space)
    manager = stage.manager()
    selector = {"matchLabels": {"of": stage.mark}}
    stage.ready(parent := stage.global_resource("p", group(old), scope="Tenant", tenantSelector=selector))
    stage.ready(
        stage.edit(parent, scope="Namespace", resources=[group(config_map("{{ namespace.metadata.labels.team }}", {}))]), "False"
    )
    manager.idle()
    assert exists(stage, old)
    stage.api.merge_patch(ref("v1", "Namespace", space), {"metadata": {"labels": {"team": "new"}}}).expect(200)
    stage.gone(old)
