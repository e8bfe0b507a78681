"""The Events of a parent: their content, rate limits, and that recording never blocks a reconcile."""

import asyncio
import json
import ssl
from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any
from urllib.parse import urlsplit

import pytest
from hypothesis import given
from hypothesis import strategies as st
from structlog.testing import capture_logs

from copyhold.apis.meta import Manifest, Ref
from copyhold.apis.problems import Forbidden, Gone, Problem, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Resource
from copyhold.manager.telemetry.events import (
    BURST,
    KEPT_BOUND,
    NOTE_BOUND,
    PATCH_GAP,
    QUEUE_BOUND,
    REFILL,
    SERIES_GAP,
    Bucket,
    EventType,
    Notice,
    Recorder,
)
from copyhold.manager.telemetry.metrics import Metrics
from copyhold.manager.transport.client import Client
from copyhold.manager.transport.endpoint import Bearer, Endpoint
from tests.realserver.access import Access
from tests.support.api import Api

START = datetime(2026, 3, 1, 12, 0, 0, 5, UTC)
PARENT = Ref("copyhold.dev", "v1alpha1", "TenantResource", "solar", "web")
FAILED = Notice(PARENT, "uid-1", EventType.WARNING, Reason.FORBIDDEN, "Apply", "ConfigMap solar/a: the account may not patch it")
SECOND = timedelta(seconds=1)


class Clock:
    """A clock that changes only when it is advanced."""

    def __init__(self) -> None:
        self.now = START

    def __call__(self) -> datetime:
        return self.now

    def advance(self, by: timedelta) -> None:
        self.now += by


class Server:
    """The two writes that a recorder makes; `problems` are raised first, one for each request."""

    def __init__(self) -> None:
        self.created: list[Manifest] = []
        self.patched: list[tuple[str, Manifest]] = []
        self.problems: list[Problem] = []
        self.requests = 0

    async def create(self, resource: Resource, namespace: str, manifest: Manifest) -> Manifest:
        self._fail()
        assert resource.path(namespace) == f"/apis/events.k8s.io/v1/namespaces/{namespace}/events"
        self.created.append(manifest)
        return manifest

    async def merge_patch(self, resource: Resource, namespace: str, name: str, patch: Manifest, **_: Any) -> Manifest:
        self._fail()
        self.patched.append((name, patch))
        return patch

    def _fail(self) -> None:
        self.requests += 1
        if self.problems:
            raise self.problems.pop(0)


class Stage:
    """A recorder with its clock, its server and its metrics."""

    def __init__(self) -> None:
        self.clock, self.server, self.metrics = Clock(), Server(), Metrics()
        self.paused: list[float] = []
        self.recorder = Recorder(
            self.server,  # type: ignore[arg-type]  # only the writes that a recorder makes
            self.metrics,
            instance="copyhold-0",
            clock=self.clock,
            pause=self._pause,
        )

    async def _pause(self, seconds: float) -> None:
        self.paused.append(seconds)

    def count(self, result: str) -> float:
        """Read the metric."""
        return self.metrics.registry.get_sample_value("copyhold_events_total", {"result": result}) or 0

    async def tell(self, notice: Notice = FAILED, times: int = 1) -> None:
        """Record a notice, and write the Events that are due."""
        for _ in range(times):
            self.recorder.record(notice)
        await self.recorder.flush()


@pytest.fixture
def stage() -> Stage:
    return Stage()


async def test_event_has_all_required_fields(stage: Stage):
    await stage.tell()
    (event,) = stage.server.created
    assert event["metadata"].pop("name").startswith("web.")
    assert event == {
        "apiVersion": "events.k8s.io/v1",
        "kind": "Event",
        "metadata": {"namespace": "solar"},
        "eventTime": "2026-03-01T12:00:00.000005Z",
        "reportingController": "copyhold.dev/manager",
        "reportingInstance": "copyhold-0",
        "type": "Warning",
        "reason": "Forbidden",
        "action": "Apply",
        "note": "ConfigMap solar/a: the account may not patch it",
        "regarding": {
            "apiVersion": "copyhold.dev/v1alpha1",
            "kind": "TenantResource",
            "namespace": "solar",
            "name": "web",
            "uid": "uid-1",
        },
    }


async def test_an_event_about_a_cluster_scoped_parent_lives_in_default(stage: Stage):
    """The server refuses any other namespace for it."""
    await stage.tell(replace(FAILED, parent=replace(PARENT, kind="Tenant", namespace="")))
    (event,) = stage.server.created
    assert event["metadata"]["namespace"] == "default"
    assert "namespace" not in event["regarding"]


@pytest.mark.e2e(but="x")
@pytest.mark.parametrize("letter", ["x", "ä", "€", "\ud800"])
async def test_a_note_has_at_most_a_kilobyte(stage: Stage, letter: str):
    await stage.tell(replace(FAILED, note=letter * 2000))
    note = stage.server.created[0]["note"]
    assert NOTE_BOUND - 6 <= len(note.encode()) <= NOTE_BOUND
    assert note.endswith("...")


