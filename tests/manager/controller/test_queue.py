"""The work queue gives each key to one worker at a time, loses no work, and runs scheduled work on time."""

import asyncio
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

import pytest
import uvloop
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, precondition, rule

from copyhold.manager.controller.queue import Queue, Work
from tests.support.timeouts import scaled

WHOLE = Work(whole=True)
PRESSING = "pressing"


@dataclass
class Clock:
    """The fake time of the event loop."""

    now: float = 1000.0

    async def to(self, seconds: float) -> None:
        """Set the time to `seconds` after the start, and run the timers that are due."""
        self.now = 1000.0 + seconds
        for _ in range(3):
            await asyncio.sleep(0)


@pytest.fixture
async def clock(monkeypatch: pytest.MonkeyPatch) -> Clock:
    """Freeze the time of the event loop."""
    clock = Clock()
    monkeypatch.setattr(asyncio.get_running_loop(), "time", lambda: clock.now)
    return clock


async def settle() -> None:
    """Let tasks run until they wait."""
    for _ in range(5):
        await asyncio.sleep(0)


async def taken(queue: Queue[str]) -> list[tuple[str, Work]]:
    """Take all ready work, and mark each key as done at once."""
    found = []
    while len(queue):
        key, work = await asyncio.wait_for(queue.take(), scaled(1))
        found.append((key, work))
        queue.done(key)
    return found


async def test_keys_are_taken_in_the_order_in_which_they_were_added() -> None:
    queue: Queue[str] = Queue()
    for key in ("b", "a", "b", "c"):
        queue.add(key)
    assert await taken(queue) == [("b", WHOLE), ("a", WHOLE), ("c", WHOLE)]


@pytest.mark.parametrize(
    ("adds", "expected"),
    [
        pytest.param([("x",), ("y", "x")], Work(units={"x", "y"}), id="units are joined"),
        pytest.param([("x",), None], Work(True, {"x"}), id="a full reconcile and units"),
        pytest.param([None, ("x",)], Work(True, {"x"}), id="units after a full reconcile"),
        pytest.param([None, None], WHOLE, id="two full reconciles"),
    ],
)
async def test_work_for_one_key_is_merged(adds: list[tuple[str, ...] | None], expected: Work) -> None:
    queue: Queue[str] = Queue()
    for units in adds:
        queue.add("a", units)
    assert await taken(queue) == [("a", expected)]


async def test_adding_no_units_queues_nothing() -> None:
    queue: Queue[str] = Queue()
    queue.add("a", ())
    assert len(queue) == 0
    await asyncio.wait_for(queue.wait_until_idle(), scaled(1))


async def test_worker_waits_for_work() -> None:
    queue: Queue[str] = Queue()
    takers = [asyncio.create_task(queue.take()) for _ in range(3)]
    await settle()
    queue.add("a", ("x",))
    await settle()
    done = [taker for taker in takers if taker.done()]
    assert [taker.result() for taker in done] == [("a", Work(units={"x"}))]
    queue.add("b")
    await settle()
    assert sum(taker.done() for taker in takers) == 2
    for taker in takers:
        taker.cancel()
    await asyncio.gather(*takers, return_exceptions=True)


async def test_cancelled_worker_loses_no_key() -> None:
    queue: Queue[str] = Queue()
    waiting = asyncio.create_task(queue.take())
    await settle()
    queue.add("a")
    waiting.cancel()
    await asyncio.gather(waiting, return_exceptions=True)
    if waiting.cancelled():
        assert await taken(queue) == [("a", WHOLE)]
    else:
        assert waiting.result() == ("a", WHOLE)


async def test_work_added_to_a_running_key_is_taken_afterwards() -> None:
    queue: Queue[str] = Queue()
    queue.add("a")
    key, _ = await queue.take()
    queue.add("a", ("x",))
    second = asyncio.create_task(queue.take())
    await settle()
    assert not second.done()
    queue.done(key)
    assert await asyncio.wait_for(second, scaled(1)) == ("a", Work(units={"x"}))


