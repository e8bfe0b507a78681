"""`forEach` renders a group for each item, and keeps the items independent of each other."""

import pytest

from copyhold.manager.render.pool import Renderer
from tests.scenario.removal.manifests import reports
from tests.support.api import eventually, ref
from tests.support.lagging_watches import LaggingWatches
from tests.support.rollouts import later
from tests.support.scenario.for_each import change, derived, distribute, each, fails_with, has, item
from tests.support.stage import RBAC, config_map, group

OPTED_IN = "'share' in item.metadata.annotations"


@pytest.fixture
def rendered(monkeypatch):
    """The names of the items of all render jobs. Use `private_stage`: the Tenants and parents of other tests cause more jobs."""
    names = []
    render = Renderer.render

    async def recording(self, jobs, now):
        names.extend(job.variables["item"]["metadata"]["name"] for job in jobs if "item" in job.variables)
        return await render(self, jobs, now)

    monkeypatch.setattr(Renderer, "render", recording)
    return names


def settle(manager):
    manager.watches_sources()
    manager.watches("", "ConfigMap")
    manager.idle()


@pytest.mark.e2e
@pytest.mark.parametrize("scope", ["AllNamespaces", "None"])
def test_only_a_changed_item_is_rendered_and_only_its_targets_change(private_stage, rendered, scope):
    stage = private_stage
    space = stage.namespace("a")
    x, y, _ = (item(stage, name, space) for name in "xyz")
    manager = stage.manager()
    one = each(stage, where=OPTED_IN)
    parent = stage.global_resource("p", one, scope="None") if scope == "None" else distribute(stage, one, space)
    stage.ready(parent)
    assert stage.items(parent)[f"ConfigMap {space}/x-d"]["item"] == f"ConfigMap {space}/x"
    settle(manager)

    rendered.clear()
    change(stage, x, v="2")
    has(stage, "x-d", space, "2")
    item(stage, "new", space)
    has(stage, "new-d", space, "1")
    stage.api.merge_patch(y, {"metadata": {"annotations": None}}).expect(200)
    stage.gone(config_map("y-d", None, space))
    stage.delete(x)
    stage.gone(config_map("x-d", None, space))
    assert set(rendered) == {"x", "new"}
    eventually(lambda: stage.ready(parent)["message"] == "reconciled 2 targets")


@pytest.mark.e2e(but="template")
@pytest.mark.essential(only="template")
@pytest.mark.parametrize("query", [{}, {"where": "item.data.v != ''"}], ids=["template", "where"])
def test_a_failed_item_keeps_its_targets_while_the_others_are_applied_and_pruned(stage, query):
    space = stage.namespace("a")
    odd, changed, withdrawn = (item(stage, name, space) for name in ("odd", "changed", "withdrawn"))
    manager = stage.manager()
    stage.ready(parent := distribute(stage, each(stage, **query), space))

    manager.stop()
    change(stage, odd, v=None, other="1")
    change(stage, changed, v="2")
    stage.delete(withdrawn)
    manager.start()
    stage.gone(config_map("withdrawn-d", None, space))
    has(stage, "changed-d", space, "2")
    fails_with(stage, parent, f"failed to render ConfigMap {space}/odd: spec.resources[0].")
    assert stage.read(parent)["status"]["renderFailures"][0]["failedItems"] == [f"ConfigMap {space}/odd"]

    change(stage, changed, v="3")
    has(stage, "changed-d", space, "3")
    manager.idle()
    assert stage.condition(parent)["status"] == "False"
    has(stage, "odd-d", space, "1")

    stage.delete(odd)
    stage.gone(config_map("odd-d", None, space))
    stage.ready(parent)


@pytest.mark.e2e
def test_an_edit_that_introduces_for_each_keeps_the_target_of_a_failed_item(stage):
    space = stage.namespace("a")
    item(stage, "x", space)
    odd = item(stage, "odd", space, other="1")
    manager = stage.manager()
    stage.ready(parent := distribute(stage, group(*(config_map(name, {"v": "0"}) for name in ("x-d", "odd-d", "other"))), space))

    stage.edit(parent, resources=[each(stage) | {"namespaceNames": {"include": [space]}}])
    has(stage, "x-d", space, "1")
    settle(manager)
    has(stage, "odd-d", space, "0")
    has(stage, "other", space, "0")
    stage.delete(odd)
    stage.gone(config_map("other", None, space))
    stage.gone(config_map("odd-d", None, space))


