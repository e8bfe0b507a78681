"""The documented failure modes of v2, without faults and with a controller crash after each request."""

from asyncio import Runner
from collections.abc import Iterator
from functools import partial
from typing import Any

import pytest
import uvloop

from copyhold.manager.controller.queue import Queue
from tests.realserver.access import Access
from tests.support.api import Api
from tests.support.faults import Fault, Once, kill_after
from tests.support.lanes import FAULTS
from tests.support.rendering import Shared
from tests.support.templates import TemplateStage
from tests.support.templatesweep import Place, places, sweep, tell
from tests.support.v2catalogue import CATALOGUE
from tests.support.v2scenario import Row, V2Scenario


@pytest.fixture
def appointments(monkeypatch: pytest.MonkeyPatch) -> set[float]:
    """The requeue delays that the controller has chosen, in seconds."""
    made: set[float] = set()
    later = Queue.later

    def noted(queue: Queue[Any], key: Any, unit: str | None, seconds: float) -> None:
        made.add(seconds)
        later(queue, key, unit, seconds)

    monkeypatch.setattr(Queue, "later", noted)
    return made


@pytest.mark.soak(but="outputs are removed and renamed: the rendered ones are applied first, then the old ones are deleted")
@pytest.mark.parametrize("row", CATALOGUE, ids=[row.title for row in CATALOGUE])
def test_each_failure_mode_behaves_as_documented(
    stage: TemplateStage, families_access: Access, row: Row, appointments: set[float]
) -> None:
    place = Place(stage)

    async def once() -> None:
        renderer = Shared()
        try:
            await tell(partial(V2Scenario, row), place, families_access, renderer, Once(0, kill_after))
        finally:
            await renderer.close()

    with Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(once())
    assert {chapter.retry for chapter in row.chapters if chapter.retry} <= appointments


@pytest.fixture
def lanes(api: Api, families_access: Access, family_policies: None) -> Iterator[list[Place]]:
    """Environments in which scenarios run in parallel."""
    with places(api, families_access) as made:
        yield made


@pytest.mark.soak
@pytest.mark.parametrize("server", ["embedded"], ids=["embedded"], indirect=True)
@pytest.mark.parametrize(("fault", "writes_only"), FAULTS)
@pytest.mark.sampled(3)
def test_each_failure_mode_reaches_the_same_state_after_a_fault_at_any_request(
    lanes: list[Place], families_access: Access, fault: Fault, writes_only: bool
) -> None:
    tellers = [partial(V2Scenario, row) for row in CATALOGUE]
    with Runner(loop_factory=uvloop.new_event_loop) as runner:
        struck = runner.run(sweep(tellers, lanes, families_access, fault, writes_only=writes_only))
    assert struck > len(CATALOGUE)
