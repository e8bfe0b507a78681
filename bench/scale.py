"""Measures how the controller's costs grow with the cluster. Each measurement gets a new control plane."""

import asyncio
import sys
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import replace
from functools import partial
from statistics import mean, median
from subprocess import PIPE
from time import perf_counter

from apis.meta import Manifest
from bench.baseline import plain, replay
from bench.shapes import READER, Shape, is_ready, tenant, until_ready
from bench.stand import CONFIG_MAPS, WIDTH, Process, Stand, concurrently, cpu_seconds, manifest_of, target
from tests.realserver.assets import find
from tests.realserver.server import RealServer

Say = Callable[[str], None]

SAMPLES = 7
"""How often each event is measured. The median counts."""

BASELINE = 4000
"""The maximum number of applies in one run of the bare loop."""

MEMORY = "peak memory with workers, MB"
EMPTY = "the same before the first parent, MB"


class Run:
    """One shape on one control plane."""

    def __init__(self, shape: Shape, server: RealServer, say: Say) -> None:
        self.shape, self.server, self.say = shape, server, say
        self.stand = Stand(server.access)
        self.figures: dict[str, float] = {}

    def note(self, name: str, value: float) -> None:
        """Print a figure, and keep it for the comparison of two sizes."""
        self.figures[name] = value
        self.say(f"  {name}: {value:.1f}")

    def server_cpu(self) -> float:
        """The CPU seconds of the control plane so far."""
        return sum(map(cpu_seconds, self.server.pids))

    async def bare(self) -> float:
        """The applies per second of the bare loop. No controller may be watching ConfigMaps."""
        names, targets = self.shape.names[: BASELINE // 10], [target(number, "bare") for number in range(10)]
        return await plain(self.stand, names, targets, protect=self.shape.protect)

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

    async def until(self, namespace: str, name: str, value: str) -> None:
        """Wait until a target has this value."""
        async with asyncio.timeout(300):
            while ((await self.stand.cluster.get(CONFIG_MAPS, namespace, name)) or {}).get("data", {}).get("where") != value:
                await asyncio.sleep(0.02)

    async def new_namespace(self, number: int) -> None:
        """Add a namespace to a tenant, and wait for its last target."""
        await self.stand.apply(self.shape.namespace(name := f"late-{number}", number))
        await self.until(name, f"settings-{self.shape.targets - 1}", name)

    async def edit(self, number: int) -> str:
        """Edit a target in one of the last namespaces, and return that namespace."""
        name = self.shape.names[-1 - number]
        await self.stand.cluster.merge_patch(CONFIG_MAPS, name, "settings-0", {"data": {"where": "edited"}}, manager="user")
        return name

    async def repair(self, number: int) -> None:
        """Edit a target, and wait for its repair."""
        await self.until(name := await self.edit(number), "settings-0", name)

    async def change_source(self, number: int) -> None:
        """Write the source of one namespace, and wait for the target that is rendered from it."""
        name = self.shape.names[-1 - number]
        await self.stand.apply(manifest_of("v1", "ConfigMap", "source", name) | {"data": {"where": "changed"}})
        await self.until(name, "derived", "changed")

    async def cost(self, process: Process, title: str, event: Callable[[int], Awaitable[None]]) -> None:
        """Measure the CPU time that the controller and its workers spend on an event."""
        spent = []
        await process.quiet()
        for number in range(SAMPLES):
            before = process.cpu()
            await event(number)
            await process.quiet(0.15)
            spent.append(process.cpu() - before)
        self.note(f"CPU for {title}, ms", 1000 * median(spent))

    @asynccontextmanager
    async def restarted(self) -> AsyncIterator[Process]:
        """Start a controller after a target was edited, and measure the time to its repair."""
        name, started = await self.edit(SAMPLES), perf_counter()
        async with self.stand.manager() as process:
            await self.until(name, "settings-0", name)
            self.note("restart to first repair, s", perf_counter() - started)
            await process.quiet()
            self.say(f"  after the restart: {process.writes():.0f} writes, peak memory {process.peak():.0f} MB")
            yield process


@asynccontextmanager
async def _prepared(shape: Shape, say: Say) -> AsyncIterator[Run]:
    say(str(shape))
    with RealServer(find()) as server:
        run = Run(shape, server, say)
        await shape.prepare(run.stand)
        yield run
        await run.stand.client.close()


async def measure(shape: Shape, say: Say) -> dict[str, float]:
    """Measure the fan-out. Without `protect`, which refuses edits, also measure events and a restart."""
    async with _prepared(shape, say) as run:
        async with run.stand.manager() as process:  # it installs the admission policies, which the bare loop must pass too
            await process.quiet(2)
            empty, bare = process.peak(), [await run.bare()]
            own, server, written = process.cpu(), run.server_cpu(), process.written()
            rate = shape.size / await run.fan_out(shape.parents())
            await process.quiet()
            own, server = (1000 * spent / shape.size for spent in (process.cpu() - own, run.server_cpu() - server))
            say(f"  CPU for each target: controller and workers {own:.2f} ms, control plane {server:.2f} ms")
            say(f"  writes: {dict(process.written() - written)}")
            run.note(MEMORY, process.peak())
            run.note(EMPTY, empty)
            if not shape.protect:
                await run.cost(process, "a new namespace", run.new_namespace)
                await run.cost(process, "a repair", run.repair)
        bare.append(await run.bare())
        say(f"  rate to Ready: {rate:.0f}/s, bare loop {bare[0]:.0f}/s and {bare[1]:.0f}/s, ratio {rate / mean(bare):.2f}")
        reconciled = [] if shape.wide else await run.parents(shape.parents()[0])
        if not shape.protect:
            async with run.restarted() as process:
                await run.fan_out(shape.parents(READER))
                await run.cost(process, "a source change", run.change_source)
            if reconciled:
                targets = [target(number, "bare") for number in range(shape.targets)]
                limit = await replay(run.stand, reconciled[: BASELINE // 20], targets, protect=False)
                say(f"  the same writes without a controller: {limit:.0f}/s, ratio {limit / mean(bare):.2f}")
        return run.figures


async def compare(small: Shape, large: Shape, say: Say) -> None:
    """Measure two sizes of a shape, and print how each figure grows."""
    before, after = await measure(small, say), await measure(large, say)
    say("ten times the size")
    noun, further = ("target", large.size - small.size) if small.wide else ("parent", large.tenants - small.tenants)
    total, places = (1024 * (after.pop(name) - before[name]) / further for name in (MEMORY, EMPTY))
    say(f"  memory for each further {noun}: {total:.1f} kB, of which {places:.1f} kB for Tenants and namespaces")
    for name, value in after.items():
        say(f"  {name.rpartition(',')[0]}: {value / before[name]:.2f} times")
    for shape in (small, large):
        await measure(replace(shape, protect=True), say)


@asynccontextmanager
async def _probing(process: Process, title: str, bare: float, say: Say) -> AsyncIterator[None]:
    """Print the slowest response of /healthz. The event loop serves it, so it shows the longest stall."""
    probe = await asyncio.create_subprocess_exec(sys.executable, "-m", "bench.probe", str(process.port), stdin=PIPE, stdout=PIPE)
    await asyncio.sleep(1)  # its start
    try:
        yield
    finally:
        output, _ = await probe.communicate(b"stop")
    say(f"  longest stall during {title}: {1000 * float(output):.0f} ms, the time of {bare * float(output):.0f} applies")


async def stall(say: Say) -> None:
    """Measure the longest stall of the event loop with 1,000 tenants, 3,000 namespaces and both kinds of parents."""
    shape = Shape(wide=False, tenants=1000, namespaces=3000, targets=1)
    async with _prepared(shape, say) as run, run.stand.manager() as process:
        await process.quiet(2)
        bare = await run.bare()
        async with _probing(process, "the fan-out of the small parents", bare, say):
            await run.fan_out(shape.parents())
        async with _probing(process, "the fan-out of a wide parent", bare, say):
            await run.fan_out(replace(shape, wide=True).parents(prefix="wide"))
        async with _probing(process, "new Tenants, new namespaces and repairs", bare, say):
            for number in range(SAMPLES):
                await run.stand.apply(tenant(shape.tenants + number))
                await run.new_namespace(number)
                await run.repair(number)


async def largest(shape: Shape, idle: float, say: Say) -> None:
    """Measure one very wide parent: its memory, a namespace that is created during its fan-out, its silence and a restart."""
    async with _prepared(shape, say) as run:
        async with run.stand.manager() as process:
            await process.quiet(2)
            fanning = asyncio.create_task(run.fan_out(shape.parents()))
            while process.written()["configmaps"] < shape.size / 10 and not fanning.done():
                await asyncio.sleep(1)
            started = perf_counter()
            await run.new_namespace(SAMPLES)
            run.note(f"a new namespace {'after' if fanning.done() else 'during'} the fan-out, s", perf_counter() - started)
            run.note("time to Ready, s", await fanning)
            await process.quiet()
            before = process.writes()
            await asyncio.sleep(idle)
            run.note(f"writes in {idle:.0f} idle seconds, except Leases", process.writes() - before)
            await run.cost(process, "a new namespace", run.new_namespace)
            await run.cost(process, "a repair", run.repair)
            run.note(MEMORY, process.peak())
        async with run.restarted():
            pass
