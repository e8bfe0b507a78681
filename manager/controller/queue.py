"""The work queue. It merges all pending work of a key into one entry, which names either single units or the whole key."""

import asyncio
from collections import OrderedDict, defaultdict
from collections.abc import Callable, Hashable, Iterable, Set
from dataclasses import dataclass, field
from operator import countOf
from time import monotonic

from copyhold.apis.parts import is_part
from copyhold.apis.values import value_class
from copyhold.policy.fairness import may_start
from copyhold.policy.write.backoff import follow

SWEEP_PERIOD = 60.0
"""Seconds between two removals of the rate limits that have passed."""
REVIEW_PERIOD = 0.5
"""Seconds between two checks of whether a waiting key belongs in another subqueue."""


@dataclass(slots=True)
class Work:
    """The pending work of one key: everything, or some units."""

    whole: bool = False
    units: set[str] = field(default_factory=set)
    since: float = field(default_factory=monotonic, compare=False)
    parts: set[str] = field(default_factory=set)  # unlike units, they wait for the end of a running reconcile

    def __bool__(self) -> bool:
        return self.whole or bool(self.units or self.parts)


@value_class
class _Timer:
    """A delayed requeue. `due` is in the time of the event loop."""

    due: float
    handle: asyncio.Handle  # for a zero delay, uvloop returns a Handle without `when()`


class _Rotation[K: Hashable]:
    """Waiting keys. It prefers those with single units on every second turn, so that a resync does not delay drift repairs."""

    def __init__(self) -> None:
        self.keys: OrderedDict[K, None] = OrderedDict()
        self.with_units: OrderedDict[K, None] = OrderedDict()
        self._preferred_units = False

    def add(self, key: K, *, has_units: bool) -> None:
        self.keys[key] = None
        if has_units:
            self.with_units[key] = None

    def pop(self, is_eligible: Callable[[K], bool] = lambda _key: True) -> K:
        self._preferred_units = not self._preferred_units and any(map(is_eligible, self.with_units))
        self.remove(key := next(filter(is_eligible, self.with_units if self._preferred_units else self.keys)))
        return key

    def remove(self, key: K) -> None:
        self.keys.pop(key, None)
        self.with_units.pop(key, None)


class _Subqueue[K: Hashable]:
    """A subqueue, in which tenants take turns. A key with the tenant "" belongs to no tenant, and may use any worker."""

    def __init__(self) -> None:
        self.keys: dict[K, str] = {}  # the tenant of each waiting key
        self.running: dict[K, str] = {}
        self.idle = 0  # the workers that wait for a key
        self.has_work = asyncio.Event()
        self._tenants: _Rotation[str] = _Rotation()
        self._by_tenant: defaultdict[str, _Rotation[K]] = defaultdict(_Rotation)

    def add(self, key: K, tenant: str, *, has_units: bool) -> None:
        tenant = self.keys.setdefault(key, tenant)
        self._by_tenant[tenant].add(key, has_units=has_units)
        self._tenants.add(tenant, has_units=has_units)
        self.has_work.set()

    def can_start(self) -> bool:
        return any(map(self._is_eligible, self._tenants.keys))

    def _is_eligible(self, tenant: str) -> bool:
        return not tenant or may_start(countOf(self.running.values(), tenant), self.idle)

    def pop(self) -> K:
        tenant = self._tenants.pop(self._is_eligible)
        own = self._by_tenant[tenant]
        key = own.pop()
        self._tenants.add(tenant, has_units=bool(own.with_units))
        self.remove(key)
        self.running[key] = tenant
        return key

    def remove(self, key: K) -> None:
        tenant = self.keys.pop(key, None)
        if tenant is None:
            return
        self._by_tenant[tenant].remove(key)
        if not self._by_tenant[tenant].keys:
            del self._by_tenant[tenant]
            self._tenants.remove(tenant)


