"""Runs scenarios of Templates and instances repeatedly, with a fault at each request of the controller in turn.

Each scenario and fault uses every `STRIDE`-th request, from an offset that the seed chooses.
"""

import asyncio
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractAsyncContextManager, ExitStack, contextmanager
from dataclasses import dataclass
from functools import cached_property, partial
from itertools import count
from typing import Protocol

from copyhold.apis.kind import EVERY
from copyhold.manager.render.helm.charts import Charts
from copyhold.manager.render.pool import Renderer
from copyhold.manager.stakater.families import DROP_IN
from copyhold.policy.account import Accounts
from copyhold.policy.settings import ControllerSettings
from tests.realserver.access import Access
from tests.support.api import Api
from tests.support.denying_policy import DenyingPolicy
from tests.support.faults import Call, Fault, Once
from tests.support.lanes import FAULTS, blow, noting, side_by_side
from tests.support.restarts import Restarter, player
from tests.support.seed import every, stride
from tests.support.templates import TemplateStage

STRIDE = stride(13)

LANES = 5
"""The number of scenarios that run in parallel, so that their waits overlap."""

SPARE = 3
"""The number of controller runs after a fault that may still write."""


@dataclass(frozen=True)
class Step:
    """An action, and a check of the state after it. With `quiet`, another controller must then write nothing."""

    act: Callable[[], object]
    difference: Callable[[], str]
    quiet: bool = False


class Scenario(Protocol):
    """One run of a scenario."""

    title: str
    charts: Charts | None

    def steps(self) -> Sequence[Step]: ...

    def close(self) -> None:
        """Delete everything, even if the run was interrupted."""


@dataclass(frozen=True)
class Place:
    """A stage on which scenarios run one after the other."""

    stage: TemplateStage

    @cached_property
    def refusing(self) -> DenyingPolicy:
        """A third-party admission policy, which is created on first use."""
        return DenyingPolicy(self.stage)


Teller = Callable[[Place, int], Scenario]
"""Creates a scenario. The number makes its names unique."""


class Later(Once):
    """Injects the fault after the initial lists, which are the same for every scenario and change nothing."""

    def __call__(self, call: Call) -> Fault | None:
        """Count every request except lists."""
        return None if call.verb == "list" else super().__call__(call)


NUMBERS = count(1)


async def tell(teller: Teller, place: Place, access: Access, renderer: Renderer, once: Once) -> None:
    """Run the whole scenario with one fault."""
    told = await asyncio.to_thread(teller, place, next(NUMBERS))
    try:
        with noting(lambda: f"{told.title}: {blow(once)}"):
            await _told(told, player(access, place.stage.mark, options(place.stage), renderer, charts=told.charts), once)
    finally:
        await asyncio.to_thread(told.close)


async def _told(told: Scenario, opened: AbstractAsyncContextManager[Restarter], once: Once) -> None:
    async with opened as playing:
        playing.judge = once
        await playing.begin()
        for step in told.steps():
            await asyncio.to_thread(step.act)
            await playing.until(step.difference)
            if step.quiet:
                await playing.finds_nothing_to_do(step.difference, lambda: once.hit, spare=SPARE)


def options(stage: TemplateStage) -> ControllerSettings:
    """Settings for all API groups, each with the stage's ServiceAccount."""
    accounts = Accounts(default=stage.account, families=dict.fromkeys(DROP_IN, stage.account))
    return ControllerSettings(accounts=accounts, patience=0.0, families=EVERY)


async def sweep(tellers: Sequence[Teller], places: Sequence[Place], access: Access, fault: Fault, *, writes_only: bool) -> int:
    """Run each scenario with the fault at each request in turn. Returns the number of injected faults."""
    shift = 5 * [param.values[0] for param in FAULTS].index(fault)
    waiting = deque((teller, every(STRIDE, shift + 7 * place)) for place, teller in enumerate(tellers))

    async def lane(place: Place, renderer: Renderer) -> int:
        struck = 0
        while waiting:
            task = waiting[0]
            waiting.rotate(-1)  # the other lanes take other scenarios
            teller, numbers = task
            once = Later(next(numbers), fault, writes_only)
            await tell(teller, place, access, renderer, once)
            struck += once.hit is not None
            if once.hit is None and task in waiting:
                waiting.remove(task)
        return struck

    return await side_by_side(partial(lane, place) for place in places)


@contextmanager
def places(api: Api, access: Access) -> Iterator[list[Place]]:
    """Stages on which scenarios can run in parallel."""
    with ExitStack() as stack:
        made = []
        for _ in range(LANES):
            stage = TemplateStage(api, access)
            stack.callback(stage.close)
            made.append(Place(stage))
        yield made
