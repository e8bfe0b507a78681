"""Which `kube-*` namespaces a cluster-scoped instance serves: after a takeover, a restart, an edit and an upgrade."""

from pathlib import Path

import pytest

from copyhold.manager.stakater.families import DROP_IN
from copyhold.policy.account import Accounts
from tests.support.api import Manifest, eventually, ref
from tests.support.stage import config_map
from tests.support.templates import LEGACY, V1, TemplateStage, labelled
from tests.support.user_plans import CLAIM, Planned, planned

NAME = "kubernetes.io/metadata.name"


def deployed_by_template_operator(stage: TemplateStage, instance: Manifest, space: str) -> list[Manifest]:
    """List a namespace in the status, and create the objects that the instance controls there."""
    status = {"deployedNamespaces": {space: {"status": "Deployed"}}}
    stage.api.merge_patch(instance, {"status": status}, subresource="status").expect(200)
    owner = {key: instance[key] for key in ("apiVersion", "kind")} | {key: instance["metadata"][key] for key in ("name", "uid")}
    metadata = {"namespace": space, "ownerReferences": [owner | {"controller": True}]}
    return [stage.create(one | {"metadata": one["metadata"] | metadata}) for one in (config_map("settings", {"a": "1"}), CLAIM)]


def instance(stage: TemplateStage, selector: Manifest | None, *, group: str = V1, sync: bool = True) -> Manifest:
    template = stage.template("settings", config_map("settings", {"a": "1"}), group=group)
    return stage.cluster_instance("settings", template, selector, sync=sync)


def all_but_the_existing(stage: TemplateStage) -> Manifest:
    """A selector without a positive requirement, which spares the namespaces of other tests."""
    names = [each["metadata"]["name"] for each in stage.api.list("v1", "Namespace").body["items"]]
    return {"matchExpressions": [{"key": NAME, "operator": "NotIn", "values": names}]}


def served(stage: TemplateStage, many: Manifest) -> set[str]:
    stage.ready(many)
    return {name for name in stage.read(many)["status"]["deployedNamespaces"] if stage.mark in name}


def plan_of(stage: TemplateStage, folder: Path, many: Manifest, *files: Manifest) -> Planned:
    return planned(str(stage.access.kubeconfig(folder / "admin")), many, *files, template_account=stage.account)


def assert_kept(stage: TemplateStage, objects: list[Manifest]) -> None:
    for one in objects:
        metadata = stage.read(one)["metadata"]
        assert (metadata["uid"], metadata.get("deletionTimestamp")) == (one["metadata"]["uid"], None)


@pytest.mark.e2e(but="v1")
@pytest.mark.parametrize(("group", "sync"), [(V1, False), (V1, True), (LEGACY, False)], ids=["v1", "sync", "legacy"])
def test_a_takeover_keeps_a_namespace_that_a_label_selects(stage: TemplateStage, group: str, sync: bool) -> None:
    space = stage.namespace("kube-logging", mark=stage.mark)
    many = instance(stage, labelled(mark=stage.mark), group=group, sync=sync)
    objects = deployed_by_template_operator(stage, many, space)
    stage.manager()
    assert served(stage, many) == {space}
    assert_kept(stage, objects)

    stage.there(config_map("settings", {}, stage.namespace("kube-later", mark=stage.mark)))
    stage.api.merge_patch(ref("v1", "Namespace", space), {"metadata": {"labels": {"mark": None}}}).expect(200)
    stage.gone(objects[0])


