"""What the status, the audit trail and the metrics show at the end of a permit."""

from datetime import timedelta
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest

from copyhold.apis.copyhold.resourcepermit import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.problems import Unavailable
from copyhold.manager.permits.controller.context import PermitObserver, Permits
from copyhold.manager.permits.controller.reconciler import reconcile
from copyhold.manager.permits.controller.revoke import RECHECK_DELAY
from copyhold.manager.reconcile.state.parent_state import WHOLE
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.kube.timestamps import parse_time
from tests.manager.permits.lifecycle import Life
from tests.support.build import record
from tests.support.pruning import BINDING, Scene


class Ending(Scene):
    """A signed permit that has granted a binding."""

    async def start(self, life, *targets):
        self.now = life.now
        self.delays = []
        keyring = SimpleNamespace(learn=AsyncMock(), public=life.public, sign=life.sign)
        self.permits = Permits(keyring, "copyhold-system", AsyncMock(), PermitObserver(removed=self.delays.append))
        self.permit = await self.state(Parent(KIND, life.permit), *map(record, targets))
        for target in targets:
            self.add_target(target, self.permit.parent)
        return self

    async def reconcile_after(self, seconds):
        """The reasons of the new entries in the audit trail, and the reason of Ready."""
        self.now += timedelta(seconds=seconds)
        before = len(self.permit.parent.status["transitions"])
        self.result = await reconcile(self.ctx, self.permit, self.permits)
        status = self.permit.parent.status
        return [entry["reason"] for entry in status["transitions"][before:]], ready_of(status)["reason"]


async def at_its_end(*targets):
    life = Life().active()
    life.now = parse_time(life.status["active"]["until"])
    return await Ending().start(life, *targets)


@pytest.mark.parametrize(("targets", "delays"), [([BINDING], [3.0]), ([], [])])
async def test_an_ended_permit_is_revoked_and_kept_as_a_record(targets, delays):
    scene = await at_its_end(*targets)
    assert await scene.reconcile_after(3) == (["ExpiredBySystem"], "Expired")
    assert (scene.read(BINDING), scene.delays) == (None, delays)
    assert timedelta(seconds=scene.result.after[WHOLE]).days >= 29


async def test_a_stuck_revocation_is_retried_and_recorded_after_ten_seconds():
    scene = await at_its_end(BINDING)
    scene.cluster.forbid("delete")
    assert await scene.reconcile_after(0) == (["ExpiredBySystem"], "RevocationIncomplete")
    assert await scene.reconcile_after(9) == ([], "RevocationIncomplete")
    assert await scene.reconcile_after(1) == (["RevocationIncomplete"], "RevocationIncomplete")
    assert str(BINDING.key) in scene.permit.parent.status["transitions"][-1]["message"]
    assert scene.result.after[WHOLE] <= RECHECK_DELAY

    scene.cluster.problems.clear()
    assert await scene.reconcile_after(5) == (["RevocationCompleted"], "Expired")
    assert (scene.read(BINDING), scene.delays) == (None, [15.0])


async def test_a_successful_retry_is_not_recorded_as_incomplete():
    scene = await at_its_end(BINDING)
    scene.cluster.forbid("delete")
    await scene.reconcile_after(0)
    scene.cluster.problems.clear()
    assert await scene.reconcile_after(10) == ([], "Expired")


async def test_a_failed_permit_without_targets_waits_for_a_user():
    scene = await Ending().start(Life().failed())
    assert await scene.reconcile_after(0) == ([], "ResourceApplyFailed")
    assert not scene.result.after


async def test_access_ends_even_if_the_expiry_cannot_be_recorded():
    scene = await at_its_end(BINDING)
    scene.permits.keyring.sign = Mock(side_effect=Unavailable("no key"))
    with pytest.raises(Unavailable):
        await scene.reconcile_after(0)
    assert scene.read(BINDING) is None


async def test_a_late_retry_records_when_the_access_has_ended():
    scene = await at_its_end(BINDING)
    scene.cluster.forbid("delete")
    await scene.reconcile_after(0)
    scene.cluster.problems.clear()
    assert await scene.reconcile_after(60) == (["RevocationCompleted"], "Expired")
    assert parse_time(scene.permit.parent.status["active"]["ended"]) == scene.now
