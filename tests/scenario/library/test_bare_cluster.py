"""The Python library on a cluster where nothing of Copyhold is installed."""

import asyncio
from base64 import b64encode
from dataclasses import replace
from datetime import datetime, timedelta

import pytest

import copyhold
from copyhold import Group, Policy
from copyhold.apis.meta import FINALIZER, PROTECTED
from tests.support.api import Manifest, eventually, ref
from tests.support.library import GROUP, OPEN, TARGET_RULES, Request, Shop, define, definition, secret
from tests.support.rbac import allowed
from tests.support.stage import config_map


def maps(*names: str, value: str = "1", policy: Policy = OPEN) -> Group:
    return Group("maps", [config_map(name, {"a": value}) for name in names], policy)


def actions(changes: list[copyhold.Change]) -> dict[str, str]:
    """The action for each name."""
    return {change.name: change.action for change in changes}


def test_targets_are_created_changed_pruned_and_cleaned_up(shop: Shop, capsys: pytest.CaptureFixture[str]) -> None:
    shop.log_in(*TARGET_RULES)
    owner = shop.owner()
    key = Group("key", [secret("key", "first")], Policy(deletion="Orphan", condition="object == null", protect=False))
    steps = [
        (maps("a", "b", value="{{ 1 }}"), {"a": "Create", "b": "Create", "key": "Create"}),
        (maps("a", "b", value="2"), {"a": "Apply", "b": "Apply"}),
        (maps("a", value="2"), {"b": "Remove"}),
    ]
    for group, expected in steps:
        assert actions(shop.plan(owner, group, key)) == expected
        result = shop.settled(owner, group, key)
        assert (result.ready, result.warnings, result.requeue_after, actions(result.changes)) == (True, [], None, expected)
        assert shop.find("a")["data"] == group.targets[0]["data"]
        assert shop.plan(owner, group, key) == []
    assert not any("Impersonate" in request.headers for request in shop.sent)
    live = shop.stage.read(owner)
    assert live["metadata"]["finalizers"] == [FINALIZER]
    assert sorted(live["status"]) == ["conditions", "processedItems"]
    assert [item["name"] for item in live["status"]["processedItems"]] == [item.name for item in result.items] == ["a", "key"]

    deleted = shop.delete(owner)
    assert actions(shop.plan(deleted)) == {"a": "Remove", "key": "Orphan"}
    result = shop.settled(deleted, Group("broken", [{"data": object}]))
    assert (result.ready, result.finalized, result.items, result.requeue_after) == (True, True, [], None)
    assert (shop.api.get(owner).status, shop.names()) == (404, [])
    assert "labels" not in shop.find("key", "Secret")["metadata"]
    assert capsys.readouterr().out == ""


def test_missing_protection_is_reported(shop: Shop) -> None:
    owner = shop.owner()
    result = shop.settled(owner, maps("a", policy=Policy()))
    [warning] = result.warnings
    assert result.ready
    assert warning.startswith("policy.protect has no effect, because the cluster has no admission policy")
    status = shop.stage.read(owner)["status"]
    assert status["conditions"][0]["message"] == result.message == f"reconciled 1 target; {warning}"
    assert status["processedItems"][0]["status"]["policy"]["protect"] is False
    assert PROTECTED not in shop.find("a")["metadata"]["labels"]


def test_the_owners_status_stays_even_if_it_is_written_during_the_call(shop: Shop) -> None:
    """The owner has `size` and `records`, which are also status fields of a TenantResource."""
    owner = shop.owner()
    own = {"endpoint": "db:5432", "size": "10Gi", "records": 3}
    added: list[Manifest] = []

    def interfere(request: Request) -> None:
        if request.writes and request.path.endswith("/status") and len(added) < 3:
            added.append({"type": f"Own{len(added)}", "status": "True"})
            conditions = [*shop.stage.read(owner).get("status", {}).get("conditions", ()), added[-1]]
            shop.api.merge_patch(owner, {"status": own | {"conditions": conditions}}, subresource="status").expect(200)

    shop.before = interfere
    assert shop.settled(owner, maps("a")).ready
    status = shop.stage.read(owner)["status"]
    assert status.items() >= own.items()
    assert [each for each in status["conditions"] if each["type"] != "Ready"] == added
    assert len(added) == 3


