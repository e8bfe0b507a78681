"""A scripted server for lists and watches."""

import asyncio
import contextlib
from collections.abc import AsyncIterator, Callable
from dataclasses import dataclass, field
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem
from copyhold.manager.kube.interfaces import Event, Listing, Resource
from copyhold.manager.kube.watch import WatchState, follow
from tests.support.timeouts import scaled

CONFIG_MAP = Resource("", "v1", "ConfigMap", "configmaps", namespaced=True)


def item(name: str, version: int, *, uid: str = "", namespace: str = "team") -> Manifest:
    metadata = {"name": name, "namespace": namespace, "uid": uid or f"uid-{name}", "resourceVersion": str(version)}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}


def listing(version: int, *items: Manifest) -> Listing:
    """A complete list."""
    return Listing(list(items), str(version))


Step = Event | Exception | float | None
"""One step of a scripted watch: send an event, fail, stay open for some seconds, or end normally (None)."""

Deliveries = list[tuple[str, str]]


@dataclass
class Script:
    """A fake cluster with scripted lists and watches, and a fake clock."""

    lists: list[Listing | Problem]
    watches: list[list[Step]]
    time: float = 0.0
    lasting: float = 100.0
    slept: list[float] = field(default_factory=list)
    since: list[str] = field(default_factory=list)
    got: list[Any] = field(default_factory=list)
    states: list[tuple[WatchState, Problem | None]] = field(default_factory=list)
    done: asyncio.Event = field(default_factory=asyncio.Event)
    asked: list[dict[str, Any]] = field(default_factory=list)

    async def list(self, resource: Resource, namespace: str = "", **selection: Any) -> Listing:
        """The next list of the script."""
        self.asked.append({"namespace": namespace, **selection})
        if not self.lists:
            await self._end()
        answer = self.lists.pop(0)
        if isinstance(answer, Problem):
            raise answer
        return answer

    async def watch(self, resource: Resource, namespace: str = "", *, since: str, **selection: Any) -> AsyncIterator[Event]:
        """The next watch of the script."""
        self.since.append(since)
        if not self.watches:
            await self._end()
        for step in self.watches.pop(0):
            if isinstance(step, Exception):
                raise step
            selection["accepted"]()
            if isinstance(step, float):
                self.time += step
                continue
            if step is None:
                self.time += self.lasting
                return
            yield step

    async def _end(self) -> Any:
        self.done.set()
        return await asyncio.get_running_loop().create_future()

    async def sleep(self, seconds: float) -> None:
        """Advance the fake clock."""
        self.slept.append(seconds)
        self.time += seconds

    async def run(
        self, *, jitter: Callable[[], float] = lambda: 1.0, again: asyncio.Event | None = None, **selection: Any
    ) -> None:
        """Run `follow` until the script ends."""
        following = asyncio.ensure_future(
            follow(
                self,  # type: ignore[arg-type]
                CONFIG_MAP,
                self.got.append,
                lambda state, problem: self.states.append((state, problem)),
                again=again,
                clock=lambda: self.time,
                sleep=self.sleep,
                jitter=jitter,
                **selection,
            )
        )
        ended = asyncio.ensure_future(self.done.wait())
        await asyncio.wait({following, ended}, return_when=asyncio.FIRST_COMPLETED, timeout=scaled(5))
        ended.cancel()
        following.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await following
        assert self.done.is_set(), "the script did not finish"

    @property
    def events(self) -> Deliveries:
        """Type and name of every event that was delivered."""
        return [(event.type, event.object["metadata"]["name"]) for event in self.got if isinstance(event, Event)]
