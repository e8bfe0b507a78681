"""Which ServiceAccount is impersonated for a parent, and what happens if it lacks permissions."""

from collections.abc import Sequence

import pytest

from copyhold.apis.intent import Identity
from copyhold.policy.account import Accounts
from tests.support.api import Manifest, eventually
from tests.support.ownership import hold_of
from tests.support.stage import Stage, config_map, group


def rights(*verbs: str, resource: str = "configmaps") -> list[Manifest]:
    """Rules over one resource of the core group."""
    return [{"apiGroups": [""], "resources": [resource], "verbs": list(verbs)}]


APPLY = rights("create", "patch")
TAKE_BACK = rights("delete")


def place(stage: Stage) -> tuple[str, Manifest]:
    """A namespace of a tenant, and the fields of a GlobalTenantResource that select the tenant."""
    tenant = stage.tenant("solar", of=stage.mark)
    return stage.namespace("space", tenant), {"tenantSelector": {"matchLabels": {"of": stage.mark}}}


def account(stage: Stage, word: str, *rules: Sequence[Manifest]) -> Identity:
    """A ServiceAccount of this test with these cluster-wide permissions."""
    identity = stage.service_account(word)
    for rule in rules:
        stage.grant(identity, list(rule))
    return identity


def named(identity: Identity) -> Manifest:
    """`spec.serviceAccount`."""
    return {"name": identity.name, "namespace": identity.namespace}


def test_status_shows_the_impersonated_service_account(stage: Stage) -> None:
    namespace, selected = place(stage)
    other = account(stage, "other", APPLY, TAKE_BACK)
    stage.manager()
    parent = stage.global_resource("acts", group(config_map("x")), serviceAccount=None, **selected)
    stage.ready(parent)
    assert stage.read(parent)["status"]["serviceAccount"] == named(stage.account)
    stage.edit(parent, serviceAccount=named(other))
    stage.ready(parent)
    assert stage.read(parent)["status"]["serviceAccount"] == named(other)
    mark = f"service-account.copyhold.dev/{parent['metadata']['uid']}"
    live = stage.becomes(config_map("x", namespace=namespace), lambda live: live["metadata"]["annotations"][mark] == other.user)
    assert hold_of(live, parent) == "created"
    assert stage.items(parent)[f"ConfigMap {namespace}/x"]["status"]["account"] == f"{other.namespace}/{other.name}"


def test_parent_without_a_service_account_is_blocked_and_reports_the_remedy(stage: Stage) -> None:
    namespace, selected = place(stage)
    stage.manager(accounts=Accounts())
    parent = stage.global_resource("none", group(config_map("x")), serviceAccount=None, **selected)
    ready = stage.ready(parent, "False")
    assert ready["reason"] == "AccountMissing"
    assert "set spec.serviceAccount" in ready["message"]
    assert "--default-service-account" in ready["message"]
    assert stage.condition(parent, "Stalled")["status"] == "False"
    assert stage.api.get(config_map("x", namespace=namespace)).status == 404
    assert "finalizers" not in stage.read(parent)["metadata"]
    stage.edit(parent, serviceAccount=named(stage.account))
    stage.ready(parent)


