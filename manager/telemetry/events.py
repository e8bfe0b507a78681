"""Writes Kubernetes Events (`events.k8s.io/v1`) about parents in the background, so that a reconcile never waits for them.

| What | Limit |
| --- | --- |
| a notice that repeats within `SERIES_GAP` | one Event, whose `series` is patched at most once per `PATCH_GAP` |
| writes for one parent | `BURST` at once, then one per `REFILL` |
| queued creates, which are written in order and before the patches | `QUEUE_BOUND`; further ones are dropped and counted |
| series and token buckets in memory | `KEPT_BOUND` each; the least recently used are evicted |
| attempts to write an Event | `TRIES`; then it is dropped and counted |

The field length limits are those of the API server. Notes follow the rule of `apis.problems`: they never contain object content.
"""

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from enum import StrEnum
from itertools import count

import structlog

from copyhold.apis.meta import GROUP, Manifest, Ref
from copyhold.apis.problems import Forbidden, Gone, Problem, Stale, Unavailable
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.common.lru import LruCache
from copyhold.manager.kube.interfaces import Cluster, Resource
from copyhold.manager.telemetry.metrics import Metrics
from copyhold.policy.delays import exponential

EVENTS = Resource("events.k8s.io", "v1", "Event", "events", namespaced=True)
CONTROLLER = f"{GROUP}/manager"
DEFAULT_NAMESPACE = "default"
"""The namespace that the API server requires for Events about cluster-scoped objects."""

SERIES_GAP = timedelta(minutes=10)
PATCH_GAP = timedelta(minutes=1)
BURST = 25
REFILL = timedelta(seconds=5)
QUEUE_BOUND = 1000
KEPT_BOUND = 2000
TRIES = 3
RETRY_BOUND = 30.0
NOTE_BOUND = 1024
WORD_BOUND = 128
NAME_BOUND = 253

log = structlog.get_logger()


class EventType(StrEnum):
    """The two types of Events."""

    NORMAL = "Normal"
    WARNING = "Warning"


class EventResult(StrEnum):
    """The outcome of a notice, as a label value of the metric `copyhold_events_total`."""

    CREATED = "created"
    FOLDED = "folded"  # counted in a series
    PATCHED = "patched"  # the count of a series was written
    THROTTLED = "throttled"  # the parent has no token left
    QUEUE_FULL = "queue_full"
    FAILED = "failed"  # the write failed


@value_class
class Notice:
    """The content of an Event about a parent. `action` is one word for the controller's action, such as `Apply`.

    `labels` are set on the Event, so that clients can select it.
    """

    parent: Ref
    uid: str
    type: EventType
    reason: Reason
    action: str
    note: str
    labels: tuple[tuple[str, str], ...] = ()


@value_class
class Bucket:
    """An immutable token bucket that has `tokens` at the time `at`."""

    tokens: float
    at: datetime

    def filled(self, now: datetime) -> Bucket:
        """The refilled bucket at `now`. If the clock went back, no tokens are added."""
        return Bucket(min(float(BURST), self.tokens + max(now - self.at, timedelta()) / REFILL), now)

    @property
    def grants(self) -> bool:
        """Whether there is a whole token. It allows for rounding, because `ready_at` has a precision of one microsecond."""
        return self.tokens >= 1 - 1e-6

    def ready_at(self) -> datetime:
        """The time at which there is a whole token."""
        return self.at + max(1 - self.tokens, 0.0) * REFILL


@value_class
class Series:
    """One Event on the server. `count` is how often it happened, and `written` is the count that the server has."""

    namespace: str
    name: str
    last: datetime
    written_at: datetime
    count: int = 1
    written: int = 1
    created: bool = False

    @property
    def dirty(self) -> bool:
        """Whether the count on the server is outdated."""
        return self.created and self.count > self.written


