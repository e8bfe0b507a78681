"""The data of a blocked parent stays after an upgrade, even if the Tenants are unreadable at first."""

import pytest

from apis.reasons import Reason
from policy.plan.upgrade import kept_departures
from policy.tenancy import Tenancy
from tests.support.build import parent, record, want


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
