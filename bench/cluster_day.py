"""Measures a day in a large cluster: namespaces are created and deleted, a Secret is rotated, and the controller restarts."""

import asyncio
from collections.abc import Awaitable, Callable
from functools import partial
from time import perf_counter

from bench.arrivals import watching
from bench.baseline import BareLoop
from bench.fanout import MEMORY
from bench.large_cluster import BUNDLE_STEP, CHART, RESOURCES, LargeCluster, chart_template
from bench.report import percentile
from bench.run import Note, Run, prepared, requests
from bench.second_day import SECRETS, pull_secret, until_copied
from bench.shapes import until_ready
from bench.slices import Lane
from bench.stand import CONFIG_MAPS, NAMESPACES, RUNNER, Process, concurrently, manifest_of
from bench.templates import OPTIONS, install_family
from bench.versions import Version
from copyhold.apis.meta import Manifest
from tests.helm.assets import find as find_helm
from tests.support.charts import Repository, chart, served

Fill = Callable[[list[Manifest]], Callable[[], Awaitable[object]]]
"""Prepares what the benchmark sends after it has created a namespace with these targets."""

PAUSE = 0.1
"""The seconds for which all processes must be idle before the next namespace is created."""


async def measure(cluster: LargeCluster, version: Version, note: Note, lane: Lane) -> None:
    """Measure the day of one version. Only the restart runs without pauses."""
    repository = Repository()
    repository.add(chart(CHART), CHART)
    options = (*OPTIONS, "--helm", str(find_helm()), "--chart-address", "127.0.0.1/32")
    with served(repository) as host:
        async with prepared(version, cluster.shape, lane) as run:
            await _prepare(run, cluster)
            async with run.controller(*options) as process:
                await _distribute(run, cluster, f"http://127.0.0.1:{host.port}")
                await _short_lived(run, cluster, process, note, lambda _targets: partial(asyncio.sleep, 0))
                rotate = partial(run.stand.apply, pull_secret("registry", RUNNER.namespace, "y"))
                note(_rotation(cluster), await until_copied(run, process, rotate, "MODIFIED"))
                process.check_tree(version.tree)
                peak = process.peak()
            note(f"A restart: {cluster}", await _restart(run, cluster, options) | {"the same before the restart, MB": peak})


async def measure_bare(cluster: LargeCluster, version: Version, note: Note, lane: Lane) -> None:
    """The bare loop's counterpart of `measure`. Its other namespaces have only the Secret."""
    async with prepared(version, cluster.shape, lane) as run:
        await _prepare(run, cluster)
        await run.install_policies()
        loops = {resource.kind: BareLoop(run.stand, resource, protect=True) for resource in RESOURCES}

        def fill(targets: list[Manifest]) -> Callable[[], Awaitable[object]]:
            sends = [loop.applying(one for one in targets if one["kind"] == kind) for kind, loop in loops.items()]
            return lambda: asyncio.gather(*(send() for send in sends))

        def copies(text: str) -> Callable[[], Awaitable[None]]:
            return loops[SECRETS.kind].applying(pull_secret("registry", name, text) for name in cluster.shape.names)

        await copies("x")()
        await _short_lived(run, cluster, None, note, fill)
        note(_rotation(cluster), await until_copied(run, None, copies("y"), "MODIFIED"))


def _rotation(cluster: LargeCluster) -> str:
    return f"A rotated Secret: {cluster}"


async def _prepare(run: Run, cluster: LargeCluster) -> None:
    await install_family(run.stand)
    with_bundle = [cluster.namespace(name, number) for number, name in enumerate(cluster.shape.names)][::BUNDLE_STEP]
    await concurrently(run.stand.apply, [*with_bundle, *cluster.sources()])


async def _distribute(run: Run, cluster: LargeCluster, url: str) -> None:
    """Create the instances and the parents, and wait for their targets."""
    stand, instances = run.stand, cluster.chart_instances()
    await stand.apply(chart_template(url))
    settings = [manifest_of("v1", "ConfigMap", f"{CHART}-settings", one["metadata"]["namespace"]) for one in instances]
    async with watching(stand, [CONFIG_MAPS], "ADDED") as arrivals:
        await arrivals.after(partial(concurrently, stand.apply, instances), settings)

    for parent in cluster.parents():
        await stand.apply(parent)
        await until_ready(stand, parent)


async def _short_lived(run: Run, cluster: LargeCluster, process: Process | None, note: Note, fill: Fill) -> None:
    """Create the namespaces one after another, and then delete all of them at once."""
    stand, names, waits = run.stand, [f"short-{number:03}" for number in range(cluster.short_lived)], []

    async def create(namespace: Manifest, send: Callable[[], Awaitable[object]]) -> None:
        await stand.apply(namespace)
        await send()

    async with run.meter.measuring(process) as cost, watching(stand, RESOURCES, "ADDED") as arrivals:
        for number, name in enumerate(names):
            targets = cluster.targets(name, number)
            cause, started = partial(create, cluster.namespace(name, number), fill(targets)), run.lane.now()
            await arrivals.after(cause, targets)
            waits.append(1000 * (run.lane.now() - started))
            await run.meter.idle(process, PAUSE)
    figures = {"until its last object, median, ms": percentile(waits, 50), "the same, 99th percentile, ms": percentile(waits, 99)}
    note(f"{len(names)} new namespaces: {cluster}", figures | cost.per("namespace", len(names)) | requests(cost))

    async def delete(name: str) -> None:
        live = await stand.cluster.get(NAMESPACES, "", name) or {}
        await stand.cluster.delete(NAMESPACES, "", name, uid=live["metadata"]["uid"], resource_version="")

    async with run.meter.measuring(process) as cost, watching(stand, [NAMESPACES], "DELETED") as arrivals:
        await arrivals.after(partial(concurrently, delete, names), (manifest_of("v1", "Namespace", name) for name in names))
    note(f"{len(names)} deleted namespaces: {cluster}", {"seconds": cost.seconds} | cost.per("namespace", len(names)))


async def _restart(run: Run, cluster: LargeCluster, options: tuple[str, ...]) -> dict[str, float]:
    """Start a controller after a namespace was created without one."""
    await run.stand.apply(cluster.namespace("late", 0))
    async with watching(run.stand, RESOURCES, "ADDED") as arrivals:
        complete = asyncio.create_task(arrivals.after(partial(asyncio.sleep, 0), cluster.targets("late", 0)))
        started = perf_counter()
        async with run.stand.manager(*options) as process:
            await complete
            seconds = perf_counter() - started
            await run.meter.idle(process, 2)
            return {
                "until a namespace that was created meanwhile is complete, s": seconds,
                "CPU of the controller until it is idle, s": process.cpu(),
                "writes": process.writes(),
                MEMORY: process.peak(),
            }