async def test_running_reconcile_can_take_single_units() -> None:
    queue: Queue[str] = Queue()
    queue.add("a")
    await queue.take()
    assert queue.urgent("a") == frozenset()
    queue.add("a", ("x", "y"))
    assert queue.urgent("a") == {"x", "y"}
    assert queue.urgent("a") == frozenset()
    queue.done("a")
    assert len(queue) == 0
    await asyncio.wait_for(queue.wait_until_idle(), scaled(1))


async def test_unit_that_cannot_be_taken_now_stays_queued() -> None:
    queue: Queue[str] = Queue()
    queue.add("a")
    await queue.take()
    queue.add("a", ("x", "y"))
    assert queue.urgent("a", lambda unit: unit == "x") == {"x"}
    queue.done("a")
    assert await taken(queue) == [("a", Work(units={"y"}))]


async def test_queued_full_reconcile_is_not_taken_unit_by_unit() -> None:
    queue: Queue[str] = Queue()
    queue.add("a")
    await queue.take()
    queue.add("a", ("x",))
    queue.add("a")
    assert queue.urgent("a") == frozenset()
    queue.done("a")
    assert await taken(queue) == [("a", Work(True, {"x"}))]


async def test_queue_is_idle_when_nothing_is_ready_or_running() -> None:
    queue: Queue[str] = Queue()
    queue.later("a", None, 600)
    await asyncio.wait_for(queue.wait_until_idle(), scaled(1))
    queue.add("a")
    key, _ = await queue.take()
    waiter = asyncio.create_task(queue.wait_until_idle())
    await settle()
    assert not waiter.done()
    queue.done(key)
    await asyncio.wait_for(waiter, scaled(1))
    queue.stop()


async def test_drain_waits_only_for_matching_running_keys() -> None:
    queue: Queue[str] = Queue()
    queue.add("a")
    queue.add("b")
    await queue.take()
    await asyncio.wait_for(queue.ended(lambda key: key == "b"), scaled(1))
    waiter = asyncio.create_task(queue.ended(lambda key: key == "a"))
    await queue.take()
    queue.done("b")
    await settle()
    assert not waiter.done()
    queue.done("a")
    await asyncio.wait_for(waiter, scaled(1))


async def test_forgetting_a_key_drops_its_work_and_its_timers(clock: Clock) -> None:
    queue: Queue[str] = Queue()
    queue.add("a")
    queue.add("b", ("x",))
    queue.later("a", "y", 1)
    queue.later("b", None, 1)
    queue.forget("a")
    assert await taken(queue) == [("b", Work(units={"x"}))]
    await clock.to(2)
    assert await taken(queue) == [("b", WHOLE)]
    await asyncio.wait_for(queue.wait_until_idle(), scaled(1))


async def test_forgetting_a_running_key_leaves_it_to_its_worker() -> None:
    queue: Queue[str] = Queue()
    queue.add("a")
    await queue.take()
    queue.add("a", ("x",))
    queue.forget("a")
    queue.done("a")
    assert len(queue) == 0
    queue.add("a")
    assert await taken(queue) == [("a", WHOLE)]


# Priority keys.


async def test_priority_keys_have_their_own_queue() -> None:
    queue: Queue[str] = Queue(lambda key: PRESSING if key.isupper() else "")
    for key in ("a", "B", "c"):
        queue.add(key)
    assert await asyncio.wait_for(queue.take(PRESSING), scaled(1)) == ("B", WHOLE)
    queue.done("B")
    assert await taken(queue) == [("a", WHOLE), ("c", WHOLE)]


async def test_waiting_key_that_gains_priority_changes_queues() -> None:
    pressing: set[str] = set()
    queue: Queue[str] = Queue(lambda key: PRESSING if key in pressing else "")
    queue.add("a")
    queue.add("b", ("x",))
    pressing.add("b")
    queue.add("b", ("y",))
    assert await asyncio.wait_for(queue.take(PRESSING), scaled(1)) == ("b", Work(units={"x", "y"}))
    queue.done("b")
    assert await taken(queue) == [("a", WHOLE)]
    await asyncio.wait_for(queue.wait_until_idle(), scaled(1))


