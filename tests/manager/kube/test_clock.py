"""Estimating the API server's time from the `Date` headers of its responses."""

import ssl
import time
from datetime import UTC, datetime, timedelta
from email.utils import formatdate

import httpx
import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.clock import DRIFT, ServerTime
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.transport.client import Client
from tests.realserver.access import Access
from tests.support.controller import endpoint

NAMESPACES = Resource("", "v1", "Namespace", "namespaces", namespaced=False)
EPOCH = 1_800_000_000.0  # the server's time when the monotonic clock is zero
MICROSECOND = timedelta(microseconds=1)  # the resolution of a datetime


class Host:
    """A host with a monotonic clock, and a wall clock that is some seconds ahead of the server's."""

    def __init__(self, ahead: float = 0.0) -> None:
        self.ahead = ahead
        self.elapsed = 0.0
        self.time = ServerTime(self.now, lambda: self.elapsed)

    def now(self) -> datetime:
        return at(EPOCH + self.elapsed + self.ahead)

    def ask(self, to: float, work: float, back: float, *, server: float | None = None) -> None:
        """Simulate a request. `to`, `work` and `back` are its durations, and `server` is the server's time at its start."""
        sent = self.elapsed
        told = (EPOCH + sent if server is None else server) + to
        self.elapsed += to + work + back
        self.time.heard(formatdate(int(told), usegmt=True), sent, self.elapsed)


def at(seconds: float) -> datetime:
    """The datetime of a Unix timestamp."""
    return datetime.fromtimestamp(seconds, UTC)


def test_host_clock_is_used_until_the_first_response():
    host = Host(ahead=90)
    assert host.time() == at(EPOCH + 90)
    assert (host.time.skew, host.time.uncertainty) == (None, None)


def test_one_response_detects_a_skew_of_minutes():
    """The uncertainty is half a second plus half of the request's duration."""
    host = Host(ahead=300)
    host.ask(0.1, 0.0, 0.1)
    assert host.time.uncertainty == timedelta(seconds=0.6)
    assert host.time.skew is not None
    assert abs(host.time.skew - timedelta(seconds=300)) <= timedelta(seconds=0.6)


def test_many_responses_reduce_the_uncertainty():
    host = Host()
    for _ in range(50):
        host.ask(0.005, 0.0, 0.005)
        host.elapsed += 0.03
    assert host.time.uncertainty is not None
    assert host.time.uncertainty < timedelta(seconds=0.05)
    assert abs(host.time() - at(EPOCH + host.elapsed)) <= host.time.uncertainty


def test_the_first_response_of_a_second_counts_even_in_a_burst():
    """It shows when the second began. Only responses with the same date are ignored."""
    host = Host()
    host.elapsed = 0.99
    for _ in range(20):
        host.ask(0.0004, 0, 0.0004)
    assert host.time.uncertainty < timedelta(milliseconds=10)


def test_jump_of_the_server_clock_is_accepted_at_once():
    host = Host()
    host.ask(0.01, 0.0, 0.01)
    for changed in (3600.0, -3600.0):
        server = EPOCH + changed
        host.ask(0.01, 0.0, 0.01, server=server)
        assert host.time.uncertainty is not None
        assert abs(host.time() - at(server + 0.02)) <= host.time.uncertainty


@pytest.mark.parametrize(
    "date", ["", "now", "2026-01-01T00:00:00Z", "Thu, 32 Jan 2026 00:00:00 GMT", "Thu, 01 Jan 2026 00:00:00"]
)
def test_invalid_date_header_is_ignored(date: str):
    host = Host()
    host.time.heard(date, 0.0, 0.1)
    assert host.time.uncertainty is None


def test_uncertainty_grows_without_responses():
    host = Host()
    host.ask(0.0, 0.0, 0.0)
    before = host.time.uncertainty
    host.elapsed += 3600
    assert before is not None
    assert host.time.uncertainty == before + timedelta(seconds=3600 * DRIFT)


Piece = tuple[float, float, float, float]
"""The seconds for sending a request, processing it, returning the response, and the pause until the next request."""

pieces = st.floats(0, 5)
requests = st.lists(st.tuples(pieces, pieces, pieces, st.floats(0, 600)), min_size=1, max_size=40)


@given(requests=requests, start=st.floats(0, 1), rate=st.floats(-DRIFT, DRIFT))
def test_error_of_the_estimate_never_exceeds_its_uncertainty(requests: list[Piece], start: float, rate: float):
    elapsed = 0.0
    estimate = ServerTime(lambda: at(0), lambda: elapsed)

    def server() -> float:
        return EPOCH + start + elapsed * (1 + rate)

    def error() -> timedelta:
        return abs(estimate() - at(server()))

    for to, work, back, pause in requests:
        sent = elapsed
        elapsed += to + work
        date = formatdate(int(server()), usegmt=True)
        elapsed += back
        estimate.heard(date, sent, elapsed)
        assert error() <= (estimate.uncertainty or timedelta()) + 2 * MICROSECOND
        elapsed += pause
        assert error() <= (estimate.uncertainty or timedelta()) + 2 * MICROSECOND


def test_errors_and_watches_also_have_a_date_header(server: Access):
    with httpx.Client(verify=ssl.create_default_context(cafile=str(server.ca)), base_url=server.url, trust_env=False) as http:
        token = {"Authorization": f"Bearer {server.token}"}
        answers = [http.get("/version"), http.get("/api/v1/none", headers=token)]
        watch = {"watch": "1", "timeoutSeconds": "1", "fieldSelector": "metadata.name=none"}
        answers.append(http.get("/api/v1/namespaces", params=watch, headers=token))
    host = time.time()
    for answer in answers:
        estimate = ServerTime(lambda: at(host), lambda: 0.0)
        estimate.heard(answer.headers["Date"], 0.0, 0.0)
        assert estimate.uncertainty == timedelta(seconds=0.5), answer.url


async def test_api_cluster_updates_the_estimate_from_its_responses(server: Access):
    """The server and the test run on the same host, so there is no skew."""
    estimate = ServerTime(lambda: datetime.now(UTC), time.monotonic)
    client = Client(endpoint(server))
    try:
        cluster = ApiCluster(client, heard=estimate.heard)
        for _ in range(3):
            await cluster.list(NAMESPACES, metadata=True)
    finally:
        await client.close()
    assert estimate.skew is not None
    assert estimate.uncertainty is not None
    assert abs(estimate.skew) <= estimate.uncertainty + timedelta(milliseconds=1)
