"""Responses and the lines of a busy stream are delivered in bursts, and a single one is delivered at once."""

from concurrent.futures import Future

import pytest

from copyhold.manager.transport.bursts import LONGEST, Bursts
from copyhold.manager.transport.connections import BUSY_LINES, HELD_BYTES, REST, REST_BYTES, Lines
from copyhold.manager.transport.endpoint import Response

RESPONSE = Response(200, [], b"")
HEAD = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"


class Loop:
    """A fake event loop, transport and timer in one object. Its time advances only in `wait`."""

    def __init__(self):
        self.now, self.reading, self.due, self.callback = 0.0, True, None, None

    def time(self):
        return self.now

    def create_future(self):
        future = Future()
        future.get_loop = lambda: self
        return future

    def call_later(self, seconds, callback):
        """Set the timer."""
        self.due, self.callback = self.now + seconds, callback
        return self

    def cancel(self):
        """Cancel the timer."""
        self.due = None

    def wait(self, seconds):
        """Advance the time, and run the timer if it is due."""
        self.now += seconds
        if self.due is not None and self.due <= self.now:
            self.due = None
            self.callback()

    def pause_reading(self):
        self.reading = False

    def resume_reading(self):
        self.reading = True


@pytest.mark.parametrize(("concurrent", "burst"), [(1, 1), (2, 1), (3, 2), (24, 12)])
def test_a_burst_has_half_of_the_concurrent_requests(concurrent, burst):
    """The other half keeps the server busy."""
    loop, bursts = Loop(), Bursts()
    futures = [loop.create_future() for _ in range(burst)]
    for number, future in enumerate(futures, 1):
        assert not any(one.done() for one in futures)
        bursts.add(future, RESPONSE, 0.02, concurrent - number)
    assert ([one.result(0) for one in futures], loop.due) == ([RESPONSE] * burst, None)


@pytest.mark.parametrize(("took", "waits"), [(0.002, 0.002), (30.0, LONGEST)])
def test_a_response_waits_only_briefly_for_slow_requests(took, waits):
    loop, bursts = Loop(), Bursts()
    cancelled, other = loop.create_future(), loop.create_future()
    bursts.add(cancelled, RESPONSE, took, 20)
    bursts.add(other, RESPONSE, took, 19)
    cancelled.cancel()
    assert (other.done(), loop.due) == (False, waits)
    loop.wait(waits)
    assert other.result(0) == RESPONSE


def stream(loop):
    """A stream whose headers have arrived."""
    wire = Lines(loop, "GET /", 90)
    wire.connection_made(loop)
    wire.data_received(HEAD)
    return wire


def receive(wire, data):
    """Deliver one chunk."""
    wire.data_received(b"%x\r\n%s\r\n" % (len(data), data))


def test_a_stream_with_few_events_is_never_paused():
    wire = stream(loop := Loop())
    for _ in range(100):
        receive(wire, b"event\n")
        assert loop.reading
        loop.wait(0.05)


def test_reading_of_a_busy_stream_is_paused_until_it_is_quiet_again():
    wire = stream(loop := Loop())
    receive(wire, b"event\n" * (BUSY_LINES + 1))
    assert (wire.take(), loop.reading) == (b"event", False)
    loop.wait(REST)
    assert loop.reading
    loop.wait(1)
    receive(wire, b"event\n")
    assert loop.reading


@pytest.mark.parametrize("data", [b"event\n" * (REST_BYTES // 5), b"event\n" * 50 + b"half"], ids=["backlog", "half a line"])
def test_stream_with_a_backlog_is_not_paused(data):
    """A pause would limit its throughput."""
    receive(stream(loop := Loop()), data)
    assert loop.reading


def test_pause_lasts_until_a_slow_reader_has_caught_up():
    """Unread lines must not fill the memory."""
    wire = stream(loop := Loop())
    receive(wire, b"x" * (HELD_BYTES - 1) + b"\n")
    receive(wire, b"event\n" * 50)
    loop.wait(REST)
    assert not loop.reading
    wire.take()
    assert loop.reading
