"""Acquiring, renewing, handing over and fencing Leases, against an in-memory store and a real server."""

import asyncio
import subprocess
import sys
import threading
import time
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager, suppress
from pathlib import Path

import pytest

from copyhold.apis.kind import parents
from copyhold.apis.problems import Unavailable
from copyhold.manager.election.group import ElectionGroup
from copyhold.manager.election.lease import Fence, LeaseElector, Span, lease_of
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Cluster, Event, Resource
from copyhold.policy.election.leases import Terms
from tests.realserver.access import Access
from tests.support import objects as stores
from tests.support.api import Api, Manifest
from tests.support.real import connect
from tests.support.tether import tethered
from tests.support.timeouts import scaled

LEASES = Resource("coordination.k8s.io", "v1", "Lease", "leases", namespaced=True)
QUICK = Terms(lease=3.0, renew=0.2, retry=0.1, margin=0.3, drain=0.5, forget=3.5)
SHARDS = {0, 1, 2, 3}


class Objects(stores.Objects):
    """A store whose watches stay silent, so that the replicas depend on their lists."""

    async def watch(self, *args: object, **options: object) -> AsyncIterator[Event]:
        """End after a moment, without an event."""
        await asyncio.sleep(0.05)
        return
        yield


class Clock:
    """A clock that stands still until the test moves it."""

    now = 100.0

    def __call__(self) -> float:
        return self.now


class Replica:
    """An Elector and its recorded callbacks."""

    def __init__(self, opened: Callable[[], AbstractAsyncContextManager[Cluster]], namespace: str, name: str, **options) -> None:
        self.held: set[int] = set()
        self.told: list[tuple[str, int]] = []
        self.elector = LeaseElector(opened, namespace, name, gained=self._gained, lost=self._lost, **options)

    def _gained(self, shard: int) -> None:
        self.held.add(shard)
        self.told.append(("gained", shard))

    def _lost(self, shard: int) -> None:
        self.held.discard(shard)
        self.told.append(("lost", shard))


