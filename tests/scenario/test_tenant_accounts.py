"""The ServiceAccount of a TenantResource, its missing permissions, and the protection of its targets."""

import pytest

from copyhold.apis.intent import Identity
from tests.support.api import Manifest, eventually
from tests.support.policies import refused
from tests.support.stage import Stage, config_map, group

APPLY = [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["create", "patch"]}]
READ = [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "list"]}]
TAKE_BACK = [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["delete"]}]
ALL = [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["*"]}]


def place(stage: Stage, *words: str) -> list[str]:
    """Namespaces of one tenant."""
    tenant = stage.tenant("solar")
    return [stage.namespace(word, tenant) for word in words]


def account(stage: Stage, word: str, namespace: str, *rules: list[Manifest]) -> Identity:
    """A ServiceAccount with these permissions in its own namespace."""
    identity = stage.service_account(word, namespace)
    for rule in rules:
        stage.grant(identity, rule, namespace)
    return identity


def test_default_service_account_of_the_namespace_is_impersonated(stage: Stage) -> None:
    (home,) = place(stage, "own")
    for word in ("default", "other"):
        account(stage, word, home, ALL)
    stage.manager()
    parent = stage.tenant_resource("acts", home, group(config_map("x")))
    mark = f"service-account.copyhold.dev/{parent['metadata']['uid']}"

    def acts(name: str) -> None:
        stage.ready(parent)
        assert stage.read(parent)["status"]["serviceAccount"] == {"namespace": home, "name": name}
        live = stage.read(config_map("x", namespace=home))
        assert live["metadata"]["annotations"][mark] == f"system:serviceaccount:{home}:{name}"
        assert stage.items(parent)[f"ConfigMap {home}/x"]["status"]["account"] == f"{home}/{name}"

    acts("default")
    stage.edit(parent, serviceAccount={"name": "other"})
    acts("other")
    stage.edit(parent, serviceAccount=None)
    acts("default")


@pytest.mark.e2e
def test_service_account_needs_permissions_in_each_namespace(stage: Stage) -> None:
    home, second = place(stage, "own", "second")
    identity = account(stage, "default", home, ALL)
    stage.manager()
    parent = stage.tenant_resource("reach", home, group(config_map("x")))
    stage.ready(parent, "False")
    reasons = {key: item["status"]["reason"] for key, item in stage.items(parent).items()}
    assert reasons == {f"ConfigMap {home}/x": "Succeeded", f"ConfigMap {second}/x": "Forbidden"}
    stage.grant(identity, ALL, second)
    stage.ready(parent)
    stage.there(config_map("x", namespace=second))


def test_target_fails_without_permissions(stage: Stage) -> None:
    (home,) = place(stage, "own")
    account(stage, "default", home)
    stage.manager()
    parent = stage.tenant_resource("weak", home, group(config_map("x")))
    ready = stage.ready(parent, "False")
    assert (ready["reason"], "failed to apply 1 target" in ready["message"]) == ("Failed", True)
    assert f'ServiceAccount {home}/default cannot patch resource "configmaps"' in ready["message"]
    assert stage.api.get(config_map("x", namespace=home)).status == 404


def test_context_fails_without_read_permission(stage: Stage) -> None:
    (home,) = place(stage, "own")
    account(stage, "default", home, APPLY, TAKE_BACK)
    stage.create(config_map("facts", {"a": "1"}, home))
    stage.manager()
    context = {"resources": [{"index": "facts", "apiVersion": "v1", "kind": "ConfigMap", "name": "facts"}]}
    parent = stage.tenant_resource("weak", home, group(config_map("x", {"a": "{{ context.facts | length }}"}), context=context))
    ready = stage.ready(parent, "False")
    assert 'cannot get resource "configmaps"' in ready["message"]
    assert stage.items(parent) == {}
    assert stage.api.get(config_map("x", namespace=home)).status == 404


@pytest.mark.e2e
def test_copies_fail_without_read_permission(stage: Stage) -> None:
    home, second = place(stage, "own", "second")
    identity = account(stage, "default", home, APPLY, TAKE_BACK)
    for rule in (APPLY, TAKE_BACK):
        stage.grant(identity, rule, second)
    stage.create(config_map("source", {"a": "1"}, home))
    stage.manager()
    parent = stage.tenant_resource(
        "weak", home, group(namespacedItems=[{"apiVersion": "v1", "kind": "ConfigMap", "name": "source"}])
    )
    ready = stage.ready(parent, "False")
    assert 'cannot get resource "configmaps"' in ready["message"]
    assert stage.api.get(config_map("source", namespace=second)).status == 404
    stage.grant(identity, READ, home)
    stage.ready(parent)
    assert stage.read(config_map("source", namespace=second))["data"] == {"a": "1"}


@pytest.mark.e2e
def test_pruning_fails_without_delete_permission(stage: Stage) -> None:
    (home,) = place(stage, "own")
    identity = account(stage, "default", home, APPLY)
    stage.manager()
    parent = stage.tenant_resource("weak", home, group(config_map("x"), config_map("y")))
    stage.ready(parent)
    stage.edit(parent, resources=[group(config_map("x"))])
    ready = stage.ready(parent, "False")
    assert "failed to prune 1 target" in ready["message"]
    assert stage.items(parent)[f"ConfigMap {home}/y"]["status"]["reason"] == "Forbidden"
    stage.api.delete(parent).expect(200)
    reasons = ["Forbidden", "Forbidden"]
    eventually(lambda: [item["status"]["reason"] for item in stage.items(parent).values()] == reasons)
    assert stage.read(parent)["metadata"]["finalizers"] == ["copyhold.dev/cleanup"]
    assert stage.read(config_map("y", namespace=home))
    stage.grant(identity, TAKE_BACK, home)
    stage.gone(parent, timeout=40)
    assert stage.api.get(config_map("y", namespace=home)).status == 404


def test_only_the_impersonated_service_account_may_write_a_created_target(stage: Stage) -> None:
    (home,) = place(stage, "own")
    acting, other = account(stage, "default", home, ALL), account(stage, "other", home, ALL)
    stage.grant_user("alice", ALL, home)
    stage.manager()
    parent = stage.tenant_resource("held", home, group(config_map("x", {"a": "1"})))
    stage.ready(parent)
    target = config_map("x", namespace=home)
    before = stage.read(target)
    for user in ("alice", other.user):
        for reply in (stage.api.as_user(user).merge_patch(target, {"data": {"b": "2"}}), stage.api.as_user(user).delete(target)):
            text = refused(reply, "copyhold-protection")
            assert f"ConfigMap x in namespace {home} is protected by TenantResource {home}/{parent['metadata']['name']}:" in text
    assert stage.read(target) == before
    stage.api.as_user(acting.user).merge_patch(target, {"data": {"b": "2"}}).expect(200)
    assert stage.read(target)["data"] == {"a": "1", "b": "2"}


@pytest.mark.e2e
def test_parent_recovers_when_its_service_account_is_created_later(stage: Stage) -> None:
    (home,) = place(stage, "own")
    stage.manager()
    parent = stage.tenant_resource("late", home, group(config_map("x")), serviceAccount={"name": "late"}, resyncPeriod="0s")
    stage.ready(parent, "False")
    account(stage, "late", home, ALL)
    stage.ready(parent)
    stage.there(config_map("x", namespace=home))
