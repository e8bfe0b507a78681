"""Runs a scenario repeatedly with a fault at each request in turn, in parallel lanes whose waits overlap."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Iterator
from contextlib import contextmanager

import pytest

from copyhold.manager.render.pool import Renderer
from tests.support.faults import Once, kill_after, kill_before, lose_answer

FAULTS = [
    pytest.param(kill_before, True, id="killed before a write"),
    pytest.param(kill_after, False, id="killed after a request"),
    pytest.param(lose_answer, False, id="a response is lost"),
]
"""The client-side faults, each with a flag for whether it applies only to writes."""

Lane = Callable[[Renderer], Awaitable[int]]
"""Runs the scenario until no request is left to test. Returns the number of injected faults."""

Telling = Callable[[int], Awaitable[bool]]
"""Runs the scenario with the fault at the request of this number. Returns whether that request occurred."""


async def side_by_side(lanes: Iterable[Lane]) -> int:
    """Run the lanes, and return the total number of injected faults. The first failure cancels the other lanes."""
    renderer = Renderer(workers=2)
    try:
        async with asyncio.TaskGroup() as group:
            running = [group.create_task(_run(lane, renderer)) for lane in lanes]
    finally:
        await renderer.close()
    return sum(task.result() for task in running)


async def _run(lane: Lane, renderer: Renderer) -> int:
    return await lane(renderer)


async def one_after_the_other(numbers: Iterator[int], telling: Telling) -> int:
    """Run the scenario for each number until it has fewer requests than that. Lanes may share `numbers`."""
    struck = 0
    for number in numbers:
        if not await telling(number):
            break
        struck += 1
    return struck


@contextmanager
def noting(what: Callable[[], str]) -> Iterator[None]:
    """Add a description of the current run to any exception."""
    try:
        yield
    except BaseException as error:
        error.add_note(what())
        raise


def blow(once: Once) -> str:
    """Describe the injected fault, its request, and the preceding requests."""
    return f"{getattr(once.fault, '__name__', once.fault)} at {once.hit}, after {[str(call) for call in once.trace]}"