class Queue[K: Hashable]:
    """A queue in which only one worker has a key at a time. Work that arrives for that key is kept for later.

    The function `line` names the subqueue of a key. Each subqueue has its own workers, so it never waits for another one.
    """

    def __init__(self, line: Callable[[K], Hashable] = lambda _key: "", tenant: Callable[[K], str] = lambda _key: "") -> None:
        self._subqueue_of = line
        self._tenant = tenant
        self._work: dict[K, Work] = {}
        self._subqueues: defaultdict[Hashable, _Subqueue[K]] = defaultdict(_Subqueue)
        self._running: set[K] = set()
        self._timers: dict[tuple[K, str | None], _Timer] = {}
        self._rate_limits: dict[tuple[K, str | None], float] = {}  # the state of `backoff.follow`
        self._delayed: dict[K, set[str | None]] = {}  # the units that may have a timer or a rate limit
        self._next_sweep = 0.0
        self._idle = asyncio.Event()
        self._idle.set()
        self._waiting: list[asyncio.Future[None]] = []

    def __len__(self) -> int:
        return len(self._work)

    @property
    def running(self) -> Set[K]:
        """The keys that workers have taken."""
        return self._running

    def overdue(self, seconds: float) -> list[K]:
        """The keys whose work has waited this long, and that no worker has."""
        latest = monotonic() - seconds
        return [key for key, work in self._work.items() if work.since <= latest and key not in self._running]

    def is_busy(self, subqueue: Hashable) -> bool:
        """Whether all workers of a subqueue are busy."""
        return not self._subqueues[subqueue].idle

    def has_backlog(self, key: K) -> bool:
        """Whether any key waits in the subqueue of this one."""
        return bool(self._subqueues[self._subqueue_of(key)].keys)

    def is_waiting(self, key: K) -> bool:
        """Whether a key has work, and no worker."""
        return key in self._work and key not in self._running

    def add(self, key: K, units: Iterable[str] | None = None) -> None:
        """Queue these units of a key, or everything if None."""
        work = self._work.setdefault(key, Work())
        if units is None:
            work.whole = True
        for name in units or ():
            (work.parts if is_part(name) else work.units).add(name)
        if not work:
            del self._work[key]
            return
        self._idle.clear()
        if key not in self._running:
            self._enqueue(key)

    def _enqueue(self, key: K) -> None:
        """Append a key to its subqueue. A key that already waits in that subqueue keeps its position."""
        subqueue = self._subqueues[self._subqueue_of(key)]
        if key not in subqueue.keys:
            self._dequeue(key)
        subqueue.add(key, self._tenant(key), has_units=bool(self._work[key].units or self._work[key].parts))

    async def review(self) -> None:
        """Periodically move waiting keys to their current subqueue. A permit can expire while it waits behind slow parents."""
        while True:
            await asyncio.sleep(REVIEW_PERIOD)
            for key in [
                key for name, subqueue in self._subqueues.items() for key in subqueue.keys if self._subqueue_of(key) != name
            ]:
                self._enqueue(key)

    def _dequeue(self, key: K) -> None:
        for subqueue in self._subqueues.values():
            subqueue.remove(key)

    def later(self, key: K, unit: str | None, seconds: float) -> None:
        """Queue a unit after a delay. An earlier requeue of the same unit wins."""
        loop = asyncio.get_running_loop()
        former = self._timers.get((key, unit))
        due = loop.time() + seconds
        if former is not None and former.due <= due:
            return
        if former is not None:
            former.handle.cancel()
        self._delayed.setdefault(key, set()).add(unit)
        self._timers[key, unit] = _Timer(due, loop.call_at(due, self._due, key, unit))

    def add_rate_limited(self, key: K, unit: str | None = None) -> None:
        """Like `add`, but rate-limited, for a source that may change constantly."""
        queued = self._work.get(key)
        if queued is not None and (queued.whole or unit in queued.units or unit in queued.parts):
            return
        now = asyncio.get_running_loop().time()
        self._drop_rate_limits(now)
        self._delayed.setdefault(key, set()).add(unit)
        self._rate_limits[key, unit], seconds = follow(self._rate_limits.get((key, unit), 0.0), now)
        if seconds:
            self.later(key, unit, seconds)
        else:
            self.add(key, None if unit is None else (unit,))

    def _drop_rate_limits(self, now: float) -> None:
        """Drop the rate limits that have passed. Otherwise each deleted item and namespace would leave one behind."""
        if now < self._next_sweep:
            return
        self._next_sweep = now + SWEEP_PERIOD
        for key, unit in [name for name, until in self._rate_limits.items() if until < now and name not in self._timers]:
            del self._rate_limits[key, unit]
            self._delayed[key].discard(unit)

    def _due(self, key: K, unit: str | None) -> None:
        self._timers.pop((key, unit), None)
        if (key, unit) not in self._rate_limits:
            self._delayed[key].discard(unit)
        self.add(key, None if unit is None else (unit,))

    def forget(self, key: K) -> None:
        """Drop the pending and delayed work of a key."""
        for unit in self._delayed.pop(key, ()):
            self._rate_limits.pop((key, unit), None)
            if timer := self._timers.pop((key, unit), None):
                timer.handle.cancel()
        self._work.pop(key, None)
        self._dequeue(key)
        self._signal_if_idle()

    async def take(self, line: Hashable = "") -> tuple[K, Work]:
        """Wait for the next key of a subqueue. The caller must call `done` with it."""
        waiting = self._subqueues[line]
        waiting.idle += 1
        try:
            while not waiting.can_start():
                waiting.has_work.clear()
                await waiting.has_work.wait()
            key = waiting.pop()
        finally:
            waiting.idle -= 1
        self._running.add(key)
        return key, self._work.pop(key, Work())

    def urgent(self, key: K, free: Callable[[str], bool] = lambda _unit: True) -> frozenset[str]:
        """Dequeue the `free` units that arrived for a key during its running reconcile."""
        work = self._work.get(key)
        if work is None or work.whole:
            return frozenset()
        taken = frozenset(filter(free, work.units))
        work.units -= taken
        if not work:
            del self._work[key]
        return taken

    def done(self, key: K) -> None:
        """Release a key, and queue the work that arrived for it in the meantime."""
        self._running.discard(key)
        for subqueue in self._subqueues.values():
            if subqueue.running.pop(key, None) and subqueue.keys:
                subqueue.has_work.set()
        for waiter in self._waiting:
            if not waiter.done():
                waiter.set_result(None)
        self._waiting.clear()
        if key in self._work:
            self._enqueue(key)
        self._signal_if_idle()

    def _signal_if_idle(self) -> None:
        if not self._work and not self._running:
            self._idle.set()

    async def ended(self, concerns: Callable[[K], bool]) -> None:
        """Wait until no worker has a matching key."""
        while any(concerns(key) for key in self._running):
            waiter = asyncio.get_running_loop().create_future()
            self._waiting.append(waiter)
            await waiter

    async def wait_until_idle(self) -> None:
        """Wait until nothing is queued or running. Delayed requeues may remain."""
        await self._idle.wait()

    def stop(self) -> None:
        """Cancel all delayed requeues."""
        for timer in self._timers.values():
            timer.handle.cancel()
        self._timers.clear()