async def test_waiting_key_changes_queues_without_being_added_again(monkeypatch: pytest.MonkeyPatch) -> None:
    """A permit can end while it waits behind slow parents."""
    monkeypatch.setattr("copyhold.manager.controller.queue.REVIEW_PERIOD", 0.001)
    pressing: set[str] = set()
    queue: Queue[str] = Queue(lambda key: PRESSING if key in pressing else "")
    for key in "abc":
        queue.add(key)
    reviewing = asyncio.create_task(queue.review())
    for key in "bc":
        pressing.add(key)
        assert await asyncio.wait_for(queue.take(PRESSING), scaled(1)) == (key, WHOLE)
        queue.done(key)
    reviewing.cancel()
    assert await taken(queue) == [("a", WHOLE)]


async def test_priority_key_waits_only_for_its_own_running_reconcile() -> None:
    pressing: set[str] = set()
    queue: Queue[str] = Queue(lambda key: PRESSING if key in pressing else "")
    queue.add("a")
    await queue.take()
    pressing.add("a")
    queue.add("a")
    waiting = asyncio.create_task(queue.take(PRESSING))
    await settle()
    assert not waiting.done()
    queue.done("a")
    assert await asyncio.wait_for(waiting, scaled(1)) == ("a", WHOLE)
    queue.done("a")


# Scheduled work.


@pytest.mark.parametrize(
    ("appointments", "due"),
    [
        pytest.param([("x", 5.0)], {5.0: Work(units={"x"})}, id="one"),
        pytest.param([("x", 5.0), ("x", 9.0)], {5.0: Work(units={"x"})}, id="a later time is ignored"),
        pytest.param([("x", 9.0), ("x", 5.0)], {5.0: Work(units={"x"})}, id="an earlier time replaces the later one"),
        pytest.param([("x", 5.0), ("y", 7.0)], {5.0: Work(units={"x"}), 7.0: Work(units={"y"})}, id="one per unit"),
        pytest.param([("x", 5.0), (None, 7.0)], {5.0: Work(units={"x"}), 7.0: WHOLE}, id="a unit and a full reconcile"),
        pytest.param([("x", 0.0)], {0.0: Work(units={"x"})}, id="now"),
    ],
)
async def test_scheduled_work_runs_once_at_its_time(
    clock: Clock, appointments: list[tuple[str | None, float]], due: dict[float, Work]
) -> None:
    queue: Queue[str] = Queue()
    for unit, seconds in appointments:
        queue.later("a", unit, seconds)
    found: dict[float, Work] = {}
    for second in (0.0, 4.9, 5.0, 6.9, 7.0, 9.0, 20.0):
        await clock.to(second)
        for _, work in await taken(queue):
            found[second] = work
    assert found == due


async def test_work_can_be_scheduled_again_after_it_ran(clock: Clock) -> None:
    queue: Queue[str] = Queue()
    for turn in (1, 2):
        queue.later("a", None, 5)
        await clock.to(5.0 * turn)
        assert await taken(queue) == [("a", WHOLE)]


def test_work_scheduled_twice_for_now_runs_once() -> None:
    async def work() -> list[tuple[str, Work]]:
        queue: Queue[str] = Queue()
        queue.later("a", None, 0.0)
        queue.later("a", None, 0.0)
        queue.later("a", None, 30.0)
        await settle()
        return await taken(queue)

    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        assert runner.run(work()) == [("a", WHOLE)]


async def test_constantly_changing_key_is_limited_to_once_a_second(clock: Clock) -> None:
    queue: Queue[str] = Queue()
    for _ in range(20):
        queue.add_rate_limited("a")
        queue.add_rate_limited("a")
        assert await taken(queue) == [("a", WHOLE)]
    for second in (1.0, 2.0, 3.0):
        for _ in range(3):
            queue.add_rate_limited("a")
            assert await taken(queue) == []
        queue.add_rate_limited("a", "x")
        queue.add_rate_limited("b")
        assert await taken(queue) == [("a", Work(units={"x"})), ("b", WHOLE)]
        await clock.to(second)
        assert await taken(queue) == [("a", WHOLE)]
    await clock.to(60.0)
    queue.add_rate_limited("a")
    assert await taken(queue) == [("a", WHOLE)], "the delay must end after a quiet period"