def test_a_central_target_stays_with_its_item_until_that_leaves(stage):
    a, b, central = (stage.namespace(name) for name in ("a", "b", "central"))
    first = item(stage, "x", a)
    stage.manager()
    stage.ready(parent := distribute(stage, each(stage, derived(space=central)), a, b))
    uid = has(stage, "x-d", central, "1")["metadata"]["uid"]

    item(stage, "x", b, v="b")
    fails_with(stage, parent, f"is also a target of ConfigMap {a}/x")
    change(stage, first, v="2")
    has(stage, "x-d", central, "2")

    stage.delete(first)
    assert has(stage, "x-d", central, "b")["metadata"]["uid"] == uid
    stage.ready(parent)
    stage.api.delete(ref("v1", "Namespace", b)).expect(200)
    stage.gone(config_map("x-d", None, central))


def test_a_refused_rival_in_another_batch_does_not_revoke_the_people_of_a_binding(stage, small_batches):
    a, b, central = (stage.namespace(name) for name in ("a", "b", "central"))
    item(stage, "x", a, v="alice")
    binding = ref(f"{RBAC}/v1", "RoleBinding", "x", central) | {
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"},
        "subjects": [{"apiGroup": RBAC, "kind": "User", "name": "{{ item.data.v }}"}],
    }
    manager = stage.manager()
    stage.ready(parent := distribute(stage, each(stage, binding), a, b))
    item(stage, "x", b, v="bob")
    fails_with(stage, parent, "is also a target of")
    fails_with(stage, stage.edit(parent, dependsOn=[{"name": "missing"}]), "missing")
    manager.idle()
    assert [subject["name"] for subject in stage.read(binding)["subjects"]] == ["alice"]


def test_a_blocked_parent_keeps_its_central_targets(stage):
    space, central = stage.namespace("a"), stage.namespace("central")
    item(stage, "x", space)
    stage.manager()
    stage.ready(parent := distribute(stage, each(stage, derived(space=central)), space))
    stage.ready(stage.edit(parent, dependsOn=[{"name": "missing"}]), "False")
    assert "change" not in stage.items(parent)[f"ConfigMap {central}/x-d"]
    has(stage, "x-d", central, "1")


@pytest.mark.e2e(but="AllNamespaces")
@pytest.mark.parametrize("scope", ["AllNamespaces", "None"])
def test_a_rebuilt_inventory_keeps_a_central_target_while_a_source_is_missing(stage, scope):
    space, central = stage.namespace("a"), stage.namespace("central")
    source = item(stage, "x", space)
    one = group(
        derived(space=central),
        forEach={"apiVersion": "v1", "kind": "ConfigMap", "name": "x", "namespace": space, "optional": False},
    )
    manager = stage.manager()
    stage.ready(parent := stage.global_resource("p", one, scope="None") if scope == "None" else distribute(stage, one, space))

    manager.stop()
    stage.delete(source)
    stage.api.merge_patch(parent, {"status": None}, subresource="status").expect(200)
    manager.start()
    fails_with(stage, parent, "does not exist")
    assert "change" not in stage.items(parent)[f"ConfigMap {central}/x-d"]
    has(stage, "x-d", central, "1")


def test_a_target_of_several_items_stays_until_the_last_one_is_deleted(stage):
    space = stage.namespace("a")
    first = item(stage, "x", space)
    manager = stage.manager()
    stage.ready(parent := distribute(stage, each(stage, derived("common")), space))
    uid = has(stage, "common", space, "1")["metadata"]["uid"]
    settle(manager)

    def owner():
        return stage.items(parent)[f"ConfigMap {space}/common"]["item"]

    item(stage, "odd", space, other="1")
    second = item(stage, "y", space)
    eventually(lambda: owner().startswith("*"))
    stage.delete(first)
    eventually(lambda: owner() == f"ConfigMap {space}/y")
    assert has(stage, "common", space, "1")["metadata"]["uid"] == uid
    stage.delete(second)
    stage.gone(config_map("common", None, space))


