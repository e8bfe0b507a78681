"""The six guarantees for an owner of the Python library, with a fault at each write in turn.

A fault at a read changes nothing that a kill before the next write does not. Guarantee 3 is in `test_bare_cluster.py`.
"""

import asyncio
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import count

import orjson
import pytest

import copyhold
from copyhold import Group, Policy
from copyhold.apis.meta import FINALIZER
from copyhold.apis.problems import Unavailable
from copyhold.manager.reconcile.state.target_records import RECORD_OF
from copyhold.manager.transport.endpoint import Response
from copyhold.policy.state.shards import Shard, decode
from tests.support.api import Manifest
from tests.support.library import Request, Send, Shop, intercepted
from tests.support.seed import every, stride
from tests.support.stage import VERSION, config_map

STRIDE = stride(5)
FAULTS = ["killed before", "killed after", "response lost"]

CHAPTERS = [{"a": "1", "b": "1", "c": "1"}, {"a": "2", "c": "1", "d": "1"}, {"a": "2"}, None]
"""The created targets of each step, with their values. The last step deletes the owner."""


class Killed(Exception):
    """The process has ended, so it sends nothing more."""


@dataclass
class Story:
    """The life of one owner from creation to deletion, with a fault at one numbered write."""

    shop: Shop
    fault: str
    number: int
    writes: int = 0
    dead: bool = False
    running: list[asyncio.Future[Response]] = field(default_factory=list)

    def __post_init__(self) -> None:
        self.prefix = f"s{self.number}-"
        self.owner = self.shop.owner(f"{self.prefix}owner")
        self.shop.api.create(config_map(f"{self.prefix}adopted", {"own": "1"}, self.shop.home)).expect(201)
        self.foreign = self.shop.api.create(config_map(f"{self.prefix}foreign", {"own": "1"}, self.shop.home)).expect(201).body

    def groups(self, chapter: dict[str, str] | None) -> list[Group]:
        """The groups of a step. A deleted owner gets none: guarantee 5."""

        def maps(values: dict[str, str], policy: Policy) -> Group:
            return Group("maps", [config_map(self.prefix + name, {"a": value}) for name, value in values.items()], policy)

        others = [
            maps({"kept": "1"}, Policy(deletion="Orphan", condition="object == null")),
            maps({"adopted": "1"}, Policy(creation="Merge")),
            maps({"foreign": "1"} if "b" in (chapter or ()) else {}, Policy()),
        ]
        return [] if chapter is None else [maps(chapter, Policy()), *others]

    async def intercept(self, request: Request, send: Send) -> Response:
        """Count the writes, and inject the fault once. A request that was sent arrives even if the process is killed."""
        if self.dead:
            raise Killed
        self.writes += request.writes
        hit = request.writes and self.writes == self.number
        if hit and self.fault == "killed before":
            self.dead = True
            raise Killed
        if request.writes and "/configmaps/" in request.path and "fieldManager=copyhold.dev" in request.query:
            self.check_recorded(orjson.loads(request.body)["metadata"]["name"])
        self.running.append(asyncio.ensure_future(send()))
        response = await asyncio.shield(self.running[-1])
        self.dead |= hit and self.fault == "killed after"
        if self.dead:
            raise Killed
        if hit:
            raise Unavailable("the response was lost", maybe_done=True)
        return response

    def shards(self) -> list[Manifest]:
        """The owner's TargetRecords, if the cluster has that kind."""
        selector = f"{RECORD_OF}={self.owner['metadata']['uid']}"
        reply = self.shop.api.request("GET", f"/apis/{VERSION}/targetrecords", labelSelector=selector).expect(200, 404)
        return reply.body["items"] if reply.status == 200 else []

    def check_recorded(self, name: str) -> None:
        """Guarantees 1 and 2: before a target is applied, the owner has the finalizer and a stored record of it."""
        live = self.shop.stage.read(self.owner)
        names = {item["name"] for item in live["status"]["processedItems"]}
        listed = {each["name"] for each in live["status"].get("targetRecords", {}).get("shards", ())}
        for each in self.shards() if listed else ():
            shard = Shard(each["metadata"]["name"], each["shard"], each["count"], each["digest"], each["data"])
            names |= {key.name for key in decode(shard)} if shard.name in listed else set()
        assert FINALIZER in live["metadata"]["finalizers"]
        assert name in names

    async def call(self, chapter: dict[str, str] | None) -> copyhold.Result | None:
        """One call in a new process. None if it did not return."""
        self.dead = False
        async with copyhold.connect(self.shop.kubeconfig) as manager:
            try:
                with suppress(Killed, copyhold.Unavailable):
                    return await manager.reconcile(self.owner, self.groups(chapter))
            finally:
                await asyncio.gather(*self.running)
        return None

    def data(self) -> dict[str, Manifest]:
        """The content of this story's ConfigMaps."""
        found = self.shop.api.list("v1", "ConfigMap", self.shop.home).expect(200).body["items"]
        mine = (each for each in found if each["metadata"]["name"].startswith(self.prefix))
        return {each["metadata"]["name"].removeprefix(self.prefix): each["data"] for each in mine}

    async def tell(self, *, hasty: bool) -> bool:
        """Run the steps, and return whether the fault was injected. With `hasty`, the interrupted step is not repeated."""
        for chapter in CHAPTERS:
            if chapter is None:
                self.shop.api.delete(self.owner).expect(200, 202)
            before = self.writes
            await self.call(chapter)
            if before < self.number <= self.writes:
                if hasty and chapter is not None:
                    continue
                await self.call(chapter)
            before = self.writes
            result = await self.call(chapter)
            assert self.writes == before, "guarantee 6"
            assert result.ready == (chapter is not None and "b" not in chapter) or result.finalized
            expected = {name: {"a": value} for name, value in (chapter or {}).items()} | {
                "kept": {"a": "1"},
                "foreign": {"own": "1"},
            }
            assert self.data() == expected | {"adopted": {"own": "1"} | ({} if chapter is None else {"a": "1"})}
        assert self.shop.stage.read(self.foreign) == self.foreign, "guarantee 4"
        assert (self.shop.api.get(self.owner).status, self.shop.names(), self.shards()) == (404, [], [])
        return self.writes >= self.number


