"""A controller that is killed at any request continues the same wave, and no namespace gets the change early."""

import asyncio
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest
import uvloop

from tests.support.controller import options
from tests.support.faults import Once, kill_after
from tests.support.lanes import FAULTS, blow, noting, one_after_the_other, side_by_side
from tests.support.restarts import no_fault, player
from tests.support.rollouts import Rollouts, version
from tests.support.seed import every, stride
from tests.support.stage import config_map


def difference(fleet, phase, wave, values):
    """What is still missing before the rollout waits in this wave. The namespaces must then have exactly these values."""
    live = fleet.stage.read(fleet.parent)
    status = live.get("status") or {}
    rollout = status.get("rollout") or {}
    resting = phase == "Complete" or ("appliedAt" if "bad" in values else "healthySince") in rollout
    found = status.get("observedGeneration"), rollout.get("phase"), rollout.get("wave"), resting
    if found != (live["metadata"]["generation"], phase, wave, True):
        return f"not {phase} in wave {wave}: {status}"
    assert fleet.values() == values
    return ""


def sweep(stage, numbers, fault, *, writes_only):
    """Run a bad change and its fix with the fault at each of these requests. Returns the number of injected faults."""
    fleet, clock = Rollouts(stage, 3), [datetime.now(UTC)]
    fleet.create(version("1"), canary={"matchLabels": {"stage": "dev"}}, batchSize=1)

    def hour():
        clock[0] += timedelta(hours=1)

    reset = partial(fleet.change, version("1", config_map("old", {"v": "1"})), interval="0s")
    steps = [
        (partial(fleet.change, version("bad"), interval="1h"), "Progressing", 1, "1 1 bad"),
        (hour, "Halted", 1, "1 1 bad"),
        (partial(fleet.change, version("2", config_map("new", {"v": "2"}))), "Progressing", 1, "1 1 2"),
        (hour, "Progressing", 2, "2 1 2"),
        (hour, "Complete", 3, "2 2 2"),
    ]

    async def play(playing, number):
        once, begun = Once(number, fault, writes_only), len(playing.lives)
        await asyncio.to_thread(reset)
        await playing.begin()
        await playing.until(partial(difference, fleet, "Complete", 3, "1 1 1"))
        playing.life.faulty.calls.clear()
        playing.judge = playing.life.faulty.judge = once
        with noting(lambda: blow(once)):
            for act, phase, wave, values in steps:
                await asyncio.to_thread(act)
                playing.wake()
                await playing.until(partial(difference, fleet, phase, wave, values))
                waiting = {space for space, value in zip(fleet.spaces, values.split(), strict=True) if value == "1"}
                assert not [
                    str(call) for life in playing.lives[begun:] for call in life.faulty.writes if call.namespace in waiting
                ]
            assert (fleet.values("old"), fleet.values("new")) == ("- - -", "2 2 2")
        playing.judge = no_fault
        await playing.end()
        return once.hit is not None

    async def lane(renderer):
        async with player(
            stage.access, stage.mark, options(stage.account, patience=0.0), renderer, now=lambda: clock[0]
        ) as playing:
            return await one_after_the_other(numbers, partial(play, playing))

    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        return runner.run(side_by_side([lane]))


@pytest.mark.soak
@pytest.mark.parametrize(("fault", "writes_only"), FAULTS)
def test_a_fault_at_any_request_changes_no_wave(stage, fault, writes_only):
    step = stride(5)
    assert sweep(stage, every(step), fault, writes_only=writes_only) >= 16 // step


@pytest.mark.e2e
def test_a_kill_at_some_requests_changes_no_wave(stage):
    """The short sweep of `make e2e`."""
    assert sweep(stage, iter((2, 15)), kill_after, writes_only=False) == 2
