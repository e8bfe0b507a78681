"""One version and one shape on a new control plane, and the steps that all measurements of the controller share."""

import asyncio
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass
from functools import partial
from statistics import mean
from time import perf_counter, process_time

from apis.meta import Manifest
from bench.baseline import BareLoop, rendered
from bench.meter import Cost, Meter
from bench.shapes import Shape, is_ready, until_ready
from bench.stand import CONFIG_MAPS, WIDTH, Process, Stand, concurrently, cpu_seconds, manifest_of, target
from bench.versions import Version
from tests.realserver.assets import find
from tests.realserver.server import RealServer

Note = Callable[[str, Mapping[str, float]], None]
"""Takes the title of a section, and figures for it."""

BASELINE = 4000
"""The maximum number of objects in one run of the bare loop."""

WARM_UP = 1000
"""The maximum number of objects that are created and deleted before the first measurement."""


@dataclass(frozen=True, slots=True)
class Bare:
    """The requests per second of one run of the bare loop."""

    creates: float
    deletes: float
    apiserver: float  # its CPU seconds for each create
    client: float  # those of the loop itself, whose code is the same for every version


class Run:
    """A prepared control plane."""

    def __init__(self, version: Version, shape: Shape, server: RealServer) -> None:
        self.version, self.shape = version, shape
        self.stand = Stand(server.access, version.tree)
        self.meter = Meter(server, self.stand)

    @asynccontextmanager
    async def controller(self) -> AsyncIterator[Process]:
        """An idle controller. It has installed the admission policies, which stay after it ends."""
        async with self.stand.manager() as process:
            await self.meter.idle(process, 1)
            yield process

    def config_maps(self, prefix: str, most: int = BASELINE) -> list[Manifest]:
        """Ten rendered ConfigMaps for each of the first namespaces."""
        return rendered(self.shape.names[: most // 10], [target(number, prefix) for number in range(10)])

    async def bare(self, most: int = BASELINE) -> Bare:
        """Run the bare loop, which creates ConfigMaps and deletes them. No controller may be watching ConfigMaps."""
        loop = BareLoop(self.stand, CONFIG_MAPS, protect=self.shape.protect)
        manifests = self.config_maps("bare", most)
        await self.meter.level()
        server, client = cpu_seconds(self.meter.apiserver), process_time()
        creates = await loop.apply(manifests)
        server, client = cpu_seconds(self.meter.apiserver) - server, process_time() - client
        return Bare(creates, await loop.delete(), server / len(manifests), client / len(manifests))

    async def warm_bare(self) -> Bare:
        """The first run of the bare loop. A shorter one precedes it, because a cold API server is slower."""
        await self.bare(WARM_UP)
        return await self.bare()

    async def parents(self, like: Manifest) -> list[Manifest]:
        """The stored parents of this one's kind."""
        return (await self.stand.cluster.list(await self.stand.cluster.resource(like["apiVersion"], like["kind"]))).items

    async def fan_out(self, parents: list[Manifest]) -> float:
        """Apply the parents, and return the seconds until all are Ready."""
        started = perf_counter()
        await concurrently(self.stand.apply, parents)
        while parents:
            await concurrently(partial(until_ready, self.stand), parents[-WIDTH:])
            seconds = perf_counter() - started
            parents = [one for one in await self.parents(parents[0]) if not is_ready(one)]
        return seconds

    async def until(self, namespace: str, name: str, value: str, key: str = "where") -> None:
        """Wait until a ConfigMap has this value."""
        async with asyncio.timeout(300):
            while ((await self.stand.cluster.get(CONFIG_MAPS, namespace, name)) or {}).get("data", {}).get(key) != value:
                await asyncio.sleep(0.02)


@asynccontextmanager
async def prepared(version: Version, shape: Shape) -> AsyncIterator[Run]:
    """A new, idle control plane with the version's CRDs and RBAC, and everything of the shape except its parents."""
    with RealServer(find()) as server:
        run = Run(version, shape, server)
        try:
            await shape.prepare(run.stand)
            # Otherwise the garbage collector would discover the CRDs up to 30 seconds later, during a measurement.
            server.restart("kube-controller-manager")
            await run.stand.apply(manifest_of("v1", "Namespace", "last"))
            async with asyncio.timeout(300):
                while not await run.stand.cluster.get(CONFIG_MAPS, "last", "kube-root-ca.crt"):
                    await asyncio.sleep(0.1)
            await run.meter.idle(seconds=0.5)
            yield run
        finally:
            await run.stand.client.close()


def rates(rate: float, bare: list[float]) -> dict[str, float]:
    """The figures of a rate, beside the runs of the bare loop."""
    return {"targets per second": rate, "bare loop, requests per second": mean(bare), "ratio to the bare loop": rate / mean(bare)}


def requests(cost: Cost) -> dict[str, float]:
    """The figures of the requests by resource. They include those of the benchmark, such as the apply of a parent."""
    return {f"all {kind}s of {resource}": count for (kind, resource), count in sorted(cost.requests.items())}
