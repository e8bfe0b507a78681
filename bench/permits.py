"""Measures the time from a permit's expiry until its RoleBinding is deleted, also when a replica is killed at that moment.

The time is measured from `status.active.until` to the DELETED event on the benchmark's own watch of RoleBindings. The API server,
the controllers and the benchmark run on one machine, so they share a clock. A negative time is an early deletion.
"""

import asyncio
import os
import signal
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from datetime import UTC, datetime, timedelta
from time import perf_counter

from bench.stand import Process, Stand
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Problem
from copyhold.manager.kube.interfaces import Resource
from copyhold.policy.kube.timestamps import format_time, parse_time

PERMITS = Resource("copyhold.dev", "v1alpha1", "ResourcePermit", "resourcepermits", namespaced=True)
TEMPLATES = Resource("copyhold.dev", "v1alpha1", "ResourcePermitTemplate", "resourcepermittemplates", namespaced=True)
BINDINGS = Resource("rbac.authorization.k8s.io", "v1", "RoleBinding", "rolebindings", namespaced=True)
RBAC = "rbac.authorization.k8s.io"

NAMESPACE = "bench-permits"
COUNT = 100
PREPARING, LASTING = timedelta(seconds=25), "15s"
"""The time from the first request until all permits start, and their duration. Both are long enough for a slow machine."""

GOAL, GOAL_AFTER_DEATH = 1.0, 5.0
"""The goals for the revocation, in seconds."""


async def measure(stand: Stand, server: str, say: Callable[[str], None]) -> None:
    """Measure plain deletions, then expiring permits, and then expiring permits with a replica killed at the first expiry."""
    await stand.prepare(0)
    await _create_namespace(stand)
    times = await _time_deletions(stand)
    say(f"{server}: {COUNT} RoleBindings deleted one after the other: {sum(times):.2f} s; each {_format_times(times)}")
    async with stand.manager(*_options("one")):
        await _create_template(stand)
        ends = await _time_revocations(stand, "alone")
        say(f"{server}: end -> revoked, {COUNT} permits: {_format_times(ends)} (goal {GOAL:.0f} s)")
    async with AsyncExitStack() as stack:
        heir = await stack.enter_async_context(stand.manager(*_options("heir")))
        victim = await stack.enter_async_context(stand.manager(*_options("victim")))
        await _wait_for_shards(heir, victim)
        ends = await _time_revocations(stand, "orphaned", victim)
        say(f"{server}: the same, one of two replicas killed at the end: {_format_times(ends)} (goal {GOAL_AFTER_DEATH:.0f} s)")


def _options(identity: str) -> tuple[str, ...]:
    return "--identity", identity, "--admission-url", "https://127.0.0.1:0"


async def _create_namespace(stand: Stand) -> None:
    """Create a namespace, and a ServiceAccount that may grant permissions in it."""
    await stand.apply(_manifest("v1", "Namespace", NAMESPACE))
    await stand.apply(_manifest("v1", "ServiceAccount", "giver", namespace=NAMESPACE))
    subject = {"kind": "ServiceAccount", "name": "giver", "namespace": NAMESPACE}
    await stand.apply(_binding("giver", "cluster-admin", subject))


async def _time_deletions(stand: Stand) -> list[float]:
    """The duration of each plain deletion of a RoleBinding, in seconds."""
    names = [f"plain-{number}" for number in range(COUNT)]
    await asyncio.gather(*(stand.apply(_binding(name, "view", ALICE)) for name in names))
    times = []
    for name in names:
        started = perf_counter()
        await stand.cluster.delete(BINDINGS, NAMESPACE, name, uid="", resource_version="")
        times.append(perf_counter() - started)
    return times


async def _create_template(stand: Stand) -> None:
    spec = {
        "impersonation": {"name": "giver"},
        "approvals": {"auto": True},
        "defaultDuration": LASTING,
        "keepFor": "1h",
        "resources": [{"targets": [_binding("{{ request.name }}", "view", ALICE)]}],
    }
    await retry(
        lambda: stand.apply(
            _manifest("copyhold.dev/v1alpha1", "ResourcePermitTemplate", "viewer", namespace=NAMESPACE) | {"spec": spec}
        )
    )


