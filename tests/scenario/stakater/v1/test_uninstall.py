"""Uninstalling keeps the objects of v1 instances and leaves no finalizer behind."""

import asyncio

import pytest

from copyhold.manager.cli.uninstall import steps as uninstall_steps
from copyhold.manager.cli.uninstall.steps import UninstallFailure
from copyhold.manager.client.leftovers.unlock import whoami
from tests.realserver.access import Access
from tests.support.api import Manifest, ref
from tests.support.ownership import holders, marks
from tests.support.real import connect
from tests.support.stage import config_map
from tests.support.templates import TemplateStage, labelled


def keep(server: Access, stage: TemplateStage) -> list[UninstallFailure]:
    """Drain the parents of this stage and keep their targets."""

    async def work() -> list[UninstallFailure]:
        cluster = connect(server)
        try:
            return await uninstall_steps.keep(
                cluster, await whoami(cluster), lambda parent: stage.mark in parent.name, lambda _text: None
            )
        finally:
            await cluster.client.close()

    return asyncio.run(work())


def test_keep_leaves_the_objects_of_an_instance(server: Access, stage: TemplateStage) -> None:
    manager = stage.manager()
    template = stage.template("settings", config_map("settings", {"a": "1"}))
    instance = stage.instance("settings", template, stage.home)
    stage.deployed(instance)
    manager.stop()
    assert keep(server, stage) == []
    stage.gone(instance, timeout=90)
    made = ref("v1", "ConfigMap", "settings", stage.home)
    live = stage.becomes(made, lambda found: not found["metadata"].get("ownerReferences"), timeout=90)
    assert live["data"] == {"a": "1"}
    assert not marks(live)
    assert not holders(live)


@pytest.mark.soak
@pytest.mark.parametrize("many", [False, True], ids=["a namespaced instance", "a cluster-wide instance"])
def test_keep_leaves_the_objects_that_template_operator_created(server: Access, stage: TemplateStage, many: bool) -> None:
    """Frozen objects are in no inventory, but they still have the instance as their controller."""
    template = stage.template("settings", config_map("settings", {"a": "1"}))
    if many:
        instance = stage.cluster_instance("settings", template, labelled(mark=stage.mark))
        space = stage.namespace("there", mark=stage.mark)
        status: Manifest = {"deployedNamespaces": {space: {"status": "Deployed"}}}
    else:
        instance, space = stage.instance("settings", template, stage.home), stage.home
        status = {"status": "Deployed"}
    stage.api.merge_patch(instance, {"status": status}, subresource="status").expect(200)
    owner = {name: instance[name] for name in ("apiVersion", "kind")} | {
        name: instance["metadata"][name] for name in ("name", "uid")
    }
    made = stage.create(config_map("settings", {"a": "1"}, space, ownerReferences=[owner | {"controller": True}]))
    manager = stage.manager()
    stage.becomes(instance, lambda live: "size" in live["status"])
    manager.stop()
    assert keep(server, stage) == []
    stage.gone(instance, timeout=90)
    live = stage.becomes(made, lambda found: not found["metadata"].get("ownerReferences"), timeout=90)
    assert live["data"] == {"a": "1"}


@pytest.mark.soak
def test_instance_managed_by_template_operator_is_not_changed(server: Access, stage: TemplateStage) -> None:
    template = stage.template("settings", config_map("settings", {"a": "1"}))
    instance = stage.instance("settings", template, stage.home)
    theirs = {"metadata": {"finalizers": ["templates.stakater.com/ti"]}}
    stage.api.merge_patch(instance, theirs).expect(200)
    stage.api.merge_patch(instance, {"status": {"status": "Deployed"}}, subresource="status").expect(200)
    before = stage.read(instance)
    assert keep(server, stage) == []
    assert stage.read(instance) == before
