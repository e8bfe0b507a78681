"""The rules for data and access in a call of the library."""

import re
from dataclasses import replace
from datetime import timedelta

import pytest

from copyhold import Group
from copyhold.apis.meta import CONFIRM_PRUNE
from tests.scenario.removal.manifests import REFUSED, binding, claim, exists, namespace, subjects
from tests.support.api import ref
from tests.support.library import OPEN, TARGET_RULES
from tests.support.stage import config_map

HOUR = timedelta(hours=1)

ORPHAN = replace(OPEN, deletion="Orphan")
CONFIRM = replace(OPEN, confirm_deletion=True)


def confirm(shop, owner, result):
    digest = re.search(rf"{CONFIRM_PRUNE}=(\w+)", result.message)[1]
    shop.api.merge_patch(owner, {"metadata": {"annotations": {CONFIRM_PRUNE: digest}}}).expect(200)


@pytest.mark.e2e
@pytest.mark.parametrize("deleting", [False, True])
def test_a_deletion_waits_for_its_confirmation_with_a_minimal_role(shop, deleting):
    shop.log_in(*TARGET_RULES)
    owner = shop.owner()
    shop.settled(owner, Group("a", [config_map("a")], CONFIRM))
    owner = shop.delete(owner) if deleting else owner
    waiting = shop.settled(owner)
    assert (waiting.ready, waiting.finalized, shop.names()) == (False, False, ["a"])
    confirm(shop, owner, waiting)
    assert (shop.reconcile(owner).ready, shop.names()) == (True, [])


@pytest.mark.parametrize("cause", ["removed", "ended", "deleted"])
def test_an_outdated_owner_deletes_no_data(shop, clock, cause):
    owner = shop.owner()
    data = claim(namespace=shop.home)
    shop.reconcile(owner, Group("all", [data, binding("alice")], OPEN, until=clock[0] + HOUR))
    shop.api.merge_patch(owner, {"spec": {"keep": True}}).expect(200)
    if cause == "ended":
        clock[0] += HOUR
    if cause == "deleted":
        shop.delete(owner)

    assert {change.name: change.action for change in shop.plan(owner)} == {"data": "Fail", "team": "Remove"}
    result = shop.reconcile(owner)
    assert ([item.reason for item in result.items], exists(shop.stage, data)) == (["Stale"], True)
    assert result.requeue_after is not None

    owner = shop.stage.read(owner)
    assert [change.deletes_data for change in shop.plan(owner)] == [True]
    shop.reconcile(owner)
    assert not exists(shop.stage, data)


def test_the_deletion_of_an_owner_does_not_outdate_its_copy(shop):
    owner = shop.owner()
    shop.reconcile(owner, Group("all", [claim()], OPEN))
    shop.delete(owner)
    shop.reconcile(owner)
    assert not exists(shop.stage, claim(namespace=shop.home))


@pytest.mark.essential(only="ended")
@pytest.mark.parametrize("content", ["ended", "orphan", "unconfirmed", "lasting", "of another owner"])
def test_until_ends_access_and_keeps_a_namespace_with_a_target_that_stays(shop, clock, content):
    owner = shop.owner()
    space = shop.stage.name("made")
    end = clock[0] + HOUR
    policy = {"orphan": ORPHAN, "unconfirmed": CONFIRM}.get(content, OPEN)
    data = Group("data", [claim(namespace=space)], policy, until=None if content == "lasting" else end)
    groups = [Group("preview", [namespace(shop.stage), binding("alice", namespace=space)], OPEN, until=end)]
    groups += [] if content == "of another owner" else [data]
    assert shop.reconcile(owner, *groups).ready
    if content == "of another owner":
        assert shop.reconcile(shop.owner("other"), data).ready

    clock[0] = end
    planned = {change.kind: change.action for change in shop.plan(owner, *groups)}
    assert (planned.get("Namespace") == "Remove") == (content == "ended")
    result = shop.reconcile(owner, *groups)
    assert (subjects(shop.stage, space), bool(result.warnings)) == (None, content == "orphan")
    assert exists(shop.stage, namespace(shop.stage)) == (content != "ended")
    if content not in ("ended", "orphan"):
        confirm(shop, owner, result)
    shop.reconcile(owner, *groups)
    assert exists(shop.stage, namespace(shop.stage)) == (content == "orphan")


def test_after_until_only_data_waits_for_a_confirmation(shop, clock):
    owner = shop.owner()
    group = Group("all", [claim(), binding("alice", "robot"), config_map("a")], OPEN, until=clock[0] + HOUR)
    shop.reconcile(owner, group)
    clock[0] += HOUR
    result = shop.settled(owner, replace(group, policy=CONFIRM))
    assert [(item.name, item.reason) for item in result.items] == [("data", "PruneBlocked")]


@pytest.mark.parametrize("access", ["passed", "dropped at its end", "dropped earlier"])
@pytest.mark.parametrize("kind", ["ConfigMap", "Secret"])
def test_the_confirmation_of_one_group_keeps_no_data_of_another_past_its_end(shop, clock, access, kind):
    owner = shop.owner()
    token = ref("v1", "Secret", "token", shop.home)
    lasting = Group("lasting", [ref("v1", kind, "lasting")], CONFIRM)
    temporary = Group("access", [token], replace(OPEN, condition="object == null"), until=clock[0] + HOUR)
    assert shop.reconcile(owner, lasting, temporary).ready
    if access == "dropped earlier":  # it may have been renamed, and moved to the other group
        waiting = shop.reconcile(owner, lasting)
        assert exists(shop.stage, token)
        assert waiting.requeue_after <= HOUR.total_seconds()

    clock[0] += HOUR
    groups = [lasting, temporary] if access == "passed" else [lasting]
    assert {change.name: change.action for change in shop.plan(owner, *groups)}["token"] == "Remove"
    assert (shop.reconcile(owner, *groups).ready, exists(shop.stage, token)) == (True, False)


@pytest.mark.parametrize("policy", [OPEN, ORPHAN], ids=["removed", "orphan"])
def test_a_caller_that_may_list_nothing_checks_its_own_contents(shop, policy):
    shop.log_in(everywhere=[TARGET_RULES[0] | {"resources": ["namespaces", "configmaps"]}])
    owner = shop.owner()
    inside = config_map("a", namespace=shop.stage.name("made"))
    assert shop.reconcile(owner, Group("space", [namespace(shop.stage)], OPEN), Group("inside", [inside], policy)).ready
    assert shop.reconcile(owner).ready
    assert exists(shop.stage, namespace(shop.stage)) == (policy is ORPHAN)


@pytest.mark.parametrize(("names", "remaining"), [(["alice"], None), (["alice", "robot"], ["robot"])])
def test_a_failed_target_does_not_delay_the_end_of_access(shop, names, remaining):
    owner = shop.owner()
    shop.reconcile(owner, Group("all", [binding(*names)], OPEN))
    shop.reconcile(owner, Group("all", [REFUSED], OPEN))
    assert subjects(shop.stage, shop.home) == remaining
