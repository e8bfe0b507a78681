"""One version and one shape on a new control plane, and the steps that all measurements of the controller share."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from contextlib import asynccontextmanager
from functools import partial

from bench.baseline import BareLoop, rendered
from bench.meter import Cost, Meter
from bench.shapes import Shape, is_ready, until_ready
from bench.slices import Lane
from bench.stand import CONFIG_MAPS, WIDTH, Process, Stand, concurrently, manifest_of, target
from bench.versions import Version
from copyhold.apis.meta import Manifest
from tests.realserver.assets import find
from tests.realserver.server import RealServer

Note = Callable[[str, Mapping[str, float]], None]
"""Takes the title of a section, and figures for it."""

RATE = "targets per second"

WARM_UP = 1000
"""The maximum number of objects that are created and deleted before the first measurement."""


class Run:
    """A prepared control plane."""

    def __init__(self, version: Version, shape: Shape, server: RealServer, lane: Lane) -> None:
        self.version, self.shape, self.lane = version, shape, lane
        self.stand = Stand(server.access, version.tree)
        self.meter = Meter(server, self.stand, lane)

    @asynccontextmanager
    async def controller(self, *options: str) -> AsyncIterator[Process]:
        """Run a controller, and wait until it is idle. The admission policies that it installs remain after it ends."""
        async with self.stand.manager(*options) as process:
            await self.meter.idle(process, 1)
            yield process

    async def install_policies(self) -> None:
        """Install the admission policies, for a measurement without a controller."""
        async with self.controller():
            pass

    def config_maps(self, prefix: str, most: int | None = None) -> list[Manifest]:
        """One rendered ConfigMap for each target of the shape, up to `most`."""
        return rendered(self.shape.names, [target(number, prefix) for number in range(self.shape.targets)])[:most]

    async def warm_up(self) -> None:
        """Create and delete some ConfigMaps, because a cold API server is slower. No controller may be watching ConfigMaps."""
        loop = BareLoop(self.stand, CONFIG_MAPS, protect=self.shape.protect)
        await loop.applying(self.config_maps("warm", WARM_UP))()
        await loop.delete()

    async def bare(self, send: Callable[[], Awaitable[None]], count: int, share: float = 1.0) -> dict[str, float]:
        """The figures of a loop that writes this many targets."""
        async with self.meter.measuring(share=share) as cost:
            await send()
        return {RATE: count / cost.seconds} | cost.cpu_each(count)

    async def parents(self, like: Manifest) -> list[Manifest]:
        """The stored parents of the same kind as `like`."""
        return (await self.stand.cluster.list(await self.stand.cluster.resource(like["apiVersion"], like["kind"]))).items

    async def fan_out(self, parents: list[Manifest]) -> float:
        """Apply the parents, and return the seconds until all are Ready."""
        started = self.lane.now()
        await concurrently(self.stand.apply, parents)
        while parents:
            await concurrently(partial(until_ready, self.stand), parents[-WIDTH:])
            seconds = self.lane.now() - started
            parents = [one for one in await self.parents(parents[0]) if not is_ready(one)]
        return seconds

    async def until(self, namespace: str, name: str, value: str, key: str = "where") -> None:
        """Wait until a ConfigMap has this value."""
        async with asyncio.timeout(300):
            while ((await self.stand.cluster.get(CONFIG_MAPS, namespace, name)) or {}).get("data", {}).get(key) != value:
                await asyncio.sleep(0.02)


@asynccontextmanager
async def prepared(version: Version, shape: Shape, lane: Lane) -> AsyncIterator[Run]:
    """A new, idle control plane with the version's CRDs and RBAC, and everything of the shape except its parents."""
    with RealServer(find()) as server:
        run = Run(version, shape, server, lane)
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


def requests(cost: Cost) -> dict[str, float]:
    """The figures of the requests by resource. They include those of the benchmark, such as the apply of a parent."""
    return {f"all {kind}s of {resource}": count for (kind, resource), count in sorted(cost.requests.items())}
