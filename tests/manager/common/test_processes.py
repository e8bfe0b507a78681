"""Child processes end with the task that started them."""

import asyncio
import os
import signal
import sys

import pytest

from copyhold.manager.common import processes

FOREVER = (sys.executable, "-S", "-E", "-c", "import time; time.sleep(600)")


def alive(pid: int) -> bool:
    """Whether a process with this ID exists and is not a zombie."""
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    return True


async def test_ending_a_process_kills_and_reaps_it() -> None:
    process = await processes.start(*FOREVER, stdin=asyncio.subprocess.PIPE)
    await processes.end(process)
    await processes.end(process)
    assert process.returncode == -signal.SIGKILL
    assert not alive(process.pid)


async def test_a_cancelled_start_leaves_no_process(monkeypatch: pytest.MonkeyPatch) -> None:
    begun: list[asyncio.subprocess.Process] = []
    known = asyncio.Event()
    create = asyncio.create_subprocess_exec

    async def slowly(*command: str, **options: object) -> asyncio.subprocess.Process:
        process = await create(*command, **options)  # type: ignore[arg-type]
        begun.append(process)
        known.set()
        await asyncio.sleep(0)
        return process

    monkeypatch.setattr(asyncio, "create_subprocess_exec", slowly)
    task = asyncio.create_task(processes.start(*FOREVER))
    await known.wait()
    task.cancel()
    with pytest.raises(asyncio.CancelledError):
        await task
    assert begun[0].returncode == -signal.SIGKILL
    assert not alive(begun[0].pid)


@pytest.mark.parametrize("cancellations", [1, 2, 3])
async def test_ending_is_finished_however_often_it_is_cancelled(cancellations: int) -> None:
    """The process is reaped before the cancellation is raised, so that the event loop does not close before that."""
    process = await processes.start(*FOREVER)
    task = asyncio.create_task(processes.end(process))
    await asyncio.sleep(0)
    for _ in range(cancellations):
        task.cancel()
        await asyncio.sleep(0)
    with pytest.raises(asyncio.CancelledError):
        await task
    assert not alive(process.pid)


async def test_start_that_fails_during_cancellation_raises_only_the_cancellation(monkeypatch: pytest.MonkeyPatch) -> None:
    asked = asyncio.Event()

    async def failing(*_command: str, **_options: object) -> asyncio.subprocess.Process:
        asked.set()
        await asyncio.sleep(0)
        raise FileNotFoundError

    monkeypatch.setattr(asyncio, "create_subprocess_exec", failing)
    task = asyncio.create_task(processes.start("nothing"))
    await asked.wait()
    task.cancel()
    with pytest.raises(asyncio.CancelledError):
        await task


async def test_process_with_unread_output_can_be_ended() -> None:
    talking = (sys.executable, "-S", "-E", "-c", "print('x' * 10_000_000)")
    process = await processes.start(*talking, stdout=asyncio.subprocess.PIPE)
    assert process.stdout is not None
    await process.stdout.readexactly(1)
    await processes.end(process)
    assert not alive(process.pid)