async def eventually(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + scaled(10)
    while not condition():
        assert time.monotonic() < deadline, "the replica did not acquire the Lease"
        await asyncio.sleep(0.01)


def kept(objects: Objects) -> Callable[[], AbstractAsyncContextManager[Cluster]]:
    """Opens an in-memory store that the replicas share."""

    @asynccontextmanager
    async def opened() -> AsyncIterator[Cluster]:
        yield objects

    return opened


# The fence


def test_a_fence_is_open_until_its_deadline():
    clock = Clock()
    fence = Fence(clock)
    fence.grant({1: Span(acquired=99.0, until=103.0)})
    assert (fence.remaining(1), fence.acquired_at(1), fence.remaining(2)) == (3.0, 99.0, 0.0)
    clock.now += 5
    assert (fence.remaining(1), fence.acquired_at(1)) == (0.0, None)


def test_gate_is_valid_only_for_the_tenure_that_it_was_bound_to():
    clock = Clock()
    fence = Fence(clock)
    fence.grant({1: Span(100.0, 103.0)})
    with fence.writing(1):
        assert fence.gate() == 3.0
        fence.grant({1: Span(100.0, 104.0)})
        assert fence.gate() == 4.0
        fence.grant({1: Span(101.0, 110.0)})
        assert fence.gate() == 0.0
    assert fence.gate() is None


def test_gate_is_closed_for_a_shard_that_the_replica_does_not_own():
    fence = Fence(Clock())
    with fence.writing(1):
        assert fence.gate() == 0.0
        fence.grant({1: Span(100.0, 103.0)})
        assert fence.gate() == 0.0


# The thread


async def test_single_replica_acquires_all_shards_and_releases_them():
    objects = Objects(LEASES)
    replica = Replica(kept(objects), "manager", "a", terms=QUICK)
    await replica.elector.start()
    await eventually(lambda: replica.held == SHARDS)
    assert all(replica.elector.fence.remaining(shard) > 0 for shard in SHARDS)
    await replica.elector.stop()
    await eventually(lambda: not replica.held)
    leases = [lease_of(lease) for lease in objects.objects(LEASES)]
    assert [(lease.name, lease.holder) for lease in leases] == [(f"copyhold-shard-{shard}", "") for shard in range(4)]
    assert not any(lease.outdated for lease in leases)


async def test_a_replica_stops_even_if_its_start_was_cancelled(monkeypatch):
    objects, may_run = Objects(LEASES), threading.Event()
    main = LeaseElector._main
    monkeypatch.setattr(LeaseElector, "_main", lambda self: may_run.wait() and main(self))
    replica = Replica(kept(objects), "manager", "a", terms=QUICK)
    starting = asyncio.create_task(replica.elector.start())
    await asyncio.sleep(0)
    starting.cancel()

    asyncio.get_running_loop().call_soon(may_run.set)
    await replica.elector.stop()
    assert not any(lease_of(lease).holder for lease in objects.objects(LEASES))


@pytest.mark.essential
async def test_two_replicas_share_the_shards_and_one_takes_over_at_once():
    objects = Objects(LEASES)
    drained: list[int] = []

    async def drain(shard: int) -> None:
        drained.append(shard)

    first = Replica(kept(objects), "manager", "a", terms=QUICK, drain=drain, shards=16)
    second = Replica(kept(objects), "manager", "b", terms=QUICK, shards=16)
    await first.elector.start()
    await eventually(lambda: len(first.held) == 16)
    await second.elector.start()
    await eventually(lambda: second.held and first.held | second.held == set(range(16)))
    assert not first.held & second.held
    assert second.held <= set(drained)
    await first.elector.stop()
    await eventually(lambda: len(second.held) == 16)
    await second.elector.stop()


async def test_work_that_does_not_end_is_fenced_and_the_shard_released():
    objects = Objects(LEASES)

    async def drain(shard: int) -> None:
        await asyncio.Event().wait()

    replica = Replica(kept(objects), "manager", "a", terms=QUICK, drain=drain)
    await replica.elector.start()
    await eventually(lambda: replica.held == SHARDS)
    await replica.elector.stop()
    assert all(replica.elector.fence.remaining(shard) == 0 for shard in SHARDS)
    assert all(not lease_of(lease).holder for lease in objects.objects(LEASES))
    for task in replica.elector._draining:
        task.cancel()


@pytest.mark.e2e
async def test_replica_loses_its_shards_if_the_server_does_not_respond():
    objects = Objects(LEASES)
    replica = Replica(kept(objects), "manager", "a", terms=QUICK)
    await replica.elector.start()
    await eventually(lambda: replica.held == SHARDS)
    tenure = replica.elector.fence.acquired_at(0)
    objects.fault = lambda write: "refused"
    await eventually(lambda: not replica.held)
    assert replica.elector.fence.remaining(0) == 0
    objects.fault = lambda write: ""
    await eventually(lambda: replica.held == SHARDS)
    assert replica.elector.fence.acquired_at(0) != tenure
    await replica.elector.stop()


async def test_a_suspended_replica_leaves_its_shards_to_the_others_and_comes_back():
    objects = Objects(LEASES)
    first, second = (Replica(kept(objects), "manager", name, terms=QUICK) for name in ("a", "b"))
    await first.elector.start()
    await eventually(lambda: first.held == SHARDS)
    first.elector.suspend(suspended=True)
    await eventually(lambda: [lease_of(lease).holder for lease in objects.objects(LEASES)] == [""] * 4)
    await second.elector.start()
    await eventually(lambda: second.held == SHARDS and not first.held)
    first.elector.suspend(suspended=False)
    await eventually(lambda: len(first.held) == len(second.held) == 2)
    await asyncio.gather(first.elector.stop(), second.elector.stop())


@pytest.mark.e2e
async def test_a_request_that_hangs_delays_no_other_lease():
    objects = Objects(LEASES)
    replica = Replica(kept(objects), "manager", "a", terms=Terms(lease=2.0, renew=0.1, retry=0.1, margin=0.2, drain=0.5))
    await replica.elector.start()
    await eventually(lambda: replica.held == SHARDS)
    replace = objects.replace

    async def hanging(resource: Resource, manifest: Manifest) -> Manifest:
        if manifest["metadata"]["name"] == "copyhold-shard-0":
            await eventually(lambda: 0 not in replica.held)
        return await replace(resource, manifest)

    objects.replace = hanging
    await eventually(lambda: ("lost", 0) in replica.told)
    assert [shard for word, shard in replica.told if word == "lost"] == [0]
    await replica.elector.stop()


@pytest.mark.e2e
async def test_a_busy_main_loop_does_not_lose_its_leases():
    objects = Objects(LEASES)
    replica = Replica(kept(objects), "manager", "a", terms=QUICK)
    await replica.elector.start()
    await eventually(lambda: replica.held == SHARDS)
    time.sleep(QUICK.lease + 0.5)  # noqa: ASYNC251 - blocks the loop on purpose
    assert all(replica.elector.fence.remaining(shard) > 0 for shard in SHARDS)
    await replica.elector.stop()
    assert [word for word, _ in replica.told] == ["gained"] * 4 + ["lost"] * 4


async def test_replicas_for_different_kinds_do_not_compete_for_shards():
    objects = Objects(LEASES)
    crowds = [ElectionGroup(), *(ElectionGroup.of([kind]) for kind in parents()[:2])]
    replicas = [Replica(kept(objects), "manager", f"r{at}", terms=QUICK, group=group) for at, group in enumerate(crowds)]
    for replica in replicas:
        await replica.elector.start()
    await eventually(lambda: all(replica.held == SHARDS for replica in replicas))
    await replicas[0].elector.stop()
    assert [replica.held for replica in replicas[1:]] == [SHARDS, SHARDS]
    for replica in replicas[1:]:
        await replica.elector.stop()
    names = {lease["metadata"]["name"] for lease in objects.objects(LEASES)}
    assert names == {crowd.named(f"copyhold-shard-{shard}") for crowd in crowds for shard in SHARDS}


@pytest.mark.e2e
async def test_the_lease_of_a_member_that_crashed_is_deleted():
    objects = Objects(LEASES)
    dead = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "spec": {"holderIdentity": "x", "leaseDurationSeconds": 1}}
    objects.put(LEASES, dead | {"metadata": {"name": "copyhold-member-x", "namespace": "manager"}})
    replica = Replica(kept(objects), "manager", "a", terms=QUICK)
    await replica.elector.start()
    await eventually(lambda: "delete leases copyhold-member-x" in objects.log)
    await replica.elector.stop()