@pytest.mark.e2e
def test_every_policy_applies(shop: Shop) -> None:
    owner = shop.owner()
    shop.api.create(config_map("theirs", {"a": "0", "own": "x"}, shop.home)).expect(201)
    refused = shop.settled(owner, maps("theirs", "mine"))
    assert [(item.name, item.ready, item.reason) for item in refused.items] == [
        ("mine", True, "Succeeded"),
        ("theirs", False, "Foreign"),
    ]
    assert (refused.ready, refused.requeue_after) == (False, 1.0)
    merging = maps("theirs", policy=replace(OPEN, creation="Merge"))
    assert [(each.action, each.fields) for each in shop.plan(owner, merging) if each.name == "theirs"] == [
        ("Conflict", (".data.a",))
    ]
    assert [item.reason for item in shop.reconcile(owner, merging).items] == ["FieldTaken"]
    assert shop.settled(owner, replace(merging, policy=replace(merging.policy, force=True))).ready

    account = ref("v1", "ServiceAccount", "default", shop.home)
    shop.api.merge_patch(account, {"imagePullSecrets": [{"name": "theirs"}]}).expect(200)
    lists = Policy(creation="Merge", merge_lists=[".imagePullSecrets"], protect=False)
    pull = Group("pull", [account | {"imagePullSecrets": [{"name": "mine"}]}], lists)
    for value in ("1", "2"):
        fixed = Group("fixed", [secret("fixed", value) | {"immutable": True}], replace(OPEN, recreate=True))
        assert shop.settled(owner, pull, fixed).ready
        assert shop.find("fixed", "Secret")["data"] == {"key": b64encode(value.encode()).decode()}
    assert shop.stage.read(account)["imagePullSecrets"] == [{"name": "theirs"}, {"name": "mine"}]
    assert shop.find("theirs")["data"] == {"own": "x"}
    assert shop.settled(owner).ready
    assert shop.stage.read(account)["imagePullSecrets"] == [{"name": "theirs"}]


def test_a_condition_that_withholds_new_content_is_reported(shop: Shop) -> None:
    owner, once = shop.owner(), replace(OPEN, condition="object == null")
    shop.settled(owner, maps("a", policy=once))
    assert [item.reason for item in shop.settled(owner, maps("a", value="2", policy=once)).items] == ["ConditionNotMet"]
    shop.api.delete(shop.find("a")).expect(200)
    shop.settled(owner, maps("a", value="2", policy=once))
    assert shop.find("a")["data"] == {"a": "2"}
    never = shop.settled(owner, maps("b", policy=replace(OPEN, condition="false")))
    assert (never.ready, never.requeue_after, shop.names()) == (True, None, [])


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("group", "says", "retried"),
    [
        (
            Group("x", [{"apiVersion": "v1", "kind": "ConfigMap"}], OPEN),
            "groups[1].targets[0]: v1/ConfigMap: metadata is missing",
            False,
        ),
        (Group("x", [ref("v1", "Configmap", "x")], OPEN), "did you mean", True),
        (
            maps("x", policy=replace(OPEN, condition="object ==")),
            "groups[1].policy.condition: the CEL expression does not",
            False,
        ),
        (Group("x", [config_map("x", {"a": "1"}), config_map("x", {"a": "2"})], OPEN), "data.a", False),
    ],
)
def test_nothing_is_pruned_while_a_group_is_invalid(shop: Shop, group: Group, says: str, retried: bool) -> None:
    """Guarantee 3."""
    owner = shop.owner()
    shop.reconcile(owner, maps("old"))
    assert [change.action for change in shop.plan(owner, Group("empty"), group) if says in change.message] == ["Fail"]
    result = shop.settled(owner, Group("empty"), group)
    assert (result.ready, result.requeue_after is not None, shop.names()) == (False, retried, ["old"])
    assert says in result.message
    assert "render" not in result.message.partition(":")[0]


KEPT = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
NAMED = {"type": "object", "properties": {"kind": {"type": "string"}, "name": {"type": "string"}}}
LISTED = {"type": "array", "items": KEPT}


