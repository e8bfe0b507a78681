"""Lets a command clean up after a cancelled pipeline or a closed terminal, as it does after Ctrl-C."""

import asyncio
import signal
from collections.abc import Iterator
from contextlib import contextmanager

import click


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