def test_a_tenant_resource_stays_inside_its_tenant(stage):
    tenant = stage.tenant()
    home, sibling, outside = stage.namespace("a", tenant), stage.namespace("b", tenant), stage.namespace("c")
    stage.service_account("default", home, cluster_admin=True)
    item(stage, "x", home, v="1", to=sibling)
    item(stage, "y", home, v="1", to=outside)
    stage.manager()
    parent = stage.tenant_resource(
        "p", home, each(stage, derived(space="{{ item.data.to }}")), serviceAccount={"name": "default"}
    )
    fails_with(stage, parent, f"a TenantResource stays inside Tenant {tenant}")
    assert set(stage.items(parent)) == {f"ConfigMap {sibling}/x-d"}

    stage.api.merge_patch(ref("v1", "Namespace", sibling), {"metadata": {"labels": {"copyhold.dev/tenant": None}}}).expect(200)
    stage.gone(config_map("x-d", None, sibling))


@pytest.mark.e2e
def test_deleted_items_need_no_confirmation_but_an_edit_does(stage):
    space = stage.namespace("a")
    items = [item(stage, f"x{at}", space) for at in range(23)]
    manager = stage.manager()
    stage.ready(parent := stage.global_resource("p", each(stage), scope="None"))
    manager.stop()
    for one in items[:12]:
        stage.delete(one)
    manager.start()
    eventually(lambda: stage.ready(parent)["message"] == "reconciled 11 targets")

    stage.edit(parent, resources=[each(stage, where="false")])
    fails_with(stage, parent, "11 of 11 targets would be removed")


@pytest.mark.e2e(but="Merge")
@pytest.mark.parametrize("creation", ["Merge", "TakeOver"])
def test_an_item_is_neither_locked_nor_taken_over_by_its_own_target(stage, creation):
    space = stage.namespace("a")
    source = item(stage, "x", space)
    one = each(stage, config_map("{{ item.metadata.name }}", {"w": "{{ item.data.v }}"})) | {
        "namespaceNames": {"include": [space]}
    }
    stage.manager()
    fails_with(stage, parent := distribute(stage, one | {"policy": {"creation": creation}}, space), "the target is its own item")
    assert stage.read(source) == source

    stage.ready(stage.edit(parent, resources=[one | {"policy": {"creation": "Merge", "protect": False}}]))
    change(stage, source, v="2")
    stage.becomes(source, lambda live: live["data"] == {"v": "2", "w": "2"})
    stage.delete(source)
    eventually(lambda: not stage.items(parent))
    stage.gone(source)


def test_a_target_does_not_become_an_item(stage):
    space = stage.namespace("a")
    item(stage, "x", space)
    manager = stage.manager()
    stage.ready(parent := distribute(stage, each(stage) | {"additionalMetadata": {"labels": {"of": stage.mark}}}, space))
    settle(manager)
    assert stage.nudge(parent)["message"] == "reconciled 1 target"


