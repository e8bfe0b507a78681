"""How the benchmark's measurements take turns. The signals go to lists, and not to processes."""

import asyncio
from functools import partial
from signal import SIGCONT, SIGSTOP

import pytest

from bench.slices import Lane, together


class Machine:
    """Records which lanes' processes run."""

    def __init__(self) -> None:
        self.stopped: set[str] = set()
        self.log: list[str] = []

    async def measure(self, name: str, blocks: list[int], lane: Lane) -> None:
        """Each block needs this many slices. A negative number fails in that slice."""
        for slices in blocks:
            self.log.append(f"prepare {name}")
            assert not self.stopped
            turns = asyncio.Queue()
            async with lane.timed(partial(self._signal, name, turns)):
                for _ in range(abs(slices)):
                    self.log.append(await turns.get())
                if slices < 0:
                    raise RuntimeError(name)

    def _signal(self, name: str, turns: asyncio.Queue, number: int) -> None:
        assert number in (SIGSTOP, SIGCONT)
        if number == SIGSTOP:
            self.stopped.add(name)
        else:
            self.stopped.remove(name)
            turns.put_nowait(f"{name} without {''.join(sorted(self.stopped)) or 'a pause'}")


async def test_the_lanes_prepare_one_after_another_and_then_alternate() -> None:
    machine = Machine()
    await together(
        [partial(machine.measure, name, blocks) for name, blocks in {"a": [3, 1], "b": [2], "c": [1, 1]}.items()], 0.01
    )
    assert machine.log == [
        *("prepare a", "prepare b", "prepare c"),
        *("a without bc", "b without ac", "c without ab", "a without bc", "b without ac", "a without bc"),
        *("prepare a", "prepare c", "a without c", "c without a"),
    ]
    assert not machine.stopped


async def test_a_failure_leaves_no_process_stopped() -> None:
    """A stopped controller would not end, and the benchmark would wait for it."""
    machine = Machine()
    with pytest.RaisesGroup(pytest.RaisesExc(RuntimeError, match="b")):
        await together([partial(machine.measure, "a", [9]), partial(machine.measure, "b", [-2])], 0.01)
    assert not machine.stopped


def test_clock_of_a_lane_pauses_while_the_lane_is_stopped() -> None:
    now = [0.0]
    lane, seen = Lane(lambda: now[0]), []
    for step in (lane.resume, lane.stop, lane.resume, lane.stop, lane.resume):
        step()
        now[0] += 1
        seen.append(lane.now())
    assert seen == [1, 1, 2, 2, 3]
