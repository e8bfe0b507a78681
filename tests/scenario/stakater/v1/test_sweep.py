"""An instance over two namespaces, told in peace, and with the manager killed after every single request."""

from asyncio import Runner
from collections.abc import Iterator

import pytest
import uvloop

from manager.render.pool import Renderer
from tests.realserver.access import Access
from tests.support.api import Api
from tests.support.faults import Fault, Once, kill_after
from tests.support.lanes import FAULTS
from tests.support.templates import TemplateStage
from tests.support.templatesweep import Place, places, sweep, tell
from tests.support.v1scenario import Distribution


def test_an_instance_over_two_namespaces_from_its_beginning_to_its_end(stage: TemplateStage, families_access: Access) -> None:
    """Given, edited, relabelled out of one, deleted: what was there before is given back, and a further run is silent."""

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
    """Where it is told side by side."""
    with places(api, families_access) as made:
        yield made


@pytest.mark.soak
@pytest.mark.parametrize("server", ["embedded"], ids=["embedded"], indirect=True)
@pytest.mark.parametrize(("fault", "writes_only"), FAULTS)
def test_whatever_one_request_meets_an_instance_over_two_namespaces_ends_the_same(
    lanes: list[Place], families_access: Access, fault: Fault, writes_only: bool
) -> None:
    """At its requests: nothing leaks out of either namespace, and a further run is silent."""
    with Runner(loop_factory=uvloop.new_event_loop) as runner:
        struck = runner.run(sweep([Distribution], lanes, families_access, fault, writes_only=writes_only))
    assert struck
