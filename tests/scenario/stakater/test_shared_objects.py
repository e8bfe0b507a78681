"""How the targets of Templates are written when other clients write the same object."""

import asyncio
from functools import partial

import pytest

from copyhold.apis.meta import PARENT_PREFIX, Key
from copyhold.manager.cli.uninstall.steps import UninstallFailure, keep
from copyhold.manager.client.leftovers.unlock import whoami
from copyhold.manager.controller.controller import Controller
from copyhold.manager.controller.gc import release
from tests.realserver.access import Access
from tests.support.api import Manifest, ref
from tests.support.real import connect
from tests.support.stage import config_map, group
from tests.support.templates import LEGACY, OUTPUT_FINALIZER, V1, TemplateStage, labelled

RBAC = "rbac.authorization.k8s.io/v1"
DEPLOYMENT = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: app}
spec:
  replicas: 1
  selector: {matchLabels: {a: b}}
  template:
    metadata: {labels: {a: b}}
    spec: {containers: [{name: app, image: "IMAGE", env: [{name: A, value: "1"}]}]}
"""
SETTINGS = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {a: '1'}\n"


def held(live: Manifest) -> set[str]:
    """The UIDs of the parents in an object's labels."""
    labels = live["metadata"].get("labels") or {}
    return {label.removeprefix(PARENT_PREFIX) for label in labels if label.startswith(PARENT_PREFIX)}