@pytest.mark.e2e
@pytest.mark.parametrize("server", ["embedded"], indirect=True)
def test_a_negative_selector_keeps_the_listed_namespace_and_adds_none(stage: TemplateStage) -> None:
    """On a shared server, the selector would also match the new namespaces of other tests."""
    selector = all_but_the_existing(stage)
    listed, other = stage.namespace("kube-listed"), stage.namespace("kube-other")
    many = instance(stage, selector, sync=False)
    objects = deployed_by_template_operator(stage, many, listed)
    manager = stage.manager()
    assert served(stage, many) == {listed}

    stage.edit(many, sync=True)
    stage.becomes(objects[0], lambda live: "copyhold.dev/managed" in live["metadata"].get("labels", {}))
    stage.ready(many)
    manager.stop()
    stage.api.merge_patch(objects[0], {"data": {"a": "drifted"}}).expect(200)
    manager.start()
    stage.becomes(objects[0], lambda live: live["data"] == {"a": "1"})
    assert served(stage, many) == {listed}
    assert_kept(stage, objects)
    stage.api.get(config_map("settings", {}, other)).expect(404)


@pytest.mark.e2e
def test_an_upgrade_adds_no_namespace_until_an_edit(stage: TemplateStage, tmp_path: Path) -> None:
    """Up to 0.6.0, an instance served no `kube-*` namespace."""
    early = stage.namespace("kube-early", mark=stage.mark)
    many = instance(stage, labelled(mark=stage.mark))
    stage.api.merge_patch(many, {"status": {"observedGeneration": 1}}, subresource="status").expect(200)
    manager = stage.manager()
    assert served(stage, many) == set()
    late = stage.namespace("kube-late", mark=stage.mark)
    eventually(lambda: f"{early}, {late}" in stage.condition(many, "ClosedSinceUpgrade")["message"], timeout=20)

    manager.stop()
    ordinary = stage.namespace("ordinary", mark=stage.mark)
    manager.start()
    stage.becomes(many, lambda live: live["status"]["deployedNamespaces"][ordinary]["status"] == "Deployed")
    assert served(stage, many) == {ordinary}

    selector = {"matchExpressions": [{"key": NAME, "operator": "NotIn", "values": [late]}]} | labelled(mark=stage.mark)
    edited = ref(many["apiVersion"], many["kind"], many["metadata"]["name"]) | {"spec": many["spec"] | {"selector": selector}}
    assert plan_of(stage, tmp_path, many).changes == set()
    assert plan_of(stage, tmp_path, many, edited).changes == {("create", early, "settings")}
    stage.edit(many, selector=selector)
    assert served(stage, many) == {ordinary, early}
    assert "ClosedSinceUpgrade" not in str(stage.read(many)["status"])

    stage.edit(many, selector={"matchExpressions": None})
    assert served(stage, many) == {ordinary, early, late}


@pytest.mark.e2e
def test_a_takeover_leaves_the_objects_in_the_controllers_namespace_alone(stage: TemplateStage) -> None:
    own = stage.namespace("controller", mark=stage.mark)
    many = instance(stage, labelled(mark=stage.mark))
    objects = deployed_by_template_operator(stage, many, own)
    stage.manager(accounts=Accounts(manager_namespace=own, families=dict.fromkeys(DROP_IN, stage.account)))
    assert served(stage, many) == set()
    assert [stage.read(one) for one in objects] == objects


@pytest.mark.e2e
@pytest.mark.parametrize("keeps", [True, False], ids=["keep", "delete"])
def test_a_takeover_without_a_selector_waits_for_one(stage: TemplateStage, tmp_path: Path, keeps: bool) -> None:
    space = stage.namespace("there", mark=stage.mark)
    many = instance(stage, None, sync=False)
    objects = deployed_by_template_operator(stage, many, space)
    stage.manager()
    assert "set spec.selector" in stage.ready(many, "False")["message"]
    assert_kept(stage, objects)
    assert "set spec.selector" in plan_of(stage, tmp_path, many).messages

    selector = labelled(mark=stage.mark if keeps else stage.name("other"))
    edited = ref(many["apiVersion"], many["kind"], many["metadata"]["name"]) | {"spec": many["spec"] | {"selector": selector}}
    notes = plan_of(stage, tmp_path, many, edited).report.notes
    assert (f"deletes the objects that Template Operator has created in {space}" not in notes) == keeps
    stage.edit(many, selector=selector)
    if keeps:
        assert served(stage, many) == {space}
        assert_kept(stage, objects)
    else:
        stage.gone(objects[0])