@pytest.mark.e2e(but="True")
@pytest.mark.parametrize("status", [True, False])
def test_a_change_of_status_renders_only_if_the_query_asks_for_it(private_stage, rendered, status):
    stage = private_stage
    space = stage.namespace("a")
    spec = {"type": "LoadBalancer", "allocateLoadBalancerNodePorts": False, "ports": [{"port": 80}]}
    service = stage.create(ref("v1", "Service", "web", space) | {"spec": spec})
    target = config_map("{{ item.metadata.name }}", {"v": "{{ '192.0.2.1' in item | string }}"})
    manager = stage.manager()
    stage.ready(distribute(stage, group(target, forEach={"apiVersion": "v1", "kind": "Service", "status": status}), space))
    settle(manager)

    rendered.clear()
    stage.api.merge_patch(service, {"status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}}, subresource="status").expect(
        200
    )
    stage.create(ref("v1", "Service", "later", space) | {"spec": spec})
    stage.there(config_map("later", None, space))
    manager.idle()
    assert ("web" in rendered) is status
    has(stage, "web", space, str(status).lower())


def test_the_queries_of_a_group_can_refer_to_each_other(stage):
    space = stage.namespace("a")
    item(stage, "x", space, v="wanted")
    item(stage, "y", space, v="wanted")
    stage.create(ref("v1", "Secret", "wanted", space) | {"stringData": {"k": "1"}})
    stage.create(ref("v1", "Secret", "y", space))
    secrets = {"apiVersion": "v1", "kind": "Secret"}
    target = config_map("{{ item.metadata.name }}-d", {"v": "{{ context.own | map(attribute='metadata.name') | join }}"})
    one = each(stage, target, where="!context.all.exists(s, s.metadata.name == item.metadata.name)")
    one["context"] = {
        "resources": [secrets | {"index": "all"}, secrets | {"index": "own", "where": "item.metadata.name == each.data.v"}]
    }
    one["namespacedItems"] = [secrets | {"namespace": space, "name": "{{ item.data.v }}", "as": "{{ item.metadata.name }}-copy"}]
    stage.manager()
    stage.ready(parent := distribute(stage, one, space))
    assert set(stage.items(parent)) == {f"ConfigMap {space}/x-d", f"Secret {space}/x-copy"}
    has(stage, "x-d", space, "wanted")


@pytest.mark.e2e
def test_a_failed_item_delays_no_removal_of_configuration_by_another_parent(stage):
    space = stage.namespace("a")
    item(stage, "odd", space, other="1")
    stage.manager()
    fixed = group(config_map("odd-d"), config_map("unrelated-d"), namespaceNames={"include": [space]})
    stage.ready(earlier := stage.global_resource("earlier", fixed, scope="AllNamespaces"))
    fails_with(stage, distribute(stage, each(stage), space), "/odd")
    stage.edit(earlier, resources=[fixed | {"targets": [config_map("last")]}])
    stage.gone(config_map("unrelated-d", None, space))
    stage.gone(config_map("odd-d", None, space))


@pytest.mark.e2e
def test_with_scope_tenant_the_items_are_those_of_its_namespaces(stage):
    solar, wind = (stage.tenant(name, of=stage.mark) for name in ("solar", "wind"))
    space = stage.namespace("a", solar)
    source = item(stage, "x", space)
    stage.manager()
    one = each(stage, derived("{{ tenant.metadata.name }}", stage.home))
    stage.ready(parent := stage.global_resource("p", one, scope="Tenant", tenantSelector={"matchLabels": {"of": stage.mark}}))
    assert set(stage.items(parent)) == {f"ConfigMap {stage.home}/{solar}"}

    stage.api.merge_patch(ref("v1", "Namespace", space), {"metadata": {"labels": {"copyhold.dev/tenant": wind}}}).expect(200)
    stage.gone(config_map(solar, None, stage.home))
    change(stage, source, v="2")
    has(stage, wind, stage.home, "2")


def test_with_scope_tenant_data_stays_if_only_the_cache_lacks_the_namespace_of_its_item(stage):
    solar = stage.tenant("solar", of=stage.mark)
    first = item(stage, "x", stage.namespace("a", solar))
    joining = stage.namespace("b")
    item(stage, "x", joining)

    def unseen(resource, event):
        return resource.kind == "Namespace" and event.object["metadata"]["name"] == joining

    manager = stage.stopped_manager(patience=0)
    manager.wrap = lambda cluster: LaggingWatches(cluster, unseen)
    stage.stack.enter_context(manager)
    shared = ref("v1", "Namespace", stage.name("shared"))
    one = each(stage, shared)
    stage.ready(parent := stage.global_resource("p", one, scope="Tenant", tenantSelector={"matchLabels": {"of": stage.mark}}))

    stage.api.merge_patch(ref("v1", "Namespace", joining), {"metadata": {"labels": {"copyhold.dev/tenant": solar}}}).expect(200)
    stage.delete(first)
    reports(stage, parent, "SourcePending")
    later(manager, seconds=180)

    async def is_postponed(controller):
        return bool(controller.scheduler.triggers.states[parent["metadata"]["uid"]].retries.unwanted)

    eventually(lambda: manager.call(is_postponed))
    manager.idle()
    assert "deletionTimestamp" not in stage.read(shared)["metadata"]
