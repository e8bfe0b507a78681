"""Objects that Template Operator created before Copyhold took over."""

import pytest

from copyhold.apis.problems import Forbidden, Unavailable
from tests.support.api import Manifest, ref
from tests.support.faults import Call, Fault, Faulty, fail
from tests.support.stage import config_map
from tests.support.templates import TemplateStage, labelled


def made_by_the_original(stage: TemplateStage) -> tuple[Manifest, Manifest, Manifest]:
    """A cluster-scoped instance that is Deployed in a namespace, and the object that it controls there."""
    space = stage.namespace("there", mark=stage.mark)
    template = stage.template("settings", config_map("settings", {"a": "1"}))
    many = stage.cluster_instance("settings", template, labelled(mark=stage.mark))
    said = {"deployedNamespaces": {space: {"status": "Deployed", "templateManifests": "kept"}}, "namespaceCount": 1}
    stage.api.merge_patch(many, {"status": said}, subresource="status").expect(200)
    metadata = many["metadata"]
    owner = {"apiVersion": many["apiVersion"], "kind": many["kind"], "name": metadata["name"], "uid": metadata["uid"]}
    owner |= {"controller": True, "blockOwnerDeletion": True}
    target = stage.create(config_map("settings", {"a": "1", "b": "2"}, space, ownerReferences=[owner]))
    return many, target, ref("v1", "Namespace", space)


def test_frozen_object_is_not_changed(stage: TemplateStage) -> None:
    many, target, space = made_by_the_original(stage)
    running = stage.manager()
    stage.ready(many)
    running.idle()
    assert stage.read(target) == target
    entry = stage.read(many)["status"]["deployedNamespaces"][space["metadata"]["name"]]
    assert entry == {"status": "Deployed", "templateManifests": "kept"}


@pytest.mark.soak
def test_object_is_managed_once_sync_is_on_and_deleted_when_its_namespace_leaves(stage: TemplateStage) -> None:
    many, target, space = made_by_the_original(stage)
    stage.manager()
    stage.ready(many)
    stage.edit(many, sync=True)
    stage.becomes(target, lambda live: "copyhold.dev/managed" in (live["metadata"].get("labels") or {}))
    assert stage.read(target)["data"] == {"a": "1", "b": "2"}
    stage.ready(many)
    stage.api.merge_patch(space, {"metadata": {"labels": {"mark": None}}}).expect(200)
    stage.gone(target)


@pytest.mark.soak
@pytest.mark.parametrize("running", [True, False], ids=["after the takeover", "before the takeover"])
def test_frozen_object_is_deleted_when_its_namespace_leaves(stage: TemplateStage, running: bool) -> None:
    many, target, space = made_by_the_original(stage)
    owner = target["metadata"]["ownerReferences"][0]
    name = space["metadata"]["name"]
    others = [config_map("plain", {}, name), config_map("owned", {}, name, ownerReferences=[owner | {"controller": False}])]
    others = [stage.create(one) for one in [*others, config_map("elsewhere", {}, stage.home, ownerReferences=[owner])]]
    metadata = {"name": "pull", "namespace": name, "ownerReferences": [owner]}
    secret = stage.create(ref("v1", "Secret", "pull", name) | {"metadata": metadata})

    def leave() -> None:
        stage.api.merge_patch(space, {"metadata": {"labels": {"mark": None}}}).expect(200)

    if not running:
        leave()
    manager = stage.manager()
    if running:
        stage.ready(many)
        leave()
    stage.gone(target)
    stage.gone(secret)
    stage.becomes(many, lambda live: not live["status"]["deployedNamespaces"] and not live["status"]["size"])
    manager.idle()
    assert [stage.read(one) for one in others] == others


@pytest.mark.soak
def test_kind_that_cannot_be_listed_does_not_block_the_cleanup_of_others(stage: TemplateStage) -> None:
    many, target, space = made_by_the_original(stage)
    owner, name = target["metadata"]["ownerReferences"][0], space["metadata"]["name"]
    metadata = {"name": "pull", "namespace": name, "ownerReferences": [owner]}
    secret = stage.create(ref("v1", "Secret", "pull", name) | {"metadata": metadata})
    struck: list[Call] = []

    def judge(call: Call) -> Fault | None:
        if call.verb != "list" or call.namespace != name:
            return None
        if call.resource.kind == "ConfigMap" and not struck:
            struck.append(call)
            return fail(Unavailable("no answer in time"))
        return fail(Forbidden("may not list secrets")) if call.resource.kind == "Secret" else None

    running = stage.stopped_manager()
    running.wrap = lambda cluster: Faulty(cluster, judge)
    stage.api.merge_patch(space, {"metadata": {"labels": {"mark": None}}}).expect(200)
    stage.stack.enter_context(running)
    stage.gone(target)
    stage.becomes(many, lambda live: not live["status"]["deployedNamespaces"] and not live["status"]["size"])
    assert struck
    assert stage.read(secret) == secret