class Recorder:
    """Writes Events with the controller's own permissions.

    `instance` names this replica. `clock` returns the time in UTC, and `pause` sleeps between attempts. `record` never waits or
    raises, and nothing is written unless it was recorded. The count of a series is written up to `PATCH_GAP` later, so a replica
    that ends without `flush(final=True)` may lose counts.
    """

    def __init__(
        self,
        cluster: Cluster,
        metrics: Metrics,
        *,
        instance: str,
        clock: Callable[[], datetime] = lambda: datetime.now(UTC),
        pause: Callable[[float], Awaitable[None]] = asyncio.sleep,
    ) -> None:
        self._cluster = cluster
        self._metrics = metrics
        self._instance = _cut(instance, WORD_BOUND)
        self._clock = clock
        self._pause = pause
        self._queue: deque[tuple[Notice, Manifest]] = deque()
        self._series: LruCache[Notice, Series] = LruCache(KEPT_BOUND, on_remove=lambda notice, _: self._dirty.discard(notice))
        self._dirty: set[Notice] = set()
        self._buckets: LruCache[str, Bucket] = LruCache(KEPT_BOUND)
        self._wake = asyncio.Event()
        self._numbers = count()

    def record(self, notice: Notice) -> None:
        """Queue an Event, or increase the count of a recent identical one."""
        now = self._clock()
        notice = replace(notice, note=_cut(notice.note, NOTE_BOUND), action=_cut(notice.action or str(notice.reason), WORD_BOUND))
        known = self._series.entries.get(notice)
        if known is not None and now - known.last <= SERIES_GAP:
            self._keep(notice, replace(known, last=now, count=known.count + 1))
            self._count(EventResult.FOLDED)
            self._wake.set()
        elif len(self._queue) >= QUEUE_BOUND:
            self._count(EventResult.QUEUE_FULL)
        elif not self._take_token(notice.uid, now):
            self._count(EventResult.THROTTLED)
        else:
            self._begin(notice, now)

    async def run(self) -> None:
        """Write the recorded Events until cancelled."""
        while True:
            self._wake.clear()
            await self.flush()
            due = self._next_due()
            try:
                async with asyncio.timeout(None if due is None else max((due - self._clock()).total_seconds(), 0.0)):
                    await self._wake.wait()
            except TimeoutError:
                continue

    async def flush(self, *, final: bool = False) -> None:
        """Write all queued Events, and the series that are due. With `final`, write all series."""
        while self._queue:
            await self._create(*self._queue.popleft())
        for notice in sorted(self._dirty, key=lambda each: self._series.entries[each].written_at):
            if notice not in self._dirty:
                # It was dropped during an earlier write.
                continue
            now = self._clock()
            if final or (self._due(notice) <= now and self._take_token(notice.uid, now)):
                await self._patch(notice)

    def _begin(self, notice: Notice, now: datetime) -> None:
        namespace = notice.parent.namespace or DEFAULT_NAMESPACE
        # A timestamp and a counter. If two replicas ever choose the same name, one Event is lost.
        end = f".{int(now.timestamp() * 1_000_000):x}{next(self._numbers) & 0xFFF:03x}"
        name = notice.parent.name[: NAME_BOUND - len(end)].rstrip("-.") + end
        self._keep(notice, Series(namespace, name, last=now, written_at=now))
        self._queue.append((notice, _manifest(notice, namespace, name, self._instance, now)))
        self._wake.set()

    async def _create(self, notice: Notice, manifest: Manifest) -> None:
        namespace, name = manifest["metadata"]["namespace"], manifest["metadata"]["name"]
        done = await self._try(notice, lambda: self._post(notice, namespace, manifest))
        known = self._series.entries.get(notice)
        if known is None or known.name != name:
            return
        if done:
            self._count(EventResult.CREATED)
            self._keep(notice, replace(known, created=True))
        else:
            # There is no Event to patch, so the next occurrence creates a new one.
            self._series.discard(notice)

    async def _post(self, notice: Notice, namespace: str, manifest: Manifest) -> Manifest:
        """Create an Event. The one about targets that were left behind must outlive a parent's deleted namespace."""
        try:
            return await self._cluster.create(EVENTS, namespace, manifest)
        except (Forbidden, Gone) as problem:
            if notice.reason != Reason.TARGETS_LEFT_BEHIND or not (isinstance(problem, Gone) or problem.namespace_terminating):
                raise
        elsewhere = manifest | {"metadata": manifest["metadata"] | {"namespace": DEFAULT_NAMESPACE}}
        return await self._cluster.create(EVENTS, DEFAULT_NAMESPACE, elsewhere)

    async def _patch(self, notice: Notice) -> None:
        series = self._series.entries[notice]
        body: Manifest = {"series": {"count": series.count, "lastObservedTime": _micro(series.last)}}
        if await self._try(notice, lambda: self._cluster.merge_patch(EVENTS, series.namespace, series.name, body)):
            self._count(EventResult.PATCHED)
            now = self._clock()
            if (known := self._series.entries.get(notice)) is not None and known.name == series.name:
                self._keep(notice, replace(known, written=series.count, written_at=now))
        else:
            self._series.discard(notice)

    async def _try(self, notice: Notice, send: Callable[[], Awaitable[Manifest]]) -> bool:
        """Send a request, and retry it after a transient error. Returns False if the Event is lost."""
        for attempt in range(TRIES):
            try:
                await send()
                return True
            except Unavailable as problem:
                if attempt + 1 < TRIES:
                    await self._pause(min(problem.retry_after or exponential(attempt, 1.0, RETRY_BOUND), RETRY_BOUND))
            except Gone as problem:
                # The namespace is being deleted, or the Event was deleted.
                return self._record_loss(notice, problem)
            except Stale:
                # An earlier attempt succeeded, but its response was lost.
                return True
            except Problem as problem:
                return self._record_loss(notice, problem)
        return self._record_loss(notice, None)

    def _record_loss(self, notice: Notice, problem: Problem | None) -> bool:
        self._count(EventResult.FAILED)
        is_deleted = isinstance(problem, Gone) and problem.what != "kind"
        is_terminating = isinstance(problem, Forbidden) and problem.namespace_terminating
        if not (is_deleted or is_terminating):  # the Event would have been deleted with its namespace
            log.warning("event_lost", parent=notice.parent, reason=notice.reason, problem=problem)
        return False

    def _keep(self, notice: Notice, series: Series) -> None:
        self._series.put(notice, series)
        if series.dirty:
            self._dirty.add(notice)
        else:
            self._dirty.discard(notice)

    def _take_token(self, uid: str, now: datetime) -> bool:
        bucket = (self._buckets.get(uid) or Bucket(float(BURST), now)).filled(now)
        granted = bucket.grants
        self._buckets.put(uid, replace(bucket, tokens=max(bucket.tokens - granted, 0.0)))
        return granted

    def _due(self, notice: Notice) -> datetime:
        bucket = self._buckets.entries.get(notice.uid)
        due = self._series.entries[notice].written_at + PATCH_GAP
        return due if bucket is None else max(due, bucket.ready_at())

    def _next_due(self) -> datetime | None:
        return min((self._due(notice) for notice in self._dirty), default=None)

    def _count(self, result: EventResult) -> None:
        self._metrics.event(result.value)


def _manifest(notice: Notice, namespace: str, name: str, instance: str, now: datetime) -> Manifest:
    parent = notice.parent
    regarding = {"apiVersion": parent.api_version, "kind": parent.kind, "name": parent.name, "uid": notice.uid}
    return {
        "apiVersion": EVENTS.api_version,
        "kind": EVENTS.kind,
        "metadata": {"namespace": namespace, "name": name} | ({"labels": dict(notice.labels)} if notice.labels else {}),
        "eventTime": _micro(now),
        "reportingController": CONTROLLER,
        "reportingInstance": instance,
        "type": notice.type.value,
        "reason": str(notice.reason),
        "action": notice.action,
        "note": notice.note,
        "regarding": regarding | ({"namespace": parent.namespace} if parent.namespace else {}),
    }


def _micro(moment: datetime) -> str:
    """A time in the form of `metav1.MicroTime`."""
    return moment.astimezone(UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def _cut(text: str, bound: int) -> str:
    """Truncate to `bound` bytes of UTF-8. The server counts bytes, and rejects a longer text."""
    data = text.encode(errors="backslashreplace")
    if len(data) <= bound:
        return data.decode()
    return data[: bound - 3].decode(errors="ignore") + "..."
