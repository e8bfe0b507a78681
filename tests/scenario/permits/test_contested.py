"""A target of an active permit that another client keeps deleting."""

import pytest

from tests.support.api import ref
from tests.support.contest import delete_until_contested
from tests.support.permits import Permits, config_map


@pytest.mark.soak
def test_repeatedly_deleted_target_is_contested_and_the_permit_stays_active(permits: Permits) -> None:
    stage, target = permits.stage, ref("v1", "ConfigMap", "temporary", permits.home)
    stage.manager(permits=True)
    permit = permits.asked(permits.template("reader", config_map(protect=False), defaultDuration="1h"))
    permits.approve(permit)
    permits.reaches(permit, "Active")
    delete_until_contested(stage, permit, target)
    stage.there(target)
    permits.reaches(permit, "Active")
