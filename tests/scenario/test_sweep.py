"""The cluster reaches the same final state after a controller crash or a lost response at any request.

Each fault is injected at every `STRIDE`-th request, from an offset that the seed chooses.
"""

import asyncio
from collections.abc import Iterator
from contextlib import ExitStack
from functools import partial
from itertools import count
from typing import Any

import pytest
import uvloop

from copyhold.manager.render.pool import Renderer
from tests.realserver.access import Access
from tests.support.api import Api
from tests.support.controller import options
from tests.support.crash_scenario import CrashScenario
from tests.support.faults import Fault, Once, kill_after
from tests.support.lanes import FAULTS, blow, noting, one_after_the_other, side_by_side
from tests.support.policy_scenario import PolicyScenario
from tests.support.restarts import Restarter, player
from tests.support.seed import every, stride
from tests.support.stage import Stage

STRIDE = stride(11)
LANES = 6
"""The number of scenarios that run in parallel, so that their waits overlap."""

type Story = Any
"""A `CrashScenario` or a `PolicyScenario`. Each has its own type of chapters."""


async def tell(story: Story, player: Restarter, once: Once) -> None:
    """Run the scenario with one fault. Check the state after each chapter, and that another run writes nothing."""
    player.judge = once
    await player.begin()
    try:
        for chapter in story.chapters:
            if chapter == story.chapters[-1]:
                settled = partial(story.difference, story.chapters[-2])
                await player.finds_nothing_to_do(settled, lambda: once.hit, targets=story.targets)
            await asyncio.to_thread(story.act, chapter)
            await player.until(partial(story.difference, chapter))
            await asyncio.to_thread(story.check, chapter)
    finally:
        await player.end()
    await asyncio.to_thread(story.put_back)


async def sweep(stories: list[Story], access: Access, numbers: Iterator[int], fault: Fault, *, writes_only: bool) -> int:
    """Run the scenario with the fault at each numbered request in turn. Returns the number of injected faults."""

    async def lane(story: Story, renderer: Renderer) -> int:
        stage = story.stage
        async with player(access, stage.mark, options(stage.account, patience=0.0), renderer, story.within) as playing:

            async def telling(number: int) -> bool:
                once = Once(number, fault, writes_only)
                with noting(lambda: blow(once)):
                    await tell(story, playing, once)
                return once.hit is not None

            return await one_after_the_other(numbers, telling)

    return await side_by_side(partial(lane, story) for story in stories)


@pytest.fixture
def stories(api: Api, manager_access: Access, crds: object, policies: object, scenario: type[Story]) -> Iterator[list[Story]]:
    """Scenarios that can run in parallel."""
    with ExitStack() as stack:
        made = []
        for _ in range(LANES):
            story = scenario(Stage(api, manager_access))
            stack.callback(story.close)
            made.append(story)
        yield made


@pytest.mark.soak
@pytest.mark.parametrize("scenario", [CrashScenario, PolicyScenario])
@pytest.mark.parametrize(("fault", "writes_only"), FAULTS)
@pytest.mark.sampled(3)
def test_cluster_reaches_the_same_state_after_a_fault_at_any_request(
    stories: list[Story], manager_access: Access, fault: Fault, writes_only: bool
) -> None:
    numbers = every(STRIDE, [param.values[0] for param in FAULTS].index(fault))
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        struck = runner.run(sweep(stories, manager_access, numbers, fault, writes_only=writes_only))
    assert struck >= 41 // STRIDE


@pytest.mark.e2e
@pytest.mark.parametrize("scenario", [CrashScenario])
def test_a_controller_that_is_killed_after_every_eleventh_request_leaks_nothing(
    stories: list[Story], manager_access: Access
) -> None:
    """The short sweep of `make e2e`."""
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        struck = runner.run(sweep(stories, manager_access, count(3, 11), kill_after, writes_only=False))
    assert struck > 50 / 11


@pytest.mark.soak
@pytest.mark.usefixtures("small_batches")
@pytest.mark.parametrize("scenario", [CrashScenario])
@pytest.mark.parametrize(("fault", "writes_only"), FAULTS)
@pytest.mark.sampled(3)
def test_a_fault_between_batches_leaks_nothing(
    stories: list[Story], manager_access: Access, fault: Fault, writes_only: bool
) -> None:
    """Each namespace is a batch, so one is recorded while another is written."""
    numbers = every(STRIDE, [param.values[0] for param in FAULTS].index(fault))
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        struck = runner.run(sweep(stories, manager_access, numbers, fault, writes_only=writes_only))
    assert struck >= 41 // STRIDE
