"""The status of a parent whose edit waits for a dependency."""

import pytest

from copyhold.apis.reasons import Reason
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.plan.dependencies import is_applied
from tests.support.reconciling import Reconciling
from tests.support.stage import config_map


@pytest.mark.parametrize("cordoned", [False, True])
async def test_a_revert_that_interrupts_the_reconcile_of_a_waiting_edit_still_counts_as_applied(cordoned):
    scene = Reconciling()
    await scene.start(config_map("settings"), dependsOn=[])
    scene.edit(dependsOn=[{"name": "missing"}])
    scene.edit(dependsOn=[], cordoned=cordoned, running=True)
    await scene.reconcile()
    assert scene.current.was_interrupted
    assert is_applied(scene.current.parent)
    assert ready_of(scene.current.parent.status)["reason"] == Reason.DEPENDENCY_NOT_READY
