"""A permit reaches the same final state after a controller crash or a lost response at any request.

Each fault is injected at every `STRIDE`-th request, from an offset that the seed chooses.
"""

import asyncio
from collections.abc import Iterator
from contextlib import ExitStack
from functools import partial

import pytest
import uvloop

from copyhold.manager.render.pool import Renderer
from tests.realserver.access import Access
from tests.support.api import Api
from tests.support.controller import options
from tests.support.faults import Fault, Once
from tests.support.lanes import FAULTS, blow, noting, one_after_the_other, side_by_side
from tests.support.permit_scenario import KEPT, RETRIED, PermitScenario, ScenarioStep, prepare, tell
from tests.support.permits import PermitWebhook
from tests.support.permits import permits as in_force
from tests.support.restarts import player
from tests.support.seed import every, stride
from tests.support.stage import Stage

STRIDE = stride(29)
WRITE_STRIDE = stride(13)

LANES = 4
"""The number of scenarios that run in parallel, so that their waits overlap."""


async def sweep(
    stories: list[PermitScenario],
    access: Access,
    life: tuple[ScenarioStep, ...],
    numbers: Iterator[int],
    fault: Fault,
    *,
    writes_only: bool,
) -> int:
    """Run a scenario with the fault at each request in turn. Returns the number of injected faults."""

    async def lane(story: PermitScenario, renderer: Renderer) -> int:
        stage = story.stage
        how = options(stage.account, patience=0.0)
        async with player(access, stage.mark, how, renderer, permits=True, now=story.clock) as playing:
            await prepare(story, playing)

            async def telling(number: int) -> bool:
                playing.judge = once = Once(number, fault, writes_only)
                with noting(lambda: blow(once)):
                    await tell(story, life, playing, partial(getattr, once, "hit"))
                return once.hit is not None

            return await one_after_the_other(numbers, telling)

    return await side_by_side(partial(lane, story) for story in stories)


@pytest.fixture
def stories(
    api: Api, manager_access: Access, webhook: PermitWebhook, crds: object, policies: object
) -> Iterator[list[PermitScenario]]:
    """Scenarios that can run in parallel."""
    with ExitStack() as stack:
        made = []
        for _ in range(LANES):
            stage = Stage(api, manager_access)
            stack.callback(stage.close)
            story = PermitScenario(stack.enter_context(in_force(stage, webhook)))
            stack.callback(story.close)
            made.append(story)
        yield made


@pytest.mark.soak
@pytest.mark.parametrize("life", [pytest.param(KEPT, id="kept"), pytest.param(RETRIED, id="retried")])
@pytest.mark.parametrize(("fault", "writes_only"), FAULTS)
@pytest.mark.sampled(3)
def test_permit_reaches_the_same_state_after_a_fault_at_any_request(
    stories: list[PermitScenario], manager_access: Access, life: tuple[ScenarioStep, ...], fault: Fault, writes_only: bool
) -> None:
    position = 2 * [param.values[0] for param in FAULTS].index(fault) + (life is RETRIED)
    numbers = every(WRITE_STRIDE if writes_only else STRIDE, 7 * position)
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        struck = runner.run(sweep(stories, manager_access, life, numbers, fault, writes_only=writes_only))
    assert struck > 0