async def test_exception_in_the_thread_is_raised():
    @asynccontextmanager
    async def broken() -> AsyncIterator[Cluster]:
        raise RuntimeError("no connection can be made")
        yield

    replica = Replica(broken, "manager", "a", terms=QUICK)
    await replica.elector.start()
    with pytest.raises(RuntimeError, match="no connection"):
        await replica.elector.wait()


# The real server


def real(server: Access) -> Callable[[], AbstractAsyncContextManager[Cluster]]:
    """Opens the real server, over connections of its own."""

    @asynccontextmanager
    async def opened() -> AsyncIterator[ApiCluster]:
        cluster = connect(server)
        try:
            yield cluster
        finally:
            await cluster.client.close(0)

    return opened


async def test_on_a_real_server_a_stopping_replica_hands_over(server: Access, api: Api, namespace: str):
    first, second = (Replica(real(server), namespace, name) for name in ("a", "b"))
    await first.elector.start()
    await eventually(lambda: first.held == SHARDS)
    await second.elector.start()
    await eventually(lambda: any(who["metadata"]["name"].startswith("copyhold-member-b") for who in leases(api, namespace)))
    await eventually(lambda: first.held | second.held == SHARDS and not first.held & second.held)
    leaving = asyncio.create_task(first.elector.stop())
    await eventually(lambda: second.held == SHARDS)
    await leaving
    await second.elector.stop()
    found = leases(api, namespace)
    assert [lease["metadata"]["name"] for lease in found] == [f"copyhold-shard-{shard}" for shard in range(4)]
    assert all(lease["spec"].get("holderIdentity", "") == "" for lease in found)


def leases(api: Api, namespace: str) -> list[Manifest]:
    """All Leases of the namespace."""
    items: list[Manifest] = api.list("coordination.k8s.io/v1", "Lease", namespace).expect(200).body["items"]
    return items


ALONE = """
import asyncio, sys
from pathlib import Path
from tests.manager.election.test_lease import QUICK, Replica, SHARDS, eventually, real
from tests.realserver.access import Access

async def main():
    replica = Replica(real(Access.load(Path(sys.argv[1]).read_text())), sys.argv[2], "a", terms=QUICK)
    await replica.elector.start()
    await eventually(lambda: replica.held == SHARDS)
    print("held", flush=True)
    await asyncio.Event().wait()

asyncio.run(main())
"""


@pytest.mark.soak
async def test_on_a_real_server_the_shards_of_a_crashed_replica_are_taken_over(server: Access, namespace: str, tmp_path: Path):
    access = tmp_path / "access.json"
    access.write_text(server.dump())
    process = await asyncio.create_subprocess_exec(
        *tethered(sys.executable, "-c", ALONE, str(access), namespace), stdout=subprocess.PIPE, cwd=Path(__file__).parents[3]
    )
    second = Replica(real(server), namespace, "b", terms=QUICK)
    try:
        assert await process.stdout.readline() == b"held\n"
        await second.elector.start()
        process.kill()
        await eventually(lambda: second.held == SHARDS)
    finally:
        with suppress(ProcessLookupError):
            process.kill()
        await process.communicate()
    await second.elector.stop()


def test_a_released_lease_reads_as_free():
    """The server omits empty fields."""
    manifest = {"metadata": {"name": "copyhold-shard-0", "resourceVersion": "7", "uid": "u"}}
    assert lease_of(manifest).holder == ""


@pytest.mark.parametrize(
    ("protocol", "outdated", "unsafe"),
    [(None, True, True), ("2", True, True), ("3", True, False), ("4", False, False), ("10", False, False)],
)
def test_a_lease_with_a_lower_protocol_is_from_an_older_release(protocol, outdated, unsafe):
    """Release 0.1.0 writes no annotations."""
    metadata = {"name": "copyhold-member-a", "resourceVersion": "7", "uid": "u"}
    if protocol:
        metadata["annotations"] = {"copyhold.dev/protocol": protocol}
    lease = lease_of({"metadata": metadata})
    assert (lease.outdated, lease.replaces_passwords) == (outdated, unsafe)


async def test_an_unavailable_discovery_is_waited_for():
    objects = Objects(LEASES)
    answers = iter([Unavailable("not yet"), Unavailable("not yet")])
    lookup = objects.resource

    async def resource(api_version: str, kind: str) -> Resource:
        for problem in answers:
            raise problem
        return await lookup(api_version, kind)

    objects.resource = resource
    replica = Replica(kept(objects), "manager", "a", terms=QUICK)
    await replica.elector.start()
    await eventually(lambda: replica.held == SHARDS)
    await replica.elector.stop()
