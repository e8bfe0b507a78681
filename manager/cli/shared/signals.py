"""Lets a command clean up after a signal: it either ends as it does after Ctrl-C, or has only run until the signal."""

import asyncio
import signal
from collections.abc import Coroutine, Iterator
from contextlib import contextmanager, suppress
from typing import Any

import click

from copyhold.manager.cli.shared.terminal import at_terminal, confirm


@contextmanager
def aborting_on_signals() -> Iterator[None]:
    """SIGTERM and SIGHUP cancel the block, unless they are ignored, as by `nohup`. A second one does not stop its cleanup."""
    loop, task = asyncio.get_running_loop(), asyncio.current_task()
    assert task is not None  # noqa: S101 - a command runs in a task
    received = asyncio.Event()

    def cancel_once() -> None:
        if not received.is_set():
            received.set()
            task.cancel()

    numbers = [number for number in (signal.SIGTERM, signal.SIGHUP) if signal.getsignal(number) == signal.SIG_DFL]
    for number in numbers:
        loop.add_signal_handler(number, cancel_once)
    try:
        yield
    except asyncio.CancelledError:
        if received.is_set():
            raise click.Abort from None
        raise
    finally:
        for number in numbers:
            loop.remove_signal_handler(number)


async def until_signal(work: Coroutine[Any, Any, None]) -> None:
    """Run a coroutine until it ends, or until SIGINT or SIGTERM cancels it. A second signal does not interrupt its cleanup."""
    task, stop = asyncio.create_task(work), asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, stop.set)
    task.add_done_callback(lambda _: stop.set())
    await stop.wait()
    task.cancel()
    with suppress(asyncio.CancelledError):  # by the signal
        await task


def ask(question: str, *, yes: bool) -> bool:
    """Like `confirm`. The event loop's handler of Ctrl-C would only cancel the task, and leave the prompt open."""
    if yes or not at_terminal():
        return confirm(question, yes=yes)
    previous = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        return confirm(question, yes=False)
    finally:
        signal.signal(signal.SIGINT, previous)
