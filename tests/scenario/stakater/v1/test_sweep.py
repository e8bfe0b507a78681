"""The life cycle of an instance in two namespaces, without faults and with a controller crash after each request."""

from asyncio import Runner
from collections.abc import Iterator

import pytest
import uvloop

from copyhold.manager.render.pool import Renderer
from tests.realserver.access import Access
from tests.support.api import Api
from tests.support.faults import Fault, Once, kill_after
from tests.support.lanes import FAULTS
from tests.support.templates import TemplateStage
from tests.support.templatesweep import Place, places, sweep, tell
from tests.support.v1scenario import Distribution


@pytest.mark.soak
def test_life_cycle_of_an_instance_in_two_namespaces(stage: TemplateStage, families_access: Access) -> None:
    async def once() -> None:
        renderer = Renderer(workers=1)
        try:
            await tell(Distribution, Place(stage), families_access, renderer, Once(0, kill_after))
        finally:
            await renderer.close()

    with Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(once())


@pytest.fixture
def lanes(api: Api, families_access: Access, family_policies: None) -> Iterator[list[Place]]:
    """Environments in which scenarios run in parallel."""
    with places(api, families_access) as made:
        yield made


@pytest.mark.soak
@pytest.mark.parametrize("server", ["embedded"], ids=["embedded"], indirect=True)
@pytest.mark.parametrize(("fault", "writes_only"), FAULTS)
def test_instance_reaches_the_same_state_after_a_fault_at_any_request(
    lanes: list[Place], families_access: Access, fault: Fault, writes_only: bool
) -> None:
    with Runner(loop_factory=uvloop.new_event_loop) as runner:
        struck = runner.run(sweep([Distribution], lanes, families_access, fault, writes_only=writes_only))
    assert struck
