"""Lets the event loop run other tasks during a long loop, so that a large parent delays no permit, probe or webhook."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Iterable
from itertools import islice

SLICE = 100
"""The number of items after which the event loop can run other tasks."""

TASKS = 500
"""Tasks that `gathered` runs at a time."""


async def paced[T](items: Iterable[T]) -> AsyncIterator[T]:
    """Iterate, and let other tasks run after every `SLICE` items. They must not change the collection."""
    for number, item in enumerate(items, 1):
        yield item
        if not number % SLICE:
            await asyncio.sleep(0)


async def gathered[T](work: Iterable[Awaitable[T]]) -> list[T]:
    """Like `asyncio.gather`, with a limited number of tasks. Pass a generator, so that only those coroutines exist."""
    waiting, results = iter(work), list[T]()
    while part := list(islice(waiting, TASKS)):
        results += await asyncio.gather(*part)
    return results
