"""A permit reaches the same final state after a server-side fault at any request, on the embedded cluster.

The seed chooses the faults and the requests.
"""

import asyncio
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import replace
from functools import partial

import pytest
import uvloop

from copyhold.manager.embedded.faults import Faults, Match
from copyhold.manager.render.pool import Renderer
from tests.support.api import ref
from tests.support.controller import options
from tests.support.controller_rbac import NAMESPACE
from tests.support.fault_server import FAULTS, LANES, RESTARTED, Choose, FaultServer, RestartSafeApi, request_numbers, wiring
from tests.support.lanes import one_after_the_other, side_by_side
from tests.support.permit_scenario import KEPT, RETRIED, PermitScenario, ScenarioStep, prepare, tell
from tests.support.permits import permits as in_force
from tests.support.permits import serve_webhook
from tests.support.restarts import player
from tests.support.seed import every, stride
from tests.support.stage import Stage

LIVES = (KEPT, RETRIED)


async def sweep(
    stories: list[PermitScenario],
    at: FaultServer,
    choose: Choose,
    match: Match,
    life: tuple[ScenarioStep, ...],
    numbers: Iterator[int],
) -> int:
    """Run a scenario with the fault at each request in turn. Returns the number of injected faults."""

    async def lane(story: PermitScenario, token: str, renderer: Renderer) -> int:
        stage = story.stage
        how = options(stage.account, patience=0.0)
        async with player(at.entry(token), stage.mark, how, renderer, permits=True, now=story.clock) as playing:
            make = choose(at)
            await prepare(story, playing)

            async def telling(number: int) -> bool:
                with at.struck(token, Faults().at(number, make, match)) as faults:
                    await tell(story, life, playing, partial(len, faults.hits))
                return bool(faults.hits)

            return await one_after_the_other(numbers, telling)

    return await side_by_side(partial(lane, *each) for each in zip(stories, at.lanes, strict=False))


@pytest.fixture(scope="module")
def wired(tmp_path_factory: pytest.TempPathFactory) -> Iterator[FaultServer]:
    """One server for all faults of this module, with the controller's namespace."""
    with wiring(tmp_path_factory.mktemp("embedded")) as running:
        with RestartSafeApi(running) as api:
            api.create(ref("v1", "Namespace", NAMESPACE)).expect(201)
        yield running


@pytest.fixture
def stories(wired: FaultServer, request: pytest.FixtureRequest) -> Iterator[list[PermitScenario]]:
    """Scenarios that can run in parallel."""
    with ExitStack() as stack:
        api = stack.enter_context(RestartSafeApi(wired))
        webhook = stack.enter_context(serve_webhook(wired.access))
        made = []
        for _ in range(1 if RESTARTED in request.node.callspec.id else LANES):
            stage = Stage(api, wired.access)
            stack.callback(stage.close)
            story = PermitScenario(stack.enter_context(in_force(stage, webhook)))
            stack.callback(story.close)
            made.append(story)
        yield made


@pytest.mark.soak
@pytest.mark.parametrize(("choose", "match"), FAULTS)
@pytest.mark.sampled(4)
def test_permit_reaches_the_same_state_after_a_server_fault_at_any_request(
    wired: FaultServer, stories: list[PermitScenario], choose: Choose, match: Match, request: pytest.FixtureRequest
) -> None:
    position = [param.id for param in FAULTS].index(request.node.callspec.id)
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        struck = runner.run(sweep(stories, wired, choose, match, LIVES[position % 2], request_numbers(match, position)))
    assert struck > 0


@pytest.mark.soak
@pytest.mark.parametrize(("choose", "match"), [fault for fault in FAULTS if fault.id == "503"])
def test_permit_reaches_the_same_state_after_any_refused_status_write(
    wired: FaultServer, stories: list[PermitScenario], choose: Choose, match: Match
) -> None:
    """This includes the write that records a repair, whose loss would not show in the targets."""
    status = replace(match, verb="patch", resource="resourcepermits")
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        assert runner.run(sweep(stories, wired, choose, status, KEPT, every(stride(3)))) > 0


def test_restart_fault_never_hits_a_request_of_a_test_user(wired: FaultServer, monkeypatch: pytest.MonkeyPatch) -> None:
    calm: dict[str, bool] = {}
    monkeypatch.setitem(wired.faults, wired.access.token, lambda request: calm.update({request.path: wired.calm.locked()}))
    with RestartSafeApi(wired) as api:
        api.as_user("alice").list("v1", "Node").expect(403)
    assert (calm["/api/v1"], calm["/api/v1/nodes"]) == (True, True)