@pytest.mark.parametrize(
    ("crd", "says"),
    [
        (definition("Pruning", {"type": "object", "properties": {"conditions": LISTED}}), "would prune status.processedItems:"),
        (
            definition("Partial", {"type": "object", "properties": {"processedItems": {"type": "array", "items": NAMED}}}),
            "would prune status.processedItems and status.conditions:",
        ),
        (definition("Strict", KEPT | {"required": ["phase"], "properties": {"phase": {"type": "string"}}}), "status.phase"),
        (definition("Plain", subresources={}), "has no status subresource: add `subresources: {status: {}}`"),
    ],
    ids=["pruned", "partly pruned", "required field", "no subresource"],
)
def test_unsuitable_crd_is_refused_before_any_write(shop: Shop, crd: Manifest, says: str) -> None:
    define(shop.api, crd)
    owner = shop.owner(kind=crd["spec"]["names"]["kind"], finalizers=["example.com/operator"])
    with pytest.raises(copyhold.InvalidOwner) as raised:
        shop.reconcile(owner, maps("a"))
    assert says in str(raised.value)
    assert "subresource" in says or "  processedItems:\n    type: array\n" in str(raised.value)
    assert (shop.stage.read(owner), shop.names()) == (owner, [])
    assert shop.settled(shop.delete(owner), maps("a")).finalized


def test_a_cluster_scoped_owner_with_short_conditions_works(shop: Shop) -> None:
    """The schema prunes `observedGeneration` and `lastTransitionTime`, which must not cause a write at each call."""
    short = {"type": "object", "properties": {name: {"type": "string"} for name in ("type", "status", "reason", "message")}}
    status = {"type": "object", "properties": {"processedItems": LISTED, "conditions": {"type": "array", "items": short}}}
    define(shop.api, definition("Region", status, scope="Cluster"))
    owner = shop.stage.create(ref(f"{GROUP}/v1", "Region", shop.home) | {"spec": {}})
    space = shop.stage.name("region")
    targets = [config_map("a", namespace=space), ref("v1", "Namespace", space)]
    assert shop.settled(owner, Group("all", targets, OPEN)).ready
    said = shop.settled(owner, Group("all", [*targets, config_map("b")], OPEN)).message
    assert said.endswith("groups[0].targets[2]: metadata.namespace is missing: set it, because the owner is cluster-scoped")
    shop.api.delete(targets[1]).expect(200, 202)


@pytest.mark.e2e
def test_more_than_200_targets_are_refused_and_200_can_be_replaced(shop: Shop, monkeypatch: pytest.MonkeyPatch) -> None:
    """The limit is lowered to three, which keeps the test quick."""
    monkeypatch.setattr("copyhold.policy.state.layout.INLINE", 3)
    owner = shop.owner()
    for before, stays in ((maps(), []), (maps("a", "b", "c"), ["a", "b", "c"]), (maps("d", "e", "f"), ["d", "e", "f"])):
        assert shop.settled(owner, before).ready
        [planned] = shop.plan(owner, maps("w", "x", "y", "z"))
        result = shop.settled(owner, maps("w", "x", "y", "z"))
        assert (result.ready, result.requeue_after is None, shop.names()) == (False, False, stays)
        assert "more than 200 targets needs TargetRecords: install Copyhold's CRDs" in result.message == planned.message
        assert shop.stage.read(owner)["status"]["conditions"][0]["message"] == result.message


def test_a_service_account_is_impersonated_without_the_extra(shop: Shop) -> None:
    deployer = shop.stage.service_account("deployer")
    shop.log_in({"apiGroups": [""], "resources": ["serviceaccounts"], "verbs": ["impersonate"]})
    owner, account = shop.owner(), f"{shop.home}/deployer"
    denied = shop.reconcile(owner, maps("a"), service_account=account)
    assert (denied.ready, denied.requeue_after) == (False, 1.0)
    assert f"ServiceAccount {account} cannot get resource" in denied.message
    assert "copyhold rbac" not in denied.message
    shop.stage.grant(deployer, TARGET_RULES, shop.home)
    assert shop.settled(owner, maps("a"), service_account=account).ready
    assert shop.reconcile(shop.delete(owner)).finalized is False  # the caller itself may not even read the target
    assert shop.reconcile(owner, service_account=account).finalized
    assert shop.names() == []