async def sweep(shop: Shop, fault: str, numbers: Iterable[int], *, hasty: bool) -> int:
    """Run the story with a fault at each write number in turn. Returns the number of injected faults."""
    for struck, number in enumerate(numbers):
        story = Story(shop, fault, number)
        with intercepted(story.intercept):
            try:
                if not await story.tell(hasty=hasty):
                    return struck
            except AssertionError as error:
                error.add_note(f"{fault} write {number}")
                raise
    raise AssertionError("the sweep did not reach the last write")


@pytest.fixture(autouse=True)
def _no_late_writes(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each story waits for the requests that were sent, so a call need not wait for late ones."""
    monkeypatch.setattr("copyhold.manager.reconcile.write.step.WRITE_TIMEOUT", 0.0)


@pytest.mark.soak
@pytest.mark.parametrize("hasty", [False, True], ids=["repeated", "overtaken"])
@pytest.mark.parametrize("fault", FAULTS)
async def test_a_fault_at_any_write_leaks_nothing(shop: Shop, fault: str, hasty: bool) -> None:
    assert await sweep(shop, fault, every(STRIDE), hasty=hasty) >= 19 // STRIDE


@pytest.mark.soak
@pytest.mark.parametrize("hasty", [False, True], ids=["repeated", "overtaken"])
@pytest.mark.parametrize("fault", FAULTS)
async def test_a_fault_at_any_write_of_a_large_protected_inventory_leaks_nothing(
    installed: Shop, fault: str, hasty: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    """With a limit of three, the inventory moves into TargetRecords, and back when it shrinks."""
    monkeypatch.setattr("copyhold.policy.state.layout.INLINE", 3)
    assert await sweep(installed, fault, every(STRIDE), hasty=hasty) >= 23 // STRIDE


@pytest.mark.e2e
async def test_a_kill_after_every_seventh_write_leaks_nothing(shop: Shop) -> None:
    """The short sweep of `make e2e`."""
    assert await sweep(shop, "killed after", count(3, 7), hasty=True) >= 3
