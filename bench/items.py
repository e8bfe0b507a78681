"""The cost of one changed item of `forEach`, among 500 and among 5,000 items of one namespace."""

import asyncio
from collections.abc import Callable
from statistics import median
from time import perf_counter

from bench.stand import CONFIG_MAPS, PARENTS, RUNNER, Process, Stand, concurrently, manifest_of
from copyhold.apis.meta import Manifest, text_at
from copyhold.policy.kube.conditions import ready_of

SIZES = (500, 5000)
CHANGES = 30
POLL = 0.005


async def measure(stand: Stand, say: Callable[[str], None]) -> None:
    """Print the medians of changes that alternate between two parents of one controller."""
    namespaces = dict(zip(SIZES, await stand.prepare(len(SIZES)), strict=True))
    await concurrently(stand.apply, (_item(namespaces[size], number, "old") for size in SIZES for number in range(size)))

    samples: dict[int, list[tuple[float, float]]] = {size: [] for size in SIZES}
    async with stand.manager() as process:
        for namespace in namespaces.values():
            await _start(stand, namespace)
        await process.quiet(3)
        for number in range(CHANGES):
            for size, namespace in namespaces.items():
                samples[size].append(await _change(stand, process, namespace, number))

    for position, name in enumerate(("latency", "CPU time")):
        few, many = (median(sample[position] for sample in samples[size]) * 1000 for size in SIZES)
        say(f"{name} of one change: {few:.1f} ms among {SIZES[0]} items, {many:.1f} ms among {SIZES[1]}; ratio {many / few:.2f}")


def _item(namespace: str, number: int, value: str) -> Manifest:
    manifest = manifest_of("v1", "ConfigMap", f"item-{number}", namespace=namespace)
    manifest["metadata"]["labels"] = {"item": "yes"}
    return manifest | {"data": {"value": value}}


async def _start(stand: Stand, namespace: str) -> None:
    query = {"apiVersion": "v1", "kind": "ConfigMap", "selector": {"matchLabels": {"item": "yes"}}, "where": "has(item.data)"}
    target = manifest_of("v1", "ConfigMap", "for-{{ item.metadata.name }}") | {"data": "{{ item.data }}"}
    group = {"forEach": query, "targets": [target], "namespaceNames": {"include": [namespace]}}
    spec = {"serviceAccount": {"name": RUNNER.name, "namespace": RUNNER.namespace}, "resources": [group]}
    await stand.apply(manifest_of("copyhold.dev/v1alpha1", PARENTS.kind, namespace) | {"spec": spec})

    async with asyncio.timeout(900):
        while True:
            parent = await stand.cluster.get(PARENTS, "", namespace) or {}
            if ready_of(parent.get("status") or {}).get("status") == "True":
                return
            await asyncio.sleep(1)


async def _change(stand: Stand, process: Process, namespace: str, number: int) -> tuple[float, float]:
    """The seconds until the target has changed, and the CPU seconds until the controller is idle again."""
    cpu = process.cpu()
    started = perf_counter()
    await stand.apply(_item(namespace, number, "new"))
    async with asyncio.timeout(60):
        while True:
            target = await stand.cluster.get(CONFIG_MAPS, namespace, f"for-item-{number}") or {}
            if text_at(target, "data", "value") == "new":
                break
            await asyncio.sleep(POLL)
    latency = perf_counter() - started
    await process.quiet(0.2)
    return latency, process.cpu() - cpu