def test_a_deleted_owner_gives_up_after_its_service_account_is_deleted(shop: Shop, monkeypatch: pytest.MonkeyPatch) -> None:
    """The grace period counts from the deletion of the owner, because a call keeps no state."""
    space = shop.stage.namespace("deployer")
    shop.stage.grant(shop.stage.service_account("deployer", space), TARGET_RULES, shop.home)
    binding, owner, account = shop.stage.made[-1], shop.owner(), f"{space}/deployer"
    shop.reconcile(owner, maps("a"), service_account=account)
    for each in (binding, ref("v1", "ServiceAccount", "deployer", space)):
        shop.stage.delete(each)
    user = f"system:serviceaccount:{space}:deployer"
    eventually(lambda: not allowed(shop.api, user, verb="delete", resource="configmaps", namespace=shop.home))
    deleted = shop.delete(owner)
    start = datetime.fromisoformat(deleted["metadata"]["deletionTimestamp"])
    monkeypatch.setattr("copyhold.manager.library.call._now", lambda: start + timedelta(seconds=59))
    assert [item.reason for item in shop.reconcile(deleted, service_account=account).items] == ["AccountMissing"]
    monkeypatch.setattr("copyhold.manager.library.call._now", lambda: start + timedelta(seconds=60))
    result = shop.reconcile(deleted, service_account=account)
    assert (result.finalized, shop.api.get(owner).status, shop.names()) == (True, 404, ["a"])
    assert f"copyhold release ConfigMap a --namespace {shop.home}" in result.warnings[0]
    assert result.message == result.warnings[0]


def test_a_deleted_owner_waits_for_its_targets_and_outlives_the_cleanup(shop: Shop) -> None:
    owner = shop.owner(finalizers=["example.com/operator"])
    shop.settled(owner, Group("held", [config_map("a", finalizers=["example.com/hold"])], OPEN))
    waiting = shop.reconcile(shop.delete(owner))
    assert (waiting.ready, waiting.finalized, waiting.requeue_after) == (False, False, 1.0)
    assert waiting.message.startswith(f"waiting for the deletion of 1 target: ConfigMap {shop.home}/a: ")
    assert "the finalizer example.com/hold" in waiting.message
    shop.api.merge_patch(shop.find("a"), {"metadata": {"finalizers": None}}).expect(200)
    assert shop.settled(owner, maps("never")).finalized
    live = shop.stage.read(owner)
    assert (live["metadata"]["finalizers"], live["status"]["processedItems"], shop.names()) == (["example.com/operator"], [], [])


def test_a_target_in_a_terminating_namespace_is_not_ready(shop: Shop) -> None:
    """The controller would drop such a namespace from the scope, but here the caller has asked for the target."""
    owner, space = shop.owner(), shop.stage.namespace("ending")
    hold = shop.api.create(config_map("hold", namespace=space, finalizers=["example.com/hold"])).expect(201).body
    shop.api.delete(ref("v1", "Namespace", space)).expect(200, 202)
    result = shop.settled(owner, Group("far", [config_map("a", namespace=space)], OPEN))
    assert (result.ready, [item.reason for item in result.items]) == (False, ["Terminating"])
    assert result.requeue_after is not None
    shop.api.merge_patch(hold, {"metadata": {"finalizers": None}}).expect(200)


@pytest.mark.e2e
@pytest.mark.parametrize("condition", [None, "object == null"])
def test_a_lost_status_is_recovered_with_the_deletion_policy(shop: Shop, condition: str | None) -> None:
    shop.log_in(*TARGET_RULES, {"apiGroups": [""], "resources": ["configmaps"], "verbs": ["list"]})
    owner, key = shop.owner(), Group("key", [secret("key", "1")], OPEN)
    remove, orphan = replace(OPEN, condition=condition), replace(OPEN, condition=condition, deletion="Orphan")
    shop.settled(owner, maps("a", policy=orphan), maps("b", policy=remove), key)
    shop.settled(owner, maps("a", policy=remove), maps("b", policy=orphan), key)
    shop.api.replace(shop.stage.read(owner) | {"status": {"endpoint": "db"}}, subresource="status").expect(200)
    assert actions(shop.reconcile(shop.delete(owner), key).changes) == {"a": "Remove", "b": "Orphan", "key": "Remove"}
    assert "annotations" not in shop.find("b")["metadata"]


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("target", "says", "delay"),
    [
        (config_map("a", namespace="nowhere"), "Absent: namespace nowhere does not exist: create it", 1.0),
        (config_map("Not_A_Name"), "metadata.name: Invalid value", None),
    ],
)
def test_a_refused_target_does_not_rewrite_the_status(shop: Shop, target: Manifest, says: str, delay: float | None) -> None:
    """An operator that reacts to status changes would otherwise run in a loop."""
    owner = shop.owner()
    first = shop.reconcile(owner, Group("refused", [target], OPEN))
    assert (first.ready, says in first.message, first.requeue_after) == (False, True, delay)
    stored = shop.stage.read(owner)
    second = shop.reconcile(owner, Group("refused", [target], OPEN))
    assert (second.items, second.requeue_after is None, shop.stage.read(owner)) == (first.items, delay is None, stored)
    assert shop.settled(owner, maps("a")).ready


