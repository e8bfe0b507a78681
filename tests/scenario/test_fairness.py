"""What one tenant can consume: targets, watches, the bytes of sources, and retries."""

import asyncio
import threading

import pytest

from copyhold.apis.problems import Unavailable
from copyhold.policy.memory import MIB
from tests.support.api import eventually
from tests.support.stage import config_map, group
from tests.support.workloads import shows

CONFIG_MAPS = {"apiVersion": "v1", "kind": "ConfigMap"}


def space_with_account(stage, word):
    space = stage.namespace(word, stage.tenant(word))
    stage.service_account("default", space, cluster_admin=True)
    return space


def test_a_tenant_at_its_limit_keeps_its_targets_and_gets_no_more(stage):
    def maps(names, value="1"):
        return group(*(config_map(name, {"v": value}) for name in names))

    full, other = (space_with_account(stage, word) for word in ("full", "other"))
    stage.manager(max_tenant_targets=3)
    first = stage.tenant_resource("first", full, maps("ab"))
    stage.ready(first)
    second = stage.tenant_resource("second", full, maps("cd"))
    assert "limit of 3 targets" in stage.ready(second, "False")["message"]
    assert [stage.api.get(config_map(name, None, full)).status for name in "abcd"] == [200, 200, 200, 404]
    stage.ready(stage.tenant_resource("third", other, maps("abc")))
    stage.ready(stage.edit(first, resources=[maps("ab", "2")]))

    stage.edit(first, resources=[maps("a")])
    stage.ready(second, timeout=40)

    uid = stage.read(config_map("a", None, full))["metadata"]["uid"]
    stage.ready(stage.edit(second, resources=[maps("acd")]))
    stage.delete(first)
    assert stage.read(config_map("a", None, full))["metadata"]["uid"] == uid


@pytest.mark.soak
def test_hundreds_of_selectors_share_a_watch_and_see_a_removed_label(stage):
    space = stage.namespace("team")
    manager = stage.manager()
    items = [CONFIG_MAPS | {"namespace": stage.home, "selector": {"matchLabels": {"for": f"n{at}"}}} for at in range(210)]
    groups = [group(namespacedItems=items[at : at + 30], namespaceNames={"include": [space]}) for at in range(0, 210, 30)]
    parent = stage.global_resource("copies", *groups, scope="AllNamespaces")
    stage.ready(parent)

    source = stage.create(config_map("late", {"a": "1"}, stage.home, labels={"for": "n209"}))
    stage.there(config_map("late", None, space))
    manager.idle()
    stage.api.merge_patch(source, {"metadata": {"labels": None}}).expect(200)
    stage.gone(config_map("late", None, space))
    assert "WatchForbidden" not in str(stage.read(parent)["status"])


@pytest.mark.e2e(but="own")
@pytest.mark.parametrize("where", [{}, {"namespace": "{{ namespace.metadata.name }}"}], ids=["own", "templated"])
def test_large_namespaces_are_read_in_steps_and_only_an_oversized_one_fails(stage, where):
    spaces = [stage.namespace(f"n{at}") for at in range(4)]
    for space, count in zip(spaces, (0, 2, 2, 3), strict=True):
        for at in range(count):
            stage.create(config_map(f"large-{at}", {"a": "x" * 400_000}, space, labels={"large": f"n{at}"}))
    stage.manager(memory_limit=12 * MIB)

    def counting(**requirement):
        query = CONFIG_MAPS | where | {"index": "found", "selector": {"matchExpressions": [{"key": "large", **requirement}]}}
        target = config_map("count", {"n": "n{{ context.found | length }}"})
        return group(target, context={"resources": [query]}, namespaceNames={"include": spaces})

    parent = stage.global_resource("count", counting(operator="Exists"), scope="AllNamespaces")
    assert "more than 1 MiB: narrow the query" in stage.ready(parent, "False")["message"]
    counts = [stage.api.get(config_map("count", None, space)).body.get("data") for space in spaces]
    assert counts == [{"n": "n0"}, {"n": "n2"}, {"n": "n2"}, None]
    stage.ready(stage.edit(parent, resources=[counting(operator="In", values=["n0"])]))