async def test_a_long_name_is_cut_to_a_valid_one(stage: Stage):
    """The name of an Event begins with that of its parent, which may already have 253 characters."""
    await stage.tell(replace(FAILED, parent=replace(PARENT, name="a" * 230 + "." * 1 + "b" * 22)))
    name = stage.server.created[0]["metadata"]["name"]
    assert len(name) <= 253
    assert ".." not in name
    assert "-." not in name


async def test_repeated_event_is_counted_and_patched_once_a_minute(stage: Stage):
    await stage.tell()
    for _ in range(100):
        stage.clock.advance(SECOND / 2)
        await stage.tell()
    assert (len(stage.server.created), stage.server.patched) == (1, [])
    stage.clock.advance(timedelta(seconds=10))
    await stage.recorder.flush()
    name = stage.server.created[0]["metadata"]["name"]
    assert stage.server.patched == [(name, {"series": {"count": 101, "lastObservedTime": "2026-03-01T12:00:50.000005Z"}})]
    await stage.tell()
    assert len(stage.server.patched) == 1
    stage.clock.advance(PATCH_GAP)
    await stage.recorder.flush()
    assert stage.server.patched[1][1]["series"]["count"] == 102


async def test_repetition_after_ten_minutes_is_a_new_event(stage: Stage):
    await stage.tell()
    stage.clock.advance(SERIES_GAP)
    await stage.tell()
    assert len(stage.server.created) == 1
    stage.clock.advance(SERIES_GAP + SECOND)
    await stage.tell()
    first, second = (event["metadata"]["name"] for event in stage.server.created)
    assert first != second


@pytest.mark.e2e(but="other0")
@pytest.mark.parametrize(
    "other",
    [
        replace(FAILED, uid="uid-2"),
        replace(FAILED, reason=Reason.REFUSED),
        replace(FAILED, note="ConfigMap solar/b: the account may not patch it"),
        replace(FAILED, type=EventType.NORMAL),
    ],
)
async def test_different_parent_reason_note_or_type_is_a_new_event(stage: Stage, other: Notice):
    await stage.tell()
    await stage.tell(other)
    assert len({event["metadata"]["name"] for event in stage.server.created}) == 2


async def test_parent_is_limited_to_a_burst_and_then_one_event_in_five_seconds(stage: Stage):
    for number in range(BURST + 10):
        await stage.tell(replace(FAILED, note=str(number)))
    assert (len(stage.server.created), stage.count("throttled")) == (BURST, 10)
    await stage.tell(replace(FAILED, uid="uid-2"))
    assert len(stage.server.created) == BURST + 1
    stage.clock.advance(REFILL)
    await stage.tell(replace(FAILED, note="later"), times=1)
    await stage.tell(replace(FAILED, note="too much"), times=1)
    assert [event["note"] for event in stage.server.created][-1] == "later"


async def test_rate_limited_count_is_written_later(stage: Stage):
    for number in range(BURST):
        await stage.tell(replace(FAILED, note=str(number)), times=2)
    stage.clock.advance(PATCH_GAP)
    await stage.recorder.flush()
    tokens = PATCH_GAP // REFILL
    assert len(stage.server.patched) == tokens
    while len(stage.server.patched) < BURST:
        stage.clock.advance(REFILL)
        await stage.recorder.flush()
        tokens += 1
        assert len(stage.server.patched) == tokens


async def test_recording_never_waits_and_drops_what_does_not_fit(stage: Stage):
    for number in range(QUEUE_BOUND + 5):
        stage.recorder.record(replace(FAILED, uid=str(number)))
    assert (stage.server.requests, stage.count("queue_full")) == (0, 5)
    await stage.recorder.flush()
    assert len(stage.server.created) == QUEUE_BOUND


@pytest.mark.e2e(but="retried")
@pytest.mark.parametrize(
    ("problems", "created", "paused", "failed"),
    [
        pytest.param([Unavailable("503")], 1, [1.0], 0, id="retried"),
        pytest.param([Unavailable("429", retry_after=7)], 1, [7], 0, id="Retry-After is used"),
        pytest.param([Unavailable("429", retry_after=9999)], 1, [30.0], 0, id="Retry-After is capped"),
        pytest.param([Unavailable("503")] * 3, 0, [1.0, 2.0], 1, id="three times"),
        pytest.param([Unavailable("cut", maybe_done=True), Stale("exists")], 0, [1.0], 0, id="the first attempt was executed"),
        pytest.param([Forbidden("no")], 0, [], 1, id="forbidden"),
        pytest.param([Gone("namespace", what="namespace")], 0, [], 1, id="the namespace is deleted"),
    ],
)
async def test_failed_write_is_retried_a_limited_number_of_times(
    stage: Stage, problems: list[Problem], created: int, paused: list[float], failed: int
):
    stage.server.problems = list(problems)
    await stage.tell()
    assert (len(stage.server.created), stage.paused, stage.count("failed")) == (created, paused, failed)


@pytest.mark.e2e(but="problem0-logged0")
@pytest.mark.parametrize(("problem", "logged"), [(Gone("namespace", what="namespace"), []), (Forbidden("no"), ["event_lost"])])
async def test_the_event_of_a_deleted_namespace_is_not_logged_as_lost(stage: Stage, problem: Problem, logged: list[str]):
    stage.server.problems = [problem]
    with capture_logs() as lines:
        await stage.tell()
    assert [line["event"] for line in lines] == logged


