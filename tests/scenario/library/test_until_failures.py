"""Access ends at `until`, even if the call fails or skips its other work."""

from contextlib import nullcontext
from dataclasses import replace
from datetime import timedelta

import pytest

import copyhold
from copyhold import Group
from tests.support.api import eventually, ref
from tests.support.library import OPEN
from tests.support.permits import role_binding
from tests.support.stage import RBAC, config_map

HOUR = timedelta(hours=1)
INVALID = Group("invalid", [config_map("invalid", {"key": b"bytes"})], OPEN)
ORPHAN = replace(OPEN, deletion="Orphan")
BIND = {"apiGroups": [RBAC], "resources": ["clusterroles"], "verbs": ["bind"]}
BINDINGS = {"apiGroups": [RBAC], "resources": ["rolebindings"], "verbs": ["get", "create", "patch", "delete"]}


def granted(shop, clock, policy=OPEN, *others, **options):
    """An owner, and its applied group with a binding for one hour."""
    owner = shop.owner()
    grant = Group("grant", [role_binding("grant", shop.home, "view", "alice"), *others], policy, until=clock[0] + HOUR)
    eventually(lambda: shop.reconcile(owner, grant, **options).ready)
    assert has_access(shop)
    return owner, grant


def has_access(shop) -> bool:
    """Whether the binding exists, and has a subject."""
    return bool(shop.api.get(ref(f"{RBAC}/v1", "RoleBinding", "grant", shop.home)).expect(200, 404).body.get("subjects"))


@pytest.mark.e2e
@pytest.mark.parametrize(
    ("groups", "options"),
    [([INVALID], {}), (["text"], {}), ([], {"condition_type": "a b"}), ([], {"service_account": "deployer"})],
    ids=["target", "group", "condition_type", "service_account"],
)
def test_a_wrong_argument_is_raised_after_the_access_has_ended(shop, clock, groups, options):
    shop.log_in(BIND, BINDINGS)
    owner, grant = granted(shop, clock)
    for now, expected in ((clock[0], True), (grant.until, False)):
        clock[0] = now
        with pytest.raises(copyhold.InvalidInput):
            shop.plan(owner, grant, *groups, **options)
        assert has_access(shop)
        with pytest.raises(copyhold.InvalidInput):
            shop.reconcile(owner, grant, *groups, **options)
        assert has_access(shop) == expected
    assert not shop.settled(owner, grant).items


@pytest.mark.essential
def test_protected_access_ends_although_the_generator_of_the_groups_raises(installed, clock):
    owner, grant = granted(installed, clock, copyhold.Policy())
    clock[0] = grant.until
    with copyhold.connect(installed.kubeconfig) as manager, pytest.raises(KeyError, match="missing"):
        manager.reconcile(owner, (owner[name] for name in ["missing"]))
    assert not has_access(installed)


def test_a_failed_call_follows_a_changed_end_and_keeps_data(shop, clock):
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    claim = ref("v1", "PersistentVolumeClaim", "data", shop.home) | {"spec": spec}
    owner, grant = granted(shop, clock, OPEN, claim)
    for now, until, expected in ((grant.until, grant.until + HOUR, True), (clock[0], clock[0], False)):
        clock[0] = now
        with pytest.raises(copyhold.InvalidInput):
            shop.reconcile(owner, replace(grant, targets=[*INVALID.targets, *grant.targets], until=until))
        assert has_access(shop) == expected
    assert "deletionTimestamp" not in shop.stage.read(claim)["metadata"]


@pytest.mark.parametrize("failing", ["namespace", "admission policy", "finalizer"])
def test_a_failed_request_for_another_object_does_not_delay_the_end(shop, clock, failing):
    owner, grant = granted(shop, clock)
    shop.api.merge_patch(owner, {"metadata": {"finalizers": None}}).expect(200)

    def fail(request):
        matches = {
            "namespace": request.path.endswith(f"/namespaces/{shop.home}"),
            "admission policy": "admissionregistration" in request.path,
            "finalizer": request.method == "PATCH",
        }
        if matches[failing]:
            raise copyhold.Unavailable("no response")

    clock[0], shop.before = grant.until, fail
    with pytest.raises(copyhold.Unavailable):
        shop.reconcile(owner, grant)
    assert not has_access(shop)


