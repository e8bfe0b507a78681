"""Tales of Templates and instances, told again and again: each time one request of the manager meets a fault.

A run takes every `STRIDE`-th request, beginning elsewhere for each tale and fault; COPYHOLD_STRIDE=1 takes all of them.
"""

import asyncio
import os
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractAsyncContextManager, ExitStack, contextmanager
from dataclasses import dataclass
from functools import cached_property, partial
from itertools import count
from typing import Protocol

from apis.kind import EVERY
from manager.controller.controller import Options
from manager.render.helm.charts import Charts
from manager.render.pool import Renderer
from manager.stakater.families import DROP_IN
from policy.account import Accounts
from tests.realserver.access import Access
from tests.support.api import Api
from tests.support.denying_policy import DenyingPolicy
from tests.support.faults import Call, Fault, Once
from tests.support.lanes import FAULTS, blow, noting, side_by_side
from tests.support.restarts import Restarter, player
from tests.support.templates import TemplateStage

STRIDE = int(os.environ.get("COPYHOLD_STRIDE", "13"))

LANES = 5
"""Tales side by side: enough that their waiting overlaps."""

SPARE = 3
"""Runs after a fault that may find something to do."""


@dataclass(frozen=True)
class Step:
    """What somebody does, and what is not yet as it must be after it. `quiet`: a further run then finds nothing to do."""

    act: Callable[[], object]
    difference: Callable[[], str]
    quiet: bool = False


class Scenario(Protocol):
    """One telling of a tale."""

    title: str
    charts: Charts | None

    def steps(self) -> Sequence[Step]:
        """What happens."""

    def close(self) -> None:
        """Leave nothing behind, also when the tale broke off."""


@dataclass(frozen=True)
class Place:
    """Where tales are told one after the other."""

    stage: TemplateStage

    @cached_property
    def refusing(self) -> DenyingPolicy:
        """Admission of somebody else, from the first time that a tale speaks of it."""
        return DenyingPolicy(self.stage)


Teller = Callable[[Place, int], Scenario]
"""Begins a telling; the number is for names that no other telling has."""


class Later(Once):
    """Strikes at a request after the first lists, which are the same for every tale and change nothing."""

    def __call__(self, call: Call) -> Fault | None:
        """Count what is not a list."""
        return None if call.verb == "list" else super().__call__(call)


NUMBERS = count(1)


async def tell(teller: Teller, place: Place, access: Access, renderer: Renderer, once: Once) -> None:
    """The whole tale under one fault."""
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


def options(stage: TemplateStage) -> Options:
    """All families, each with the account that may do everything."""
    accounts = Accounts(default=stage.account, families=dict.fromkeys(DROP_IN, stage.account))
    return Options(accounts=accounts, patience=0.0, families=EVERY)


async def sweep(tellers: Sequence[Teller], places: Sequence[Place], access: Access, fault: Fault, *, writes_only: bool) -> int:
    """Tell each tale with the fault at one request after the other, until it has fewer. Answers how often the fault struck."""
    shift = 5 * [param.values[0] for param in FAULTS].index(fault)
    waiting = deque((teller, count(1 + (shift + 7 * place) % STRIDE, STRIDE)) for place, teller in enumerate(tellers))

    async def lane(place: Place, renderer: Renderer) -> int:
        struck = 0
        while waiting:
            task = waiting[0]
            waiting.rotate(-1)  # the other lanes take other tales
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
    """A few places in which tales can be told side by side."""
    with ExitStack() as stack:
        made = []
        for _ in range(LANES):
            stage = TemplateStage(api, access)
            stack.callback(stage.close)
            made.append(Place(stage))
        yield made
