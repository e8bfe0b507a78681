"""`Group.until`: the targets of a group are pruned from that time on."""

from dataclasses import replace
from datetime import timedelta

import pytest

from copyhold import Group, Policy
from tests.support.api import ref
from tests.support.edits import REFUSED
from tests.support.library import OPEN, TARGET_RULES
from tests.support.stage import config_map

HOUR = timedelta(hours=1)


@pytest.mark.essential
def test_the_targets_are_pruned_at_the_end_and_requeue_after_says_when(shop, clock):
    owner, role = shop.owner(), ref("rbac.authorization.k8s.io/v1", "ClusterRole", shop.stage.name("role"))
    grant = Group("grant", [config_map("grant"), config_map("moved"), role], OPEN, until=clock[0] + HOUR)
    assert shop.settled(owner, grant).requeue_after == 3600
    grant = replace(grant, until=grant.until + HOUR)
    extended = shop.settled(owner, grant)
    assert (extended.requeue_after, extended.changes) == (7200, [])
    clock[0] = grant.until
    lasting = Group("lasting", [config_map("moved")], OPEN)
    planned = {(each.action, each.kind) for each in shop.plan(owner, grant, lasting)}
    assert planned == {("Remove", "ClusterRole"), ("Remove", "ConfigMap")}
    ended = shop.settled(owner, grant, lasting)
    assert (ended.ready, ended.requeue_after, shop.names(), shop.api.get(role).status) == (True, None, ["moved"], 404)


@pytest.mark.e2e
@pytest.mark.parametrize(
    "failing",
    [
        Group("refused", [REFUSED], OPEN),
        Group("nameless", [ref("v1", "ConfigMap", "")], OPEN),
        Group("wrong", [config_map("a")], replace(OPEN, condition="object.")),
    ],
    ids=lambda group: group.name,
)
@pytest.mark.parametrize("passed", [True, False], ids=["passed", "no longer passed"])
def test_a_failure_in_another_group_does_not_delay_the_end(shop, clock, failing, passed):
    owner, grant = shop.owner(), Group("grant", [config_map("grant")], OPEN, until=clock[0] + timedelta(seconds=0.5))
    shop.reconcile(owner, grant)
    groups = [failing, grant] if passed else [failing]
    assert (shop.reconcile(owner, *groups).requeue_after, shop.names()) == (0.5, ["grant"])
    clock[0] = grant.until
    assert ("Remove", "grant") in [(each.action, each.name) for each in shop.plan(owner, *groups)]
    assert (shop.reconcile(owner, *groups).ready, shop.names()) == (False, [])


def test_an_earlier_end_and_a_change_to_orphan_count_in_the_same_call(shop, clock):
    owner = shop.owner()
    shop.reconcile(owner, Group("all", [config_map("kept"), config_map("ended")], OPEN))
    kept = Group("kept", [config_map("kept")], Policy(protect=False, deletion="Orphan"), until=clock[0])
    result = shop.settled(owner, kept, Group("ended", [config_map("ended"), config_map("never")], OPEN, until=clock[0]))
    assert sorted((each.action, each.name) for each in result.changes) == [("Orphan", "kept"), ("Remove", "ended")]


@pytest.mark.e2e
def test_a_refused_end_is_retried_although_another_failure_needs_an_edit(shop, clock):
    shop.log_in(TARGET_RULES[0] | {"verbs": ["get", "create", "patch"]})
    owner, grant = shop.owner(), Group("grant", [config_map("grant")], OPEN, until=clock[0] + HOUR)
    shop.reconcile(owner, grant)
    clock[0] = grant.until
    result = shop.reconcile(owner, grant, Group("wrong", [config_map("a")], replace(OPEN, condition="object.")))
    assert (result.requeue_after is not None, [each.reason for each in result.items]) == (True, ["Forbidden"])


def test_a_group_that_has_ended_is_found_after_the_status_is_lost(shop, clock):
    shop.log_in(*TARGET_RULES)
    owner, grant = shop.owner(), Group("grant", [config_map("grant")], OPEN, until=clock[0] + HOUR)
    shop.reconcile(owner, grant)
    shop.api.merge_patch(owner, {"status": None}, subresource="status").expect(200)
    clock[0] = grant.until
    assert (shop.reconcile(owner, grant).ready, shop.names()) == (True, [])
