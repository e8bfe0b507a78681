"""The console's page of a parent with 10,000 targets, compared with only reading the inventory."""

from collections.abc import Awaitable
from statistics import median
from time import perf_counter

import httpx

from bench.report import Say
from bench.scale import SAMPLES
from bench.shapes import Shape, until_ready
from bench.stand import PARENTS, Stand
from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.kind import Parent
from copyhold.manager.cli.console.server import serving
from copyhold.manager.cli.console.viewer import Viewer
from copyhold.manager.reconcile.state.inventory import Inventory
from tests.support.console import root_of
from tests.support.controller import endpoint


async def measure(stand: Stand, say: Say) -> None:
    """Print the median times. Each sample uses a new console."""
    shape = Shape(wide=True, tenants=1, namespaces=1000)
    await shape.prepare(stand)
    (manifest,) = shape.parents()
    async with stand.manager():
        await stand.apply(manifest)
        await until_ready(stand, manifest)
    parent = Parent(KIND, await stand.cluster.get(PARENTS, "", "bench"))
    times: dict[str, list[float]] = {}

    async def timed(name: str, work: Awaitable):
        started = perf_counter()
        result = await work
        times.setdefault(name, []).append(perf_counter() - started)
        return result

    for _ in range(SAMPLES):
        await timed("baseline", Inventory.load(stand.cluster, parent))
        async with (
            serving({"": Viewer(endpoint(stand.access), (), "")}, say) as guard,
            httpx.AsyncClient(trust_env=False) as client,
        ):
            await client.get(guard.address)
            for name, query in {"first page": "", "search": "q=settings-7", "another page": "page=7"}.items():
                page = await timed(name, client.get(f"{root_of(guard.address)}resources/{KIND.crd_name}/bench?{query}"))
                page.raise_for_status()
    say(f"{shape}; a page has {len(page.content) // 1000} kB")
    for name, samples in times.items():
        say(f"  {name}: {median(samples) * 1000:.0f} ms, ratio {median(samples) / median(times['baseline']):.2f}")
    await stand.client.close()
