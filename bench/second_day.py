"""Measures day-2 operations on a wide parent: a spec edit, a resync, a cordon, its deletion, and a rotated Secret.

Each measurement has a counterpart for the bare loop, with the same sequence of timed blocks.
"""

import asyncio
import base64
from collections.abc import Awaitable, Callable
from statistics import median
from time import perf_counter

import orjson

from bench.arrivals import watching
from bench.baseline import BareLoop, rendered
from bench.meter import Cost
from bench.run import RATE, Note, Run, requests
from bench.shapes import API, Shape
from bench.stand import CONFIG_MAPS, PARENTS, RUNNER, Process, manifest_of, target
from copyhold.apis.meta import Manifest
from copyhold.manager.kube.interfaces import Resource

SECRETS = Resource("", "v1", "Secret", "secrets", namespaced=True)

REPEATS = 3
"""How often a change is measured, because it takes only seconds. The median is reported."""

RESYNC = 4
"""The `resyncPeriod` in seconds. It is the only trigger of a resync that all versions have."""


def _edit(shape: Shape) -> str:
    return f"A spec edit changes one of {shape.targets} targets in {shape.namespaces} namespaces"


def _deletion(shape: Shape) -> str:
    return f"The deletion of a parent with {shape.size} targets"


def _rotation(shape: Shape) -> str:
    return f"A rotated Secret in {shape.namespaces} namespaces"


async def config_maps(run: Run, note: Note) -> None:
    """Measure a spec edit, a resync with and without a cordon, and the deletion of the Ready parent."""
    shape, changed = run.shape, f"settings-{run.shape.targets - 1}"
    async with run.controller() as process:
        note(_edit(shape), await _changes(run, process, CONFIG_MAPS, changed, lambda text: shape.parents(text=text)[0]))
        note(f"A resync of {shape.size} unchanged targets", await _resync(run, process))
        await _set_spec(run, process, cordoned=True)
        note(f"A resync of {shape.size} unchanged targets of a cordoned parent", await _resync(run, process))
        await _set_spec(run, process, cordoned=False)
        async with run.meter.measuring(process) as cost:
            await _delete(run)
        figures = {RATE: shape.size / cost.seconds, "peak memory since the restart, MB": process.peak()}
        note(_deletion(shape), figures | cost.each(shape.size) | requests(cost))
    if left := (await run.stand.cluster.list(CONFIG_MAPS, labels="bench", metadata=True)).items:
        raise SystemExit(f"the deleted parent left {len(left)} targets")


async def bare_config_maps(run: Run, loop: BareLoop, note: Note) -> None:
    """Measure updates and deletes of the ConfigMaps that the loop has created."""
    shape = run.shape
    note(_edit(shape), await _bare_updates(run, loop, lambda text: rendered(shape.names, [target(0, "bare", text)])))
    note(_deletion(shape), await run.bare(loop.delete, shape.size))


async def secret(run: Run, note: Note) -> None:
    """Measure the rotation of a pull Secret that a parent with the default policy copies into each namespace."""
    await run.stand.apply(pull_secret("registry", RUNNER.namespace, "x"))
    async with run.controller() as process:
        await run.fan_out([secret_parent()])
        figures = await _changes(run, process, SECRETS, "registry", lambda text: pull_secret("registry", RUNNER.namespace, text))
    note(_rotation(run.shape), figures)


async def bare_secret(run: Run, note: Note) -> None:
    """Measure updates of the same protected Secrets."""

    def copies(text: str) -> list[Manifest]:
        return [pull_secret("baseline", name, text) for name in run.shape.names]

    loop = BareLoop(run.stand, SECRETS, protect=True)
    await loop.applying(copies("x"))()
    note(_rotation(run.shape), await _bare_updates(run, loop, copies))


async def until_copied(
    run: Run, process: Process | None, cause: Callable[[], Awaitable[object]], event_type: str, *, pauses: bool = True
) -> dict[str, float]:
    """The figures from `cause` until the pull Secret has had an event of this type in each namespace."""
    copies = [manifest_of("v1", "Secret", "registry", name) for name in run.shape.names]
    measuring = run.meter.measuring if pauses else run.meter.counting
    async with measuring(process) as cost, watching(run.stand, [SECRETS], event_type) as arrivals:
        started = run.lane.now()
        await arrivals.after(cause, copies)
        seconds = run.lane.now() - started
    return {"until the last copy, s": seconds} | cost.per("copy", len(copies)) | requests(cost)


def copying(source: Manifest) -> Manifest:
    """A group that copies this object."""
    return {"namespacedItems": [{"apiVersion": source["apiVersion"], "kind": source["kind"], **source["metadata"]}]}


