"""The data of a blocked parent stays after an upgrade, even if the Tenants are unreadable at first."""

import pytest

from apis.kind import Parent
from apis.reasons import Reason
from manager.controller.cache import Cache
from policy.tenancy import Tenancy
from policy.upgrade.parents import kept_departures
from tests.support.build import OTHER, parent, record, want
from tests.support.stage import config_map, group


def reconciled(stored, status, world, *, left):
    blocked = parent(status={"observedGeneration": 1, "summary": ""} | status)
    return kept_departures(blocked, blocked.intent(), {stored.key: stored}, world, lambda _: left).get(stored.key, stored)


@pytest.mark.parametrize("left", [True, False])
def test_the_decision_about_data_waits_until_the_tenants_are_known(left):
    claim = record(want(kind="PersistentVolumeClaim"))
    undecided = reconciled(claim, {}, Tenancy({}, {}, unknown="forbidden"), left=False)
    decided = reconciled(undecided, {"appliedSpec": ""}, Tenancy({}, {}), left=left)
    assert (decided.reason == Reason.KEPT_SINCE_UPGRADE) is left
    assert (decided == claim) is not left


@pytest.mark.parametrize(
    ("status", "waits"),
    [({}, True), ({"stalledAtUpgrade": True}, True), ({"stalledAtUpgrade": False}, False), ({"observedGeneration": 0}, False)],
)
def test_a_parent_that_waited_for_a_failed_item_at_the_upgrade_waits_until_its_next_edit(status, waits):
    def with_status(stored, **fields):
        return Parent(stored.kind, stored.object | {"status": {"observedGeneration": stored.generation} | fields})

    first = with_status(parent("first", uid=OTHER), conditions=[{"type": "ItemsNotReady", "status": "True"}])
    second = with_status(parent(spec={"dependsOn": [{"name": "first"}], "resources": [group(config_map("x"))]}), **status)
    _, ready = Cache(parents={each.uid: each for each in (first, second)}).dependencies(second)
    assert ready["first"] is not waits