def test_a_target_that_cannot_be_read_for_pruning_is_a_failure(shop: Shop) -> None:
    owner = shop.owner()
    shop.reconcile(owner, maps("a"))
    shop.log_in()
    result = shop.settled(owner)
    assert (result.ready, result.requeue_after, shop.names()) == (False, 1.0, ["a"])
    assert result.message.startswith(f"failed to prune 1 target: ConfigMap {shop.home}/a: Forbidden: ")


def test_an_owner_that_is_created_again_with_its_status_deletes_its_targets(shop: Shop) -> None:
    """The metadata of the previous owner must not count as that of a second owner."""
    old = shop.owner()
    shop.reconcile(old, maps("a", "b"))
    status = shop.api.merge_patch(old, {"metadata": {"finalizers": None}}).expect(200).body["status"]
    shop.stage.delete(old)
    new = shop.api.merge_patch(shop.owner(), {"status": status}, subresource="status").expect(200).body
    assert actions(shop.settled(new, maps("a")).changes) == {"a": "Apply", "b": "Remove"}
    assert actions(shop.reconcile(shop.delete(new)).changes) == {"a": "Remove"}


@pytest.mark.e2e
def test_an_outdated_or_deleted_owner_changes_nothing(shop: Shop) -> None:
    old = shop.owner()
    new = shop.api.merge_patch(old, {"spec": {"version": 2}}).expect(200).body
    shop.reconcile(new, maps("new"))
    assert [(change.action, change.reason) for change in shop.plan(old, maps("old"))] == [("Fail", "Stale")]
    outdated = shop.settled(old, maps("old"))
    assert (outdated.ready, outdated.reason, shop.names()) == (False, "Stale", ["new"])
    shop.api.merge_patch(old, {"metadata": {"finalizers": None}}).expect(200)
    shop.stage.delete(old)
    unsaved = ref(old["apiVersion"], "Database", "orders", shop.home)
    assert actions(shop.plan(unsaved, maps("other"))) == {"other": "Create"}
    with pytest.raises(copyhold.InvalidOwner, match="does not exist: create it first"):
        shop.reconcile(unsaved, maps("other"))
    namesake = shop.owner()
    gone = shop.settled(new, maps("other"))
    assert (gone.ready, gone.finalized, shop.stage.read(namesake)) == (False, True, namesake)
    assert [change.reason for change in shop.settled(namesake, maps("new")).changes] == ["Restored"]
    assert actions(shop.reconcile(shop.delete(namesake)).changes) == {"new": "Remove"}


def test_an_owner_that_the_caller_may_not_use_raises(shop: Shop) -> None:
    owner = shop.owner()
    with pytest.raises(copyhold.InvalidOwner, match="the server has no such kind"):
        shop.reconcile(owner | {"kind": "Databse"})
    shop.kubeconfig = shop.access.kubeconfig(shop.folder / "alice", as_user="alice")
    with pytest.raises(copyhold.Forbidden, match="the caller needs get and patch on databases, and patch on databases/status"):
        shop.reconcile(owner)


async def test_concurrent_calls_for_one_owner_wait_for_each_other(shop: Shop) -> None:
    """kopf runs timers concurrently with handlers, and each may open its own connection."""

    async def call(name: str) -> copyhold.Result:
        async with copyhold.connect(shop.kubeconfig) as manager:
            return await manager.reconcile(owner, [maps(name)])

    owner = shop.owner()
    results = await asyncio.gather(*map(call, "abcdef"))
    assert all(result.ready for result in results)
    assert shop.names() == [item["name"] for item in shop.stage.read(owner)["status"]["processedItems"]]
    assert len(shop.names()) == 1