def secret_parent() -> Manifest:
    """A parent that copies the pull Secret into each namespace."""
    group = copying(manifest_of("v1", "Secret", "registry", RUNNER.namespace))
    spec = {"serviceAccount": {"name": RUNNER.name, "namespace": RUNNER.namespace}, "resources": [group]}
    return manifest_of(API, "GlobalTenantResource", "registry") | {"spec": spec}


def pull_secret(name: str, namespace: str, text: str) -> Manifest:
    """A pull Secret whose password repeats `text`."""
    config = orjson.dumps({"auths": {"registry.example.com": {"username": "robot", "password": text * 200}}})
    data = {".dockerconfigjson": base64.b64encode(config).decode()}
    return manifest_of("v1", "Secret", name, namespace) | {"type": "kubernetes.io/dockerconfigjson", "data": data}


async def _bare_updates(run: Run, loop: BareLoop, manifests: Callable[[str], list[Manifest]]) -> dict[str, float]:
    """Update one of the loop's objects in each namespace, several times. Return the median figures."""
    return _medians([await run.bare(loop.applying(manifests(str(number))), run.shape.namespaces) for number in range(REPEATS)])


async def _changes(
    run: Run, process: Process, resource: Resource, name: str, cause: Callable[[str], Manifest]
) -> dict[str, float]:
    """Apply `cause` several times, and return the median figures. Each apply changes one target in every namespace."""
    found = []
    for number in range(REPEATS):
        rate, cost = await _change(run, process, resource, name, cause(str(number)))
        found.append({RATE: rate} | cost.each(run.shape.namespaces) | requests(cost))
    return _medians(found)


def _medians(found: list[dict[str, float]]) -> dict[str, float]:
    return {key: median(figures.get(key, 0) for figures in found) for key in found[-1]}


async def _change(run: Run, process: Process, resource: Resource, name: str, cause: Manifest) -> tuple[float, Cost]:
    """The rate and the cost of one change.

    A watch of all targets would slow the API server, so only the last namespace is watched. The resourceVersions show
    afterwards how many targets had changed by then.
    """
    cluster, fields = run.stand.cluster, f"metadata.name={name}"
    since = (await cluster.list(resource, run.shape.names[-1], fields=fields, metadata=True)).resource_version
    last = asyncio.create_task(_first_event(run, resource, run.shape.names[-1], name, since, "MODIFIED"))
    async with run.meter.measuring(process) as cost:
        await run.stand.apply(cause)
        version = int((await last)["metadata"]["resourceVersion"])
    targets = (await cluster.list(resource, fields=f"{fields},metadata.namespace!={RUNNER.namespace}", metadata=True)).items
    versions = [int(one["metadata"]["resourceVersion"]) for one in targets]
    if (changed := sum(one > int(since) for one in versions)) != run.shape.namespaces:
        raise SystemExit(f"the controller was idle after it had changed {changed} of {run.shape.namespaces} targets")
    return sum(one <= version for one in versions) / cost.seconds, cost


async def _first_event(run: Run, resource: Resource, namespace: str, name: str, since: str, kind: str) -> Manifest:
    """The metadata of an object in its first watch event of this type."""
    fields = f"metadata.name={name}"
    async with asyncio.timeout(1800):
        while True:
            async for event in run.stand.cluster.watch(resource, namespace, fields=fields, since=since, metadata=True):
                if event.type == kind:
                    return event.object
                since = event.object["metadata"]["resourceVersion"]


async def _resync(run: Run, process: Process) -> dict[str, float]:
    """The figures of one resync. The servers' CPU time includes the idle seconds before it."""
    await _set_spec(run, process, resyncPeriod=f"{RESYNC}s")
    async with run.meter.counting(process) as cost:
        before = process.reconciles()
        await asyncio.sleep(RESYNC * 1.1)  # the controller adds up to a tenth
    reconciles, ended = process.reconciles() - before, perf_counter()
    await _set_spec(run, process, resyncPeriod="10m")
    await asyncio.sleep(ended + RESYNC * 1.1 - perf_counter())  # the next resync may still be queued
    return {"reconciles, which must be 1": reconciles} | cost.each(run.shape.size) | requests(cost)


async def _set_spec(run: Run, process: Process, **fields: object) -> None:
    await run.stand.cluster.merge_patch(PARENTS, "", "bench", {"spec": fields}, manager="bench")
    await run.meter.idle(process)


async def _delete(run: Run) -> None:
    metadata = (await run.stand.cluster.get(PARENTS, "", "bench") or {})["metadata"]
    await run.stand.cluster.delete(PARENTS, "", "bench", uid=metadata["uid"], resource_version="")
    await _first_event(run, PARENTS, "", "bench", metadata["resourceVersion"], "DELETED")