async def test_forgotten_key_starts_without_history(clock: Clock) -> None:
    queue: Queue[str] = Queue()
    for _ in range(25):
        queue.add_rate_limited("a")
        await taken(queue)
    queue.forget("a")
    queue.add_rate_limited("a")
    assert await taken(queue) == [("a", WHOLE)]


async def test_stopping_cancels_scheduled_work(clock: Clock) -> None:
    queue: Queue[str] = Queue()
    queue.later("a", None, 5)
    queue.stop()
    await clock.to(6)
    assert len(queue) == 0


# All operations together.


@dataclass
class Owed:
    """The pending work according to the model."""

    whole: bool = False
    units: set[str] = field(default_factory=set)


KEYS = st.sampled_from("abc")
UNITS = st.frozensets(st.sampled_from("xy"), max_size=2)


class Handing(RuleBasedStateMachine):
    """Compares any sequence of queue operations with a plain dictionary."""

    def __init__(self) -> None:
        super().__init__()
        self.loop = asyncio.new_event_loop()
        self.queue: Queue[str] = Queue()
        self.owed: dict[str, Owed] = {}
        self.running: set[str] = set()

    def teardown(self) -> None:
        self.loop.close()

    @rule(key=KEYS, units=st.none() | UNITS)
    def add(self, key: str, units: frozenset[str] | None) -> None:
        self.queue.add(key, units)
        if units is None or units:
            owed = self.owed.setdefault(key, Owed())
            owed.whole |= units is None
            owed.units |= units or frozenset()

    @precondition(lambda self: self.owed.keys() - self.running)
    @rule()
    def take(self) -> None:
        """A worker gets all pending work of a key that is not running."""
        key, work = self.loop.run_until_complete(asyncio.wait_for(self.queue.take(), scaled(1)))
        assert key not in self.running
        owed = self.owed.pop(key)
        assert (work.whole, work.units) == (owed.whole, owed.units)
        self.running.add(key)

    @precondition(lambda self: self.running)
    @rule(data=st.data())
    def urgent(self, data: Any) -> None:
        """A running reconcile takes single units."""
        key = data.draw(st.sampled_from(sorted(self.running)))
        units = self.queue.urgent(key)
        owed = self.owed.get(key, Owed())
        assert units == (frozenset() if owed.whole else owed.units)
        if units:
            del self.owed[key]

    @precondition(lambda self: self.running)
    @rule(data=st.data())
    def done(self, data: Any) -> None:
        key = data.draw(st.sampled_from(sorted(self.running)))
        self.running.remove(key)
        self.queue.done(key)

    @rule(key=KEYS)
    def forget(self, key: str) -> None:
        self.queue.forget(key)
        self.owed.pop(key, None)

    @invariant()
    def it_is_still_exactly_when_nothing_is_owed_and_nothing_runs(self) -> None:
        """The queue's length also equals the pending work."""
        assert len(self.queue) == len(self.owed)
        assert self.loop.run_until_complete(self._still()) == (not self.owed and not self.running)

    async def _still(self) -> bool:
        waiting = asyncio.ensure_future(self.queue.wait_until_idle())
        await asyncio.sleep(0)
        still = waiting.done()
        waiting.cancel()
        await asyncio.gather(waiting, return_exceptions=True)
        return still


TestHanding = Handing.TestCase
TestHanding.settings = settings(max_examples=60, stateful_step_count=25, deadline=None)


def test_work_is_truthy_unless_it_is_empty() -> None:
    states: Iterator[bool] = map(bool, (Work(), Work(True), Work(units={"x"})))
    assert list(states) == [False, True, True]


async def test_single_units_get_every_second_turn() -> None:
    """A repair does not wait for a resync of all parents, and many repairs do not starve that resync."""
    queue = Queue[str]()
    for key in "abc":
        queue.add(key)
    for key in "cxy":
        queue.add(key, ["unit"])
    assert [(await queue.take())[0] for _ in range(5)] == list("caxby")
