"""Measures what a tenant notices of another tenant's load, and the memory that short-lived namespaces leave behind."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from statistics import median
from time import perf_counter

from bench.loads import LOADS, SPACES, tenant_resource
from bench.permits import ALICE, BINDINGS, PERMITS, retry
from bench.report import Say
from bench.shapes import API, RBAC, tenant
from bench.stand import CONFIG_MAPS, NAMESPACES, RUNNER, Process, Stand, concurrently, manifest_of
from copyhold.apis.meta import TENANT_LABEL, Manifest
from copyhold.manager.kube.interfaces import Resource
from tests.realserver.assets import find
from tests.realserver.server import RealServer
from tests.support.embedded import EmbeddedServer

HOME, OTHER = "neighbour-home", "neighbour-other"
SAMPLES = 9

MEMORY_GOAL = 512
"""Half of the chart's memory limit, in megabytes."""

LIVING = 50
"""About this many short-lived namespaces exist at a time."""


async def measure(names: Iterable[str], say: Say) -> None:
    """Print one row for each load. Each has a new control plane and a new controller."""
    say("| Load | Copy, s: idle, median, longest | Permit, s: idle, median, longest | Goal met | Peak memory, MB |")
    say("| --- | --- | --- | --- | --- |")
    for name in names:
        async with _running(RealServer(find())) as (stand, process), AsyncExitStack() as stack:
            idle = [median(times) for times in await _latencies(stand, "idle", pause=0.1)]
            await concurrently(stand.apply, await LOADS[name](stand, stack))
            loaded = list(zip(idle, await _latencies(stand, "loaded", pause=1.5), strict=True))
            if name == "lists":
                await process.quiet()
            if name == "items":
                await _until(stand, CONFIG_MAPS, SPACES[1], "count-app-199", pause=0.5)
            cells = [f"{before:.2f}, {median(times):.2f}, {max(times):.2f}" for before, times in loaded]
            peak = process.peak()
            is_met = peak < MEMORY_GOAL and all(median(times) <= 3 * before + 1 for before, times in loaded)
            say(f"| {name} | {' | '.join(cells)} | {'yes' if is_met else 'no'} | {peak:.0f} |")


async def measure_churn(count: int, say: Say) -> None:
    """Print the controller's memory after each quarter of `count` namespaces. Each has a parent and a permit.

    The embedded cluster deletes a namespace with a fraction of the real control plane's CPU time.
    """
    async with _running(EmbeddedServer()) as (stand, process):
        await concurrently(stand.apply, map(tenant, range(1, LIVING + 1)))
        for quarter in range(4):
            end = count * (quarter + 1) // 4
            await concurrently(partial(_short_life, stand), range(count * quarter // 4, end))
            await process.quiet()
            say(f"after {end} namespaces: {process.resident():.1f} MB")


@asynccontextmanager
async def _running(server: RealServer | EmbeddedServer) -> AsyncIterator[tuple[Stand, Process]]:
    """A controller, two tenants, and an automatic permit template. The neighbour copies its labelled ConfigMaps."""
    with server:
        stand = Stand(server.access)
        try:
            await stand.prepare(len(SPACES))
            for manifest in (tenant(0), _namespace(HOME, 0), _namespace(OTHER, 0)):
                await stand.apply(manifest)
            for home in (HOME, SPACES[0]):
                await _create_account(stand, home, "ClusterRoleBinding")
            async with stand.manager("--admission-url", "https://127.0.0.1:0") as process:
                await retry(partial(stand.apply, _template()))
                source = {"apiVersion": "v1", "kind": "ConfigMap", "selector": {"matchLabels": {"share": "yes"}}}
                await stand.apply(tenant_resource("copies", {"namespacedItems": [source]}, HOME))
                await retry(partial(_permit, stand, "first"))
                yield stand, process
        finally:
            await stand.client.close()


async def _latencies(stand: Stand, word: str, pause: float) -> list[list[float]]:
    """The seconds for new copies, and for new permits."""

    async def series(action: Callable[[Stand, str], Awaitable[None]]) -> list[float]:
        times = []
        for number in range(SAMPLES):
            started = perf_counter()
            await action(stand, f"{word}-{number}")
            times.append(perf_counter() - started)
            await asyncio.sleep(pause)
        return times

    return list(await asyncio.gather(series(_copy), series(_permit)))


async def _copy(stand: Stand, name: str) -> None:
    source = manifest_of("v1", "ConfigMap", name, HOME)
    source["metadata"]["labels"] = {"share": "yes"}
    await stand.apply(source)
    await _until(stand, CONFIG_MAPS, OTHER, name)


async def _permit(stand: Stand, name: str, namespace: str = HOME, pause: float = 0.02) -> None:
    spec = {"template": {"kind": "GlobalResourcePermitTemplate", "name": "viewer"}}
    await stand.cluster.create(PERMITS, namespace, manifest_of(API, PERMITS.kind, name, namespace) | {"spec": spec})
    await _until(stand, BINDINGS, namespace, name, pause)


async def _short_life(stand: Stand, number: int) -> None:
    name = f"preview-{number}"
    await stand.apply(_namespace(name, 1 + number % LIVING))
    await _create_account(stand, name, "RoleBinding")
    group = {"namespaceNames": {"include": [name]}, "targets": [manifest_of("v1", "ConfigMap", "settings")]}
    await stand.apply(tenant_resource("settings", group, name))
    await _permit(stand, "debug", name, pause=0.3)
    await _until(stand, CONFIG_MAPS, name, "settings", pause=0.3)
    await stand.cluster.delete(NAMESPACES, "", name, uid="", resource_version="")
    if number >= LIVING:
        await _until(stand, NAMESPACES, "", f"preview-{number - LIVING}", pause=0.5, exists=False)


async def _until(stand: Stand, kind: Resource, namespace: str, name: str, pause: float = 0.02, *, exists: bool = True) -> None:
    async with asyncio.timeout(300):
        while (await stand.cluster.get(kind, namespace, name, metadata=True) is not None) != exists:
            await asyncio.sleep(pause)


def _namespace(name: str, owner: int) -> Manifest:
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": {TENANT_LABEL: f"tenant-{owner}"}}}


async def _create_account(stand: Stand, home: str, binding: str) -> None:
    await stand.apply(manifest_of("v1", "ServiceAccount", RUNNER.name, home))
    subject = {"kind": "ServiceAccount", "name": RUNNER.name, "namespace": home}
    manifest = manifest_of(f"{RBAC}/v1", binding, home, home if binding == "RoleBinding" else "")
    await stand.apply(manifest | _granting("cluster-admin", subject))


def _granting(role: str, subject: Manifest) -> Manifest:
    return {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role}, "subjects": [subject]}


def _template() -> Manifest:
    binding = manifest_of(f"{RBAC}/v1", "RoleBinding", "{{ request.name }}") | _granting("view", ALICE)
    spec = {
        "impersonation": {"name": RUNNER.name, "namespace": RUNNER.namespace},
        "approvals": {"auto": True},
        "defaultDuration": "1h",
        "resources": [{"targets": [binding]}],
    }
    return manifest_of(API, "GlobalResourcePermitTemplate", "viewer") | {"spec": spec}