@pytest.mark.essential
def test_an_outdated_owner_ends_the_access_at_the_recorded_time(shop, clock):
    owner, grant = granted(shop, clock)
    newer = shop.api.merge_patch(owner, {"spec": {"hours": 2}}).expect(200).body
    shop.reconcile(newer, replace(grant, until=grant.until + HOUR))
    for clock[0], expected in ((grant.until, True), (grant.until + HOUR, False)):
        result = shop.reconcile(owner, grant)
        assert (result.reason, has_access(shop)) == ("Stale", expected)
    assert [(change.action, change.name) for change in result.changes] == [("Remove", "grant")]


@pytest.mark.essential
@pytest.mark.parametrize("lost", ["owner", "TargetRecord", "status", "permission"])
def test_without_an_inventory_only_the_owners_bindings_are_deleted(shop, clock, lost):
    owner, grant = granted(shop, clock)
    unmanaged = shop.stage.create(role_binding("unmanaged", shop.home, "view", "bob"))
    groups, outcome = [replace(grant, targets=[*grant.targets, unmanaged])], nullcontext()
    if lost == "owner":
        shop.api.merge_patch(shop.delete(owner), {"metadata": {"finalizers": None}}).expect(200)
    elif lost == "TargetRecord":
        index = {"count": 1, "ready": 1, "shards": [{"name": "missing", "count": 1, "digest": "0"}]}
        shop.api.merge_patch(owner, {"status": {"targetRecords": index}}, subresource="status").expect(200)
    elif lost == "status":
        shop.api.merge_patch(owner, {"status": None}, subresource="status").expect(200)
        groups, outcome = [*groups, INVALID], pytest.raises(copyhold.InvalidInput)
    else:
        shop.stage.grant(shop.stage.service_account("limited"), [BINDINGS], shop.home)
        shop.kubeconfig = shop.access.kubeconfig(shop.folder / "limited", token=shop.access.account_token(shop.home, "limited"))
        outcome = pytest.raises(copyhold.Forbidden)
    clock[0] = grant.until
    with outcome:
        shop.reconcile(owner, *groups)
    assert (has_access(shop), shop.stage.read(unmanaged)) == (False, unmanaged)


def test_the_exception_names_the_access_that_remains(shop, clock):
    shop.log_in(BIND, BINDINGS | {"verbs": ["get", "create", "patch"]})
    owner, grant = granted(shop, clock)
    clock[0] = grant.until
    with pytest.raises(copyhold.InvalidInput, match=r"RoleBinding.*/grant may still grant access.*delete"):
        shop.reconcile(owner, grant, INVALID)


@pytest.mark.e2e
@pytest.mark.parametrize("then", ["ended", "ended with Remove", "withdrawn", "owner deleted"])
def test_orphan_does_not_keep_temporary_access(shop, clock, then):
    owner, grant = granted(shop, clock, ORPHAN, config_map("notes"))
    shop.settled(owner, grant)
    if then.startswith("ended"):
        clock[0] = grant.until
    if then == "owner deleted":
        owner = shop.delete(owner)
    groups = {"ended with Remove": [replace(grant, policy=OPEN)], "withdrawn": []}.get(then, [grant])
    assert ("Remove", "grant") in [(change.action, change.name) for change in shop.plan(owner, *groups)]
    shop.reconcile(owner, *groups)
    assert (has_access(shop), shop.find("notes") is None) == (False, then == "ended with Remove")


@pytest.mark.essential
def test_a_binding_that_a_finalizer_keeps_is_emptied(shop, clock):
    binding = role_binding("robot", shop.home, "view", "")
    binding["subjects"] = [{"kind": "ServiceAccount", "name": "robot", "namespace": shop.home}]
    owner, grant = granted(shop, clock, OPEN, binding)
    shop.api.merge_patch(binding, {"metadata": {"finalizers": ["example.com/hold"]}}).expect(200)
    clock[0] = grant.until
    shop.reconcile(owner, grant)
    assert not shop.api.merge_patch(binding, {"metadata": {"finalizers": None}}).expect(200).body.get("subjects")
