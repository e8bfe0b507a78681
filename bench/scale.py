"""Measures how the controller's costs grow with the cluster: events at two sizes, stalls, and the largest parent."""

import asyncio
import sys
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import replace
from itertools import count
from statistics import median
from subprocess import PIPE
from time import perf_counter

from bench.baseline import plain
from bench.fanout import MEMORY
from bench.run import Note, Run, prepared
from bench.shapes import READER, Shape, tenant
from bench.slices import Lane
from bench.stand import CONFIG_MAPS, PARENTS, Process, manifest_of, target
from bench.versions import Version

SAMPLES = 7
"""How often each event is measured. The median is reported."""

EMPTY = "the same before the first parent, MB"


class Events:
    """The events that concern one namespace, and the figures of their cost."""

    def __init__(self, run: Run) -> None:
        self.run, self.shape, self.stand = run, run.shape, run.stand
        self.figures: dict[str, float] = {}
        self._numbers = count()

    def _next_namespace(self) -> str:
        """One of the last namespaces, which wait during a rollout."""
        return self.shape.names[-1 - next(self._numbers) % min(SAMPLES, self.shape.namespaces // 2)]

    async def new_namespace(self) -> None:
        """Add a namespace to a tenant, and wait for its last target."""
        number = next(self._numbers)
        await self.stand.apply(self.shape.namespace(name := f"late-{number}", number))
        await self.run.until(name, f"settings-{self.shape.targets - 1}", name)

    async def edit(self) -> str:
        """Edit a target, and return its namespace."""
        name = self._next_namespace()
        await self.stand.cluster.merge_patch(CONFIG_MAPS, name, "settings-0", {"data": {"where": "edited"}}, manager="user")
        return name

    async def repair(self) -> None:
        """Edit a target, and wait for its repair."""
        await self.run.until(name := await self.edit(), "settings-0", name)

    async def change_source(self) -> None:
        """Write the source of one namespace, and wait for the target that is rendered from it."""
        name, value = self._next_namespace(), f"changed at {perf_counter()}"
        await self.stand.apply(manifest_of("v1", "ConfigMap", "source", name) | {"data": {"where": value}})
        await self.run.until(name, "derived", value)

    async def cost(self, process: Process, title: str, event: Callable[[], Awaitable[None]]) -> None:
        """Measure the CPU time that the controller and its workers spend on an event."""
        spent = []
        await self.run.meter.idle(process, 0.5)
        for _ in range(SAMPLES):
            before = process.cpu()
            await event()
            await process.quiet(0.15)
            spent.append(process.cpu() - before)
        self.figures[f"CPU for {title}, ms"] = 1000 * median(spent)

    async def costs(self, process: Process, when: str = "") -> None:
        """Measure a new namespace and a repair."""
        await self.cost(process, f"a new namespace{when}", self.new_namespace)
        await self.cost(process, f"a repair{when}", self.repair)

    async def during_rollout(self, process: Process) -> None:
        """Measure the events while a rollout waits after a wave of half of the namespaces. Then let it finish."""
        (parent,) = self.shape.parents(text="y")
        await self.stand.apply(parent | {"spec": parent["spec"] | {"rollout": {"batchSize": "50%", "interval": "1h"}}})
        await self.run.until(self.shape.names[0], f"settings-{self.shape.targets - 1}", "y" * 200, "text")
        await self.run.meter.idle(process, 1)
        await self.costs(process, " during a rollout")
        rollout = (await self.stand.cluster.get(PARENTS, "", "bench") or {})["status"]["rollout"]
        if not 0.4 < rollout["updated"] / rollout["total"] < 0.8:
            raise SystemExit(f"the rollout has updated {rollout['updated']} of {rollout['total']} namespaces, and not half")
        await self.run.fan_out([parent])

    @asynccontextmanager
    async def restarted(self) -> AsyncIterator[Process]:
        """Start a controller after a target was edited, and measure the time to its repair."""
        name, started = await self.edit(), perf_counter()
        async with self.stand.manager() as process:
            await self.run.until(name, "settings-0", name)
            self.figures["restart to first repair, s"] = perf_counter() - started
            await process.quiet()
            self.figures |= {"writes after the restart": process.writes(), "peak memory after the restart, MB": process.peak()}
            yield process


async def _events(shape: Shape, version: Version, note: Note, lane: Lane) -> dict[str, float]:
    async with prepared(version, shape, lane) as run:
        events = Events(run)
        async with run.controller() as process:
            empty = process.peak()
            await run.fan_out(shape.parents())
            await process.quiet(0.5)
            process.check_tree(version.tree)
            events.figures |= {MEMORY: process.peak(), EMPTY: empty}
            await events.costs(process)
            if shape.wide and version.has_rollouts:
                await events.during_rollout(process)
        async with events.restarted() as process:
            await run.fan_out(shape.parents(READER, text="y" if shape.wide and version.has_rollouts else "x"))
            await events.cost(process, "a source change", events.change_source)
    note(f"Events: {shape}", events.figures)
    return events.figures


async def growth(large: Shape, version: Version, note: Note, lane: Lane) -> None:
    """Measure events and a restart at a tenth of the size and at the full size, and how each figure grows."""
    namespaces = max(2, large.namespaces // 10)
    small = replace(large, namespaces=namespaces, tenants=1 if large.wide else namespaces)
    before, after = await _events(small, version, note, lane), await _events(large, version, note, lane)
    noun, further = ("target", large.size - small.size) if large.wide else ("parent", large.tenants - small.tenants)
    total, places = (1024 * (after[name] - before[name]) / further for name in (MEMORY, EMPTY))
    figures = {f"{name.rpartition(',')[0]}, times": after[name] / before[name] for name in after if name.endswith((" ms", " s"))}
    figures |= {f"memory for each further {noun}, kB": total, "of that for Tenants and namespaces, kB": places}
    note(f"Growth from {small.namespaces} namespaces to: {large}", figures)


@asynccontextmanager
async def _probing(process: Process, title: str, bare: float, figures: dict[str, float]) -> AsyncIterator[None]:
    """Note the slowest response of /healthz. The event loop serves it, so it shows the longest stall."""
    probe = await asyncio.create_subprocess_exec(sys.executable, "-m", "bench.probe", str(process.port), stdin=PIPE, stdout=PIPE)
    await asyncio.sleep(1)  # wait for the probe to start
    try:
        yield
    finally:
        output, _ = await probe.communicate(b"stop")
    figures |= {f"{title}, ms": 1000 * float(output), f"{title}, applies of the bare loop": bare * float(output)}


async def stall(shape: Shape, version: Version, note: Note, lane: Lane) -> None:
    """Measure the longest stall of the event loop with both kinds of parents."""
    async with prepared(version, shape, lane) as run, run.controller() as process:
        await run.warm_up()
        events, bare = Events(run), await plain(run.stand, shape.names, [target(0, "bare")], protect=False)
        async with _probing(process, "fan-out of the small parents", bare, events.figures):
            await run.fan_out(shape.parents())
        async with _probing(process, "fan-out of a wide parent", bare, events.figures):
            await run.fan_out(replace(shape, wide=True).parents(prefix="wide"))
        async with _probing(process, "new Tenants, new namespaces and repairs", bare, events.figures):
            for number in range(SAMPLES):
                await run.stand.apply(tenant(shape.tenants + number))
                await events.new_namespace()
                await events.repair()
    note(f"Longest stall: {shape}", events.figures)


async def largest(shape: Shape, idle: float, version: Version, note: Note, lane: Lane) -> None:
    """Measure one very wide parent: its memory, a namespace created during its fan-out, its idle writes and a restart."""
    async with prepared(version, shape, lane) as run:
        events = Events(run)
        figures = events.figures
        async with run.controller() as process:
            fanning = asyncio.create_task(run.fan_out(shape.parents()))
            while process.written()["configmaps"] < shape.size / 10 and not fanning.done():
                await asyncio.sleep(1)
            started = perf_counter()
            await events.new_namespace()
            figures[f"a new namespace {'after' if fanning.done() else 'during'} the fan-out, s"] = perf_counter() - started
            figures["time to Ready, s"] = await fanning
            await process.quiet()
            before = process.writes()
            await asyncio.sleep(idle)
            figures[f"writes in {idle:.0f} idle seconds, except Leases"] = process.writes() - before
            await events.costs(process)
            figures[MEMORY] = process.peak()
        async with events.restarted():
            note(f"The largest parent: {shape}", figures)