async def test_repetition_of_a_lost_event_is_a_new_event(stage: Stage):
    stage.server.problems = [Forbidden("no")]
    await stage.tell(times=3)
    await stage.tell()
    assert len(stage.server.created) == 1
    stage.server.problems = [Gone("the Event was deleted")]
    await stage.tell()
    stage.clock.advance(PATCH_GAP)
    await stage.recorder.flush()
    await stage.tell()
    assert (len(stage.server.created), stage.server.patched) == (2, [])


async def test_idle_recorder_writes_nothing(stage: Stage):
    await stage.tell()
    requests = stage.server.requests
    stage.clock.advance(timedelta(hours=1))
    await stage.recorder.flush()
    await stage.recorder.flush(final=True)
    assert stage.server.requests == requests


async def test_the_last_flush_writes_the_counts_that_are_not_due(stage: Stage):
    await stage.tell(times=4)
    await stage.recorder.flush(final=True)
    assert [patch["series"]["count"] for _, patch in stage.server.patched] == [4]


async def test_loop_writes_recorded_events_and_otherwise_sleeps(stage: Stage):
    running = asyncio.create_task(stage.recorder.run())
    for number in range(3):
        stage.recorder.record(replace(FAILED, note=str(number)))
        for _ in range(20):
            await asyncio.sleep(0)
        assert len(stage.server.created) == number + 1
    running.cancel()
    with pytest.raises(asyncio.CancelledError):
        await running
    assert stage.server.requests == 3


async def test_memory_use_is_limited(stage: Stage):
    for number in range(KEPT_BOUND + 1):
        await stage.tell(replace(FAILED, uid=str(number)))
    await stage.tell(replace(FAILED, uid="0"))
    await stage.tell(replace(FAILED, uid=str(KEPT_BOUND)))
    assert len(stage.server.created) == KEPT_BOUND + 2


@given(st.lists(st.tuples(st.floats(-10, 60), st.booleans()), max_size=200))
def test_a_bucket_never_gives_more_than_burst_and_refill(steps: list[tuple[float, bool]]):
    now = highest = START
    forward = timedelta()
    bucket, taken = Bucket(float(BURST), now), 0
    for seconds, wants in steps:
        step = timedelta(seconds=seconds)
        forward += max(step, timedelta())
        now += step
        highest = max(now, highest)
        bucket = bucket.filled(now)
        assert 0 <= bucket.tokens <= BURST
        assert bucket.filled(bucket.ready_at()).grants
        if wants and bucket.grants:
            bucket, taken = replace(bucket, tokens=max(bucket.tokens - 1, 0.0)), taken + 1
    assert taken <= BURST + forward / REFILL + 1e-3


@pytest.fixture
async def real(server: Access) -> AsyncIterator[ApiCluster]:
    """The real server, as the code under test sees it."""
    url = urlsplit(server.url)
    assert url.hostname
    assert url.port
    trust = ssl.create_default_context(cafile=str(server.ca))
    client = Client(Endpoint(url.hostname, url.port, tls=trust, credentials=Bearer(server.token)))
    yield ApiCluster(client)
    await client.close()


async def test_real_server_accepts_events_and_their_counts(server: Access, real: ApiCluster, api: Api, namespace: str):
    clock = Clock()
    recorder = Recorder(real, Metrics(), instance="copyhold-0", clock=clock)
    parent = replace(PARENT, namespace=namespace)
    notices = [
        replace(FAILED, parent=parent, note="ä" * 2000),
        replace(FAILED, parent=replace(parent, kind="Tenant", namespace="", name=namespace), type=EventType.NORMAL, action=""),
    ]
    for notice in notices:
        recorder.record(notice)
        recorder.record(notice)
    await recorder.flush()
    clock.advance(PATCH_GAP)
    await recorder.flush()
    for place, notice in zip((namespace, "default"), notices, strict=True):
        listed = api.list("events.k8s.io/v1", "Event", namespace=place).expect(200).body["items"]
        (event,) = [each for each in listed if each["regarding"].get("name") == notice.parent.name]
        assert (event["series"]["count"], event["type"]) == (2, notice.type), json.dumps(event)


async def test_the_event_about_targets_left_behind_outlives_the_parents_namespace(real: ApiCluster, api: Api, namespace: str):
    """A terminating or deleted namespace accepts no Event, so it is created in `default`."""
    parent = replace(PARENT, namespace=f"{namespace}-deleted", name=namespace)
    recorder = Recorder(real, Metrics(), instance="copyhold-0")
    for reason in (Reason.FAILED, Reason.TARGETS_LEFT_BEHIND):
        recorder.record(replace(FAILED, parent=parent, reason=reason))
    await recorder.flush()
    listed = api.list("events.k8s.io/v1", "Event", namespace="default").expect(200).body["items"]
    assert [each["reason"] for each in listed if each["regarding"].get("name") == namespace] == ["TargetsLeftBehind"]
