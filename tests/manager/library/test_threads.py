"""The order of concurrent calls for one owner, and the event loop of the blocking API."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

import copyhold
from copyhold.manager.library import threads
from copyhold.manager.library.threads import LoopThread, check_may_block, turn


async def test_calls_run_in_order_and_cancelling_one_lets_no_call_overtake():
    entered = []

    async def call(name, owner="a"):
        async with turn(owner):
            entered.append(name)

    async with turn("a"):
        cancelled, second, third = (asyncio.create_task(call(name)) for name in ("cancelled", "second", "third"))
        await asyncio.create_task(call("other", "b"))
        cancelled.cancel()
        await asyncio.wait([cancelled])
        await asyncio.create_task(call("other", "b"))
        assert entered == ["other", "other"]
        with pytest.raises(copyhold.InvalidInput, match="use `async with` for this call too"):
            check_may_block("a")
    await asyncio.gather(second, third)
    assert (entered[2:], threads._queues) == (["second", "third"], {})


def test_closing_waits_for_the_call_of_another_thread_and_refuses_a_later_one():
    """The last coroutine closes the connections, so it must come after that call."""
    thread, started, closing, order = LoopThread(), threading.Event(), threading.Event(), []

    async def call():
        started.set()
        await asyncio.to_thread(closing.wait)
        order.append("call")

    async def last():
        order.append("last")

    with ThreadPoolExecutor() as pool:
        running = pool.submit(thread.run, call())
        started.wait()
        closed = pool.submit(thread.close, last)
        with pytest.raises(copyhold.InvalidInput, match="the connection is closed"):  # noqa: PT012 - until `close` has begun
            while True:
                thread.run(asyncio.sleep(0))
        closing.set()
        assert (running.result(), closed.result(), order) == (None, None, ["call", "last"])


def test_a_connection_that_fails_to_open_leaves_no_thread(tmp_path):
    before, connection = set(threading.enumerate()), copyhold.connect(tmp_path / "absent")
    with pytest.raises(copyhold.ConfigError, match="absent"), connection:
        pass
    assert set(threading.enumerate()) <= before
    with pytest.raises(copyhold.InvalidInput, match="for each block"), connection:
        pass
