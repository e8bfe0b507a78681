"""The six guarantees hold on the embedded cluster after a server-side fault at any request.

The scenario of `tests/support/crash_scenario.py` runs once for each request of the controller, with a fault at that request.
Unlike in `tests/scenario/test_sweep.py`, the server injects the fault, so discovery, watches and the HTTP client are tested too.

The seed chooses the faults and the requests.
"""

import asyncio
from collections.abc import Iterator
from contextlib import ExitStack
from functools import partial

import pytest
import uvloop

from copyhold.manager.embedded.faults import Faults, Match
from copyhold.manager.render.pool import Renderer
from tests.support.controller import options
from tests.support.crash_scenario import CHAPTERS, DELETED, RESCOPED, TARGETS, CrashScenario
from tests.support.fault_server import FAULTS, LANES, RESTARTED, Choose, FaultServer, RestartSafeApi, request_numbers, wiring
from tests.support.lanes import one_after_the_other, side_by_side
from tests.support.restarts import Restarter, player
from tests.support.stage import Stage

# The scenario with one fault.


async def tell(story: CrashScenario, playing: Restarter, faults: Faults) -> None:
    """Check the state after each chapter. Before the last chapter, check that a new controller writes nothing."""
    await playing.begin()
    try:
        for chapter in CHAPTERS:
            if chapter == DELETED:
                hit = partial(len, faults.hits)
                await playing.finds_nothing_to_do(partial(story.difference, RESCOPED), hit, spare=1, targets=TARGETS)
            await asyncio.to_thread(story.act, chapter)
            await playing.until(partial(story.difference, chapter))
            await asyncio.to_thread(story.check, chapter)
    finally:
        await playing.end()
    await asyncio.to_thread(story.put_back)


async def sweep(stories: list[CrashScenario], at: FaultServer, choose: Choose, match: Match, numbers: Iterator[int]) -> int:
    """Run the stories in parallel, with the fault at each request in turn. Returns the number of injected faults."""

    async def lane(story: CrashScenario, token: str, renderer: Renderer) -> int:
        stage = story.stage
        how = options(stage.account, patience=0.0)
        async with player(at.entry(token), stage.mark, how, renderer, story.within) as playing:
            make = choose(at)

            async def telling(number: int) -> bool:
                with at.struck(token, Faults().at(number, make, match)) as faults:
                    await tell(story, playing, faults)
                return bool(faults.hits)

            return await one_after_the_other(numbers, telling)

    return await side_by_side(partial(lane, *each) for each in zip(stories, at.lanes, strict=False))


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[FaultServer]:
    """One server for all faults of this module."""
    with wiring(tmp_path_factory.mktemp("embedded")) as running:
        yield running


@pytest.fixture
def stories(server: FaultServer, request: pytest.FixtureRequest) -> Iterator[list[CrashScenario]]:
    """Scenarios that can run in parallel."""
    with ExitStack() as stack:
        api = stack.enter_context(RestartSafeApi(server))
        made = []
        for _ in range(1 if RESTARTED in request.node.callspec.id else LANES):
            story = CrashScenario(Stage(api, server.access))
            stack.callback(story.close)
            made.append(story)
        yield made


@pytest.mark.soak
@pytest.mark.parametrize(("choose", "match"), FAULTS)
@pytest.mark.sampled(4)
def test_cluster_reaches_the_same_state_after_a_server_fault_at_any_request(
    server: FaultServer, stories: list[CrashScenario], choose: Choose, match: Match, request: pytest.FixtureRequest
) -> None:
    position = [param.id for param in FAULTS].index(request.node.callspec.id)
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        struck = runner.run(sweep(stories, server, choose, match, request_numbers(match, position)))
    assert struck > 0
