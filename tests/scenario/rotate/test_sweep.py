"""A fault at any request of a rotation or an undo loses no value and no restart, and rotates nothing twice."""

import asyncio
from contextlib import ExitStack
from functools import partial

import pytest
import uvloop

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.kind import Parent
from copyhold.apis.meta import ROTATE
from copyhold.apis.rotation import EVERYWHERE, Action
from copyhold.policy.rotation.commands import next_request
from copyhold.policy.rotation.requests import format_request
from tests.support.controller import options
from tests.support.faults import Once, kill_after, kill_before
from tests.support.lanes import FAULTS, blow, noting, one_after_the_other, side_by_side
from tests.support.passwords import Passwords, password
from tests.support.restarts import no_fault, player
from tests.support.rollouts import CANARY
from tests.support.rotation import install_restarter
from tests.support.seed import every, stride
from tests.support.stage import Stage

LANES = 3


class Story:
    """Two namespaces, of which the last is the canary."""

    def __init__(self, stage):
        self.stage, self.fleet = stage, Passwords(stage, 2)
        self.fleet.create(password(restart=True), canary=CANARY)

    def request(self, action):
        parent = Parent(KIND, self.stage.read(self.fleet.parent))
        self.fleet.annotate(format_request(next_request(parent, action, EVERYWHERE, "db")), ROTATE)

    def unfinished(self):
        """What is missing before the parent rests."""
        live = self.stage.read(self.fleet.parent)
        status = live.get("status") or {}
        last = status.get("rotations", [{"request": None, "phase": "Complete"}])[-1]
        has_ended = (last["request"], last["phase"]) == (live["metadata"].get("annotations", {}).get(ROTATE), "Complete")
        conditions = {each["type"]: each["status"] for each in status.get("conditions", ())}
        rests = conditions.get("Ready") == "True" and "RestartPending" not in conditions
        return "" if has_ended and rests and status["rollout"]["phase"] == "Complete" else str(status)

    def difference(self, restarts):
        return self.unfinished() or ("" if (found := self.fleet.restarts()) == restarts else f"{found} instead of {restarts}")

    def state(self):
        return self.fleet.live(), self.fleet.restarts()


async def tell(story, playing, once):
    """Rotate and undo with one fault. A second rotation would leave another saved value than the first password."""
    await playing.begin()
    await playing.until(story.unfinished)
    first, restarts = await asyncio.to_thread(story.state)
    playing.judge = playing.life.faulty.judge = once

    await asyncio.to_thread(story.request, Action.ROTATE)
    await playing.until(partial(story.difference, [count + 1 for count in restarts]))
    second = await asyncio.to_thread(story.fleet.live)
    assert set(first).isdisjoint(second)

    await asyncio.to_thread(story.request, Action.UNDO)
    await playing.until(partial(story.difference, [count + 2 for count in restarts]))
    assert await asyncio.to_thread(story.fleet.live) == first
    assert set(second) <= set(await asyncio.to_thread(story.fleet.saved))

    playing.judge = no_fault
    await playing.again()
    await playing.until(story.unfinished)
    assert not [str(call) for call in playing.life.faulty.writes if call.resource.plural in ("secrets", "deployments")]
    await playing.end()


def sweep(stage, numbers, fault, *, writes_only):
    """Tell the story with the fault at each of these requests. Returns the number of injected faults."""
    install_restarter(stage.api)

    async def lane(story, renderer):
        async with player(stage.access, story.stage.mark, options(story.stage.account, patience=0.0), renderer) as playing:

            async def telling(number):
                once = Once(number, fault, writes_only)
                with noting(lambda: blow(once)):
                    await tell(story, playing, once)
                return once.hit is not None

            return await one_after_the_other(numbers, telling)

    with ExitStack() as stack, asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        others = [Stage(stage.api, stage.access) for _ in range(LANES - 1)]
        for each in others:
            stack.callback(each.close)
        return runner.run(side_by_side([partial(lane, Story(each)) for each in (stage, *others)]))


@pytest.mark.soak
@pytest.mark.parametrize(("fault", "writes_only"), FAULTS)
def test_a_fault_at_any_request_loses_no_value_and_rotates_nothing_twice(stage, fault, writes_only):
    step = 1 if fault in (kill_after, kill_before) else stride(7)
    assert sweep(stage, every(step), fault, writes_only=writes_only) >= 21 // step


@pytest.mark.e2e
def test_a_kill_at_some_requests_loses_no_value_and_rotates_nothing_twice(stage):
    """The short sweep of `make e2e`."""
    assert sweep(stage, iter((2, 4, 16)), kill_after, writes_only=True) == 3
