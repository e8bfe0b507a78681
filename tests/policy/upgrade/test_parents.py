"""The data of a blocked parent stays after an upgrade, even if the Tenants are unreadable at first."""

import pytest

from copyhold.apis.kind import Parent
from copyhold.apis.reasons import Reason
from copyhold.manager.controller.cache import Cache
from copyhold.policy.plan.old_scope import kept_departures
from copyhold.policy.tenancy import Tenancy
from copyhold.policy.upgrade.migrate import migrate
from tests.support.build import OTHER, parent, record, want
from tests.support.stage import config_map, group


def with_status(stored, **fields):
    status = {"observedGeneration": stored.generation} | fields
    return Parent(stored.kind, migrate(stored.kind.group, stored.object | {"status": status}))


def reconciled(stored, status, world, *, left):
    blocked = with_status(parent(), summary="", **status)
    return kept_departures(blocked, blocked.intent(), {stored.key: stored}, world, lambda _: left).get(stored.key, stored)


@pytest.mark.parametrize("left", [True, False])
def test_the_decision_about_data_waits_until_the_tenants_are_known(left):
    claim = record(want(kind="PersistentVolumeClaim"))
    undecided = reconciled(claim, {}, Tenancy({}, {}, unknown="forbidden"), left=False)
    decided = reconciled(undecided, {"appliedSpec": ""}, Tenancy({}, {}), left=left)
    assert (decided.reason == Reason.KEPT_SINCE_UPGRADE) is left
    assert (decided == claim) is not left


def ready(status, reason):
    return {"conditions": [{"type": "Ready", "status": status, "reason": reason}]}


WAITING = ready("False", "DependencyNotReady") | {"stalledAtUpgrade": False}


@pytest.mark.parametrize(
    ("status", "waits"),
    [
        pytest.param({}, True, id="0.4.0"),
        pytest.param(WAITING, True, id="0.6.0"),
        pytest.param(ready("False", "Failed") | {"stalledAtUpgrade": False}, False, id="0.6.0, with another failure"),
        pytest.param({"stalledAtUpgrade": True}, True, id="after the upgrade"),
        pytest.param(ready("True", "Succeeded") | {"stalledAtUpgrade": True}, False, id="Ready since the upgrade"),
        pytest.param(WAITING | {"failures": [{"reason": "DependencyNotReady"}]}, False, id="the wait began later"),
        pytest.param({"format": 8}, False, id="today's format"),
        pytest.param({"stalledAtUpgrade": False}, False, id="not stalled"),
        pytest.param(WAITING | {"observedGeneration": 0}, False, id="edited"),
    ],
)
def test_a_parent_that_waited_for_a_dependency_at_the_upgrade_waits_until_it_is_ready_or_edited(status, waits):
    first = with_status(parent("first", uid=OTHER), conditions=[{"type": "ItemsNotReady", "status": "True"}])
    second = with_status(parent(spec={"dependsOn": [{"name": "first"}], "resources": [group(config_map("x"))]}), **status)
    _, satisfied = Cache(parents={each.uid: each for each in (first, second)}).dependencies(second)
    assert satisfied["first"] is not waits