@pytest.mark.e2e
def test_copies_fail_until_the_service_account_may_read_the_sources(stage: Stage) -> None:
    namespace, selected = place(stage)
    weak = account(stage, "weak", APPLY, TAKE_BACK)
    stage.create(config_map("source", {"a": "1"}, stage.home))
    stage.manager()
    copies = [{"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "name": "source"}]
    parent = stage.global_resource("copies", group(namespacedItems=copies), serviceAccount=named(weak), **selected)
    ready = stage.ready(parent, "False")
    assert ready["reason"] == "Failed"
    assert f'ServiceAccount {weak.namespace}/{weak.name} cannot get resource "configmaps"' in ready["message"]
    assert stage.api.get(config_map("source", namespace=namespace)).status == 404
    assert stage.condition(parent, "Stalled")["status"] == "False"
    stage.grant(weak, rights("get"), stage.home)
    stage.ready(parent)
    assert stage.read(config_map("source", namespace=namespace))["data"] == {"a": "1"}


def test_copies_fail_if_the_default_service_account_may_not_read_the_sources(stage: Stage) -> None:
    namespace, selected = place(stage)
    weak = account(stage, "weak", APPLY, TAKE_BACK)
    stage.create(config_map("source", {"a": "1"}, stage.home, labels={"share": "yes"}))
    stage.manager(accounts=Accounts(default=weak))
    copies = [{"apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "selector": {"matchLabels": {"share": "yes"}}}]
    parent = stage.global_resource("copies", group(namespacedItems=copies), serviceAccount=None, **selected)
    ready = stage.ready(parent, "False")
    assert ready["reason"] == "Failed"
    assert f'ServiceAccount {weak.namespace}/{weak.name} cannot list resource "configmaps"' in ready["message"]
    assert stage.read(parent)["status"]["serviceAccount"] == named(weak)
    assert stage.api.get(config_map("source", namespace=namespace)).status == 404


@pytest.mark.essential
def test_parent_fails_until_the_service_account_may_create_the_targets(stage: Stage) -> None:
    namespace, selected = place(stage)
    weak = account(stage, "weak", rights("patch"), TAKE_BACK)
    stage.manager()
    parent = stage.global_resource("creates", group(config_map("x")), serviceAccount=named(weak), **selected)
    ready = stage.ready(parent, "False")
    assert ready["reason"] == "Failed"
    assert "failed to apply 1 target" in ready["message"]
    item = stage.items(parent)[f"ConfigMap {namespace}/x"]
    assert (item["status"]["status"], item["status"]["reason"]) == ("False", "Forbidden")
    assert f"ServiceAccount {weak.namespace}/{weak.name}" in item["status"]["message"]
    assert "lastApply" not in item["status"]
    assert stage.api.get(config_map("x", namespace=namespace)).status == 404
    stage.grant(weak, rights("create"), namespace)
    stage.ready(parent)
    assert hold_of(stage.read(config_map("x", namespace=namespace)), parent) == "created"


@pytest.mark.e2e
def test_group_with_a_forbidden_context_is_not_applied(stage: Stage) -> None:
    """Capsule aborts the whole reconcile. Copyhold still applies the groups that need no context."""
    namespace, selected = place(stage)
    weak = account(stage, "weak", APPLY, TAKE_BACK)
    stage.create(config_map("facts", {"a": "1"}, stage.home))
    stage.manager()
    facts = {"index": "facts", "apiVersion": "v1", "kind": "ConfigMap", "namespace": stage.home, "name": "facts"}
    needing = config_map("needs", {"a": "{{ context.facts[0].data.a }}"})
    parent = stage.global_resource(
        "context",
        group(needing, config_map("beside"), context={"resources": [facts]}),
        group(config_map("independent")),
        serviceAccount=named(weak),
        **selected,
    )
    ready = stage.ready(parent, "False")
    assert ready["reason"] == "Failed"
    assert f'ServiceAccount {weak.namespace}/{weak.name} cannot get resource "configmaps"' in ready["message"]
    assert list(stage.items(parent)) == [f"ConfigMap {namespace}/independent"]
    for name in ("needs", "beside"):
        assert stage.api.get(config_map(name, namespace=namespace)).status == 404
    stage.grant(weak, rights("get"), stage.home)
    stage.ready(parent)
    assert stage.read(config_map("needs", namespace=namespace))["data"] == {"a": "1"}


@pytest.mark.e2e
def test_forbidden_deletion_keeps_the_status_item_and_the_finalizer(stage: Stage) -> None:
    namespace, selected = place(stage)
    weak = account(stage, "weak", APPLY)
    stage.manager()
    parent = stage.global_resource("keeps", group(config_map("x"), config_map("y")), serviceAccount=named(weak), **selected)
    stage.ready(parent)
    stage.edit(parent, resources=[group(config_map("x", {"a": "1"}))])
    ready = stage.ready(parent, "False")
    assert ready["reason"] == "Failed"
    assert "failed to prune 1 target" in ready["message"]
    item = stage.items(parent)[f"ConfigMap {namespace}/y"]
    assert (item["status"]["status"], item["status"]["reason"]) == ("False", "Forbidden")
    # A failed prune blocks nothing else.
    assert stage.read(config_map("x", namespace=namespace))["data"] == {"a": "1"}
    stage.api.delete(parent).expect(200)

    def both_failed() -> bool:
        items = stage.items(parent).values()
        return [item["status"]["reason"] for item in items] == ["Forbidden", "Forbidden"]

    eventually(both_failed)
    live = stage.read(parent)
    assert live["metadata"]["finalizers"] == ["copyhold.dev/cleanup"]
    assert all(stage.read(config_map(name, namespace=namespace)) for name in ("x", "y"))
    stage.grant(weak, TAKE_BACK, namespace)
    stage.gone(parent, timeout=40)
    assert all(stage.api.get(config_map(name, namespace=namespace)).status == 404 for name in ("x", "y"))


def test_change_of_the_service_account_alone_updates_the_targets(stage: Stage) -> None:
    namespace, selected = place(stage)
    old, new = (account(stage, word, rights("create", "patch", "delete", "get")) for word in ("old", "new"))
    stage.manager()
    parent = stage.global_resource("turns", group(config_map("x")), serviceAccount=named(old), **selected)
    stage.ready(parent)
    target = config_map("x", namespace=namespace)
    stage.api.as_user(old.user).merge_patch(target, {"data": {"a": "1"}}).expect(200)
    stage.edit(parent, serviceAccount=named(new))
    stage.ready(parent)
    reply = stage.api.as_user(old.user).merge_patch(target, {"data": {"a": "2"}}).expect(403)
    assert "is protected by" in reply.message
    stage.api.as_user(new.user).merge_patch(target, {"data": {"a": "3"}}).expect(200)
