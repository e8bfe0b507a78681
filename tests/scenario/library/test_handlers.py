"""An owner has one inventory, so a call with another `condition_type` must not prune the targets of the first."""

import pytest

from copyhold import Group, InvalidInput
from tests.support.api import ref
from tests.support.library import OPEN
from tests.support.stage import RBAC, config_map

A, B = (Group(name, [config_map(name)], OPEN) for name in "ab")


def set_status(shop, owner, **fields):
    shop.api.merge_patch(owner, {"status": fields}, subresource="status").expect(200)


@pytest.mark.e2e
def test_a_second_handler_is_refused_until_the_owner_is_deleted(shop):
    owner = shop.owner()
    shop.reconcile(owner, condition_type="BReady")
    shop.settled(owner, A, condition_type="AReady")
    for call in (shop.plan, shop.reconcile):
        with pytest.raises(InvalidInput, match=f"BReady would prune ConfigMap {shop.home}/a.*AReady.*all groups in one call"):
            call(owner, B, condition_type="BReady")
        assert not any(request.writes for request in shop.sent)

    assert shop.reconcile(shop.delete(owner), B, condition_type="BReady").finalized
    assert shop.names() == []


def test_a_second_handler_is_refused_for_a_large_inventory(installed, monkeypatch):
    monkeypatch.setattr("copyhold.policy.state.layout.INLINE", 1)
    owner = installed.owner()
    installed.reconcile(owner, condition_type="Other")
    installed.settled(owner, A, B)
    assert "targetRecords" in installed.stage.read(owner)["status"]
    with pytest.raises(InvalidInput, match="all groups in one call"):
        installed.reconcile(owner, B, condition_type="Other")
    assert installed.reconcile(installed.delete(owner)).finalized


def test_an_inventory_of_an_earlier_release_stays_with_its_handler(shop):
    owner = shop.owner()
    shop.reconcile(owner, A)
    [item] = shop.stage.read(owner)["status"]["processedItems"]
    del item["conditionType"]
    set_status(shop, owner, processedItems=[item])

    shop.reconcile(owner, A)
    assert not any(request.writes for request in shop.sent)
    with pytest.raises(InvalidInput, match="all groups in one call"):
        shop.reconcile(owner, B, condition_type="BReady")
    shop.reconcile(owner, B)
    assert shop.names() == ["b"]


def test_a_renamed_condition_takes_over_the_inventory(shop):
    owner = shop.owner()
    role = Group("role", [ref(f"{RBAC}/v1", "ClusterRole", shop.home)], OPEN)
    shop.reconcile(owner, A, role)
    assert shop.settled(owner, A, role, condition_type="TargetsReady").ready
    shop.reconcile(owner, B, condition_type="TargetsReady")
    assert shop.names() == ["b"]


@pytest.mark.parametrize("conditions", [[], [{"type": "Ready", "status": "True", "reason": "Serving"}]])
def test_a_rename_may_prune_once_the_old_condition_is_removed_or_overwritten(shop, conditions):
    owner = shop.owner()
    shop.reconcile(owner, A)
    set_status(shop, owner, conditions=conditions)
    assert shop.reconcile(owner, B, condition_type="TargetsReady").ready
    assert shop.names() == ["b"]
