"""`policy.protection: Fields`, and Namespaces that a parent has adopted."""

import pytest

from tests.scenario.cases.reconciles import target_writes
from tests.support.api import Manifest, ref
from tests.support.ownership import manager_of, marks
from tests.support.policies import refused
from tests.support.stage import Stage, config_map, group

PROTECTION = "copyhold-protection"
FIELDS = {"protection": "Fields"}
ENFORCE = "pod-security.kubernetes.io/enforce"


def test_only_the_applied_fields_are_protected(stage: Stage) -> None:
    pod = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "web", "image": "web:1"}]}}
    web = ref("apps/v1", "Deployment", "web", stage.home) | {
        "spec": {"selector": {"matchLabels": {"app": "web"}}, "template": pod}
    }
    stage.manager()
    parent = stage.global_resource("web", group(web, policy=FIELDS), scope="None")
    stage.ready(parent)
    uid = parent["metadata"]["uid"]
    restart = {"spec": {"template": {"metadata": {"annotations": {"kubectl.kubernetes.io/restartedAt": "now"}}}}}
    for allowed in (restart, {"spec": {"replicas": 3}}, {"metadata": {"labels": {"team": "a"}}}):
        stage.api.merge_patch(web, allowed).expect(200)
    image = {"spec": {"template": {"spec": {"containers": [{"name": "web", "image": "web:2"}]}}}}
    denied: list[Manifest] = [
        image,
        image | {"metadata": {"managedFields": [{}]}},
        {"metadata": {"labels": {"copyhold.dev/protected": None}}},
        {"metadata": {"annotations": {"target.copyhold.dev/new": "Deployment.apps/web"}}},
        {"metadata": {"annotations": {f"merged-lists.copyhold.dev/{uid}": '{".spec": []}'}}},
    ]
    for edit in denied:
        refused(stage.api.strategic_patch(web, edit), PROTECTION)
    live = stage.read(web)
    same_manager = web | {"metadata": web["metadata"] | {key: live["metadata"][key] for key in ("labels", "annotations")}}
    same_manager["spec"] = web["spec"] | {"template": pod | image["spec"]["template"]}
    refused(stage.api.apply(same_manager, manager=manager_of(parent)), PROTECTION)
    refused(stage.api.delete(web), PROTECTION)
    assert stage.nudge(parent)["status"] == "True"


@pytest.mark.e2e(but="true")
@pytest.mark.parametrize("condition", ["true", "object == null"])
def test_the_protection_follows_the_policy(stage: Stage, condition: str) -> None:
    target, edit = config_map("x", {"a": "1"}, stage.home), {"data": {"hers": "1"}}
    stage.manager()
    parent = stage.global_resource("x", group(target, policy={"condition": condition}), scope="None")
    stage.ready(parent)
    for protection, status in (("Fields", 200), ("Object", 403)):
        stage.edit(parent, resources=[group(target, policy={"condition": condition, "protection": protection})])
        stage.ready(parent)
        stage.api.merge_patch(target, edit, dryRun="All").expect(status)


def test_the_stricter_of_two_parents_decides(stage: Stage) -> None:
    target = config_map("x", {"a": "1"}, stage.home)
    stage.manager()
    stage.ready(stage.global_resource("mild", group(target, policy=FIELDS), scope="None"))
    strict = stage.global_resource("strict", group(target), scope="None")
    stage.ready(strict)
    refused(stage.api.merge_patch(target, {"data": {"hers": "1"}}), PROTECTION)
    stage.delete(strict)
    stage.api.merge_patch(target, {"data": {"hers": "1"}}).expect(200)


@pytest.mark.e2e
def test_an_adopted_namespace_can_be_relabelled_and_deleted(stage: Stage) -> None:
    tenant = stage.tenant(mark=stage.mark)
    stays, leaves, deleted = (ref("v1", "Namespace", stage.namespace(word, tenant)) for word in ("stays", "leaves", "deleted"))
    labelled = ref("v1", "Namespace", "{{ namespace.metadata.name }}")
    labelled["metadata"]["labels"] = {ENFORCE: "restricted"}
    manager = stage.manager()
    selector = {"matchLabels": {"mark": stage.mark}}
    parent = stage.global_resource("pss", group(labelled, policy={"creation": "Merge"}), tenantSelector=selector)
    stage.ready(parent)
    mark = manager.so_far()
    stage.api.merge_patch(stays, {"metadata": {"labels": {"team": "a"}, "annotations": {"note": "a"}}}).expect(200)
    for value in ("privileged", None):
        refused(stage.api.merge_patch(stays, {"metadata": {"labels": {ENFORCE: value}}}), PROTECTION)
    stage.api.merge_patch(leaves, {"metadata": {"labels": {"copyhold.dev/tenant": None}}}).expect(200)
    assert ENFORCE not in stage.becomes(leaves, lambda live: not marks(live))["metadata"]["labels"]
    stage.delete(deleted)
    stage.becomes(parent, lambda live: live["status"]["size"] == 1)
    stage.ready(parent)
    assert [sent for sent in target_writes(manager.since(mark)) if sent.status == 201] == []
    assert stage.read(stays)["metadata"]["labels"][ENFORCE] == "restricted"
