"""`creation: TakeOver` moves an object in from another tool."""

import pytest

from tests.scenario.cases.reconciles import writes_of_another_look
from tests.support.api import ref
from tests.support.stage import VERSION, config_map, group
from tests.support.workloads import deployment

TAKE = {"creation": "TakeOver"}
REFLECTS = "reflector.v1.k8s.emberstack.com/reflects"


def content(stage, target):
    """The data of a live object."""
    return stage.read(target).get("data")


@pytest.mark.essential
def test_a_copy_of_another_tool_follows_its_source_and_is_pruned(stage):
    team = stage.namespace("team")
    source = stage.create(config_map("pull", {"a": "new", "b": "1"}, stage.home))
    copy = config_map("pull", {"a": "old", "b": "1", "revoked": "1"}, team, annotations={REFLECTS: "x/pull", "note": "old"})
    uid = stage.api.create(copy, fieldManager="reflector").expect(201).body["metadata"]["uid"]
    stage.api.merge_patch(copy, {"data": {"local": "1"}, "metadata": {"annotations": {"team": "a"}}}, fieldManager="team").expect(
        200
    )
    manager = stage.manager()
    items = [{"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "name": "pull"}]
    copying = group(namespacedItems=items, namespaceNames={"include": [team]}, policy=TAKE)
    parent = stage.global_resource("pull", copying, scope="AllNamespaces")
    stage.ready(parent)
    live = stage.read(copy)
    assert (live["metadata"]["uid"], live["data"]) == (uid, {"a": "new", "b": "1", "local": "1"})
    assert live["metadata"]["annotations"].keys() & {REFLECTS, "note", "team"} == {"team"}
    assert stage.items(parent)[f"ConfigMap {team}/pull"]["status"]["created"]
    assert not writes_of_another_look(stage, manager, parent)

    stage.api.merge_patch(source, {"data": {"b": None}}).expect(200)
    stage.becomes(copy, lambda live: live["data"] == {"a": "new", "local": "1"})
    stage.api.delete(source).expect(200)
    stage.gone(copy)


@pytest.mark.e2e
@pytest.mark.essential
def test_helm_workload_loses_the_fields_that_the_parent_stops_rendering(stage):
    plain, full = deployment(namespace=stage.home), deployment(namespace=stage.home)
    containers = full["spec"]["template"]["spec"]["containers"]
    containers[0]["env"] = [{"name": "DEBUG", "value": "1"}]
    containers.append({"name": "proxy", "image": "proxy:1"})
    former = stage.create(config_map("release", None, stage.home))
    metadata = {
        "labels": {"app.kubernetes.io/managed-by": "Helm", "team": "a"},
        "ownerReferences": [{"apiVersion": "v1", "kind": "ConfigMap", "name": "release", "uid": former["metadata"]["uid"]}],
    }
    stage.api.create(full | {"metadata": full["metadata"] | metadata}, fieldManager="helm").expect(201)
    stage.manager()
    parent = stage.global_resource("web", group(full, policy=TAKE), scope="None")
    stage.ready(parent)
    live = stage.read(full)["metadata"]
    assert "ownerReferences" not in live
    assert not live["labels"].keys() & metadata["labels"].keys()

    stage.edit(parent, resources=[group(plain)])  # the object stays created with the default policy
    stage.ready(parent)
    assert [(one["name"], one.get("env")) for one in stage.read(full)["spec"]["template"]["spec"]["containers"]] == [
        ("web", None)
    ]
    stage.delete(parent)
    stage.gone(full)


@pytest.mark.e2e
def test_an_adopted_object_is_taken_over_by_an_edit(stage):
    target = config_map("x", {"a": "1", "b": "1"}, stage.home)
    stage.create(config_map("x", {"a": "1", "b": "1", "dropped": "1"}, stage.home))
    stage.manager()
    parent = stage.global_resource("x", group(target, policy={"creation": "Merge"}), scope="None")
    stage.ready(parent)
    stage.edit(parent, resources=[group(target, policy=TAKE)])
    stage.ready(parent)
    stage.api.apply(target, manager="flux").expect(200)
    stage.edit(parent, resources=[group(config_map("x", {"a": "1"}, stage.home), policy=TAKE)])
    stage.ready(parent)
    assert content(stage, target) == {"a": "1"}
    stage.delete(parent)
    stage.gone(target)


@pytest.mark.e2e
def test_object_of_another_parent_is_not_taken_over(stage):
    first, second = config_map("x", {"a": "first"}, stage.home), config_map("x", {"a": "second"}, stage.home)
    uid = stage.create(first)["metadata"]["uid"]
    stage.manager()
    adopter = stage.global_resource("adopter", group(first, policy={"creation": "Merge"}), scope="None")
    stage.ready(adopter)
    taker = stage.global_resource("taker", group(second, policy=TAKE), scope="None")
    assert "never takes from a parent" in stage.ready(taker, "False")["message"]
    assert content(stage, first) == {"a": "first"}

    stage.edit(adopter, resources=[group(first, policy={"creation": "Merge", "deletion": "Orphan"})])
    stage.ready(adopter)
    stage.delete(adopter)
    stage.ready(taker)
    third = stage.global_resource("third", group(first, policy=TAKE), scope="None")
    assert "is owned by field manager" in stage.ready(third, "False")["message"]
    live = stage.read(first)
    assert (live["metadata"]["uid"], live["data"]) == (uid, {"a": "second"})


@pytest.mark.e2e
def test_a_refused_takeover_leaves_the_object_with_its_tool(stage):
    old = stage.create(config_map("x", {"a": "1"}, stage.home, annotations={REFLECTS: "x/x"}) | {"immutable": True})
    stage.manager()
    parent = stage.global_resource("x", group(config_map("x", {"a": "2"}, stage.home), policy=TAKE), scope="None")
    assert "immutable" in stage.ready(parent, "False")["message"]
    stage.delete(parent)
    assert stage.read(old) == old


@pytest.mark.e2e
def test_a_placeholder_does_not_overwrite_a_certificate(stage):
    secret = ref("v1", "Secret", "tls", stage.home) | {"type": "kubernetes.io/tls"}
    issued = stage.create(secret | {"data": {"tls.crt": "YQ==", "tls.key": "Yg=="}})
    stage.manager()
    stage.ready(stage.global_resource("x", group(secret | {"data": {"tls.crt": "", "tls.key": ""}}, policy=TAKE), scope="None"))
    assert content(stage, secret) == issued["data"]


@pytest.mark.e2e
def test_a_selected_namespace_is_not_taken_over(stage):
    """The namespace would be deleted with all its objects when it leaves the scope."""
    team = stage.namespace("team")
    stage.manager()
    labelling = group(ref("v1", "Namespace", "{{ namespace.metadata.name }}"), namespaceNames={"include": [team]}, policy=TAKE)
    parent = stage.global_resource("x", labelling, scope="AllNamespaces")
    assert "a group with creation: Merge" in stage.ready(parent, "False")["message"]


@pytest.mark.e2e
@pytest.mark.essential
def test_a_permit_template_cannot_take_over(stage):
    spec = {"resources": [group(config_map("x"), policy=TAKE)]}
    reply = stage.api.create(ref(VERSION, "ResourcePermitTemplate", "x", stage.home) | {"spec": spec}).expect(422)
    assert "cannot use creation: TakeOver" in reply.body["message"]
