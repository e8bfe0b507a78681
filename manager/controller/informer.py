"""The state of one running watch, and the callbacks that follow from its changes."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field
from math import inf
from time import monotonic

import structlog

from copyhold.apis.problems import Problem
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Event, Resource
from copyhold.manager.kube.watch import Outage, WatchState
from copyhold.manager.kube.watch_view import Replace

log = structlog.get_logger("copyhold")

DISTRUST_DELAY = 30.0
"""Seconds for which the watch of a kind of target may be down before reconciles read these targets from the API server."""

RETRY_INTERVAL = 10.0
"""The minimum seconds between two retries that a role causes. A tenant can edit its Roles at any rate."""


@dataclass(slots=True)
class Informer:
    """One running watch. `synced` is set after the first list, or when that list is refused and the watch is not `core`."""

    task: asyncio.Task[None]
    again: asyncio.Event  # setting it ends the delay before the next attempt
    synced: asyncio.Event = field(default_factory=asyncio.Event)
    refused: bool = False
    down: bool = False
    core: bool = False  # the controller cannot work without it
    outage: Outage = field(default_factory=Outage)
    problem: Problem | None = None  # the last failure
    lost_timer: asyncio.TimerHandle | None = None  # calls `StateHandler.lost` if the watch stays down
    changed: float = -inf  # when it last delivered an object
    plural: str = ""
    retried: float = -inf  # when `retry` last ended its delay

    def retry(self, now: float) -> None:
        """End the delay of a refused watch, at most every `RETRY_INTERVAL`. The back-off then starts again with short delays."""
        if now - self.retried >= RETRY_INTERVAL:
            self.retried = now
            self.again.set()


@value_class
class StateHandler:
    """Handles each new state of a watch."""

    interrupted: Callable[[str, str], None]  # receives the resource and the cause
    seen: Callable[[], None] | None  # the objects are listed, and the watch is running
    lost: Callable[[], None] | None  # the watch is refused, or has been down for `DISTRUST_DELAY`
    failed: Callable[[], None]  # the watch is down, and is retried soon
    optional: bool  # whether it is normal that the kind is not served

    def report(self, resource: Resource, state: WatchState, problem: Problem | None) -> None:
        """Log and count an interruption."""
        expected = self.optional and state is WatchState.GONE
        if problem is not None and not expected:
            log.warning("watch interrupted", resource=resource.plural, reason=str(problem.reason), message=str(problem))
            self.interrupted(resource.plural, str(state))

    def update(self, stream: Informer, state: WatchState, problem: Problem | None) -> None:
        """Record the state in the informer, and call the callbacks."""
        stream.refused = state in (WatchState.FORBIDDEN, WatchState.GONE)
        stream.down = state in (WatchState.UNAVAILABLE, WatchState.FORBIDDEN)
        stream.problem = problem or stream.problem
        stream.outage.note(state, monotonic())

        if state is WatchState.SYNCED and self.seen is not None:
            self.seen()
        if stream.refused and self.lost is not None:
            self.lost()

        if stream.lost_timer is not None:
            stream.lost_timer.cancel()
        if state is WatchState.UNAVAILABLE and self.lost is not None:
            delay = DISTRUST_DELAY - stream.outage.seconds(monotonic())
            stream.lost_timer = asyncio.get_running_loop().call_later(delay, self.lost)

        if state is WatchState.UNAVAILABLE:
            self.failed()
        elif not (stream.core and state is WatchState.FORBIDDEN):  # an empty cache would prune targets
            stream.synced.set()


@dataclass(slots=True)
class ChangeHandler:
    """Passes the changes of a watch to `handler` as single events."""

    resource: Resource
    handler: Callable[[Event], None]
    stream: Informer = field(init=False)  # set once the task of the watch exists

    def take(self, change: Replace | Event) -> None:
        """Deliver an event, or each object of a list."""
        self.stream.changed = monotonic()
        events = [change] if isinstance(change, Event) else [Event("ADDED", item) for item in change.listing.items]
        for event in events:
            try:
                self.handler(event)
            except Exception as error:  # one object must not block the events of the others
                self.on_error(error)

    def on_error(self, error: Exception) -> None:
        """Log an unexpected exception."""
        log.error("watch failed with an internal error", resource=self.resource.plural, exc_info=error)