@pytest.mark.e2e
def test_an_unchanged_refusal_stores_no_status(stage):
    space = stage.namespace("team", stage.tenant())
    account = stage.service_account("default", space)
    manager = stage.manager()
    parent = stage.tenant_resource("denied", space, group(config_map("x")))
    stage.ready(parent, "False")
    version = stage.read(parent)["metadata"]["resourceVersion"]
    mark = manager.so_far()
    eventually(lambda: any(request.method == "PATCH" and request.status == 403 for request in manager.since(mark)))
    manager.idle()
    assert stage.read(parent)["metadata"]["resourceVersion"] == version

    stage.grant(account, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]}], space)
    stage.ready(parent, timeout=40)


@pytest.mark.essential
def test_parents_that_wait_for_a_webhook_report_it_and_give_way(stage):
    ended = threading.Event()

    def with_webhook(cluster):
        async def apply(resource, namespace, name, *arguments, send=cluster.apply, **options):
            if name.startswith("failing") and not ended.is_set():
                raise Unavailable("failed calling webhook")
            while name.startswith("hanging") and not ended.is_set():  # noqa: ASYNC110 - another thread sets it
                await asyncio.sleep(0.05)
            return await send(resource, namespace, name, *arguments, **options)

        cluster.apply = apply
        return cluster

    stage.wrapped_manager(with_webhook)
    try:
        for word in "abcd":
            names = [f"{'failing' if at < 8 else 'hanging'}-{word}{at}" for at in range(40)]
            parent = stage.global_resource(word, group(*(config_map(name, None, stage.home) for name in names)), scope="None")
            shows(stage, parent, "Failed", "failed calling webhook")
        stage.ready(stage.global_resource("neighbour", group(config_map("x", None, stage.home)), scope="None"))
    finally:
        ended.set()


def test_a_tenant_resource_that_renders_too_much_fails_until_it_copies(stage):
    tenant = stage.tenant()
    home, *others = (stage.namespace(f"n{at}", tenant) for at in range(4))
    stage.service_account("default", home, cluster_admin=True)
    stage.create(config_map("large", {"a": "x" * 300_000}, home))
    stage.manager(memory_limit=12 * MIB)
    source = CONFIG_MAPS | {"namespace": home, "name": "large"}
    target = config_map("copy", {"a": "{{ context.found[0].data.a }}"})
    parent = stage.tenant_resource("wide", home, group(target, context={"resources": [source | {"index": "found"}]}))
    assert "more than 1 MiB: copy large objects with namespacedItems" in stage.ready(parent, "False")["message"]

    copying = [stage.tenant_resource(f"p{at}", home, group(namespacedItems=[source | {"as": f"c{at}"}])) for at in range(3)]
    for each in [*copying, stage.edit(parent, resources=[group(namespacedItems=[source | {"as": "copy"}])])]:
        stage.ready(each)
    assert len(stage.read(config_map("copy", None, others[-1]))["data"]["a"]) == 300_000


@pytest.mark.e2e
def test_the_copies_of_all_items_count_towards_the_limit_of_a_tenant_resource(stage):
    tenant = stage.tenant()
    home, other = (stage.namespace(word, tenant) for word in ("own", "other"))
    stage.service_account("default", home, cluster_admin=True)
    for at in range(50):
        stage.create(config_map(f"source-{at}", None, home, labels={"app": "x"}))
    stage.manager(memory_limit=12 * MIB)
    sources = CONFIG_MAPS | {"selector": {"matchLabels": {"app": "x"}}}

    def copying(where):
        copies = sources | {"where": where}
        return group(forEach=sources | {"namespace": home}, namespacedItems=[copies], namespaceNames={"include": [other]})

    parent = stage.tenant_resource("pairs", home, copying("item != each"))
    assert "more than 1 MiB: select fewer objects" in stage.ready(parent, "False")["message"]
    stage.ready(stage.edit(parent, resources=[copying("item == each && item.metadata.name == 'source-0'")]))
    stage.there(config_map("source-0", None, other))