async def _time_revocations(stand: Stand, word: str, victim: Process | None = None) -> list[float]:
    """Create permits with the same start time. Return the seconds from each expiry until the RoleBinding is deleted."""
    names = [f"{word}-{number}" for number in range(COUNT)]
    async with _watch_deletions(stand) as deleted:
        start = datetime.now(UTC) + PREPARING
        for name in names:
            await retry(lambda name=name: _create_permit(stand, name, start))
        until = await _wait_for_activation(stand, names)
        if victim is not None:
            await asyncio.sleep(max((min(until.values()) - datetime.now(UTC)).total_seconds(), 0.0))
            os.kill(victim.pid, signal.SIGKILL)
        async with asyncio.timeout(120):
            while not until.keys() <= deleted.keys():
                await asyncio.sleep(0.05)
    return [(deleted[name] - until[name]).total_seconds() for name in names]


async def _create_permit(stand: Stand, name: str, start: datetime) -> None:
    spec = {"template": {"kind": TEMPLATES.kind, "name": "viewer"}, "startTime": format_time(start)}
    permit = _manifest("copyhold.dev/v1alpha1", PERMITS.kind, name, namespace=NAMESPACE) | {"spec": spec}
    await stand.cluster.create(PERMITS, NAMESPACE, permit)


async def _wait_for_activation(stand: Stand, names: list[str]) -> dict[str, datetime]:
    """Wait until all of these permits are Active or Expired, and return the expiry time of each."""
    found: dict[str, datetime] = {}
    async with asyncio.timeout(120):
        while not set(names) <= found.keys():
            await asyncio.sleep(0.2)
            for item in (await stand.cluster.list(PERMITS, NAMESPACE)).items:
                status = item.get("status") or {}
                if item["metadata"]["name"] in names and status.get("phase") in ("Active", "Expired"):
                    found[item["metadata"]["name"]] = parse_time(status["active"]["until"])
    return found


@asynccontextmanager
async def _watch_deletions(stand: Stand) -> AsyncIterator[dict[str, datetime]]:
    """Record the time at which the deletion of each RoleBinding is seen."""
    found: dict[str, datetime] = {}
    since = (await stand.cluster.list(BINDINGS, NAMESPACE, metadata=True)).resource_version

    async def follow() -> None:
        async for event in stand.cluster.watch(BINDINGS, NAMESPACE, since=since, metadata=True):
            if event.type == "DELETED":
                found[event.object["metadata"]["name"]] = datetime.now(UTC)

    following = asyncio.create_task(follow())
    try:
        yield found
    finally:
        following.cancel()
        await asyncio.gather(following, return_exceptions=True)


async def _wait_for_shards(*processes: Process) -> None:
    """Wait until two replicas have half of the shards each."""
    async with asyncio.timeout(60):
        while {await asyncio.to_thread(process.leases) for process in processes} != {2}:
            await asyncio.sleep(0.2)


async def retry(work: Callable[[], Awaitable[None]]) -> None:
    """Retry for 30 seconds, because a new CRD, webhook or template is available only after a short delay."""
    async with asyncio.timeout(30):
        while True:
            try:
                return await work()
            except Problem:
                await asyncio.sleep(0.1)


ALICE = {"apiGroup": RBAC, "kind": "User", "name": "alice"}


def _binding(name: str, role: str, subject: Manifest) -> Manifest:
    binding = _manifest(f"{RBAC}/v1", "RoleBinding", name, namespace=NAMESPACE)
    return binding | {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role}, "subjects": [subject]}


def _manifest(api_version: str, kind: str, name: str, **metadata: str) -> Manifest:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, **metadata}}


def _format_times(times: list[float]) -> str:
    ordered = sorted(times)
    at = {"min": ordered[0], "p50": ordered[len(ordered) // 2], "p99": ordered[int(len(ordered) * 0.99) - 1], "max": ordered[-1]}
    return ", ".join(f"{name} {seconds * 1000:.0f} ms" for name, seconds in at.items())