def role(name: str) -> Manifest:
    """A ClusterRole that every namespace renders alike."""
    return ref(RBAC, "ClusterRole", name) | {"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]}


# version 1


@pytest.mark.soak
@pytest.mark.parametrize("sync", [False, True])
@pytest.mark.parametrize("group", [V1, LEGACY])
def test_object_rendered_by_several_namespaces_stays_until_the_last_one_leaves(
    stage: TemplateStage, group: str, sync: bool
) -> None:
    stage.manager()
    spaces = [stage.namespace(word, mark=stage.mark) for word in ("a", "b")]
    shared, settings = role(stage.name("shared")), config_map("settings", {"a": "1"})
    template = stage.template("shared", shared, settings, group=group)
    many = stage.cluster_instance("shared", template, labelled(mark=stage.mark), sync=sync)
    stage.becomes(many, lambda live: (live.get("status") or {}).get("namespaceCount") == 2)
    uid = stage.there(shared)["metadata"]["uid"]
    late = stage.namespace("late", mark=stage.mark)
    stage.there(config_map("settings", namespace=late))
    for space in spaces:
        unlabel(stage, space)
        stage.gone(config_map("settings", namespace=space))
        assert stage.read(shared)["metadata"]["uid"] == uid
    unlabel(stage, late)
    stage.gone(config_map("settings", namespace=late))
    stage.gone(shared)


def unlabel(stage: TemplateStage, namespace: str) -> None:
    """Remove the label by which the namespace is selected."""
    stage.api.merge_patch(ref("v1", "Namespace", namespace), {"metadata": {"labels": {"mark": None}}}).expect(200)


@pytest.mark.e2e
def test_objects_kept_by_an_uninstall_outlive_their_instance(server: Access, stage: TemplateStage) -> None:
    manager = stage.manager()
    shared, settings = role(stage.name("kept")), config_map("settings", {"a": "1"})
    template = stage.template("kept", shared, settings)
    instances = [stage.instance("kept", template, stage.home)]
    stage.deployed(instances[0])
    other = stage.namespace("other")
    instances.append(stage.v2_instance("kept", stage.v2_template("kept", other, SETTINGS, sync={"mode": "revert"}), other))
    stage.phase(instances[1])
    manager.stop()
    assert asyncio.run(_uninstalled(server, stage)) == []
    for instance in instances:  # deleted or terminating; the garbage collector does the rest
        left = stage.api.get(instance)
        assert left.status == 404 or left.body["metadata"].get("deletionTimestamp")
    kept = [
        stage.read(each)
        for each in (shared, config_map("settings", namespace=stage.home), config_map("settings", namespace=other))
    ]
    for live in kept:
        metadata = live["metadata"]
        assert (held(live), metadata.get("ownerReferences", []), metadata.get("finalizers", [])) == (set(), [], [])
        stage.delete(live)


async def _uninstalled(server: Access, stage: TemplateStage) -> list[UninstallFailure]:
    cluster = connect(server)
    try:
        return await keep(cluster, await whoami(cluster), lambda parent: stage.mark in parent.name, lambda _text: None)
    finally:
        await cluster.client.close()


# version 2


@pytest.mark.e2e
def test_ignored_field_of_a_list_item_is_not_overwritten(stage: TemplateStage) -> None:
    stage.manager()
    sync = {"mode": "revert", "ignoreFields": ["spec.template.spec.containers[*].env"]}
    template = stage.v2_template("app", stage.home, DEPLOYMENT.replace("IMAGE", "example.com/a:1"), sync=sync)
    instance = stage.v2_instance("app", template, stage.home)
    stage.phase(instance)
    app = ref("apps/v1", "Deployment", "app", stage.home)
    injected = {"name": "aaa", "image": "example.com/mesh:1"}
    ours = {"name": "app", "env": [{"name": "A", "value": "edited"}, {"name": "B", "value": "2"}]}
    stage.api.strategic_patch(app, {"spec": {"template": {"spec": {"containers": [injected, ours]}}}}).expect(200)
    stage.edit(template, gotemplate=DEPLOYMENT.replace("IMAGE", "example.com/a:2"))
    live = stage.becomes(app, lambda live: _container(live, "app")["image"] == "example.com/a:2")
    assert _container(live, "app")["env"] == [{"name": "A", "value": "edited"}, {"name": "B", "value": "2"}]
    assert _container(live, "aaa")["image"] == "example.com/mesh:1"
    stage.phase(instance)


def _container(live: Manifest, name: str) -> Manifest:
    found: Manifest = next(one for one in live["spec"]["template"]["spec"]["containers"] if one["name"] == name)
    return found


@pytest.mark.e2e
def test_object_shared_with_another_api_group_outlives_the_instance(stage: TemplateStage) -> None:
    stage.manager()
    settings = config_map("settings", namespace=stage.home)
    template = stage.v2_template("settings", stage.home, SETTINGS, sync={"mode": "revert"})
    instance = stage.v2_instance("settings", template, stage.home)
    stage.phase(instance)
    target = config_map("settings", {"b": "2"}, stage.home)
    other = stage.global_resource("other", group(target, policy={"creation": "Merge", "protect": False}), scope="None")
    stage.ready(other)
    both = {instance["metadata"]["uid"], other["metadata"]["uid"]}
    uid = stage.becomes(settings, lambda live: held(live) == both)["metadata"]["uid"]
    stage.delete(instance)
    live = stage.read(settings)
    assert (live["metadata"]["uid"], live["data"]) == (uid, {"b": "2"})
    assert OUTPUT_FINALIZER not in live["metadata"].get("finalizers", [])


@pytest.mark.e2e
def test_outputs_of_a_force_deleted_instance_can_be_deleted_after_the_sweep(stage: TemplateStage) -> None:
    manager = stage.manager()
    template = stage.v2_template("settings", stage.home, SETTINGS, sync={"mode": "revert"})
    instance = stage.v2_instance("settings", template, stage.home)
    stage.phase(instance)
    manager.stop()
    stage.api.delete(instance).expect(200)
    stage.api.merge_patch(instance, {"metadata": {"finalizers": None}}).expect(200)
    stage.gone(instance)
    stage.manager().call(partial(_swept, Key("", "ConfigMap", stage.home, "settings"), instance["metadata"]["uid"]))
    settings = config_map("settings", namespace=stage.home)
    live = stage.read(settings)
    assert (held(live), live["metadata"].get("finalizers", []), live["data"]) == (set(), [], {"a": "1"})
    stage.delete(settings)


async def _swept(key: Key, dead: str, controller: Controller) -> None:
    resource = await controller.cluster.any_version(key.group, key.kind)
    assert await release(controller.cluster, resource, key, lambda uid: uid != dead)


@pytest.mark.e2e
def test_deleted_output_is_recreated(stage: TemplateStage) -> None:
    stage.manager()
    template = stage.v2_template("settings", stage.home, SETTINGS, sync={"mode": "revert"})
    stage.phase(stage.v2_instance("settings", template, stage.home))
    settings = config_map("settings", namespace=stage.home)
    first = stage.read(settings)["metadata"]["uid"]
    foreign = [*stage.read(settings)["metadata"]["finalizers"], "example.com/keep"]
    stage.api.json_patch(settings, [{"op": "replace", "path": "/metadata/finalizers", "value": foreign}]).expect(200)
    stage.api.delete(settings).expect(200)
    stage.becomes(settings, lambda live: live["metadata"]["finalizers"] == ["example.com/keep"])
    stage.api.merge_patch(settings, {"metadata": {"finalizers": None}}).expect(200)
    stage.becomes(settings, lambda live: live["metadata"]["uid"] != first)
